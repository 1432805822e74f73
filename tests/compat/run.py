#!/usr/bin/python3
"""run: real clients against a broker; every record must come back byte for byte.

    tests/compat/run.py [CLIENT...] (--dlogd PATH | --broker HOST:PORT | --oracle)
                        [--full] [--json FILE] [--set name=value]...

Without names: all clients and the parts that are no clients: files, directory, tools, exactly_once,
connect, image, logins, manifests, migrate, platforms and suites, each a file beside this one; "debian" and "registry" name the two kinds. With --dlogd each client
gets a node of its own in a fresh folder; --oracle is an Apache Kafka broker instead, against
which every point has to pass too. For each compression type that a client knows it writes
records (keys, headers, timestamps, null and empty values), reads them back by assignment, and
librdkafka reads them as well. --full writes more and lets every client read what every other
wrote. A client that cannot be had is a skipped point with the reason, and counted.

Output is TAP; FILE gets a line of JSON per client in the form of meson's test log.

A client is a program with these commands (records.py has the form of FILE and of the output):
    produce BOOTSTRAP TOPIC CODEC FILE [idempotent]    ends when all is acknowledged
    consume BOOTSTRAP TOPIC COUNT [GROUP [PROTOCOL]]   prints COUNT records, by assignment or as a
                                                       member of GROUP, which commits and leaves;
                                                       PROTOCOL is classic or consumer (KIP-848)
    transact BOOTSTRAP TOPIC FILE GROUP                in transactions of 50 records: each is written and
                                                       aborted, then written again and committed, with how
                                                       many that makes as GROUP's offset of partition 0
    members BOOTSTRAP                                  members of groups, by lines of standard input (Members.java)
    admin BOOTSTRAP    version
"""
import argparse, glob, json, os, shutil, subprocess, sys, time
from dataclasses import dataclass, field, replace
from typing import Callable

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from compat import cache, connect, directory, exactly_once, files, groups, image, logins, manifests, migrate, oracle, platforms, records, suites, tools # noqa: E402
from lib import message, node, tap, wire                 # noqa: E402
from lib.folder import temporary      # noqa: E402

PYTHON = "/usr/bin/python3"     # Debian's, which has Debian's client packages
CLIENTS_DIR = os.path.join(HERE, "clients")
ROOT = os.path.dirname(os.path.dirname(HERE))
PROTO = os.path.join(ROOT, "proto")
LOG_PROTOS = ["distributedlog/v1/message.proto", "distributedlog/v1/log.proto"]
LOG_PATHS = [os.path.join(PROTO, name) for name in LOG_PROTOS]
COMMAND_TIMEOUT_S = 120
ALL = ("none", "gzip", "snappy", "lz4", "zstd")
UPGRADE, DOWNGRADE = 1, 2               # of UpdateFeatures

@dataclass
class Client:
    name: str
    kind: str                               # debian or registry
    setup: Callable[[], list]               # returns the command; raises cache.Unavailable
    codecs: tuple = ALL
    consumes: bool = True                   # by assignment
    groups: bool = True                     # as a member of a group
    modern: bool = False                    # "consume" knows the group protocol of KIP-848
    migrates: bool = False                  # a live group of its members changes its protocol
    lives: tuple = ()                       # groups of its members (groups.py): name, protocol, settings
    idempotent: bool = True                 # has a switch for it; those without have it always on, or never
    admin: bool = False
    logs_in: bool = True                    # in "produce" and "consume", as the environment says (lib/secure.py)
    transactions: tuple = ()                # with these levels of transaction.version
    door: str = "kafka"                     # or grpc: then BOOTSTRAP is that address
    example: str = ""                       # of examples/, run with the client's packages
    records: Callable = records.binary
    limits: dict = field(default_factory=dict)

def script(name):
    return os.path.join(CLIENTS_DIR, name)

def debian_python(module, package, path):
    def setup():
        done = subprocess.run([PYTHON, "-c", f"import {module}"], capture_output=True)
        if done.returncode:
            raise cache.Unavailable(f"Debian package {package} is not installed")
        return [PYTHON, script(path)]
    return setup

def kcat_setup():
    cache.need("kcat", "kcat")
    return [PYTHON, script("kcat.py")]

def confluent_newest():
    return [cache.venv("confluent", ["confluent-kafka==2.16.1"]), script("confluent.py")]

def java_setup():
    source = script("java")
    files = [os.path.join(source, name) for name in ("pom.xml", "Client.java", "Login.java", "Members.java", "Writer.java")]
    jars = cache.maven("java", cache.read(files[0]))
    def build(folder):
        subprocess.run([cache.need("javac", "default-jdk-headless"), "-Xlint:all,-deprecation,-removal", "-Werror", "-cp", os.path.join(jars, "*"), "-d",
                        folder, *files[1:]], check=True, timeout=COMMAND_TIMEOUT_S)
    classes = cache.make("java-classes", cache.read(*files), build)
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
            f"{classes}:{os.path.join(jars, '*')}", "Client"]

def node_setup(name, version_min):
    def setup():
        text = subprocess.run([cache.need("node", "nodejs"), "--version"], capture_output=True, text=True).stdout
        version = tuple(int(part) for part in text.strip()[1:].split(".")[:3])
        if version < version_min:
            raise cache.Unavailable(f"node is {text.strip()}, needed is {'.'.join(map(str, version_min))}")
        folder = cache.npm(name, script(name))
        return ["node", os.path.join(folder, "client.mjs")]
    return setup

def protoc(folder, *args):
    """Code for the service Log of proto/, by the plug-ins that ARGS name."""
    subprocess.run([cache.need("protoc", "protobuf-compiler"), f"-I{PROTO}", *args, *LOG_PROTOS], cwd=folder, check=True,
                   timeout=COMMAND_TIMEOUT_S)

def grpc_js_setup():
    return ["node", os.path.join(cache.npm("grpc-js", script("grpc-js")), "client.mjs"), PROTO]

def grpc_go_setup():
    plugins = cache.go_programs("grpc-go-plugins", "google.golang.org/protobuf/cmd/protoc-gen-go@v1.36.12",
                                "google.golang.org/grpc/cmd/protoc-gen-go-grpc@v1.6.2")
    def generate(folder):
        module = [f"--{kind}_opt=M{name}=compat/log,module=compat" for name in LOG_PROTOS for kind in ("go", "go-grpc")]
        protoc(folder, *(f"--plugin={plugins}/protoc-gen-{kind}" for kind in ("go", "go-grpc")), "--go_out=.", "--go-grpc_out=.",
               *module)
    return [cache.go("grpc-go", script("grpc-go"), (1, 26), generate, cache.read(*LOG_PATHS))]

def grpc_java_setup():
    source = script("grpc-java")
    files = [os.path.join(source, name) for name in ("pom.xml", "Client.java")]
    jars = cache.maven("grpc-java", cache.read(files[0]))
    def build(folder):
        plugin = os.path.join(folder, "protoc-gen-grpc-java")
        shutil.copy(glob.glob(os.path.join(jars, "protoc-gen-grpc-java*"))[0], plugin)
        os.chmod(plugin, 0o755)
        protoc(folder, f"--plugin={plugin}", "--java_out=.", "--grpc-java_out=.")
        made = glob.glob(os.path.join(folder, "**", "*.java"), recursive=True)
        subprocess.run([cache.need("javac", "default-jdk-headless"), "-nowarn", "-cp", os.path.join(jars, "*"), "-d", folder,
                        files[1], *made], check=True, timeout=COMMAND_TIMEOUT_S)
    classes = cache.make("grpc-java-classes", cache.read(*files, *LOG_PATHS), build)
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
            f"{classes}:{os.path.join(jars, '*')}", "Client"]

def java_assignor(name):
    return f"partition.assignment.strategy=org.apache.kafka.clients.consumer.{name}Assignor"

HEARTBEAT = "heartbeat.interval.ms=300"
JAVA_LIVES = tuple((name, "classic", HEARTBEAT, java_assignor(name)) for name in ("Range", "RoundRobin", "Sticky", "CooperativeSticky"))
CONFLUENT_LIVES = tuple((name, "classic", HEARTBEAT, f"partition.assignment.strategy={name}")
                        for name in ("range", "roundrobin", "cooperative-sticky"))
GO_LIVES = tuple((name, "classic", f"balancer={name}") for name in ("range", "roundrobin", "sticky", "cooperative-sticky"))
MODERN_LIVES = (("consumer-uniform", "consumer", "group.remote.assignor=uniform"),
                ("consumer-range", "consumer", "group.remote.assignor=range"), ("pattern", "consumer"))

CLIENTS = [
    Client("kcat", "debian", kcat_setup, records=records.text, groups=False),
    Client("confluent-kafka-debian", "debian",
           debian_python("confluent_kafka", "python3-confluent-kafka", "confluent.py"), admin=True, transactions=(2,),
           lives=CONFLUENT_LIVES),
    Client("kafka-python-debian", "debian", debian_python("kafka", "python3-kafka", "kafka_python.py"),
           idempotent=False, lives=(("range", "classic"),), limits={"null_header": False, "null_record": False}),
    Client("confluent-kafka", "registry", confluent_newest, admin=True, transactions=(2,), modern=True,
           lives=CONFLUENT_LIVES + MODERN_LIVES),
    Client("java", "registry", java_setup, admin=True, transactions=(2, 1), modern=True, migrates=True,
           lives=JAVA_LIVES + MODERN_LIVES),
    Client("franz-go", "registry", lambda: [cache.go("franz-go", script("franz-go"), (1, 21))], transactions=(2, 1),
           lives=GO_LIVES + (("consumer-uniform", "consumer", "balancer=sticky"), ("consumer-range", "consumer", "balancer=range"))),
    Client("sarama", "registry", lambda: [cache.go("sarama", script("sarama"), (1, 21))], groups=False, transactions=(2,),
           lives=GO_LIVES),
    Client("kafkajs", "registry", node_setup("kafkajs", (14,)), codecs=("none", "gzip", "snappy"), consumes=False, transactions=(2,),
           lives=(("roundrobin", "classic"),), limits={"null_header": False, "duplicate_header": False}),
    Client("platformatic", "registry", node_setup("platformatic", (20, 19, 4)),
           codecs=("none", "gzip", "snappy", "lz4"), consumes=False, lives=(("roundrobin", "classic"), ("uniform", "consumer")),
           logs_in=False, limits={"null_header": False, "duplicate_header": False}),
    Client("grpc-js", "registry", grpc_js_setup, door="grpc", idempotent=False, example="grpc_hello.mjs"),
    Client("grpc-go", "registry", grpc_go_setup, door="grpc", idempotent=False),
    Client("grpc-java", "registry", grpc_java_setup, door="grpc", idempotent=False),
]
PARTS = {"files": files, "directory": directory, "tools": tools, "exactly_once": exactly_once, "connect": connect,
         "image": image, "logins": logins, "manifests": manifests, "migrate": migrate, "platforms": platforms, "suites": suites}
READER = CLIENTS[1]     # reads what clients wrote that cannot read by assignment

def command_run(command, name, *args, env=None):
    done = subprocess.run([*command, name, *args], stdin=subprocess.DEVNULL, capture_output=True, cwd=ROOT,
                          timeout=COMMAND_TIMEOUT_S, env=env)
    if done.returncode:
        tail = (done.stderr or done.stdout).decode(errors="replace")[-2500:]
        raise AssertionError(f"{name} ended with {done.returncode}:\n{tail}")
    return done.stdout.decode()

class Run:
    """One client against one broker."""
    def __init__(self, client, command, broker, options, points, readers, folder):
        self.client, self.command, self.broker = client, command, broker
        self.options, self.points, self.readers = options, points, readers
        self.folder = folder
        self.topics = {}        # topic: what was written to it

    def address(self, client):
        return self.broker.settings["grpc.listeners"] if client.door == "grpc" else self.broker.bootstrap

    def produce(self, codec, mode=""):
        count = 3000 if self.options.full else 300
        sent = self.client.records(count, f"{self.client.name} {codec} {mode}", **self.client.limits)
        path = os.path.join(self.folder, "records")
        records.file_write(path, sent)
        host, port = self.broker.bootstrap.rsplit(":", 1)
        topic = f"{self.client.name}-{codec}{mode and '-'}{mode}-{time.time_ns()}"
        with wire.Connection(int(port), host) as connection:
            partitions = connection.topic_ready(topic)
        assert partitions == records.PARTITIONS, f"{partitions} partitions instead of {records.PARTITIONS}"
        command_run(self.command, "produce", self.address(self.client), topic, codec, path, *filter(None, [mode]))
        self.codec_check(topic, codec)
        self.topics[topic] = sent
        return topic

    def codec_check(self, topic, codec):
        """The client really compressed: what was stored says so."""
        host, port = self.broker.bootstrap.rsplit(":", 1)
        found = set()
        with wire.Connection(int(port), host) as connection:
            for partition in range(records.PARTITIONS):
                error, _, data = connection.fetch(topic, 0, partition, size_max=4 << 20)
                assert error == 0, f"fetch of partition {partition}: error {error}"
                found |= wire.batch_codecs(data)
        assert ALL.index(codec) in found, f"no batch of codec {ALL.index(codec)}, only {found}"

    def consume(self, topic, client, command):
        sent = self.topics[topic]
        output = command_run(command, "consume", self.address(client), topic, str(len(sent)))
        records.compare(sent, [records.decode(line, True) for line in output.splitlines()])

    def consume_in_group(self, topic, *protocol):
        """What was read through a group is what was written, and all of it is committed."""
        sent, group = self.topics[topic], "-".join(["group", topic, *protocol])
        output = command_run(self.command, "consume", self.address(self.client), topic, str(len(sent)), group, *protocol)
        records.compare(sent, [records.decode(line, True) for line in output.splitlines()])
        host, port = self.broker.bootstrap.rsplit(":", 1)
        with wire.Connection(int(port), host) as connection:
            connection.send(wire.frame(message.encode("offset_fetch", 8, {
                "groups": [{"group_id": group, "topics": None}], "require_stable": True})))
            answer = message.decode("offset_fetch", 8, connection.answer())
        committed = sum(p["committed_offset"] for t in answer["groups"][0]["topics"] for p in t["partitions"])
        assert committed == len(sent), f"{committed} of {len(sent)} committed: {answer}"

    def transact(self, version):
        """Nothing of an aborted transaction is read, and offsets come with the commit."""
        sent = self.client.records(300, f"{self.client.name} transactions", **self.client.limits)
        path = os.path.join(self.folder, "records")
        records.file_write(path, sent)
        host, port = self.broker.bootstrap.rsplit(":", 1)
        topic = f"{self.client.name}-transactions-{time.time_ns()}"
        with wire.Connection(int(port), host) as connection:
            connection.topic_ready(topic)
        if version < 2:         # which a new cluster has
            self.transaction_version(version, DOWNGRADE)
        try:
            command_run(self.command, "transact", self.broker.bootstrap, topic, path, f"group-{topic}")
        finally:
            if version < 2:
                self.transaction_version(2, UPGRADE)
        committed = self.committed(f"group-{topic}")
        assert committed == len(sent), f"{committed} of {len(sent)} committed"
        self.read_committed(sent, READER.setup(), topic)
        self.read_committed(sent, self.command, topic, *[f"reader-{topic}"] * self.client.groups)

    def transaction_version(self, version, how):
        """What clients learn of the cluster, and go by."""
        answer = message.ask(int(self.broker.bootstrap.rsplit(":", 1)[1]), "update_features", 2, feature_updates=[
            {"feature": "transaction.version", "max_version_level": version, "upgrade_type": how}])
        assert answer["error_code"] == 0, answer

    def read_committed(self, sent, command, topic, *group):
        output = command_run(command, "consume", self.broker.bootstrap, topic, str(len(sent)), *group)
        received, counts = [], [0] * records.PARTITIONS
        for line in output.splitlines():    # aborted records and markers have offsets, too
            record = records.decode(line, True)
            received.append(replace(record, offset=counts[record.partition]))
            counts[record.partition] += 1
        records.compare(sent, received)

    def committed(self, group):
        """The sum of its offsets, once no transaction keeps them back."""
        host, port = self.broker.bootstrap.rsplit(":", 1)
        end = time.monotonic() + 20
        with wire.Connection(int(port), host) as connection:
            while True:
                connection.send(wire.frame(message.encode("offset_fetch", 8, {
                    "groups": [{"group_id": group, "topics": None}], "require_stable": True})))
                answer = message.decode("offset_fetch", 8, connection.answer())["groups"][0]
                partitions = [p for t in answer["topics"] for p in t["partitions"]]
                if partitions and not any(p["error_code"] for p in partitions):
                    return sum(p["committed_offset"] for p in partitions)
                assert time.monotonic() < end, f"the offsets stay unstable: {answer}"
                time.sleep(0.05)

    def example(self):
        program = shutil.copy(os.path.join(ROOT, "examples", self.client.example), os.path.dirname(self.command[1]))
        output = command_run([self.command[0], program], self.address(self.client))
        assert output == "written at offset 0\ngreeting hello, log\n", output

    def codec_points(self, codec, mode=""):
        name = f"{self.client.name}: {codec}{mode and ', '}{mode}"
        topic = self.points.run(f"{name}: produce", self.produce, codec, mode)
        if topic is None:
            return
        if self.client.consumes:
            self.points.run(f"{name}: consume", self.consume, topic, self.client, self.command)
        if self.client.groups and codec == self.client.codecs[0] and not mode:
            self.points.run(f"{name}: consume in a group", self.consume_in_group, topic)
            if self.client.modern:
                self.points.run(f"{name}: consume in a group of KIP-848", self.consume_in_group, topic, "consumer")
        for reader, command in self.readers:
            if reader != self.client:
                self.points.run(f"{name}: {reader.name} reads it", self.consume, topic, reader, command)

    def all(self):
        for codec in self.client.codecs:
            self.codec_points(codec)
        if self.client.idempotent:
            self.codec_points("none", "idempotent")
        for version in self.client.transactions:
            self.points.run(f"{self.client.name}: transactions of version {version}", self.transact, version)
        if self.client.lives:
            names = ", ".join(name for name, *_ in self.client.lives)
            self.points.run(f"{self.client.name}: groups live: {names}", groups.live, self.command, self.broker.bootstrap,
                            self.client.lives)
        if self.client.migrates:
            self.points.run(f"{self.client.name}: a live group changes its protocol", groups.migrate, self.command,
                            self.broker.bootstrap)
        if self.client.example:
            self.points.run(f"{self.client.name}: {self.client.example}", self.example)
        if self.client.admin:
            self.points.run(f"{self.client.name}: administration", command_run, self.command, "admin", self.broker.bootstrap)

class Given:
    """A broker that someone else runs."""
    def __init__(self, bootstrap):
        self.bootstrap = bootstrap

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass

def broker_of(options):
    settings = {"num.partitions": records.PARTITIONS, "auto.create.topics.enable": "true",
                "group.initial.rebalance.delay.ms": 100, "group.consumer.heartbeat.interval.ms": 500,
                "group.consumer.min.heartbeat.interval.ms": 500}
    settings.update(item.split("=", 1) for item in options.set)
    if options.broker:
        return Given(options.broker)
    if options.oracle:
        return oracle.Oracle(settings=settings)
    return node.Node(options.dlogd, settings={"grpc.listeners": f"127.0.0.1:{node.port_free()}", **settings})

def client_run(client, options, broker, readers, points):
    """The client's line for the result file."""
    began, first = time.monotonic(), len(points.lines)
    before = points.count, points.failed, points.skipped
    try:
        command = client.setup()
        points.note(f"{client.name}: {command_run(command, 'version').strip()}")
    except cache.Unavailable as why:
        command = None
        points.skip(client.name, why)
        print(f"SKIPPED {client.name}: {why}", file=sys.stderr, flush=True)
    except Exception as error:
        command = None
        points.point(False, f"{client.name}: set-up", str(error))
    if command and client.door == "grpc" and not options.dlogd:
        points.skip(client.name, "that broker has no gRPC")
    elif command:
        try:
            with broker or broker_of(options) as target, temporary("compat") as folder:
                Run(client, command, target, options, points, readers, folder).all()
                if isinstance(target, node.Node):
                    points.run(f"{client.name}: the node stops cleanly", target.stop)
        except Exception as error:
            points.point(False, f"{client.name}: broker", str(error))
    count, failed, skipped = (a - b for a, b in zip((points.count, points.failed, points.skipped), before))
    return {"name": f"compat {client.name}", "duration": round(time.monotonic() - began, 1),
            "result": "FAIL" if failed else "SKIP" if skipped == count else "OK",
            "stdout": "\n".join(points.lines[first:]) + "\n"}

def clients_of(names):
    chosen = [c for c in CLIENTS if not names or c.name in names or c.kind in names]
    unknown = set(names) - {c.name for c in CLIENTS} - {"debian", "registry", *PARTS}
    if unknown or not (chosen or set(names) & set(PARTS)):
        sys.exit(f"unknown client {', '.join(unknown)}; there are {', '.join(PARTS)}, {', '.join(c.name for c in CLIENTS)}")
    return chosen

def part_run(part, options, points):
    """What is no client: log directories that go to Apache Kafka and back, and its tools; the line for the result file."""
    began, first = time.monotonic(), len(points.lines)
    failed = points.failed
    part.run(points, options)
    return {"name": f"compat {part.__name__.split('.')[-1]}", "duration": round(time.monotonic() - began, 1),
            "result": "FAIL" if points.failed > failed else "OK",
            "stdout": "\n".join(points.lines[first:]) + "\n"}

def readers_of(options):
    """Who reads what another client wrote: librdkafka, with --full everyone who can."""
    readers = []
    for client in CLIENTS if options.full else [READER]:
        # kcat prints header bytes raw, so it reads only what kcat wrote.
        if client.consumes and client.name != "kcat" and (options.dlogd or client.door != "grpc"):
            try:
                readers.append((client, client.setup()))
            except cache.Unavailable as why:
                print(f"# {client.name} reads nothing: {why}", file=sys.stderr, flush=True)
    return readers

def main():
    sys.stdout.reconfigure(line_buffering=True)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("clients", nargs="*")
    where = parser.add_mutually_exclusive_group(required=True)
    where.add_argument("--dlogd")
    where.add_argument("--broker")
    where.add_argument("--oracle", action="store_true")
    parser.add_argument("--full", action="store_true")
    parser.add_argument("--json")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE")
    options = parser.parse_args()
    os.makedirs(cache.FOLDER, exist_ok=True)
    clients, readers = clients_of(options.clients), readers_of(options)
    options.logins = [client for client in CLIENTS if client.logs_in and client.door == "kafka"]
    points = tap.Tap()
    if options.oracle:      # one for all: it needs ten seconds to start
        with broker_of(options) as running:
            broker = Given(running.bootstrap)
            lines = [client_run(client, options, broker, readers, points) for client in clients]
    else:
        lines = [client_run(client, options, None, readers, points) for client in clients]
    for part in PARTS:
        if options.dlogd and (not options.clients or part in options.clients or "registry" in options.clients):
            lines.append(part_run(PARTS[part], options, points))
    status = points.done()
    for line in lines:
        print(f"# {line['result']:4} {line['name']} in {line['duration']} s")
    print(f"# compat: {points.count - points.failed - points.skipped} passed, {points.failed} failed, "
          f"{points.skipped} skipped")
    if options.json:
        with open(options.json, "w") as file:
            file.writelines(json.dumps(line) + "\n" for line in lines)
    return status

if __name__ == "__main__":
    sys.exit(main())
