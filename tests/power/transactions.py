"""transactions: a client whose records and offsets are there together or not at all."""
import time

import confluent_kafka as ck

from power.clients import REQUEST_S, Client

ENDS_MAX = 20           # tries to end a transaction

class Transactions(Client):
    """Transactions over two partitions and the offset of a group; one in five is aborted."""
    TOPICS = ("transactions", 2, {})
    GROUP = "transactional"

    def __init__(self, *args):
        super().__init__(*args)
        self.writer: ck.Producer | None = None
        self.member = self.consumer(self.GROUP)
        self.begun = self.acknowledged = 0
        self.is_committed: dict[int, bool] = {}     # those that have an answer
        self.offsets = {0}                          # what the group's may be

    def begin(self) -> None:
        """A new producer of the same name also ends what the last one has left open."""
        writer = self.producer(**{"transactional.id": "writer", "transaction.timeout.ms": 60000,
                                  "message.timeout.ms": REQUEST_S * 1000})
        writer.init_transactions(REQUEST_S)
        self.writer = writer

    def step(self) -> None:
        if self.writer is None:
            self.begin()
        number, size = self.begun, self.rng.randrange(1, 5)
        self.begun += 1
        is_commit = self.rng.random() < 0.8
        self.writer.begin_transaction()
        for i in range(size):
            for partition in (0, 1):
                self.writer.produce("transactions", b"%d %d" % (number, i), partition=partition)
        self.offsets.add(number + 1)
        self.writer.send_offsets_to_transaction([ck.TopicPartition("records", 0, number + 1)],
                                                self.member.consumer_group_metadata(), REQUEST_S)
        self.end(is_commit)
        self.is_committed[number] = is_commit
        if is_commit:
            self.offsets = {number + 1}
            self.acknowledged += 2 * size
        else:
            self.offsets.discard(number + 1)
        time.sleep(0.01)

    def end(self, is_commit: bool) -> None:
        for left in reversed(range(ENDS_MAX)):
            try:
                return (self.writer.commit_transaction if is_commit else self.writer.abort_transaction)(REQUEST_S)
            except ck.KafkaException as error:
                if left == 0 or not error.args[0].retriable():
                    raise
        return None

    def recover(self) -> None:
        self.writer = None
        time.sleep(0.05)

    def rest(self) -> None:
        if self.writer is None:
            self.begin()

    def check(self) -> None:
        found: list[list[tuple[int, ...]]] = [[], []]
        for message in self.read("transactions", 2):
            found[message.partition()].append(tuple(map(int, message.value().split())))
        if found[0] != found[1]:
            raise AssertionError(f"transactions: in one partition only: {sorted(set(found[0]) ^ set(found[1]))[:5]}")
        if found[0] != sorted(set(found[0])):
            raise AssertionError("transactions: records are there twice or out of order")
        there = {number for number, _ in found[0]}
        for number, is_committed in self.is_committed.items():
            if is_committed != (number in there):
                raise AssertionError(f"transaction {number} was {'committed' if is_committed else 'aborted'} and is "
                                     f"{'' if number in there else 'not '}there")
        offset = max(self.committed(self.member, [ck.TopicPartition("records", 0)])[0].offset, 0)
        if offset not in self.offsets:
            raise AssertionError(f"group {self.GROUP}: its offset is {offset}, not one of {self.offsets}")

    def count(self) -> int:
        return self.acknowledged
