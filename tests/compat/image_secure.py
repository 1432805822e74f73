"""image_secure: the image gives the protection that it is asked for, or does not start. For image.py."""
import functools, os, shutil, subprocess

from compat import image_compose, image_modules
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

def options_of(properties):
    return [word for name, value in properties.items() for word in ("-X", f"{name.replace('_', '.')}={value}")]

def login(mechanism, name, password, protocol="sasl_plaintext"):
    return {"security_protocol": protocol, "sasl_mechanism": mechanism, "sasl_username": name, "sasl_password": password}

def admits(clients, **properties):
    options = options_of(properties)
    clients.kcat(9092, "-P", "-t", "secret", *options, text="word\n")
    assert "word" in clients.kcat(9092, "-C", "-t", "secret", "-e", *options)

def rejects(reason, **properties):
    """kcat tries again without end: the reason that it gives first counts."""
    with subprocess.Popen(["kcat", "-b", "127.0.0.1:9092", "-L", "-m", "30", *options_of(properties)], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as kcat:
        said = kcat.stdout.readline()
        kcat.kill()
    assert any(part in said for part in reason.split("|")), said

@functools.cache
def keys(engine):
    """An authority; the broker's certificate; the same as PKCS12."""
    authority = certificates.Authority(folder_of(engine, "authority", {}))
    server = authority.sign("server")
    store = server.cert + ".p12"
    certificates.openssl("pkcs12", "-export", "-in", server.cert, "-inkey", server.key, "-out", store, "-passout", "pass:a b")
    return authority, server, store

def tls(engine, clients):
    authority, server, store = keys(engine)
    client = authority.sign("client")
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

JAAS = b"""\xef\xbb\xbfKafkaClient { org.apache.kafka.common.security.plain.PlainLoginModule required user_client="c"; };\r
KafkaServer {\r
    org.apache.kafka.common.security.plain.PlainLoginModule required\r
    username="admin" password="a//b;}" user_admin="a//b;}"\r
    // user_gone="old"\r
    /* user_gone="old" */ user_ann="pencil";\r
};\r
"""
CLIENT = b"""# of Kafka's Java client\r
security.protocol = SASL_PLAINTEXT\r
sasl.mechanism=PLAIN\r
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\\r
    username="admin" \\\r
    password="a//b;}";\r
"""

def jaas_file(engine, clients):
    secrets = folder_of(engine, "jaas", {"jaas.conf": JAAS, "admin.properties": CLIENT})
    env = {"KAFKA_OPTS": "-Xss1m -Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf", **image_compose.variables({
        "advertised.listeners": "SASL_PLAINTEXT://localhost:9092", "sasl.enabled.mechanisms": "PLAIN", "super.users": "User:admin",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"})}
    with engine.run("kafka", env=env, volumes={"/etc/kafka/secrets": secrets}, ports={9092: 9092}) as broker:
        def acls(line):
            return broker.execute("kafka-acls", "--bootstrap-server", "localhost:9092", "--command-config",
                                  "/etc/kafka/secrets/admin.properties", *line.split())
        broker.wait_healthy()
        acls("--add --allow-principal User:ann --operation Read --operation Write --operation Create --operation DescribeConfigs "
             "--topic sec --resource-pattern-type PREFIXED")
        acls("--add --deny-principal User:bob --topic secret")
        assert "describe-configs" in acls("--list") and "deny" in acls("--list --topic secret")
        acls("--remove --force --deny-principal User:bob --topic secret")
        assert "deny" not in acls("--list")
        admits(clients, **login("PLAIN", "ann", "pencil"))
        for name, password in (("ann", "pen"), ("gone", "old"), ("client", "c")):
            rejects("uthentication", **login("PLAIN", name, password))

def bitnami_users(engine, clients):
    """A controller and a broker, which has to log in there."""
    secrets = folder_of(engine, "passwords", {"all": b"pencil,p=w\n"})
    shared = {"KAFKA_CLIENT_USERS": "ann,bob", "KAFKA_CLIENT_PASSWORDS_FILE": "/run/secrets/all", "KAFKA_CONTROLLER_PASSWORD": "c",
              "KAFKA_INTER_BROKER_PASSWORD": "i", "KAFKA_CLIENT_LISTENER_NAME": "CLIENT", **image_compose.variables({
                  "controller.quorum.voters": "0@controller-1:9093", "sasl.mechanism.controller.protocol": "PLAIN",
                  "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT,CLIENT:SASL_PLAINTEXT"}, "KAFKA_CFG_")}
    def node(name, settings, **how):
        return engine.run(name, env={**shared, **image_compose.variables(settings, "KAFKA_CFG_")}, volumes={"/run/secrets": secrets}, **how)
    with node("controller-1", {"node.id": 0, "process.roles": "controller", "listeners": "CONTROLLER://:9093"}), \
            node("kafka", {"node.id": 1, "process.roles": "broker", "listeners": "CLIENT://:9092"},
                 ports={9092: 9092}) as broker:
        broker.wait_healthy()
        admits(clients, **login("PLAIN", "ann", "pencil"))
        admits(clients, **login("SCRAM-SHA-512", "bob", "p=w"))
        rejects("uthentication", **login("PLAIN", "user", "bitnami"))

def node_module(engine, clients, start):
    """Its start with SASL over TLS: a user by kafka-storage, and a variable with dashes in its name."""
    authority, _, store = keys(engine)
    with engine.run(image_modules.HOSTNAME, env=start["env"], command=start["command"],
                    volumes={"/etc/kafka/secrets": folder_of(engine, "of-node", {"server.keystore.pfx": store})},
                    ports={9092: 9096, image_modules.PORT + 1: 9096}) as broker:
        broker.write(start["path"], start["script"], 0o777)
        broker.wait_healthy()
        admits(clients, ssl_ca_location=authority.cert, **login("SCRAM-SHA-512", "ann", "pencil", "sasl_ssl"))
        rejects("uthentication", ssl_ca_location=authority.cert, **login("SCRAM-SHA-512", "ann", "pen", "sasl_ssl"))

def refusals(engine, _):
    jks = folder_of(engine, "jks", {"kafka.keystore.jks": bytes.fromhex("feedfeed00000002") + bytes(40)})
    secure = {"KAFKA_LISTENERS": "SSL://:9092"}
    for env, volumes, words in (
            (secure, {}, "ssl.keystore"),
            (secure, {"/bitnami/kafka/config/certs": jks}, "JKS"),
            ({**secure, "KAFKA_SSL_KEYSTORE_CREDENTIALS": "missing"}, {}, "cannot read /etc/kafka/secrets/missing"),
            ({"KAFKA_LISTENERS": "SASL_PLAINTEXT://:9092", "KAFKA_SASL_ENABLED_MECHANISMS": "GSSAPI"}, {}, "sasl.enabled.mechanisms"),
            ({"KAFKA_OPTS": "-Djava.security.auth.login.config=/missing"}, {}, "cannot read /missing"),
            ({"KAFKA_CLIENT_USERS": "ann,bob", "KAFKA_CLIENT_PASSWORDS": "one"}, {}, "one password for each"),
            ({"KAFKA_AUTHORIZER_CLASS_NAME": "io.confluent.kafka.security.authorizer.ConfluentServerAuthorizer"}, {}, "authorizer.class.name"),
            ({"KAFKA_LISTENERS": "OUT://:9092", "KAFKA_LISTENER_SECURITY_PROTOCOL_MAPS": "OUT:SSL"}, {}, "did you mean")):
        with engine.run("kafka", env=env, volumes=volumes) as broker:
            assert broker.process.wait(container.WAIT_S) == 2, f"{env}: {broker.logs()}"
            assert words in broker.logs(), f"{env}: {broker.logs()}"

POINTS = {"TLS with the variables of Apache and of Bitnami": tls, "logins of a JAAS file, and kafka-acls": jaas_file,
          "logins with the variables of Bitnami": bitnami_users, "no start without the protection that is asked for": refusals}
