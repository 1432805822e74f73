"""secure: nodes as `dlog secure` sets them up, and clients that log in to them.

    with SecureCluster(dlogd, dlog, 3) as cluster:
        alice = cluster.user("alice", "--producer", "--topic", "orders")
        Producer({"bootstrap.servers": cluster.bootstrap, **alice.librdkafka()})
"""
import os, re, shutil, ssl
from dataclasses import dataclass

from . import folder, message, wire
from .cli import Cli
from .cluster import Cluster
from .node import Node, port_free

MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
PORTS = 5       # of one node: four in a row, and one for HTTP

@dataclass
class Login:
    ca: str
    user: str
    password: str
    mechanism: str = "SCRAM-SHA-512"

    def librdkafka(self):
        return {"security.protocol": "SASL_SSL", "ssl.ca.location": self.ca, "sasl.mechanism": self.mechanism,
                "sasl.username": self.user, "sasl.password": self.password}

    def environment(self):
        """For the programs of tests/compat/clients."""
        return {**os.environ, "LOGIN_CA": self.ca, "LOGIN_MECHANISM": self.mechanism, "LOGIN_USER": self.user,
                "LOGIN_PASSWORD": self.password}

    def encrypted(self, port, host, timeout_s=30):
        """A connection with TLS that has not logged in."""
        connection = wire.Connection(port, host, timeout_s)
        connection.socket = ssl.create_default_context(cafile=self.ca).wrap_socket(connection.socket, server_hostname=host)
        return connection

    def attempt(self, connection):
        """Is it accepted? By PLAIN, whatever the mechanism."""
        for name, values in (("sasl_handshake", {"mechanism": "PLAIN"}),
                             ("sasl_authenticate", {"auth_bytes": f"\0{self.user}\0{self.password}".encode()})):
            connection.send(wire.frame(message.encode(name, 1, values)))
            if message.decode(name, 1, connection.answer())["error_code"]:
                return False
        return True

    def is_accepted(self, port, host):
        with self.encrypted(port, host) as connection:
            return self.attempt(connection)

class Home(Cli):
    """dlog with profiles of its own below DIRECTORY, and no broker from the environment."""
    def __init__(self, program, directory):
        super().__init__(program, "")
        self.environment = {name: value for name, value in self.environment.items() if not name.startswith("DLOG_")}
        self.environment["XDG_CONFIG_HOME"] = os.path.join(directory, "config")
        self.profiles = os.path.join(directory, "config", "dlog", "profiles")

def admin_of(made):
    """The first user of the directory that `dlog secure` has MADE."""
    with open(os.path.join(made, "admin.properties"), encoding="utf-8") as file:
        return Login(os.path.join(made, "ca.pem"), *re.search(r'username="(.*?)" password="(.*?)"', file.read()).groups())

class SecureNode(Node):
    """It has the settings file that `dlog secure` wrote; only its data and its HTTP port are elsewhere."""
    def __init__(self, program, made, number, settings=None, **place):
        super().__init__(program, **place)
        self.admin = admin_of(made)
        self.settings = {"log.dirs": self.data, "http.listeners": f"SASL_SSL://{self.host}:{self.port + PORTS - 1}",
                         **(settings or {})}
        shutil.copy(os.path.join(made, f"node-{number}", "dlogd.properties"), self.file)

    def greet(self):
        if not self.admin.is_accepted(self.port, self.host):
            raise ConnectionError("it does not know the first user yet")

    def connect(self, timeout_s=30):
        connection = self.admin.encrypted(self.port, self.host, timeout_s)
        assert self.admin.attempt(connection), "the first user is refused"
        return connection

class SecureCluster(Cluster):
    """A Cluster whose `dlog` is logged in as `admin`; `said` is what `dlog secure` printed."""
    def __init__(self, program, dlog, count=3, settings=None, wires=None):
        self.program, self.settings, self.wires = program, settings, wires
        self.directory = folder.make("secure")
        self.made = os.path.join(self.directory, "made")
        self.dlog = Home(dlog, self.directory)
        self.nodes = self.make(range(1, count + 1))
        self.admin = admin_of(self.made)

    def make(self, numbers):
        """New nodes that are not started: {id: node}."""
        places = {i: {"host": self.wires.host(i) if self.wires else "127.0.0.1", "port": port_free(PORTS),
                      "before": self.wires.command(i) if self.wires else ()} for i in numbers}
        self.said = self.dlog.run("secure", "--dir", self.made, *(f"{i}={at['host']}:{at['port']}" for i, at in places.items()))
        nodes = {i: SecureNode(self.program, self.made, i, self.settings, **at) for i, at in places.items()}
        for i, node in nodes.items() if self.wires else ():     # they are not in /etc/dlog
            node.settings |= {"ssl.keystore.location": os.path.join(self.made, f"node-{i}", "node.pem"),
                              "ssl.truststore.location": os.path.join(self.made, "ca.pem")}
        return nodes

    def user(self, name, *rights):
        """A new user with the RIGHTS of `dlog acl add`, once all nodes know both."""
        if rights:
            self.dlog.run("acl", "add", name, *rights)
        login = Login(self.admin.ca, name, self.dlog.json("user", "add", name, "--generate")["password"])
        for node in self.nodes.values():
            self.wait_for(f"all nodes know {name}", lambda: any(
                user["name"] == name and user["scram_sha_512"] for user in self.dlog.json("user", "list", "-b", node.bootstrap)))
        return login

    def __exit__(self, kind, *rest):
        super().__exit__(kind)
        if not kind:
            shutil.rmtree(self.directory, ignore_errors=True)
