"""login: settings that log in over TLS, if the environment says how (tests/lib/secure.py)."""
import os

def settings(protocol, *names):
    """By a client's names for the protocol, the CA, the mechanism, the user and the password."""
    if "LOGIN_MECHANISM" not in os.environ:
        return {}
    values = (os.environ[f"LOGIN_{what}"] for what in ("CA", "MECHANISM", "USER", "PASSWORD"))
    return {protocol: "SASL_SSL", **dict(zip(names, values))}

LIBRDKAFKA = settings("security.protocol", "ssl.ca.location", "sasl.mechanism", "sasl.username", "sasl.password")
KAFKA_PYTHON = settings("security_protocol", "ssl_cafile", "sasl_mechanism", "sasl_plain_username", "sasl_plain_password")
