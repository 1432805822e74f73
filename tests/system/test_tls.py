#!/usr/bin/python3
"""TLS: certificates as people have them, and the clients that Debian packages.

    test_tls.py PROGRAM
"""
import json, os, socket, ssl, struct, subprocess, sys, time, urllib.request

from common import INSTRUMENTED, Cluster, Node, Skip, Tap, arguments, port_free, require, wire
from lib import folder
from lib.certificates import Authority, openssl
from test_logs import ask, events, wait_for

TIMEOUT_S = 30
HALF_OPEN = 1000
HALF_OPEN_BYTES = 25_000_000      # that all of them may cost

class Lab:
    """Certificates, and settings that use them."""
    def __init__(self, args, directory):
        self.args, self.directory = args, directory
        self.authority = Authority(directory)
        self.server = self.authority.sign("server")

    def path(self, name, data):
        path = os.path.join(self.directory, name)
        with open(path, "wb") as file:
            file.write(data)
        return path

    def node(self, **settings):
        """With the plain listener that Node knows, and one of TLS: node.tls."""
        port, tls = port_free(2), None
        tls = port + 1
        made = Node(self.args.program, port=port, settings={
            "listeners": f"PLAINTEXT://127.0.0.1:{port},SSL://127.0.0.1:{tls}", "trace.format": "json",
            "ssl.keystore.location": self.server.both, **settings})
        made.tls = tls
        return made

    def check(self, settings):
        """(exit code, what dlogd --check says) of these settings with a listener of TLS."""
        text = "".join(f"{name}={value}\n" for name, value in {"listeners": "SSL://127.0.0.1:1", **settings}.items())
        done = subprocess.run([self.args.program, "--check", self.path("check.properties", text.encode())],
                              capture_output=True, text=True, timeout=TIMEOUT_S)
        return done.returncode, done.stdout + done.stderr

def read(path):
    with open(path, "rb") as file:
        return file.read()

def good_files(lab):
    """Whatever made them: they are read."""
    server, ca = lab.server, read(lab.authority.cert)
    key, cert = read(server.key), read(server.cert)
    password = ["-passout", "pass:secret"]
    p12 = os.path.join(lab.directory, "a.p12")
    openssl("pkcs12", "-export", "-in", server.cert, "-inkey", server.key, "-certfile", lab.authority.cert, "-out", p12, *password)
    closed = openssl("pkcs8", "-topk8", "-in", server.key, *password).encode()
    one_line = lambda data: data.decode().strip().replace("\n", "\\n")
    location = "ssl.keystore.location"
    cases = {
        "certificate first": {location: lab.path("1", cert + key)},
        "the chain in the wrong order": {location: lab.path("2", ca + cert + key)},
        "BOM, CRLF and text before": {location: lab.path("3", b"\xef\xbb\xbf" + (b"Bag\n" + key + cert).replace(b"\n", b"\r\n"))},
        "UTF-16": {location: lab.path("4", (key + cert).decode().encode("utf-16"))},
        "an encrypted key": {location: lab.path("5", closed + cert), "ssl.key.password": "secret"},
        "PKCS12": {location: p12, "ssl.keystore.password": "secret", "ssl.keystore.type": "PKCS12"},
        "text in the settings": {"ssl.keystore.key": one_line(key), "ssl.keystore.certificate.chain": one_line(cert)},
        "two files": {"ssl.keystore.key": server.key, "ssl.keystore.certificate.chain": server.cert},
        "of one listener": {f"listener.name.ssl.{location}": server.both, location: "/none"},
        "RSA": {location: lab.authority.sign("rsa", rsa=True).both},
    }
    for name, settings in cases.items():
        code, said = lab.check(settings)
        require(code == 0, f"{name}: {said}")

def bad_files(lab):
    """What cannot work is refused with the file, the cause and what to do, and a start says the same."""
    server = lab.server
    key, cert = read(server.key), read(server.cert)
    other = lab.authority.sign("other")
    openssl("pkcs12", "-export", "-in", server.cert, "-inkey", server.key, "-out", lab.directory + "/b.p12", "-passout", "pass:x")
    closed = openssl("pkcs8", "-topk8", "-in", server.key, "-passout", "pass:secret").encode()
    location = "ssl.keystore.location"
    cases = [
        ({}, ["ssl.keystore.location"]),
        ({location: "/none/x.pem"}, ["/none/x.pem", "cannot be read"]),
        ({location: lab.directory}, [lab.directory, "cannot be read"]),
        ({location: lab.path("empty", b"")}, ["empty"]),
        ({location: lab.path("text", b"hello")}, ["neither PEM nor PKCS12"]),
        ({location: server.cert}, [server.cert, "no private key", "ssl.keystore.key"]),
        ({location: server.key}, [server.key, "no certificate"]),
        ({location: lab.path("cut", key + cert[:-40])}, ["cut off"]),
        ({location: lab.path("mixed", read(other.key) + cert)}, ["CN=localhost,O=Example,C=DE", "does not belong to the private key"]),
        ({location: lab.path("closed", closed + cert)}, ["ssl.key.password"]),
        ({location: lab.path("closed", closed + cert), "ssl.key.password": "wrong"}, ["does not open"]),
        ({location: lab.directory + "/b.p12"}, ["ssl.keystore.password"]),
        ({location: lab.directory + "/b.p12", "ssl.keystore.password": "y"}, ["does not open"]),
        ({location: lab.path("a.jks", b"\xfe\xed\xfe\xed\0\0\0\2")}, ["a.jks", "keytool -importkeystore", "pkcs12"]),
        ({location: lab.authority.sign("old", days=-1).both}, ["has expired", "valid until"]),
        ({location: server.both, "ssl.client.auth": "required"}, ["ssl.truststore.location"]),
        ({location: server.both, "ssl.truststore.location": server.key}, [server.key, "no certificate"]),
        ({location: server.both, "ssl.cipher.suites": "TLS_NONE_SUCH"}, ["ssl.cipher.suites"]),
        ({location: server.both, "ssl.enabled.protocols": "TLSv1.1"}, ["ssl.enabled.protocols"]),
    ]
    for settings, words in cases:
        code, said = lab.check(settings)
        require(code == 2 and all(word in said for word in words), f"{settings}: {code} {said}")
    settings = [part for name, value in {"listeners": "SSL://127.0.0.1:1", location: server.cert}.items() for part in ("--set", f"{name}={value}")]
    done = subprocess.run([os.path.abspath(lab.args.program), *settings], capture_output=True, text=True, timeout=TIMEOUT_S,
                          cwd=lab.directory)
    require(done.returncode == 2 and "no private key" in done.stderr, f"{done}")
    require(not os.path.exists(lab.directory + "/dlog-data"), "something was made")

def s_client(node, *options):
    """What openssl says of a connection; the broker ends none that is well."""
    done = subprocess.run(["openssl", "s_client", "-connect", f"127.0.0.1:{node.tls}", *options], stdin=subprocess.DEVNULL,
                          capture_output=True, text=True, timeout=TIMEOUT_S)
    return done.stdout + done.stderr

def versions(lab):
    with lab.node() as node:
        trust = ["-CAfile", lab.authority.cert, "-verify_return_error"]
        for version, name in (("-tls1_2", "TLSv1.2"), ("-tls1_3", "TLSv1.3")):
            said = s_client(node, version, *trust)
            require("Verify return code: 0 (ok)" in said and f"New, {name}" in said, said)
        require("New, TLS" not in s_client(node, "-tls1_1", "-cipher", "ALL:@SECLEVEL=0"), "TLS 1.1 is spoken")
        require("Reused" in s_client(node, "-tls1_2", "-reconnect", *trust), "no session is resumed")
        node.stop()
    with lab.node(**{"ssl.cipher.suites": "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"}) as node:
        said = s_client(node, *trust)
        require("Cipher is ECDHE-ECDSA-AES128-GCM-SHA256" in said, said)

def kcat(lab, node, *options, text=None):
    done = subprocess.run(["kcat", "-b", f"localhost:{node.tls}", "-X", "security.protocol=ssl",
                           "-X", f"ssl.ca.location={lab.authority.cert}", *options],
                          input=text, capture_output=True, text=True, timeout=TIMEOUT_S)
    require(done.returncode == 0, done.stderr)
    return done.stdout

def with_kcat(lab):
    """Records, more than fit into a record of TLS, come back as they were."""
    lines = "".join(f"{i} {'x' * (i % 3000)}\n" for i in range(5000))
    with lab.node(shards=2) as node:
        kcat(lab, node, "-P", "-t", "t", "-z", "none", text=lines)
        require(kcat(lab, node, "-C", "-t", "t", "-e", "-q") == lines, "not what was sent")
        require(not events(node, "handshake_failed"), f"{events(node, 'handshake_failed')}")
        node.stop()

def with_confluent_kafka(lab):
    from confluent_kafka import Consumer, Producer
    with lab.node() as node:
        common = {"bootstrap.servers": f"localhost:{node.tls}", "security.protocol": "ssl", "ssl.ca.location": lab.authority.cert}
        producer = Producer(common)
        for i in range(100):
            producer.produce("t", f"{i}")
        require(producer.flush(TIMEOUT_S) == 0, "not all were sent")
        consumer = Consumer({**common, "group.id": "g", "auto.offset.reset": "earliest"})
        consumer.subscribe(["t"])
        got = [message.value() for message in consumer.consume(100, TIMEOUT_S)]
        consumer.close()
        require(got == [b"%d" % i for i in range(100)], f"{got}")

def with_kafka_python(lab):
    from kafka import KafkaConsumer, KafkaProducer
    with lab.node() as node:
        common = {"bootstrap_servers": f"localhost:{node.tls}", "security_protocol": "SSL", "ssl_cafile": lab.authority.cert}
        producer = KafkaProducer(**common)
        for i in range(100):
            producer.send("t", b"%d" % i)
        producer.close()
        consumer = KafkaConsumer("t", auto_offset_reset="earliest", consumer_timeout_ms=3000, **common)
        require([record.value for record in consumer] == [b"%d" % i for i in range(100)], "not what was sent")
        consumer.close()

def with_dlog(lab):
    """Commands that administer speak TLS by the same properties as those that librdkafka serves."""
    dlog = os.path.join(os.path.dirname(lab.args.program), "dlog")
    if not os.path.exists(dlog):
        raise Skip("no dlog beside dlogd")
    with lab.node(**{"ssl.truststore.location": lab.authority.cert, "ssl.client.auth": "required"}) as node:
        def run(*words, properties=()):
            given = [part for one in ("security.protocol=ssl", f"ssl.ca.location={lab.authority.cert}", *properties) for part in ("-X", one)]
            done = subprocess.run([dlog, "-b", f"localhost:{node.tls}", *given, *words], capture_output=True, text=True, timeout=TIMEOUT_S)
            return done.returncode, done.stdout + done.stderr
        own = (f"ssl.certificate.location={lab.server.cert}", f"ssl.key.location={lab.server.key}")
        for words, said in ((("topic", "create", "t"), "created t"), (("topic", "describe", "t"), "1 partition"), (("config", "describe", "broker", "1"), "ssl.client.auth"), (("cluster", "status"), "")):
            code, output = run(*words, properties=own)
            require(code == 0 and said in output, f"{words}: {code} {output}")
        code, output = run("config", "describe", "broker", "1", properties=(*own, "ssl.ca.location=/none"))
        require(code != 0 and "/none" in output, output)
        done = subprocess.run([dlog, "-b", f"localhost:{node.tls}", "config", "describe", "broker", "1"], capture_output=True, text=True, timeout=TIMEOUT_S)
        require(done.returncode != 0 and "-X security.protocol=ssl" in done.stderr, done.stderr)

def client_certificates(lab):
    """Who has none is refused, and told so in the log; who has one is known by its name."""
    alice = lab.authority.sign("alice", subject="/C=DE/O=Example/OU=Ops/CN=alice")
    stranger = Authority(lab.directory, "other-ca").sign("stranger")
    needs = {"ssl.truststore.location": lab.authority.cert, "ssl.client.auth": "required"}
    own = ["-X", f"ssl.certificate.location={alice.cert}", "-X", f"ssl.key.location={alice.key}"]
    with lab.node(**needs) as node:
        kcat(lab, node, "-P", "-t", "t", *own, text="x")
        require("Verify return code: 0 (ok)" in s_client(node, "-cert", alice.cert, "-key", alice.key, "-CAfile", lab.authority.cert), "no")
        s_client(node)
        s_client(node, "-cert", stranger.cert, "-key", stranger.key)
        for reason in ("showed no certificate", "not accepted: unable to get local issuer certificate"):
            wait_for(reason, lambda reason=reason: any(reason in e.get("reason", "") for e in events(node, "handshake_failed")))
    for rules, name in (("", "User:CN=alice,OU=Ops,O=Example,C=DE"), ("RULE:^CN=(.*?),OU=Ops.*$/$1@ops/U,DEFAULT", "User:ALICE@OPS")):
        with lab.node(**needs, **{"ssl.principal.mapping.rules": rules}) as node:
            from confluent_kafka.admin import AdminClient, NewTopic
            admin = AdminClient({"bootstrap.servers": f"localhost:{node.tls}", "security.protocol": "ssl", "ssl.ca.location": lab.authority.cert,
                                 "ssl.certificate.location": alice.cert, "ssl.key.location": alice.key})
            for future in admin.create_topics([NewTopic("t", 1, 1)]).values():
                future.result(TIMEOUT_S)
            wait_for("who it was", lambda: events(node, "admin_action"))
            require(events(node, "admin_action")[0]["principal"] == name, f"{events(node, 'admin_action')}")
    with lab.node(**needs, **{"ssl.principal.mapping.rules": "RULE:^CN=bob$/bob/"}) as node:
        s_client(node, "-cert", alice.cert, "-key", alice.key)
        wait_for("no user", lambda: any("ssl.principal.mapping.rules" in e.get("reason", "") for e in events(node, "handshake_failed")))

def between_nodes(lab):
    """Three nodes that copy from each other, and elect, over TLS with certificates on both sides; one with a wrong name stays out."""
    secured = {"listener.security.protocol.map": "CONTROLLER:SSL", "security.inter.broker.protocol": "SSL",
               "ssl.client.auth": "required", "ssl.truststore.location": lab.authority.cert, "trace.format": "json",
               "ssl.keystore.location": lab.server.both}
    cluster = Cluster(lab.args.program, 3, settings=secured)
    for node in cluster.nodes.values():
        node.tls = port_free()
        node.settings["listeners"] += f",SSL://127.0.0.1:{node.tls}"
    with cluster:
        own = ["-X", f"ssl.certificate.location={lab.server.cert}", "-X", f"ssl.key.location={lab.server.key}"]
        lines = "".join(f"{i}\n" for i in range(1000))
        kcat(lab, cluster.nodes[1], "-P", "-t", "t", "-X", "acks=all", *own, text=lines)
        [topic] = json.loads(kcat(lab, cluster.nodes[1], "-L", "-J", "-t", "t", *own))["topics"]
        require(len(topic["partitions"][0]["isrs"]) == 3, f"{topic}")
        for node in cluster.nodes.values():
            require(not events(node, "handshake_failed"), f"{events(node, 'handshake_failed')}")
        cluster.nodes[1].kill()
        require(kcat(lab, cluster.nodes[2], "-C", "-t", "t", "-e", "-q", *own) == lines, "records are missing")
        cluster.nodes[1].settings["ssl.keystore.location"] = lab.authority.sign("astray", names="DNS:elsewhere").both
        cluster.nodes[1].spawn()
        cluster.wait_for("a refusal of another name", lambda: any(
            "IP address mismatch" in event.get("reason", "") for i in (2, 3) for event in events(cluster.nodes[i], "handshake_failed")))

def http_and_grpc(lab):
    import grpc
    http, port = port_free(), port_free()
    with lab.node(**{"http.listeners": f"https://127.0.0.1:{http}", "grpc.listeners": f"SSL://127.0.0.1:{port}"}) as node:
        def curl(*options):
            return subprocess.run(["curl", "-s", *options], capture_output=True, text=True, timeout=TIMEOUT_S).stdout
        require(curl("--cacert", lab.authority.cert, f"https://localhost:{http}/healthz") == "ok\n", "no health over HTTPS")
        require("dlog_" in curl("--cacert", lab.authority.cert, f"https://localhost:{http}/metrics"), "no metrics over HTTPS")
        curl(f"http://localhost:{http}/healthz")
        wait_for("who speaks no TLS", lambda: any("use https://" in e.get("reason", "") for e in events(node, "handshake_failed")))
        trust = grpc.ssl_channel_credentials(read(lab.authority.cert))
        with grpc.secure_channel(f"localhost:{port}", trust) as channel:
            answer = channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=TIMEOUT_S)
            require(answer == b"\x08\x01", f"{answer}")

def api_versions(secured):
    secured.sendall(wire.frame(struct.pack(">hhih", wire.API_VERSIONS, 0, 1, -1)))
    size = int.from_bytes(secured.recv(4), "big")
    require(0 < size < 10000 and secured.recv(size), f"{size}")

def renewal(lab):
    """New certificates serve new connections, those that cannot be used do not; nobody is cut off."""
    http = port_free()
    path = lab.path("renewed.pem", read(lab.server.both))
    subject = lambda node: s_client(node).partition("subject=")[2].partition("\n")[0]
    context = ssl.create_default_context(cafile=lab.authority.cert)
    with lab.node(**{"ssl.keystore.location": path, "http.listeners": f"127.0.0.1:{http}"}) as node:
        with socket.create_connection(("127.0.0.1", node.tls), TIMEOUT_S) as plain, \
                context.wrap_socket(plain, server_hostname="localhost") as held:
            api_versions(held)
            lab.path("renewed.pem", read(lab.authority.sign("second", subject="/O=Second/CN=localhost").both))
            wait_for("the second certificate", lambda: "Second" in subject(node))
            lab.path("renewed.pem", read(lab.authority.sign("late", subject="/O=Late/CN=localhost", days=-1).both))
            wait_for("a refusal", lambda: any("has expired" in e.get("reason", "") for e in events(node, "certificates_refused")))
            require("Second" in subject(node), "the old certificate has gone")
            third = lab.authority.sign("third", subject="/O=Third/CN=localhost", days=5).both
            ask(node, "incremental_alter_configs", 1, validate_only=False, resources=[{
                "resource_type": 4, "resource_name": "1",
                "configs": [{"name": "listener.name.ssl.ssl.keystore.location", "config_operation": 0, "value": third}]}])
            wait_for("the third certificate", lambda: "Third" in subject(node))
            [found] = ask(node, "describe_configs", 1, include_synonyms=False, resources=[{
                "resource_type": 4, "resource_name": "1",
                "configuration_keys": ["listener.name.ssl.ssl.keystore.location"]}])["results"]
            require([c["value"] for c in found["configs"]] == [third], f"{found}")
            api_versions(held)
        with urllib.request.urlopen(f"http://127.0.0.1:{http}/metrics", timeout=TIMEOUT_S) as answer:
            page = answer.read().decode()
        left = float(page.partition('dlog_tls_certificate_expires_in_seconds{listener="SSL"} ')[2].split()[0])
        require(4 * 86400 < left <= 5 * 86400, f"{left} s left")

def half_open(lab):
    """A thousand that begin a handshake and pause: little memory, others get in, and their time is limited."""
    with lab.node() as node:
        before = node.rss_bytes()
        sockets = [socket.create_connection(("127.0.0.1", node.tls)) for _ in range(HALF_OPEN)]
        for one in sockets:
            one.send(b"\x16\x03\x01\x02\x00\x01")
        with wire.Connection(node.port) as connection:
            began = time.monotonic()
            connection.api_versions()
            require(time.monotonic() - began < 1, "who is connected has to wait")
        context = ssl.create_default_context(cafile=lab.authority.cert)
        with socket.create_connection(("127.0.0.1", node.tls), TIMEOUT_S) as plain:
            with context.wrap_socket(plain, server_hostname="localhost") as secured:
                require(secured.version() == "TLSv1.3", secured.version())
        cost = node.rss_bytes() - before
        require(INSTRUMENTED or cost < HALF_OPEN_BYTES, f"{HALF_OPEN} half-open handshakes cost {cost} bytes")
        sockets[-1].settimeout(2 * TIMEOUT_S)
        require(sockets[-1].recv(100) == b"", "a half-open handshake is answered")
        wait_for("why", lambda: any("30 s" in event.get("reason", "") or "paused" in event.get("reason", "")
                                    for event in events(node, "handshake_failed")))
        for one in sockets:
            one.close()

def main():
    args = arguments(__doc__)
    tap = Tap()
    with folder.temporary("tls") as directory:
        lab = Lab(args, directory)
        for name, function in (("certificates as people save them", good_files), ("certificates that cannot work", bad_files),
                               ("versions, cipher suites, resumption", versions), ("kcat", with_kcat),
                               ("confluent-kafka", with_confluent_kafka), ("kafka-python", with_kafka_python),
                               ("dlog", with_dlog), ("certificates of clients", client_certificates), ("between nodes", between_nodes),
                               ("HTTP and gRPC", http_and_grpc), ("new certificates", renewal), ("half-open handshakes", half_open)):
            tap.run(name, function, lab)
    return tap.done()

if __name__ == "__main__":
    sys.exit(main())
