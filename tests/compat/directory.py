#!/usr/bin/python3
"""directory: a whole data directory goes from a single Apache Kafka node to dlogd, and from dlogd to it.

    tests/compat/directory.py build/dlogd

Whoever opens it has every topic with its id and settings, every record, the offsets of groups, the
quotas, the users with their passwords and the access rights; it writes, and the other one goes on with that. run.py runs the same as "directory".
"""
import os, sys, time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from compat import cache, files, oracle         # noqa: E402
from lib import message, node, tap, wire        # noqa: E402
from lib.cli import Cli                         # noqa: E402
from lib.folder import temporary                # noqa: E402

COUNT = 300
WAIT_S = 60
TOPICS = {"orders": {"retention.ms": "123456789"}, "state": {"cleanup.policy": "compact"}, "paid": {}}
RIGHTS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}

def ask(broker, name, version, **values):
    with wire.Connection(broker.port) as connection:
        connection.send(wire.frame(message.encode(name, version, values)))
        return message.decode(name, version, connection.answer())

def fill(broker):
    from confluent_kafka.admin import AdminClient, NewTopic
    ck = files.client()
    admin = AdminClient({"bootstrap.servers": broker.bootstrap})
    for future in admin.create_topics([NewTopic(name, 2, 1, config=config) for name, config in TOPICS.items()]).values():
        future.result(WAIT_S)
    grow(broker)
    group = ck.Consumer({"bootstrap.servers": broker.bootstrap, "group.id": "billing"})
    group.commit(offsets=[ck.TopicPartition("orders", 0, 123)], asynchronous=False)
    group.close()
    answer = ask(broker, "alter_client_quotas", 1, validate_only=False, entries=[
        {"entity": [{"entity_type": "client-id", "entity_name": "till"}],
         "ops": [{"key": "producer_byte_rate", "value": 1e9, "remove": False}]}])
    assert answer["entries"][0]["error_code"] == 0, answer

def grow(broker):
    """More of everything that grows."""
    files.write(broker.bootstrap, "orders", "zstd", "value", COUNT)
    files.write(broker.bootstrap, "state", "none", "value", COUNT, keys=10)
    files.write(broker.bootstrap, "paid", "lz4", "committed", COUNT, transactional_id="till")
    files.write(broker.bootstrap, "paid", "none", "aborted", COUNT, transactional_id="till", end="abort")

def content(broker):
    """All that somebody could miss."""
    topics = ask(broker, "metadata", 12, topics=None, allow_auto_topic_creation=False)["topics"]
    configs = ask(broker, "describe_configs", 4, resources=[
        {"resource_type": 2, "resource_name": name, "configuration_keys": list(config)} for name, config in TOPICS.items()])
    until = time.monotonic() + WAIT_S
    while True:         # until the coordinator has loaded them
        offsets = ask(broker, "offset_fetch", 8, groups=[{"group_id": "billing", "topics": None}], require_stable=True)
        if offsets["groups"][0]["error_code"] == 0:
            break
        assert time.monotonic() < until, offsets
        time.sleep(0.1)
    quotas = ask(broker, "describe_client_quotas", 1, components=[], strict=False)
    return {
        "topics": sorted((topic["name"], topic["topic_id"], len(topic["partitions"])) for topic in topics
                         if not topic["is_internal"]),
        "settings": {result["resource_name"]: {c["name"]: c["value"] for c in result["configs"]
                                               if c["name"] in TOPICS[result["resource_name"]]}
                     for result in configs["results"]},
        "offsets": [(t["name"], p["partition_index"], p["committed_offset"])
                    for t in offsets["groups"][0]["topics"] for p in t["partitions"]],
        "quotas": [(part["entity_name"], value["key"], value["value"]) for entry in quotas["entries"]
                   for part in entry["entity"] for value in entry["values"]],
        "records": {topic: files.read(broker.bootstrap, topic, "read_committed") for topic in TOPICS},
    }

def compare(before, after):
    for what, value in before.items():
        assert value == after[what], f"{what} differ:\n{str(value)[:500]}\n{str(after[what])[:500]}"

class Directory:
    """The same directory under one program and the other."""
    def __init__(self, dlogd, path):
        self.dlogd, self.data = dlogd, path
        self.users = []         # each may read the settings of "orders", and of no other topic

    def ours(self):
        port = node.port_free(2)
        return node.Node(self.dlogd, {"log.dirs": self.data, **RIGHTS,
                                      "listeners": f"PLAINTEXT://127.0.0.1:{port},SASL_PLAINTEXT://127.0.0.1:{port + 1}"}, port=port)

    def theirs(self):
        port = node.port_free(3)
        # Of several, so that it matters which one a group has.
        return oracle.Oracle(port, {"log.dirs": self.data, "offsets.topic.num.partitions": 4, **RIGHTS, **oracle.with_logins(port)})

    def dlog(self, bootstrap):
        return Cli(os.path.join(os.path.dirname(self.dlogd), "dlog"), bootstrap)

    def add_user(self, broker):
        dlog, name = self.dlog(broker.bootstrap), f"user-{len(self.users)}"
        dlog.run("acl", "add", name, "--operation", "describe-configs", "--topic", "or", "--topic", "paid", "--prefix", "--host", "127.0.0.1")
        dlog.run("acl", "add", name, "--deny", "--operation", "all", "--topic", "paid")
        dlog.run("user", "add", name, data=f"password of {name}".encode())
        self.users.append(name)

    def check_users(self, broker):
        """All log in with both mechanisms, and their rights hold."""
        dlog = self.dlog(f"127.0.0.1:{broker.port + 1}")
        for name, mechanism in ((name, f"SCRAM-SHA-{bits}") for name in self.users for bits in (256, 512)):
            login = ["-X", "security.protocol=sasl_plaintext", "-X", f"sasl.mechanism={mechanism}", "-X", f"sasl.username={name}",
                     "-X", f"sasl.password=password of {name}"]
            until = time.monotonic() + WAIT_S
            while not dlog.succeeds("feature", "list", *login):        # Kafka applies a change after it has answered
                assert time.monotonic() < until, f"{name} cannot log in with {mechanism}"
            assert [topic for topic in TOPICS if dlog.succeeds("config", "describe", "topic", topic, *login)] == ["orders"], name

    def must_be_refused(self):
        """To dlogd, while another has it, whose lock may be of another kind."""
        other = self.ours()
        try:
            other.start()
        except node.NodeError as why:
            assert "another process has it open" in str(why), why
        else:
            raise AssertionError("two have it")
        finally:
            other.__exit__(None)

    def fill(self, program):
        with program as broker:
            fill(broker)
            self.add_user(broker)
            self.check_users(broker)
            self.expected = content(broker)
            assert self.expected["settings"] == TOPICS and self.expected["offsets"] == [("orders", 0, 123)]
            assert len(self.expected["records"]["paid"]) == COUNT and self.expected["quotas"], self.expected["quotas"]
            self.must_be_refused()
            broker.stop()
        return True

    def open(self, program):
        with program as broker:
            compare(self.expected, content(broker))
            self.add_user(broker)
            self.check_users(broker)
            grow(broker)
            after = content(broker)
            assert len(after["records"]["paid"]) == len(self.expected["records"]["paid"]) + COUNT
            self.expected = after
            broker.stop()
        return True

def run(points, options):
    try:
        oracle.jars()
        files.client()
    except cache.Unavailable as why:
        points.skip("directory", why)
        return
    with temporary("directory") as folder:
        kafka = Directory(options.dlogd, os.path.join(folder, "kafka"))
        if points.run("directory: Apache Kafka makes one", kafka.fill, kafka.theirs()):
            if points.run("directory: dlogd starts from it", kafka.open, kafka.ours()) and options.full:
                points.run("directory: and Apache Kafka again", kafka.open, kafka.theirs())
        if options.full:
            own = Directory(options.dlogd, os.path.join(folder, "own"))
            if points.run("directory: dlogd makes one", own.fill, own.ours()):
                if points.run("directory: Apache Kafka starts from it", own.open, own.theirs()):
                    points.run("directory: and dlogd again", own.open, own.ours())

def main():
    points = tap.Tap()
    run(points, type("Options", (), {"dlogd": os.path.abspath(sys.argv[1]), "full": True}))
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
