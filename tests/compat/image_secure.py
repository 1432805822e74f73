"""image_secure: the image gives the protection that it is asked for, or does not start. For image.py."""
import os, shutil, subprocess

from lib import certificates, container

def folder_of(engine, name, files):
    """FILES: {name: a path to copy, or bytes}."""
    folder = os.path.join(engine.folder, name)
    os.makedirs(folder)
    for file_name, source in files.items():
        path = os.path.join(folder, file_name)
        if isinstance(source, bytes):
            with open(path, "wb") as file:
                file.write(source)
        else:
            shutil.copyfile(source, path)
    return folder

def admits(clients, **properties):
    options = [word for name, value in properties.items() for word in ("-X", f"{name.replace('_', '.')}={value}")]
    clients.kcat(9092, "-P", "-t", "secret", *options, text="word\n")
    assert "word" in clients.kcat(9092, "-C", "-t", "secret", "-e", *options)

def rejects(reason, **properties):
    """kcat tries again without end: the reason that it gives first counts."""
    options = [word for name, value in properties.items() for word in ("-X", f"{name.replace('_', '.')}={value}")]
    with subprocess.Popen(["kcat", "-b", "127.0.0.1:9092", "-L", "-m", "30", *options], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT) as kcat:
        said = kcat.stdout.readline()
        kcat.kill()
    assert any(part in said for part in reason.split("|")), said

def tls(engine, clients):
    authority = certificates.Authority(folder_of(engine, "authority", {}))
    server, client = authority.sign("server"), authority.sign("client")
    store = server.cert + ".p12"
    certificates.openssl("pkcs12", "-export", "-in", server.cert, "-inkey", server.key, "-out", store, "-passout", "pass:a b")
    secrets = folder_of(engine, "secrets", {"store.p12": store, "ca.pem": authority.cert, "credentials": b"a b\r\n"})
    apache = {"KAFKA_SSL_KEYSTORE_FILENAME": "store.p12", "KAFKA_SSL_KEYSTORE_CREDENTIALS": "credentials",
              "KAFKA_SSL_KEY_CREDENTIALS": "credentials", "KAFKA_SSL_TRUSTSTORE_FILENAME": "ca.pem", "KAFKA_SSL_CLIENT_AUTH": "required"}
    certs = folder_of(engine, "certs", {"kafka.keystore.pem": server.cert, "kafka.keystore.key": server.key,
                                        "kafka.truststore.pem": authority.cert})
    trusting = {"security_protocol": "ssl", "ssl_ca_location": authority.cert}
    for env, volumes in ((apache, {"/etc/kafka/secrets": secrets}), ({"KAFKA_TLS_TYPE": "PEM"}, {"/opt/bitnami/kafka/config/certs": certs})):
        with engine.run("kafka", env={"KAFKA_ADVERTISED_LISTENERS": "SSL://localhost:9092", **env}, volumes=volumes,
                        ports={9092: 9092}) as broker:
            broker.wait_healthy()
            admits(clients, **trusting, ssl_certificate_location=client.cert, ssl_key_location=client.key)
            rejects("certificate required|Disconnected|FAIL", **trusting)
            for port in ("9095", "9644"):
                assert broker.attempt("nc", "-z", "kafka", port).returncode == 1, f"port {port} is open"

def refusals(engine, _):
    jks = folder_of(engine, "jks", {"kafka.keystore.jks": bytes.fromhex("feedfeed00000002") + bytes(40)})
    secure = {"KAFKA_LISTENERS": "SSL://:9092"}
    for env, volumes, words in (
            (secure, {}, "ssl.keystore"),
            (secure, {"/bitnami/kafka/config/certs": jks}, "JKS"),
            ({**secure, "KAFKA_SSL_KEYSTORE_CREDENTIALS": "missing"}, {}, "cannot read /etc/kafka/secrets/missing"),
            ({"KAFKA_LISTENERS": "SASL_PLAINTEXT://:9092", "KAFKA_SASL_ENABLED_MECHANISMS": "GSSAPI"}, {}, "SASL|sasl"),
            ({"KAFKA_AUTHORIZER_CLASS_NAME": "io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer"}, {}, "authorizer.class.name"),
            ({"KAFKA_LISTENERS": "OUT://:9092", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAPS": "OUT:SSL"}, {}, "did you mean")):
        with engine.run("kafka", env=env, volumes=volumes) as broker:
            assert broker.process.wait(container.WAIT_S) == 2, f"{env}: {broker.logs()}"
            assert any(word in broker.logs() for word in words.split("|")), f"{env}: {broker.logs()}"

POINTS = {"TLS with the variables of Apache and of Bitnami": tls, "no start without the protection that is asked for": refusals}
