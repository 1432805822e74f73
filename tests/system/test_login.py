#!/usr/bin/python3
"""Logins with a password: at Kafka's door, over HTTP and gRPC, and between nodes.

    test_login.py PROGRAM
"""
import json, os, resource, signal, struct, subprocess, sys, time, urllib.error, urllib.request

from confluent_kafka import Producer
from kafka import KafkaProducer

from common import INSTRUMENTED, Cluster, Node, Tap, arguments, port_free, require, wire
from lib import folder, login, message, rpc
from lib.certificates import Authority
from lib.login import FAILED, Client
import grpc

TIMEOUT_S = 60
MECHANISMS = ("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
FIRST = "SCRAM-SHA-256=[name=admin,password=secret];SCRAM-SHA-512=[name=admin,password=secret]"

class Lab:
    def __init__(self, args, directory):
        self.program = args.program
        self.authority = Authority(directory)
        self.port = port_free(4)
        self.tls, self.http, self.grpc = self.port + 1, self.port + 2, self.port + 3
        self.audit_file = os.path.join(directory, "audit.json")
        self.node = Node(args.program, port=self.port, settings={
            "listeners": f"SASL_PLAINTEXT://127.0.0.1:{self.port},SASL_SSL://127.0.0.1:{self.tls}",
            "advertised.listeners": f"SASL_PLAINTEXT://localhost:{self.port}",
            "http.listeners": f"SASL_PLAINTEXT://127.0.0.1:{self.http}", "grpc.listeners": f"SASL_PLAINTEXT://127.0.0.1:{self.grpc}",
            "ssl.keystore.location": self.authority.sign("server").both, "shards": 2,
            "ssl.client.auth": "required",      # as in Kafka, it does not count where clients log in
            "listener.name.sasl_plaintext.plain.sasl.jaas.config":
                'org.apache.kafka.common.security.plain.PlainLoginModule required user_old="from \\"the\\" file";',
            "sasl.first.users": FIRST, "audit.log.file": self.audit_file, "trace.component.levels": "audit:error",
            "super.users": "User:admin", "metrics.users": "User:prometheus", **AUTHORIZER})

    def admin(self):
        return login.connect(self.port, "admin", "secret")

    def alter(self, upsertions=(), deletions=()):
        """{user: error}"""
        with self.admin() as admin:
            answer = admin.ask("alter_user_scram_credentials", 0, upsertions=list(upsertions), deletions=list(deletions))
        return {result["user"]: result["error_code"] for result in answer["results"]}

    def attempt(self, mechanism, user, password):
        with Client(self.port) as client:
            return client.plain(user, password) if mechanism == "PLAIN" else client.scram(user, password, mechanism)

    def audit(self, event):
        with open(self.audit_file, encoding="utf-8") as file:
            return [line for line in map(json.loads, file) if line["event"] == event]

def soon(what, condition):
    end = time.monotonic() + TIMEOUT_S
    while not condition():
        require(time.monotonic() < end, what)
        time.sleep(0.02)

def delivered(settings, topic="t"):
    results = []
    producer = Producer(settings)
    producer.produce(topic, b"x", on_delivery=lambda error, _: results.append(error))
    producer.flush(TIMEOUT_S)
    return results == [None]

def real_clients(lab):
    """librdkafka sends SaslAuthenticate, kafka-python the bare messages of handshake version 0."""
    for mechanism in MECHANISMS:
        require(delivered({"bootstrap.servers": f"localhost:{lab.tls}", "security.protocol": "sasl_ssl", "sasl.mechanism": mechanism,
                           "ssl.ca.location": lab.authority.cert, "sasl.username": "admin", "sasl.password": "secret"}), mechanism)
        producer = KafkaProducer(bootstrap_servers=f"127.0.0.1:{lab.port}", security_protocol="SASL_PLAINTEXT", api_version=(2, 1),
                                 sasl_mechanism=mechanism, sasl_plain_username="admin", sasl_plain_password="secret")
        require(producer.send("t", b"x").get(TIMEOUT_S).offset >= 0, mechanism)
        producer.close()
    require(lab.attempt("PLAIN", "old", 'from "the" file') == 0, "a user of the settings")
    require(lab.attempt("PLAIN", "old", "from") == FAILED, "a user of the settings, with another password")
    require("advertised_unreachable" not in lab.node.output(100000), "the broker takes its own gate for a wrong address")

def users(lab):
    require(lab.alter([login.upsertion("ann", "one"), login.upsertion("ann", "one", "SCRAM-SHA-512", 8192)]) == {"ann": 0}, "add")
    for mechanism in MECHANISMS:
        soon(mechanism, lambda: lab.attempt(mechanism, "ann", "one") == 0)
    require(lab.alter([login.upsertion("ann", "two")], [{"name": "ann", "mechanism": 2}]) == {"ann": 0}, "change")
    for _ in range(2):      # on each shard, which has seen the old password be right
        soon("the new password", lambda: lab.attempt("PLAIN", "ann", "two") == 0)
    for mechanism in MECHANISMS * 2:
        require(lab.attempt(mechanism, "ann", "one") == FAILED, f"the old password, by {mechanism}")
    found = lab.alter([login.upsertion("few", "x", iterations=4095), login.upsertion("many", "x", iterations=16385),
                       login.upsertion("", "x"), login.upsertion("x" * 256, "x"), {**login.upsertion("odd", "x"), "mechanism": 3},
                       *({**login.upsertion(name, "x"), "salted_password": b"x" * size}
                         for name, size in (("empty", 0), ("short", 1), ("long", 256), ("huge", 257))), login.upsertion("twice", "x"),
                       login.upsertion("twice", "y"), login.upsertion("half", "x"), login.upsertion("bob", "pencil")],
                      [{"name": "nobody", "mechanism": 1}, {"name": "half", "mechanism": 2}])
    require(found == {"few": 93, "many": 93, "": 93, "x" * 256: 93, "odd": 33, "empty": 93, "short": 0, "long": 0, "huge": 93,
                      "twice": 92, "half": 91, "nobody": 91, "bob": 0}, f"{found}")
    require(lab.attempt("PLAIN", "short", "x") == FAILED, "a salted password that no password has")
    with lab.admin() as admin:
        names = [result["user"] for result in admin.ask("describe_user_scram_credentials", 0, users=None)["results"]]
    require(names == ["admin", "ann", "bob", "long", "short"], f"{names}")

def strangers_learn_nothing(lab):
    """Neither the answer nor an early one tells an unknown user from a wrong password (CVE-2021-38153)."""
    answers, salts = [], []
    for mechanism in MECHANISMS:
        for user in "admin", "nobody", "nobody", "nobody-else":
            with Client(lab.port) as client:
                began = time.monotonic()
                client.plain(user, "wrong") if mechanism == "PLAIN" else client.scram(user, "wrong", mechanism)
                require(time.monotonic() - began >= 0.095, "a refusal comes at once")
                require(client.is_closed_within(TIMEOUT_S), "a second try is possible")
                answers.append(client.last)
                salts.append((client.challenge.get("s", ""), client.challenge.get("i")))
    require(answers[0]["error_code"] == FAILED and all(answer == answers[0] for answer in answers), f"{answers}")
    real, unknown, again, other = salts[4:8]
    require(unknown == again != other and (len(real[0]), real[1]) == (len(unknown[0]), unknown[1]), f"{salts}")
    reasons = {(line["user"], line["reason"].split(",")[0]) for line in lab.audit("login_failed") if line["user"] in ("admin", "nobody")}
    require(reasons == {("admin", "wrong password"), ("nobody", "unknown user")}, f"the operator is told {reasons}")

def salt_of_nobody(port):
    with Client(port) as client:
        client.scram("nobody", "x", "SCRAM-SHA-512")
        return client.challenge["s"]

def salts_are_secret(lab):
    """A stranger who knows the id of a cluster cannot work out which salts are made up."""
    salts = []
    for _ in range(2):
        port = port_free()
        with Node(lab.program, port=port, settings={"listeners": f"SASL_PLAINTEXT://127.0.0.1:{port}", "sasl.first.users": FIRST,
                                                    "cluster.id": "MkU3OEVBNTcwNTJENDM2Qk"}) as node:
            salts.append(salt_of_nobody(port))
            node.stop()
            node.start()
            require(salt_of_nobody(port) == salts[-1], "a restart changes the salt of an unknown user")
    require(salts[0] != salts[1], "the salt follows from the id of the cluster")

def old_bugs(lab):
    with Client(lab.port) as client:
        require(client.plain("bob", "pencil", acting="admin") == FAILED, "CVE-2017-12610: bob acts as admin")
    with Client(lab.port) as client:
        require(client.scram("admin", "secret", nonce=lambda right: "x" + right) == FAILED, "CVE-2024-56128: another nonce")
    with Client(lab.port) as client:     # CVE-2026-33557: no token is believed, signed or not
        answer = client.shake("OAUTHBEARER")
        require((answer["error_code"], tuple(answer["mechanisms"])) == (33, MECHANISMS) and client.is_closed_within(TIMEOUT_S), f"{answer}")
    with Client(lab.port) as client:     # CVE-2022-34917: a count of tagged fields, before the login
        client.send(wire.frame(wire.header(18, 3) + wire.uvarint(2 ** 31 - 1)))
        require(client.is_closed_within(TIMEOUT_S), "two billion fields")

def gate(lab):
    """Nothing is served before the login, whatever its place among the steps of one."""
    with lab.admin() as admin:
        served = [api["api_key"] for api in admin.ask("api_versions", 0)["api_keys"]]
        require(admin.shake("PLAIN")["error_code"] == admin.say(b"\0bob\0pencil") == 34, "a second login")
    for key in set(served) - {17, 18}:
        with Client(lab.port) as client:
            client.send(wire.frame(wire.header(key, 1) + bytes(64)))
            require(client.socket.recv(1) == b"", f"API {key} is answered")
    metadata = wire.frame(message.encode("metadata", 12, {}))
    with Client(lab.port) as client:
        client.shake("SCRAM-SHA-256")
        client.say(b"n,,n=admin,r=x")
        client.send(metadata)
        require(client.socket.recv(1) == b"", "half a login is enough")
    for password, error in ("secret", 0), ("wrong", FAILED):     # all in one piece, and more than is taken before the login
        with Client(lab.port) as client:
            client.send(wire.frame(message.encode("sasl_handshake", 1, {"mechanism": "PLAIN"}))
                        + wire.frame(message.encode("sasl_authenticate", 1, {"auth_bytes": f"\0admin\0{password}".encode()}))
                        + wire.frame(message.encode("describe_groups", 5, {"groups": ["g" * 20000]})))
            client.answer()
            require(message.decode("sasl_authenticate", 1, client.answer())["error_code"] == error, password)
            require(client.socket.recv(1) == b"" if error else client.answer(), "the request behind the login")
    with Client(lab.port) as client:
        client.send(struct.pack(">i", 8193))
        require(client.is_closed_within(30), "a large frame is waited for")
    require(any("security.protocol=SASL_PLAINTEXT" in line["reason"] for line in lab.audit("login_failed")), "the remedy is not named")

def thousand_strangers(lab):
    """Each stops in the middle of the largest frame, or of a login."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    before = lab.node.rss_bytes()
    clients = [Client(lab.port) for _ in range(1000)]
    for client in clients:
        client.shake("SCRAM-SHA-512")
        client.say(b"n,,n=admin,r=" + b"x" * 500 + b",more=" + b"y" * 3500)
        client.send(struct.pack(">i", 8192) + bytes(8191))
    require(lab.attempt("SCRAM-SHA-256", "admin", "secret") == lab.attempt("PLAIN", "admin", "secret") == 0, "others are kept out")
    grown = lab.node.rss_bytes() - before
    print(f"# {grown // 1000} bytes each")
    require(INSTRUMENTED or grown < 1000 * 32 * 1024, f"{grown} bytes")
    for client in clients:
        client.close()

def http_get(lab, path, field=None):
    request = urllib.request.Request(f"http://127.0.0.1:{lab.http}{path}", headers={"Authorization": field} if field else {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=TIMEOUT_S) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.headers["WWW-Authenticate"]

def http(lab):
    lab.alter([login.upsertion("prometheus", "scrape"), login.upsertion("carl", "pencil")])
    require(http_get(lab, "/healthz")[0] == http_get(lab, "/readyz")[0] == 200, "health needs a login")
    soon("a user of metrics.users", lambda: http_get(lab, "/metrics", login.basic("prometheus", "scrape"))[0] == 200)
    for field in None, login.basic("prometheus", "x"), login.basic("nobody", "x"), "Bearer x", "Basic ?":
        status, asked = http_get(lab, "/metrics", field)
        require(status == 401 and asked.startswith("Basic "), f"{field}: {status}")
    require(http_get(lab, "/metrics", login.basic("carl", "pencil"))[0] == 403, "a user without the right")
    with lab.admin() as admin:
        admin.ask("create_acls", 3, creations=[{"resource_type": 4, "resource_name": "kafka-cluster", "resource_pattern_type": 3,
                                                "principal": "User:carl", "host": "*", "operation": 8, "permission_type": 3}])
    soon("a user who may describe the cluster", lambda: http_get(lab, "/metrics", login.basic("carl", "pencil"))[0] == 200)
    with login.connect(lab.port, "prometheus", "scrape") as client:
        require(client.ask("describe_acls", 3)["error_code"] == 31, "metrics.users may do more")
    page = http_get(lab, "/metrics", login.basic("admin", "secret"))[1]
    for name in "logins", "logins_failed", "access_denied":
        require(f"\ndlog_{name}_total " in page and f"\ndlog_{name}_total 0\n" not in page, f"{name} is not counted")

def over_grpc(lab):
    def as_user(user, password):
        return {"metadata": [("authorization", login.basic(user, password))], "timeout": TIMEOUT_S}
    request = rpc.log.ProduceRequest(topic="t", records=[rpc.Record(value=b"x" * 200000)])
    with rpc.channel(lab.grpc) as channel:
        log = rpc.Log(channel)
        rpc.Health(channel).Check(rpc.health.HealthCheckRequest(), timeout=TIMEOUT_S)
        for how in {"timeout": TIMEOUT_S}, as_user("admin", "wrong"), as_user("nobody", "x"):
            require(rpc.failure(log.Produce, request, **how).code() == grpc.StatusCode.UNAUTHENTICATED, f"{how}")
        for future in [log.Produce.future(request, **as_user("admin", "secret")) for _ in range(20)]:
            future.result()
        require(next(log.Consume(rpc.log.ConsumeRequest(topic="t"), **as_user("admin", "secret")), None) is not None, "a stream")
        for how in {"timeout": TIMEOUT_S}, as_user("admin", "wrong"), as_user("bob", "pencil"):
            require(rpc.failure(log.Produce, request, **how).code() == grpc.StatusCode.UNAUTHENTICATED, f"after a login: {how}")
        rpc.failure(log.Produce, request, **{**as_user("admin", "late"), "timeout": 0.02})      # it leaves the gate early
    with rpc.channel(lab.grpc) as channel:
        require(rpc.failure(rpc.Log(channel).Produce, request, **as_user("bob", "pencil")).code() == grpc.StatusCode.PERMISSION_DENIED, "bob")

def audit(lab):
    with login.connect(lab.port, "bob", "pencil") as bob:
        before = len(lab.audit("access_denied"))
        bob.ask("metadata", 12, topics=None)        # a list that leaves something out refuses nothing
        bob.produce("t", wire.batch([b"x"]))
    denied = [(d["principal"], d["api"], d["operation"], d["resource"], d["name"]) for d in lab.audit("access_denied")[before:]]
    require(denied == [("User:bob", "Produce", "write", "topic", "t")], f"{denied}")
    with lab.admin() as admin:
        admin.ask("incremental_alter_configs", 1, resources=[{"resource_type": 2, "resource_name": "t", "configs": [
            {"name": "retention.ms", "value": "86400001"}]}])
    changes = [line["changes"] for line in lab.audit("admin_action") if line["principal"] == "User:admin"]
    for wanted in "remove password of ann,set password of ann", "add allow User:carl from * describe on cluster:kafka-cluster", "set retention.ms":
        require(wanted in changes, f"{wanted} is not among {changes}")
    with lab.admin() as admin:      # the broker ends the connection at the frame behind it, before the answer
        admin.send(wire.frame(message.encode("alter_user_scram_credentials", 0, {"upsertions": [login.upsertion("quiet", "x")]}))
                   + struct.pack(">i", -1))
        soon("a change without an answer", lambda: lab.attempt("PLAIN", "quiet", "x") == 0)
    soon("a change without an answer is written down", lambda: any(
        (line["principal"], line["changes"]) == ("User:admin", "set password of quiet") and line["peer"] for line in lab.audit("admin_action")))
    require({line["mechanism"] for line in lab.audit("login")} == {*MECHANISMS, "Basic"}, "logins")
    with open(lab.audit_file, encoding="utf-8") as file:
        everything = file.read() + lab.node.output(10 ** 6)
    require("secret" not in everything and "pencil" not in everything, "a password is written down")
    os.rename(lab.audit_file, lab.audit_file + ".1")
    lab.node.process.send_signal(signal.SIGHUP)
    soon("the file is opened again", lambda: lab.attempt("PLAIN", "admin", "secret") == 0 and os.path.exists(lab.audit_file) and lab.audit("login"))

def restart(lab):
    """The first users are the first only. A stop does not wait for logins, and refuses none."""
    lab.alter([login.upsertion("admin", "new")], [{"name": "admin", "mechanism": 2}])
    waiting = [Client(lab.port) for _ in range(50)]
    for client in waiting:
        client.shake("PLAIN")
    for number, client in enumerate(waiting):
        client.send(wire.frame(message.encode("sasl_authenticate", 1, {"auth_bytes": b"\0admin\0%d" % number})))
    lab.node.stop()
    for client in waiting:
        client.close()
    lab.node.start()
    require(lab.attempt("PLAIN", "admin", "secret") == FAILED and lab.attempt("SCRAM-SHA-256", "admin", "new") == 0, "the password")

def wrong_settings(lab):
    voters = {"node.id": 1, "controller.quorum.voters": "1@127.0.0.1:1,2@127.0.0.1:2"}
    for settings, words in (({"sasl.enabled.mechanisms": "GSSAPI"}, "names none that dlogd has"),
                            ({"sasl.jaas.config": 'x required password="hidden'}, "is not of the form"),
                            ({"sasl.first.users": "admin:hidden"}, "write SCRAM-SHA-256=["),
                            (voters, "has to log in at the others")):
        with Node(lab.program) as node:
            node.stop()
            node.settings.update({"listeners": f"SASL_PLAINTEXT://127.0.0.1:{node.port}", **settings})
            done = subprocess.run(node.command(), capture_output=True, text=True, timeout=TIMEOUT_S)
        require(done.returncode == 2 and words in done.stderr and "hidden" not in done.stderr, f"{settings}: {done}")

def between_nodes(lab, mechanism):
    """Controllers log in before there is a metadata log to look users up in."""
    def jaas(password):
        return f'dlogd required username="node" password="{password}";'
    cluster = Cluster(lab.program, settings={
        "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT", "sasl.enabled.mechanisms": f"PLAIN,{mechanism}",
        "sasl.jaas.config": jaas("ours"), "sasl.first.users": f"{FIRST};SCRAM-SHA-512=[name=node,password=ours]",
        "super.users": "User:admin;User:node", **AUTHORIZER})
    with cluster:
        for number, node in cluster.nodes.items():      # two of the three pass it on to the controller
            with login.connect(node.port, "admin", "secret") as admin:
                answer = admin.ask("alter_user_scram_credentials", 0, upsertions=[login.upsertion(f"u{number}", "x")])
            require(answer["results"][0]["error_code"] == 0, f"{answer}")
        def is_known(node, user):
            with Client(node.port) as client:
                return client.plain(user, "x") == 0
        cluster.wait_for("all know all users", lambda: all(is_known(n, f"u{i}") for n in cluster.nodes.values() for i in cluster.nodes))
        if mechanism != "PLAIN":
            cluster.wait_for("all make up the same salt", lambda: len({salt_of_nobody(n.port) for n in cluster.nodes.values()}) == 1)
        client = {"bootstrap.servers": cluster.bootstrap, "security.protocol": "sasl_plaintext", "sasl.mechanism": "PLAIN",
                  "sasl.username": "admin", "sasl.password": "secret", "acks": "all", "log_level": 0}
        require(delivered(client), "with all replicas")
        third = cluster.nodes[3]
        third.kill()
        require(delivered(client), "without one")
        third.settings["sasl.jaas.config"] = jaas("theirs")
        third.spawn()
        cluster.wait_for("a node with another password says so", lambda: "event=node_login_failed" in third.output(20000))
        third.kill()

def main():
    args = arguments(__doc__)
    tap = Tap()
    with folder.temporary("login") as directory:
        lab = Lab(args, directory)
        with lab.node:
            for name, function in (("real clients, by each mechanism", real_clients), ("users come, change and go", users),
                                   ("strangers learn nothing", strangers_learn_nothing), ("bugs that Kafka had", old_bugs),
                                   ("HTTP", http), ("gRPC", over_grpc), ("the audit log", audit), ("the gate", gate),
                                   ("a thousand strangers", thousand_strangers), ("a restart", restart)):
                tap.run(name, function, lab)
        tap.run("made-up salts are secret", salts_are_secret, lab)
        tap.run("settings that cannot work", wrong_settings, lab)
        for mechanism in "PLAIN", "SCRAM-SHA-512":
            tap.run(f"between nodes, by {mechanism}", between_nodes, lab, mechanism)
    return tap.done()

sys.exit(main())
