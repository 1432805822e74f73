"""load: writers whose records are numbered, so that a reader can tell what is missing, twice or late.

A topic has one writer. Each of its partitions holds PARTITION/0, PARTITION/1, ... and nothing else.
"""
import subprocess, time

import confluent_kafka as ck

TIMEOUT_S = 60

def cluster_at(bootstrap, login=None):
    """For librdkafka; LOGIN is one of secure.py."""
    return {"bootstrap.servers": bootstrap, **(login.librdkafka() if login else {})}

def value_of(partition, number, padding=b""):
    return f"{partition}/{number}".encode() + padding

class Writer:
    """librdkafka, acks=all and idempotent; to all partitions in turn, for as long as it is told to.

    PADDING is appended to each value. A record that has no answer within TIMEOUT_S is an error."""
    def __init__(self, bootstrap, topic, partitions, padding=b"", timeout_s=TIMEOUT_S, login=None, settings=None):
        self.producer = ck.Producer({**cluster_at(bootstrap, login), "acks": "all", "linger.ms": 1,
                                     "enable.idempotence": True, "log_level": 0,
                                     "socket.keepalive.enable": True,
                                     "message.timeout.ms": timeout_s * 1000, **(settings or {})})
        self.topic, self.padding, self.timeout_s = topic, padding, timeout_s
        self.written = [0] * partitions
        self.acknowledged = [0] * partitions
        self.errors = []
        self.last_s = [time.monotonic()] * partitions
        self.gap_s = [0.0] * partitions     # the longest that each took no record

    def value(self, partition, number):
        return value_of(partition, number, self.padding)

    def on_delivery(self, error, message):
        partition, now = message.partition(), time.monotonic()
        if error or message.value() != self.value(partition, self.acknowledged[partition]):
            self.errors.append(error or f"{message.value()} was acknowledged out of turn")
            return
        self.gap_s[partition] = max(self.gap_s[partition], now - self.last_s[partition])
        self.last_s[partition] = now
        self.acknowledged[partition] += 1

    def measure(self):
        """The longest gaps from now on."""
        self.gap_s = [0.0] * len(self.written)
        self.last_s = [time.monotonic()] * len(self.written)    # nobody has listened for a while, perhaps

    def write_for(self, seconds):
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            self.write_one_each()
            self.producer.poll(0.002)

    def write_one_each(self):
        for partition, number in enumerate(self.written):
            self.producer.produce(self.topic, self.value(partition, number), partition=partition,
                                  on_delivery=self.on_delivery)
            self.written[partition] += 1

    def finish(self):
        """All that was written is acknowledged, or this raises."""
        left = self.producer.flush(self.timeout_s)
        if left or self.errors:
            raise AssertionError(f"{left} records without an answer after {self.timeout_s} s, {len(self.errors)} refused, "
                                 f"the first: {self.errors[:1]}")

class JavaWriter:
    """The Java client (Writer.java, which COMMAND runs), writing from now on until finish(), after the COUNTS
    records that the partitions have."""
    def __init__(self, command, bootstrap, topic, counts, login=None):
        self.process = subprocess.Popen([*command, bootstrap, topic, str(len(counts)), str(counts[0])],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
                                        env=login and login.environment())
        for _ in counts:        # a Java machine takes its time
            self.process.stdout.readline()
        self.gap_s = 0

    def finish(self):
        """How many records each partition has now."""
        output, errors = self.process.communicate("\n", 2 * TIMEOUT_S)
        if self.process.returncode != 0:
            raise AssertionError(f"the Java client ended with {self.process.returncode}\n{errors[-3000:]}")
        *written, gap_ms = map(int, output.split())
        self.gap_s = gap_ms / 1000
        return written

def check_all(bootstrap, topic, counts, padding=b"", login=None):
    """Reads TOPIC from its start: partition p has the records 0 to COUNTS[p] - 1 in order, once, and no others."""
    consumer = ck.Consumer({**cluster_at(bootstrap, login), "group.id": "reader", "log_level": 0,
                            "enable.auto.commit": False, "enable.partition.eof": True})
    consumer.assign([ck.TopicPartition(topic, p, 0) for p in range(len(counts))])
    read, ended = [0] * len(counts), set()
    until = time.monotonic() + TIMEOUT_S
    while len(ended) < len(counts) and time.monotonic() < until:
        for m in consumer.consume(10000, 0.5):
            partition = m.partition()
            if m.error() is not None:
                if m.error().code() == ck.KafkaError._PARTITION_EOF:
                    ended.add(partition)
                continue
            if m.value() != value_of(partition, read[partition], padding):
                raise AssertionError(f"{topic}-{partition} has {m.value()} at offset {m.offset()}, after {read[partition]} "
                                     f"records in order; {counts[partition]} were acknowledged")
            read[partition] += 1
    consumer.close()
    if read != counts:
        raise AssertionError(f"{topic}: {counts} records were acknowledged, {read} are there")
