"""login: SASL by hand, for tests that look at each message or send a wrong one.

    with login.Client(port) as client:
        client.scram("ann", "pencil")       the error code
        client.ask("metadata", 12)
"""
import base64, hashlib, hmac, os

from . import message, wire

HASHES = {"SCRAM-SHA-256": "sha256", "SCRAM-SHA-512": "sha512"}
NUMBERS = {"SCRAM-SHA-256": 1, "SCRAM-SHA-512": 2}
FAILED = 58

def upsertion(user, password, mechanism="SCRAM-SHA-256", iterations=4096):
    """An item of AlterUserScramCredentials."""
    salt = os.urandom(16)
    return {"name": user, "mechanism": NUMBERS[mechanism], "iterations": iterations, "salt": salt,
            "salted_password": hashlib.pbkdf2_hmac(HASHES[mechanism], password.encode(), salt, iterations)}

def basic(user, password):
    return "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()

class Client(wire.Connection):
    def __init__(self, port, timeout_s=60):
        super().__init__(port, timeout_s=timeout_s)
        self.last = None        # the last answer of a login
        self.challenge = {}

    def ask(self, api, version, /, **values):
        self.send(wire.frame(message.encode(api, version, values)))
        return message.decode(api, version, self.answer())

    def shake(self, mechanism):
        return self.ask("sasl_handshake", 1, mechanism=mechanism)

    def say(self, data):
        self.last = self.ask("sasl_authenticate", 2, auth_bytes=data)
        return self.last["error_code"]

    def plain(self, user, password, acting=""):
        assert self.shake("PLAIN")["error_code"] == 0
        return self.say(f"{acting}\0{user}\0{password}".encode())

    def scram(self, user, password, mechanism="SCRAM-SHA-256", nonce=lambda right: right):
        """NONCE may change the one that the proof is for."""
        name = HASHES[mechanism]
        first = f"n={user},r={os.urandom(9).hex()}"
        assert self.shake(mechanism)["error_code"] == 0
        if self.say(f"n,,{first}".encode()):
            return self.last["error_code"]
        challenge = self.last["auth_bytes"].decode()
        self.challenge = dict(part.split("=", 1) for part in challenge.split(","))
        salted = hashlib.pbkdf2_hmac(name, password.encode(), base64.b64decode(self.challenge["s"]), int(self.challenge["i"]))
        last = f"c=biws,r={nonce(self.challenge['r'])}"
        said = f"{first},{challenge},{last}".encode()
        key = hmac.digest(salted, b"Client Key", name)
        proof = bytes(a ^ b for a, b in zip(key, hmac.digest(hashlib.new(name, key).digest(), said, name)))
        if self.say(f"{last},p={base64.b64encode(proof).decode()}".encode()) == 0:
            signature = hmac.digest(hmac.digest(salted, b"Server Key", name), said, name)
            assert self.last["auth_bytes"] == b"v=" + base64.b64encode(signature), "the broker does not know the password"
        return self.last["error_code"]

def connect(port, user, password):
    """A client that is in."""
    client = Client(port)
    assert client.plain(user, password) == 0, f"{user} does not get in"
    return client
