#!/usr/bin/python3
"""Wrong settings: exit code 2, one clear message, nothing touched; and which source wins.

    test_settings.py PROGRAM
"""
import os, subprocess, sys, time

from common import Node, Tap, arguments, port_free, require, wire
from lib.folder import temporary

EXIT_USAGE = 2
END_WITHIN_S = 5

# setting: what the message has to contain
BAD = {
    "log.retention.mss=5": ["log.retention.mss", "log.retention.ms"],
    "retention.ms=5": ["retention.ms"],     # of a topic, not of a broker
    "frobnicate=1": ["frobnicate"],
    "shards=0": ["shards", "0"],
    "shards=-1": ["shards"],
    "shards=65": ["shards", "64"],
    "shards=abc": ["shards", "abc"],
    "shards=": ["shards"],
    "shards=1.5": ["shards", "1.5"],
    "shards=99999999999999999999": ["shards"],
    "num.partitions=0": ["num.partitions"],
    "message.max.bytes=-1": ["message.max.bytes"],
    "max.connections=0": ["max.connections", "1"],      # nobody could connect to take it back
    "log.durability=sometimes": ["log.durability", "sometimes", "always"],
    "auto.create.topics.enable=perhaps": ["auto.create.topics.enable", "perhaps"],
    "disk.warn.percent=101": ["disk.warn.percent", "100"],
    "disk.throttle.percent=50": ["disk.throttle.percent", "disk.warn.percent"],
    "listeners=PLAINTEXT://127.0.0.1:99999": ["listeners"],
    "listeners=PLAINTEXT://127.0.0.1": ["listeners"],
    "listeners=": ["listeners", "clients"],
    "listeners=SASL_SSL://127.0.0.1:9092": ["listener SASL_SSL", "certificate"],
    "listeners=SSL://127.0.0.1:9092": ["listener SSL", "certificate", "ssl.keystore.location"],
    "log.dirs=/tmp/twice,/tmp/twice": ["log.dirs", "twice"],
    "process.roles=controller": ["process.roles"],
    "listeners=127.0.0.1:nine": ["listeners"],
    "advertised.listeners=SECRET://localhost:9092": ["advertised.listeners", "SECRET"],
    "http.listeners=[::1:9644": ["http.listeners"],
    "shards": ["name=value"],
}

# What Apache Kafka's own files set, without their comments; ports and folder are put in.
COMMON = """num.network.threads=3
num.io.threads=8
socket.send.buffer.bytes=102400
socket.receive.buffer.bytes=102400
socket.request.max.bytes=104857600
log.dirs={folder}
num.partitions=1
num.recovery.threads.per.data.dir=1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
log.retention.hours=168
log.segment.bytes=1073741824
log.retention.check.interval.ms=300000
"""
PROTOCOLS = ("listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,"
             "SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL\n")
KAFKA = {
    "server.properties of 4": """process.roles=broker,controller
node.id=1
controller.quorum.bootstrap.servers=localhost:{controller}
listeners=PLAINTEXT://:{port},CONTROLLER://:{controller}
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:{port},CONTROLLER://localhost:{controller}
controller.listener.names=CONTROLLER
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
""" + PROTOCOLS + COMMON,
    "kraft/server.properties of 3": """process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:{controller}
listeners=PLAINTEXT://:{port},CONTROLLER://:{controller}
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:{port}
controller.listener.names=CONTROLLER
""" + PROTOCOLS + COMMON,
    "server.properties of 2, for ZooKeeper": """broker.id=0
listeners=PLAINTEXT://:{port}
zookeeper.connect=localhost:2181
zookeeper.connection.timeout.ms=18000
group.initial.rebalance.delay.ms=0
""" + COMMON,
    "server.properties of 0.8": """broker.id=0
listeners=PLAINTEXT://:{port}
port={port}
host.name=localhost
advertised.host.name=localhost
advertised.port={port}
log.cleaner.enable=false
zookeeper.connect=localhost:2181
""" + COMMON,
}
CONTROLLER = """process.roles=controller
node.id=1
controller.quorum.bootstrap.servers=localhost:{port}
listeners=CONTROLLER://:{port}
advertised.listeners=CONTROLLER://localhost:{port}
controller.listener.names=CONTROLLER
""" + PROTOCOLS + COMMON
BROKER = """process.roles=broker
node.id=2
controller.quorum.bootstrap.servers=localhost:{controller}
listeners=PLAINTEXT://localhost:{port}
inter.broker.listener.name=PLAINTEXT
advertised.listeners=PLAINTEXT://localhost:{port}
controller.listener.names=CONTROLLER
""" + PROTOCOLS + COMMON

def run(args, folder, command, env=None):
    """(exit code, everything it said); the current folder is FOLDER."""
    try:
        done = subprocess.run([os.path.abspath(args.program), *command], cwd=folder, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=END_WITHIN_S, env={**os.environ, **(env or {})})
    except subprocess.TimeoutExpired:
        raise AssertionError(f"still running after {END_WITHIN_S} s") from None
    return done.returncode, done.stdout + done.stderr

def refused(args, command, words, env=None, files=None):
    with temporary("settings") as folder:
        for name, text in (files or {}).items():
            with open(os.path.join(folder, name), "w") as file:
                file.write(text)
        before = sorted(os.listdir(folder))
        port = port_free()
        quiet = ["--set", f"log.dirs={folder}/data", "--set", "http.listeners=", "--set", "grpc.listeners="]
        if not any(part.startswith("listeners=") for part in command):
            quiet += ["--set", f"listeners=PLAINTEXT://127.0.0.1:{port}"]
        # What is tried comes last, so that it wins within --set.
        code, said = run(args, folder, [*quiet, *command], env)
        require(code == EXIT_USAGE, f"exit code {code}: {said}")
        for word in words:
            require(word in said, f"does not say {word!r}: {said}")
        require(len(said.strip().splitlines()) <= 4, f"too many lines for one mistake: {said}")
        require(sorted(os.listdir(folder)) == before, f"touched: {os.listdir(folder)}")

def unused_name(args):
    """A name that only Kafka knows is one warning."""
    with Node(args.program, settings={"zookeeper.connect": "nowhere:2181"}) as node:
        said = node.output()
        require(said.count("zookeeper.connect") == 1, f"not one warning: {said}")
        node.stop()

def partitions_with(node, topic):
    with wire.Connection(node.port) as connection:
        return connection.topic_ready(topic)

class NodeOfFile(Node):
    """Its settings are in a file, but for what is passed as ARGUMENTS."""
    def __init__(self, program, text, more):
        super().__init__(program)
        self.more = more
        self.path = os.path.join(self.directory, "node.properties")
        with open(self.path, "w") as file:
            file.writelines(f"{name}={value}\n" for name, value in self.settings.items())
            file.write(text)

    def command(self):
        return [self.program, self.path, *self.more]

class NodeOfKafka(Node):
    """Started with a file of Kafka's and nothing else but doors that would be on default ports."""
    def __init__(self, program, text, controller=None, save=str.encode):
        super().__init__(program, port=port_free(2))
        with open(self.file, "wb") as file:
            file.write(save(text.format(port=self.port, controller=controller or self.port + 1, folder=self.data)))

    def command(self):
        return [self.program, self.file, "--set", "http.listeners=", "--set", "grpc.listeners="]

def kafka_file(args, text, save=str.encode):
    """It starts, twice, and each name that is not used stands in one line."""
    with NodeOfKafka(args.program, text, save=save) as node:
        require(partitions_with(node, "first") == 1, "no topic")
        said = node.output()
        for name in ("num.io.threads", "host.name", "zookeeper.connect"):
            count = said.count(f" {name} ") + said.count(f" {name},")
            require(count == (name in text), f"{name} {count} times: {said}")
        node.stop()
        node.start()
        with wire.Connection(node.port) as connection:
            require(connection.end_offset("first") == (0, 0), "not the same log")
        node.stop()

def kafka_roles(args):
    """The files of a controller and a broker of their own."""
    with NodeOfKafka(args.program, CONTROLLER) as controller, \
            NodeOfKafka(args.program, BROKER, controller.port) as node:
        require(partitions_with(node, "first") == 1, "no topic")

def waits_in_silence(args):
    """For a cluster that is not there: one line, not five a second."""
    elsewhere = port_free()
    node = Node(args.program, settings={"controller.quorum.bootstrap.servers": f"127.0.0.1:{elsewhere}"})
    node.spawn()
    try:
        time.sleep(1.5)
        said = node.output()
        require(said.count(str(elsewhere)) == 1 and "waiting_for_cluster" in said, said)
    finally:
        node.kill()
        node.__exit__(None)

def checked(args):
    """--check says what each line does, and whether dlogd would start."""
    with temporary("check") as folder:
        path = os.path.join(folder, "x.properties")
        for text, want, words in (("num.io.threads=8\nport=1\nnode.id=3\n", 0, ["ignored", "obsolete", "changed", "starts"]),
                                  ("num.partitions=0\nfrobnicate=1\n", EXIT_USAGE, ["num.partitions", "frobnicate", "2 wrong"]),
                                  ("trace.component.levels=storage:loud\n", EXIT_USAGE, ["trace.component.levels"])):
            with open(path, "w") as file:
                file.write(text)
            code, said = run(args, folder, ["--check", path])
            require(code == want, f"exit code {code}: {said}")
            require(all(word in said for word in words), said)
            require(os.listdir(folder) == ["x.properties"], "it starts something")
        code, said = run(args, folder, ["--check"])
        require(code == EXIT_USAGE and "file" in said, said)

def order_of_sources(args):
    text = "# a comment\nnum.partitions = 2\n"
    for env, more, want in ((None, [], 2), ("3", [], 3), ("3", ["--set", "num.partitions=4"], 4)):
        if env:
            os.environ["DLOG_NUM_PARTITIONS"] = env
        try:
            with NodeOfFile(args.program, text, more) as node:
                got = partitions_with(node, "order")
                require(got == want, f"{got} partitions instead of {want}")
                node.stop()
        finally:
            os.environ.pop("DLOG_NUM_PARTITIONS", None)

def help_and_version(args):
    for option, words in (("--help", ["--set"]), ("--version", ["0."])):
        code, said = run(args, "/", [option])
        require(code == 0, f"{option}: exit code {code}: {said}")
        require(all(word in said for word in words), f"{option}: {said}")

def main():
    sys.stdout.reconfigure(line_buffering=True)
    args = arguments(__doc__)
    points = Tap()
    for setting, words in BAD.items():
        points.run(f"--set {setting}", refused, args, ["--set", setting], words)
    points.run("a file that is not there", refused, args, ["nowhere.properties"], ["nowhere.properties"])
    points.run("a folder as the file", refused, args, ["/tmp"], ["/tmp", "no file"])
    points.run("two files", refused, args, ["a.properties", "b.properties"], [], None, {"a.properties": "", "b.properties": ""})
    points.run("a wrong line in a file", refused, args, ["x.properties"], ["x.properties", "2", "frobnicate"], None,
               {"x.properties": "num.partitions=2\nfrobnicate=1\n"})
    points.run("an unknown option", refused, args, ["--frobnicate"], ["frobnicate"])
    points.run("--set without anything", refused, args, ["--set"], [])
    points.run("a wrong value in the environment", refused, args, [], ["num.partitions", "DLOG_NUM_PARTITIONS"],
               {"DLOG_NUM_PARTITIONS": "many"})
    points.run("an unknown name in the environment", refused, args, [], ["DLOG_FROBNICATE"], {"DLOG_FROBNICATE": "1"})
    points.run("a name that only Kafka knows", unused_name, args)
    points.run("file, environment, --set: the last wins", order_of_sources, args)
    for name, text in KAFKA.items():
        points.run(f"Kafka's {name}", kafka_file, args, text)
    points.run("Kafka's controller.properties and broker.properties", kafka_roles, args)
    for encoding in ("utf-8-sig", "utf-16", "utf-16-le"):
        points.run(f"a file of Windows, {encoding}", kafka_file, args, KAFKA["server.properties of 4"],
                   lambda text, encoding=encoding: text.replace("\n", "  \r\n").encode(encoding))
    points.run("a cluster that is not there", waits_in_silence, args)
    points.run("--check", checked, args)
    points.run("--help and --version", help_and_version, args)
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
