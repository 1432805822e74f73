"""migrate: MirrorMaker 2, with the settings of docs/migrate.md, moves topics and a group from Apache Kafka to dlogd, and on to
another Apache Kafka. Only with --full."""
import os, re

from compat import cache, connect, files, oracle
from lib import message, node
from lib.folder import temporary

PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "docs", "migrate.md")
COUNT, READ = 1000, 900
RETENTION = {"retention.ms": "123456789"}

def settings(old, new):
    [text] = re.findall(r"(?s)```properties\n(.*?)```", cache.read(PAGE))
    text = text.replace("OLD:9092", old.bootstrap).replace("NEW:9092", new.bootstrap).replace("factor = 3", "factor = 1")
    return dict(line.split(" = ") for line in text.splitlines() if not line.startswith("#"))

def content(broker):
    return [record[1:] for record in files.read(broker.bootstrap, "orders", "read_committed")]

def retention(broker):
    [result] = message.ask(broker.port, "describe_configs", 4, resources=[
        {"resource_type": 2, "resource_name": "orders", "configuration_keys": list(RETENTION)}])["results"]
    return {config["name"]: config["value"] for config in result["configs"]}

def group_of(broker):
    return files.client().Consumer({"bootstrap.servers": broker.bootstrap, "group.id": "billing"})

def resumes_at(broker):
    """How many records the group will not read again."""
    group = group_of(broker)
    [partition] = group.committed([files.client().TopicPartition("orders", 0)], timeout=connect.WAIT_S)
    group.close()
    return sum(record[0] < partition.offset for record in files.read(broker.bootstrap, "orders", "read_committed"))

def fill(broker):
    from confluent_kafka.admin import AdminClient, NewTopic
    admin = AdminClient({"bootstrap.servers": broker.bootstrap})
    admin.create_topics([NewTopic("orders", 1, 1, config=RETENTION)])["orders"].result(connect.WAIT_S)
    files.write(broker.bootstrap, "orders", "zstd", "order", COUNT)
    files.write(broker.bootstrap, "orders", "none", "aborted", 10, transactional_id="till", end="abort")
    group = group_of(broker)
    group.commit(offsets=[files.client().TopicPartition("orders", 0, READ)], asynchronous=False)
    group.close()

def move(old, new):
    with temporary("migrate") as folder, \
            connect.Worker(folder, "org.apache.kafka.connect.mirror.MirrorMaker", settings(old, new)) as worker:
        worker.wait("the topic with its settings", lambda: retention(new) == RETENTION)
        files.write(old.bootstrap, "orders", "lz4", "meanwhile", 10)
        worker.wait("the same records", lambda: content(new) == content(old))
        worker.wait("the offset of the group", lambda: resumes_at(new) > 0)
        assert resumes_at(new) <= resumes_at(old), "the group would skip records"
    return True

def run(points, options):
    if not options.full:
        return
    try:
        oracle.jars()
        files.client()
    except cache.Unavailable as why:
        points.skip("migrate", why)
        return
    with node.Node(options.dlogd) as ours:
        with oracle.Oracle() as kafka:
            fill(kafka)
            if not points.run("migrate: from Apache Kafka to dlogd", move, kafka, ours):
                return
        with oracle.Oracle() as kafka:
            points.run("migrate: and back", move, ours, kafka)
