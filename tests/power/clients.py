"""clients: what uses the broker through every cut, and remembers what it was promised."""
import contextlib
import random
import threading
import time
from collections.abc import Iterator

import confluent_kafka as ck
from confluent_kafka.admin import AdminClient, NewTopic

from lib import load

REST_S = 300            # until everything that was sent has an answer, on a machine that has much to do
READ_S = 90
REQUEST_S = 50
IN_FLIGHT_MAX = 5       # records of a partition without an answer, up to which librdkafka sends further requests
BURST_MAX = 35          # records at once: they fit into one batch
COORDINATOR_MOVES = (ck.KafkaError.NOT_COORDINATOR, ck.KafkaError.COORDINATOR_NOT_AVAILABLE,
                     ck.KafkaError.COORDINATOR_LOAD_IN_PROGRESS)
SMALL = {"segment.bytes": "16384", "min.cleanable.dirty.ratio": "0.01"}

class Client:
    """step() again and again until it is told to stop; then rest(), after which no request is open.

    check() raises an AssertionError when something that was promised is not there. count() is the number of
    records that were acknowledged."""
    TOPICS: tuple[str, int, dict[str, str]] | None = None       # name, partitions, settings

    def __init__(self, bootstrap: str, replicas: int, rng: random.Random):
        self.bootstrap, self.replicas, self.rng = bootstrap, replicas, rng
        self.settings = {"bootstrap.servers": bootstrap, "log_level": 0, "reconnect.backoff.max.ms": 500,
                         "socket.keepalive.enable": True,
                         "socket.connection.setup.timeout.ms": 1500, "socket.timeout.ms": 10000}
        self.error: Exception | None = None

    def work(self, stop: threading.Event) -> None:
        try:
            while not stop.is_set():
                try:
                    self.step()
                except ck.KafkaException:
                    self.recover()
            self.rest()
        except (AssertionError, ck.KafkaException) as error:
            self.error = error

    def step(self) -> None:
        raise NotImplementedError

    def recover(self) -> None:
        """After an exception of step(): no answer, most of the time."""
        time.sleep(0.05)

    def rest(self) -> None:
        pass

    def check(self) -> None:
        raise NotImplementedError

    def count(self) -> int:
        return 0

    def next_count(self, waiting: int) -> int:
        """How many records to write to a partition where WAITING have no answer: a burst, or single ones that travel
        behind each other. Never more than librdkafka can send at once, because it spins while it holds some back."""
        if waiting == 0 and self.rng.random() < 0.5:
            return self.rng.randint(1, BURST_MAX)
        return 1 if waiting < IN_FLIGHT_MAX else 0

    def producer(self, **settings: object) -> ck.Producer:
        return ck.Producer({**self.settings, "acks": "all", "enable.idempotence": True, "linger.ms": 1,
                            "message.timeout.ms": REST_S * 1000, **settings})

    def consumer(self, group: str, **settings: object) -> ck.Consumer:
        return ck.Consumer({**self.settings, "group.id": group, "enable.auto.commit": False,
                            "enable.partition.eof": True, **settings})

    @staticmethod
    def committed(member: ck.Consumer, asked: list[ck.TopicPartition]) -> list[ck.TopicPartition]:
        """librdkafka does not ask again by itself when the group's coordinator has just moved."""
        until = time.monotonic() + READ_S
        while True:
            try:
                return member.committed(asked, READ_S)
            except ck.KafkaException as error:
                if error.args[0].code() not in COORDINATOR_MOVES or time.monotonic() > until:
                    raise
            time.sleep(0.1)

    def read(self, topic: str, partitions: int) -> Iterator[ck.Message]:
        """All that is committed, from the start to the end."""
        consumer, ended = self.consumer("reader", **{"isolation.level": "read_committed", "fetch.wait.max.ms": 50}), set()
        consumer.assign([ck.TopicPartition(topic, partition, 0) for partition in range(partitions)])
        until = time.monotonic() + READ_S
        while len(ended) < partitions:
            if time.monotonic() > until:
                raise AssertionError(f"{topic}: a reader does not reach the end of {partitions} partitions in {READ_S} s")
            for message in consumer.consume(5000, 0.05):
                if message.error() is None:
                    yield message
                elif message.error().code() == ck.KafkaError._PARTITION_EOF:
                    ended.add(message.partition())
        consumer.close()

class Records(Client):
    """Numbered records, by one idempotent producer."""
    TOPICS = ("records", 4, {})
    PADDING = b"." * 300

    def __init__(self, *args):
        super().__init__(*args)
        self.writer = load.Writer(self.bootstrap, "records", 4, self.PADDING, REST_S)

    def step(self) -> None:
        for _ in range(self.next_count(self.writer.written[0] - min(self.writer.acknowledged))):
            self.writer.write_one_each()
        self.writer.producer.poll(0.01)

    def rest(self) -> None:
        self.writer.finish()

    def check(self) -> None:
        load.check_all(self.bootstrap, "records", self.writer.written, self.PADDING)

    def count(self) -> int:
        return sum(self.writer.acknowledged)

class Compacted(Client):
    """Numbered records with few keys, in a topic that is compacted all the time: the last of each key stays."""
    TOPICS = ("compacted", 1, {"cleanup.policy": "compact", **SMALL})
    KEYS = 60

    def __init__(self, *args):
        super().__init__(*args)
        self.writer = self.producer(**{"batch.size": 12000})        # a batch has to fit into a segment
        self.written = self.acknowledged = 0
        self.errors: list[ck.KafkaError] = []
        self.last: dict[bytes, int] = {}

    def on_delivery(self, error: ck.KafkaError | None, message: ck.Message) -> None:
        if error:
            self.errors.append(error)
            return
        self.last[message.key()] = int(message.value().split()[0])
        self.acknowledged += 1

    def step(self) -> None:
        for _ in range(self.next_count(self.written - self.acknowledged)):
            self.writer.produce("compacted", b"%d " % self.written + b"." * 300, on_delivery=self.on_delivery,
                                key=b"key %d" % self.rng.randrange(self.KEYS))
            self.written += 1
        self.writer.poll(0.01)

    def rest(self) -> None:
        self.writer.flush(REST_S)
        if self.acknowledged != self.written:
            raise AssertionError(f"compacted: {self.written} records were written, {self.acknowledged} acknowledged; "
                                 f"errors: {self.errors[:1]}")

    def check(self) -> None:
        found, last = {}, -1
        for message in self.read("compacted", 1):
            number = int(message.value().split()[0])
            if number <= last:
                raise AssertionError(f"compacted: record {number} comes after {last}")
            found[message.key()] = last = number
        if found != self.last:
            wrong = {key: (number, found.get(key)) for key, number in self.last.items() if found.get(key) != number}
            raise AssertionError(f"compacted: keys with (last record, what is there): {wrong}")

    def count(self) -> int:
        return self.acknowledged

class Offsets(Client):
    """A group that commits higher and higher offsets."""
    PARTITIONS = 4

    def __init__(self, *args):
        super().__init__(*args)
        self.member = self.consumer("commits")
        self.sent = self.acknowledged = 0

    def step(self) -> None:
        self.sent += 1
        self.member.commit(offsets=[ck.TopicPartition("records", partition, self.sent)
                                    for partition in range(self.PARTITIONS)], asynchronous=False)
        self.acknowledged = self.sent
        time.sleep(0.005)

    def check(self) -> None:
        asked = [ck.TopicPartition("records", partition) for partition in range(self.PARTITIONS)]
        for found in self.committed(self.member, asked):
            if not self.acknowledged <= max(found.offset, 0) <= self.sent:
                raise AssertionError(f"group commits, partition {found.partition}: {self.acknowledged} was acknowledged, "
                                     f"{self.sent} sent, {found.offset} is there")

class Topics(Client):
    """Topics that are created, get a record, and are deleted soon."""
    LIVING = 3

    def __init__(self, *args):
        super().__init__(*args)
        self.admin, self.writer = AdminClient(self.settings), self.producer()
        self.made = 0
        self.has_record: dict[str, bool] = {}       # those that exist for certain
        self.deleted: set[str] = set()

    def step(self) -> None:
        name = f"short-lived-{self.made}"
        self.made += 1
        self.admin.create_topics([NewTopic(name, 3, self.replicas)], request_timeout=20)[name].result()
        self.has_record[name] = False
        self.writer.produce(name, b"first", partition=0)
        if self.writer.flush(REQUEST_S) == 0:
            self.has_record[name] = True
        if len(self.has_record) > self.LIVING:
            oldest = next(iter(self.has_record))
            del self.has_record[oldest]             # nobody knows until there is an answer
            self.admin.delete_topics([oldest], request_timeout=20)[oldest].result()
            self.deleted.add(oldest)
        time.sleep(0.03)

    def check(self) -> None:
        there = set(self.admin.list_topics(timeout=READ_S).topics)
        if missing := self.has_record.keys() - there:
            raise AssertionError(f"topics that were created and are not there: {missing}")
        if back := self.deleted & there:
            raise AssertionError(f"topics that were deleted and are there: {back}")
        for name, has_record in self.has_record.items():
            if has_record and [message.value() for message in self.read(name, 3)] != [b"first"]:
                raise AssertionError(f"topic {name} has lost its record")

@contextlib.contextmanager
def working(clients: list[Client]) -> Iterator[None]:
    """The clients work until the block ends, and are at rest after it. When it raises they are left to themselves."""
    stop = threading.Event()
    threads = [threading.Thread(target=client.work, args=[stop], daemon=True) for client in clients]
    for thread in threads:
        thread.start()
    yield
    stop.set()
    for thread, client in zip(threads, clients):
        thread.join(REST_S + READ_S)
        if thread.is_alive():
            raise AssertionError(f"{type(client).__name__}: no rest within {REST_S + READ_S} s")
        if client.error:
            raise client.error
