"""logins: outside clients and Kafka's tools against nodes of `dlog secure`, one and three.

Each client writes with each mechanism over TLS and reads it all back, as a user who has the roles of a producer and a
consumer and nothing else. kafka-configs.sh and kafka-acls.sh manage a user and its rights. The lines that `dlog secure`
prints for each language run as they are.
"""
import os, re, shutil, subprocess, textwrap
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

from compat import cache, records, shell
from lib.cli import FAILED
from lib.secure import MECHANISMS, Login, SecureCluster

COUNT = 10 * records.PARTITIONS     # for each mechanism
TIMEOUT_S = 120

def output_of(command, **how):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_S, **how)
    assert done.returncode == 0, f"it ended with {done.returncode}:\n{(done.stderr or done.stdout).decode(errors='replace')[-2500:]}"
    return done.stdout.decode()

def round_trip(cluster, login, client, command):
    """Each node leads a partition, so the client logs in to all."""
    topic, path, first = f"app.{client.name}", os.path.join(cluster.directory, client.name), cluster.nodes[1].bootstrap
    sent = client.records(COUNT * len(MECHANISMS), topic, **client.limits)
    for number, mechanism in enumerate(MECHANISMS):
        records.file_write(path, sent[number * COUNT:][:COUNT])
        output_of([*command, "produce", first, topic, "none", path], env=replace(login, mechanism=mechanism).environment())
    output = output_of([*command, "consume", first, topic, str(len(sent)), *[topic] * client.groups], env=login.environment())
    records.compare(sent, [records.decode(line, True) for line in output.splitlines()])

def with_clients(points, cluster, clients):
    """Several at a time: they mostly wait."""
    if not clients:
        return
    cluster.dlog.run("topic", "create", *(f"app.{client.name}" for client, _ in clients), "--partitions", str(records.PARTITIONS))
    login = cluster.user("app", "--producer", "--consumer", "--topic", "app.", "--group", "app.", "--prefix")
    cluster.wait_for("every partition is served", lambda: cluster.dlog.succeeds("cluster", "status"))
    with ThreadPoolExecutor(4) as pool:
        for client, future in [(client, pool.submit(round_trip, cluster, login, client, command)) for client, command in clients]:
            points.run(f"logins: {client.name} by {', '.join(MECHANISMS)}, cluster of {len(cluster.nodes)}", future.result)

# ---- Kafka's tools ----

def tools(cluster, kafka):
    dlog, node = cluster.dlog, cluster.nodes[1]
    def run(name, *words):
        return kafka.run(name, "--command-config", os.path.join(cluster.made, "admin.properties"), *words, status=0)
    def is_accepted():
        return Login(cluster.admin.ca, "kim", "secret").is_accepted(node.port, node.host)
    kim = "--entity-type", "users", "--entity-name", "kim"
    run("kafka-configs", "--alter", *kim, "--add-config", "SCRAM-SHA-256=[iterations=8192,password=secret]")
    cluster.wait_for("kim logs in", is_accepted)
    assert "SCRAM-SHA-256=iterations=8192" in run("kafka-configs", "--describe", *kim)
    dlog.run("profile", "add", "kim", "-b", node.bootstrap, "--user", "kim", "--ca", cluster.admin.ca,
             "-X", "sasl.mechanism=SCRAM-SHA-256", data=b"secret")
    dlog.run("topic", "create", "tools")
    assert "lacks a right" in dlog.run("produce", "tools", "-P", "kim", data=b"x", code=FAILED)

    role = "--producer", "--consumer", "--topic", "tools", "--group", "g", "--transactional-id", "x"
    run("kafka-acls", "--add", "--allow-principal", "User:kim", *role)
    cluster.wait_for("kim writes", lambda: dlog.succeeds("consume", "tools", "-P", "kim"))
    dlog.run("produce", "tools", "-P", "kim", data=b"x")
    assert "principal=User:kim, host=*, operation=WRITE, permissionType=ALLOW" in run("kafka-acls", "--list", "--topic", "tools")
    theirs = dlog.json("acl", "list", "kim")
    assert dlog.json("acl", "remove", "kim", *role) == theirs, "the roles of the two tools differ"
    dlog.run("acl", "add", "kim", *role)
    run("kafka-acls", "--remove", "--force", "--allow-principal", "User:kim", *role)
    cluster.wait_for("kim has no rights", lambda: dlog.json("acl", "list", "kim") == [])
    run("kafka-configs", "--alter", *kim, "--delete-config", "SCRAM-SHA-256")
    cluster.wait_for("kim is refused", lambda: not is_accepted())

# ---- what dlog secure prints ----

PYTHON = """from confluent_kafka.admin import AdminClient
%s
print(*AdminClient(config).list_topics(timeout=60).topics)
"""
NODE = """const fs = require("fs"), {Kafka} = require("kafkajs");
%s
const admin = kafka.admin();
admin.connect().then(() => admin.listTopics()).then(topics => { console.log(...topics); return admin.disconnect() })
"""
GO = """package main
import ("context"; "crypto/tls"; "crypto/x509"; "fmt"; "os"
        "github.com/twmb/franz-go/pkg/kgo"; "github.com/twmb/franz-go/pkg/kmsg"; "github.com/twmb/franz-go/pkg/sasl/scram")
func main() {
%s
    answer, err := kmsg.NewPtrMetadataRequest().RequestWith(context.Background(), client)
    if err != nil { panic(err) }
    for _, topic := range answer.Topics { fmt.Println(*topic.Topic) }
}
"""

class Pasted:
    """Programs that list the topics, around the lines for alice."""
    def __init__(self, cluster):
        self.cluster, self.folder = cluster, os.path.join(cluster.directory, "pasted")
        self.password = cluster.user("alice", "--consumer", "--topic", "pasted").password
        cluster.dlog.run("topic", "create", "pasted")
        os.mkdir(self.folder)
        shutil.copy(cluster.admin.ca, self.folder)

    def lines(self, language):
        block = re.search(rf"^{language}\b.*:\n((?:    .*\n)+)", self.cluster.said, re.M).group(1)
        return textwrap.dedent(block).replace("PASSWORD", self.password)

    def write(self, name, text):
        with open(os.path.join(self.folder, name), "w", encoding="utf-8") as file:
            file.write(text)
        return file.name

    def check(self, command, **environment):
        said = output_of(command, cwd=self.folder, env={**os.environ, **environment})
        assert "pasted" in said.split(), said

    def java(self, kafka):
        path = self.write("client.properties", self.lines("Java").replace("=ca.pem", f"={self.folder}/ca.pem"))
        assert kafka.run("kafka-topics", "--command-config", path, "--list", status=0).split() == ["pasted"]

    def python(self, command):
        self.check([command[0], "-c", PYTHON % self.lines("Python")])

    def node(self, command):
        self.check(["node", "-e", NODE % self.lines("Node")], NODE_PATH=os.path.join(os.path.dirname(command[1]), "node_modules"))

    def go(self, command):
        for name in "go.mod", "go.sum":
            shutil.copy(os.path.join(os.path.dirname(command[0]), name), self.folder)
        self.check([cache.go_compiler((1, 21))[0], "run", self.write("main.go", GO % self.lines("Go"))], **cache.go_env())

def with_tools(points, cluster, commands):
    pasted = Pasted(cluster)
    for name, check in ("confluent-kafka", pasted.python), ("kafkajs", pasted.node), ("franz-go", pasted.go):
        if name in commands:
            points.run(f"logins: the lines of dlog secure for {name}", check, commands[name])
    try:
        with shell.Shell(cluster.bootstrap) as kafka:
            points.run("logins: the lines of dlog secure for Java", pasted.java, kafka)
            points.run("logins: kafka-configs and kafka-acls", tools, cluster, kafka)
    except cache.Unavailable as why:
        points.skip("logins: Kafka's tools", why)

def run(points, options):
    """options.logins: the clients of run.py that can log in."""
    commands = {}
    for client in options.logins:
        try:
            commands[client.name] = client.setup()
        except cache.Unavailable as why:
            points.skip(f"logins: {client.name}", why)
    for count in 1, 3:
        with SecureCluster(options.dlogd, os.path.join(os.path.dirname(options.dlogd), "dlog"), count,
                           {"group.initial.rebalance.delay.ms": 0, "offsets.topic.num.partitions": 3}) as cluster:
            with_clients(points, cluster, [(client, commands[client.name]) for client in options.logins if client.name in commands])
            if count > 1:
                with_tools(points, cluster, commands)
