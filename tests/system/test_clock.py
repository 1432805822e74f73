#!/usr/bin/python3
"""Wrong wall clocks. One that runs ahead deletes nothing, one that is behind refuses no good record, and both are told of.

    test_clock.py PROGRAM --trouble LIBRARY
"""
import sys, time

import confluent_kafka as ck
from confluent_kafka.admin import AdminClient, NewTopic

from common import INSTRUMENTED, Cluster, Node, Skip, Tap, arguments, port_free, require
from lib.metrics import Scrape
from lib.trouble import Trouble

TIMEOUT_S = 60
WEEK_S, HOUR_S = 7 * 86400, 3600
SETTINGS = {"log.retention.check.interval.ms": 300, "log.segment.bytes": 65536}

def create(bootstrap, topic, replicas, **config):
    admin = AdminClient({"bootstrap.servers": bootstrap, "log_level": 0})
    new = NewTopic(topic, 1, replica_assignment=[replicas], config={k.replace("_", "."): v for k, v in config.items()})
    admin.create_topics([new])[topic].result(TIMEOUT_S)

def write(bootstrap, topic, count=2000):
    failed = []
    producer = ck.Producer({"bootstrap.servers": bootstrap, "log_level": 0, "linger.ms": 1, "batch.size": 4000,
                            "acks": "all", "delivery.timeout.ms": 20000})
    for i in range(count):
        producer.produce(topic, b"%d" % i + b"." * 100, partition=0,
                         on_delivery=lambda error, _: failed.append(str(error)) if error else None)
        producer.poll(0)
    require(producer.flush(TIMEOUT_S) == 0 and not failed, f"not taken: {failed[:1]}")

def append_time_s(bootstrap, topic):
    """That the broker gives a new record."""
    stamps = []
    producer = ck.Producer({"bootstrap.servers": bootstrap, "log_level": 0})
    producer.produce(topic, b"now", on_delivery=lambda error, message: stamps.append(error or message.timestamp()))
    require(producer.flush(TIMEOUT_S) == 0 and stamps[0][0] == ck.TIMESTAMP_LOG_APPEND_TIME, f"{stamps}")
    return stamps[0][1] / 1000

def first(bootstrap, topic):
    consumer = ck.Consumer({"bootstrap.servers": bootstrap, "group.id": "reader", "log_level": 0})
    low, _ = consumer.get_watermark_offsets(ck.TopicPartition(topic, 0), TIMEOUT_S)
    consumer.close()
    return low

def wait_for(what, condition):
    until = time.monotonic() + TIMEOUT_S
    while not condition():
        require(time.monotonic() < until, f"never: {what}")
        time.sleep(0.1)

def skew_s(http):
    return Scrape(int(http.rsplit(":", 1)[1])).one("dlog_clock_skew_seconds")

def of_a_leader(args):
    """The other nodes say what time it is."""
    cluster = Cluster(args.program, 3, settings=SETTINGS)
    with Trouble(args.trouble) as trouble:
        cluster.nodes[2].before = trouble.command()
        with cluster:
            create(cluster.bootstrap, "t", [2, 1, 3])
            create(cluster.bootstrap, "stamped", [2, 1, 3], message_timestamp_type="LogAppendTime")
            write(cluster.bootstrap, "t")
            with trouble.clock(WEEK_S + HOUR_S):
                cluster.wait_for("the skew is measured", lambda: skew_s(cluster.http[2]) > WEEK_S)
                time.sleep(4 * SETTINGS["log.retention.check.interval.ms"] / 1000)
                require(first(cluster.bootstrap, "t") == 0, "records of a minute ago are deleted")
                require("event=clock_differs" in cluster.nodes[2].output(1 << 20), "it does not say so")
            with trouble.clock(-3 * HOUR_S):
                cluster.wait_for("the skew is measured", lambda: skew_s(cluster.http[2]) < -2 * HOUR_S)
                write(cluster.bootstrap, "t", 10)       # three hours ahead of their leader's clock
                behind_s = time.time() - append_time_s(cluster.bootstrap, "stamped")
                require(abs(behind_s) < HOUR_S, f"a record is stamped {behind_s:.0f} s too early, and the next leader deletes it")
            cluster.wait_for("it is right again", lambda: abs(skew_s(cluster.http[2])) < 60)
            require(first(cluster.bootstrap, "t") == 0, "records are deleted")

def of_a_lone_node(args):
    """Only its own past speaks against the clock, also after a start."""
    http = f"127.0.0.1:{port_free()}"
    with Trouble(args.trouble) as trouble:
        node = Node(args.program, settings={**SETTINGS, "http.listeners": http}, before=trouble.command())
        with node:
            create(node.bootstrap, "t", [1])
            write(node.bootstrap, "t")
            with trouble.clock(WEEK_S + HOUR_S):
                wait_for("the skew is measured", lambda: skew_s(http) > WEEK_S)
                for how in (node.stop, node.kill):
                    how()
                    node.start()
                    time.sleep(4 * SETTINGS["log.retention.check.interval.ms"] / 1000)
                    require(first(node.bootstrap, "t") == 0, "records of a minute ago are deleted")
                    require(skew_s(http) > WEEK_S, "it takes the wrong clock for right")
            create(node.bootstrap, "small", [1], retention_bytes="70000")
            write(node.bootstrap, "small")
            wait_for("what retention deletes is told", lambda: "event=records_deleted topic=small" in node.output(1 << 20))

def main():
    sys.stdout.reconfigure(line_buffering=True)
    args = arguments(__doc__, lambda parser: parser.add_argument("--trouble", required=True))
    points = Tap()
    def unless_instrumented(test):
        if INSTRUMENTED:
            raise Skip("two libraries want to be the first")
        test(args)
    points.run("a leader's clock is a week ahead, then hours behind", unless_instrumented, of_a_leader)
    points.run("a lone node's clock is a week ahead", unless_instrumented, of_a_lone_node)
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
