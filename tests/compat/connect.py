#!/usr/bin/python3
"""connect: Kafka Connect and MirrorMaker 2 keep all they know in a cluster of ours, and move records through it.

    tests/compat/connect.py build/dlogd        run.py --full runs the same as "connect"
"""
import json, os, subprocess, sys, time, urllib.error, urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from compat import cache, files, oracle     # noqa: E402
from lib import node, tap                   # noqa: E402
from lib.cluster import Cluster             # noqa: E402
from lib.folder import temporary            # noqa: E402

WAIT_S = 120
STRINGS = "org.apache.kafka.connect.storage.StringConverter"

class Worker(node.Started):
    """A Java program with a file for each set of settings."""
    def __init__(self, folder, name, *sets):
        self.folder, self.name, self.process = folder, name, None
        self.paths = [os.path.join(folder, f"worker-{i}.properties") for i in range(len(sets))]
        for path, settings in zip(self.paths, sets):
            with open(path, "w") as file:
                file.writelines(f"{key}={value}\n" for key, value in settings.items())

    def start(self):
        with open(os.path.join(self.folder, "output"), "ab") as output:
            self.process = subprocess.Popen(oracle.java(self.folder, self.name, *self.paths), cwd=self.folder, stdout=output,
                                            stderr=output, stdin=subprocess.DEVNULL)

    def wait(self, what, condition):
        until = time.monotonic() + WAIT_S
        while not condition():
            if time.monotonic() > until or self.process.poll() is not None:
                with open(os.path.join(self.folder, "output"), errors="replace") as file:
                    raise AssertionError(f"{self.name}, not within {WAIT_S} s: {what}\n{file.read()[-3000:]}")
            time.sleep(0.2)

    def __exit__(self, *_):
        if self.process:
            self.process.terminate()
            try:
                self.process.wait(30)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()

def lines_add(path, first, count):
    with open(path, "a") as file:
        file.writelines(f"line {i}\n" for i in range(first, first + count))

def content(path):
    if not os.path.exists(path):
        return ""
    with open(path) as file:
        return file.read()

def distributed(cluster):
    """A file goes into a topic and out of it; a worker that starts again goes on where it was."""
    port = node.port_free()
    def connector(name, **config):
        """False while the worker is not ready for it."""
        request = urllib.request.Request(f"http://127.0.0.1:{port}/connectors/{name}/config", method="PUT",
                                         data=json.dumps({"tasks.max": "1", **config}).encode(),
                                         headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=WAIT_S) as answer:
                return answer.status in (200, 201)
        except (urllib.error.URLError, ConnectionError):
            return False
    with temporary("connect") as folder:
        source, sink = os.path.join(folder, "in.txt"), os.path.join(folder, "out.txt")
        worker = Worker(folder, "org.apache.kafka.connect.cli.ConnectDistributed", {
            "bootstrap.servers": cluster.bootstrap, "group.id": "connect", "listeners": f"HTTP://127.0.0.1:{port}",
            "key.converter": STRINGS, "value.converter": STRINGS, "offset.flush.interval.ms": 500,
            **{f"{kind}.storage.topic": f"connect-{kind}" for kind in ("config", "offset", "status")},
            **{f"{kind}.storage.replication.factor": 3 for kind in ("config", "offset", "status")}})
        lines_add(source, 0, 1000)
        with worker:
            worker.wait("a connector for the source", lambda: connector(
                "source", **{"connector.class": "org.apache.kafka.connect.file.FileStreamSourceConnector",
                             "file": source, "topic": "lines"}))
            worker.wait("a connector for the sink", lambda: connector(
                "sink", **{"connector.class": "org.apache.kafka.connect.file.FileStreamSinkConnector",
                           "file": sink, "topics": "lines"}))
            worker.wait("all lines come out", lambda: content(sink) == content(source))
        lines_add(source, 1000, 10)
        with worker:
            worker.wait("the new lines come out, and only those", lambda: content(sink) == content(source))

def mirror(cluster, dlogd):
    """A topic and the offsets of a group appear in another cluster."""
    ck = files.client()
    files.write(cluster.bootstrap, "orders", "zstd", "order", 1000)
    group = ck.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": "billing"})
    group.commit(offsets=[ck.TopicPartition("orders", 0, 1000)], asynchronous=False)
    group.close()
    with node.Node(dlogd) as target, temporary("mirror") as folder:
        worker = Worker(folder, "org.apache.kafka.connect.mirror.MirrorMaker", {
            "clusters": "near,far", "near.bootstrap.servers": cluster.bootstrap, "far.bootstrap.servers": target.bootstrap,
            "near->far.enabled": "true", "far->near.enabled": "false",
            **{f"near->far.{name}": value for name, value in {
                "topics": "orders", "groups": "billing", "sync.group.offsets.enabled": "true", "offset.lag.max": 0,
                "sync.topic.acls.enabled": "false",
                "sync.group.offsets.interval.seconds": 1, "emit.checkpoints.interval.seconds": 1,
                "refresh.topics.interval.seconds": 1, "refresh.groups.interval.seconds": 1}.items()},
            **{f"{kind}replication.factor": 1 for kind in ("", "checkpoints.topic.", "heartbeats.topic.", "offset-syncs.topic.",
                                                           "offset.storage.", "status.storage.", "config.storage.")}})
        def offset():
            reader = ck.Consumer({"bootstrap.servers": target.bootstrap, "group.id": "billing"})
            [partition] = reader.committed([ck.TopicPartition("near.orders", 0)], timeout=WAIT_S)
            reader.close()
            return partition.offset
        def values(bootstrap, topic):
            return [record[1:4] for record in files.read(bootstrap, topic)]
        with worker:
            worker.wait("the same records", lambda: values(target.bootstrap, "near.orders") == values(cluster.bootstrap, "orders"))
            worker.wait("the offset of the group, which may be a little earlier there", lambda: 0 < offset() <= 1000)

def run(points, options):
    if not options.full:
        return
    try:
        oracle.jars()
        files.client()
    except cache.Unavailable as why:
        points.skip("Kafka Connect and MirrorMaker 2", why)
        return
    with Cluster(options.dlogd, 3) as cluster:
        points.run("Kafka Connect: lines of a file go through a topic", distributed, cluster)
        points.run("MirrorMaker 2: records and offsets of a group go to another cluster", mirror, cluster, options.dlogd)

def main():
    points = tap.Tap()
    run(points, type("Options", (), {"dlogd": os.path.abspath(sys.argv[1]), "full": True}))
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
