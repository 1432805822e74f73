#!/usr/bin/python3
"""Logs change by themselves: the oldest records go, others are compacted or compressed again, on each node at its own time.
None of that is damage for the commands that look for it.

    test_verify.py PROGRAM --dlog DLOG
"""
import glob, os, sys

from common import Cluster, Tap, arguments, require, wire
from lib import message
from lib.cli import DAMAGED, TIMEOUT_S, Cli

SETTINGS = {"log.cleaner.backoff.ms": 50, "log.retention.check.interval.ms": 200, "log.segment.delete.delay.ms": 0}
SMALL = ("--config", "segment.bytes=16384")
LINES = 5000

def size(node, topic):
    """Bytes of its copy."""
    return sum(os.path.getsize(path) for path in glob.glob(os.path.join(node.data, topic + "-0", "*.log")))

class Rig:
    def __init__(self, cluster, args):
        self.cluster = cluster
        self.cli = Cli(args.dlog, cluster.bootstrap)

    def create(self, topic, *settings):
        self.cli.run("topic", "create", topic, "-p", "1", "-r", "3", *SMALL, *settings)

    def produce(self, topic, lines, *options):
        self.cli.run("produce", topic, "-X", "batch.num.messages=300", "-X", "linger.ms=1", *options, data=lines)

    def verify(self, topic):
        """The offset that it was compared from."""
        parts = self.cli.json("cluster", "verify", "--topic", topic)
        require([part["result"] for part in parts] == ["equal"], f"{parts}")
        return parts[0]["from"]

def plain_lines():
    return b"".join(b"%d the same words again and again\n" % i for i in range(LINES))

def records_deleted(rig):
    """DeleteRecords, up to the middle of a batch."""
    rig.create("cut")
    rig.produce("cut", plain_lines())
    leader = rig.cluster.nodes[rig.cli.json("topic", "describe", "cut")[0]["partitions"][0]["leader"]]
    cut = message.ask(leader.port, "delete_records", 2, timeout_ms=10000, topics=[
        {"name": "cut", "partitions": [{"partition_index": 0, "offset": 1234}]}])
    require(cut["topics"][0]["partitions"][0]["error_code"] == 0, f"{cut}")
    require(rig.verify("cut") == 1234, "another start")

def records_too_old(rig):
    """Retention, while it goes on."""
    rig.create("old", "--config", "retention.bytes=65536")
    for _ in range(2):
        rig.produce("old", plain_lines())
        rig.verify("old")
    rig.cluster.wait_for("retention", lambda: rig.verify("old") > LINES, TIMEOUT_S)

def seconds_are_told(rig):
    """As in Kafka they are taken for 1970, and go at once. But the trace says why."""
    rig.create("seconds")
    rig.produce("seconds", b'{"value": "v", "timestamp": 1700000000}\n', "--json")
    rig.cluster.wait_for("the trace", lambda: all("timestamp_implausible" in node.output(1 << 20)
                                                  for node in rig.cluster.nodes.values()))


def records_compacted(rig):
    rig.create("state", "--config", "cleanup.policy=compact", "--config", "min.cleanable.dirty.ratio=0.01")
    lines = b"".join(b"%d\t%d of many words that take their place\n" % (i % 50, i) for i in range(LINES))
    rig.produce("state", lines, "--key-separator", "\t")
    rig.verify("state")
    rig.cluster.wait_for("compaction", lambda: all(
        size(node, "state") < len(lines) // 3 for node in rig.cluster.nodes.values()), TIMEOUT_S)
    rig.verify("state")

def records_compressed_again(rig):
    """Two copies are compressed again, the third not yet."""
    rig.create("packed")
    lines = plain_lines()
    rig.produce("packed", lines)
    late = rig.cluster.nodes[rig.cli.json("topic", "describe", "packed")[0]["partitions"][0]["leader"] % 3 + 1]
    late.stop()
    late.settings["log.cleaner.enable"] = "false"
    late.start()
    rig.cli.run("topic", "alter", "packed", "--set", "compression.type=zstd")
    others = [node for node in rig.cluster.nodes.values() if node is not late]
    rig.cluster.wait_for("compression", lambda: all(size(node, "packed") < len(lines) // 2 for node in others), TIMEOUT_S)
    require(size(late, "packed") > len(lines), "the third is compressed, too")
    rig.verify("packed")

def others_differ(rig):
    """A copy with other records is still found: the node is given them while it is down."""
    rig.create("wrong")
    rig.produce("wrong", b"one\ntwo\n")
    leader = rig.cli.json("topic", "describe", "wrong")[0]["partitions"][0]["leader"]
    node = rig.cluster.nodes[next(i for i in rig.cluster.nodes if i != leader)]
    node.stop()
    path = os.path.join(node.data, "wrong-0", "0" * 20 + ".log")
    with open(path, "r+b") as file:
        data = bytearray(file.read())
        end = 12 + int.from_bytes(data[8:12], "big")
        data[data.index(b"one")] = ord("0")
        data[17:21] = wire.struct.pack(">I", wire.crc32c(bytes(data[21:end])))
        file.seek(0)
        file.write(data)
    node.start()
    rig.cluster.wait_for("a difference", lambda: "something else than" in
                         rig.cli.run("cluster", "verify", "--topic", "wrong", code=DAMAGED), TIMEOUT_S)

def files_and_backups(rig):
    """What looks at files finds nothing, either."""
    for node in rig.cluster.nodes.values():
        saved = os.path.join(node.directory, "backup")
        cli = Cli(rig.cli.program, node.bootstrap)
        cli.run("backup", "create", saved, "--data", node.data)
        cli.run("backup", "verify", saved)
        cli.run("backup", "restore", saved, "--data", os.path.join(node.directory, "restored"))
    for node in rig.cluster.nodes.values():
        node.stop()
    for node in rig.cluster.nodes.values():
        rig.cli.run("log", "verify", node.data)
        rig.cli.run("log", "verify", os.path.join(node.directory, "restored"))

def main():
    sys.stdout.reconfigure(line_buffering=True)
    args = arguments(__doc__, lambda parser: parser.add_argument("--dlog", required=True))
    points = Tap()
    with Cluster(args.program, settings=SETTINGS) as cluster:
        rig = Rig(cluster, args)
        points.run("after DeleteRecords", records_deleted, rig)
        points.run("after retention", records_too_old, rig)
        points.run("timestamps in seconds", seconds_are_told, rig)
        points.run("after compaction", records_compacted, rig)
        points.run("while batches are compressed again", records_compressed_again, rig)
        points.run("another record is found", others_differ, rig)
        points.run("files and backups", files_and_backups, rig)
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
