#!/usr/bin/env python3
"""kafka-python: the same commands as confluent.py, without administration."""
import os, sys

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import kafka        # noqa: E402
import records      # noqa: E402
from clients import login, members      # noqa: E402

WAIT_S = 60

def produce(bootstrap, topic, codec, path, mode=""):
    producer = kafka.KafkaProducer(bootstrap_servers=bootstrap, compression_type=None if codec == "none" else codec,
                                   acks="all", linger_ms=20, max_request_size=1000000, retries=5, **login.KAFKA_PYTHON)
    futures = [producer.send(topic, record.value, record.key, list(record.headers), record.partition,
                             record.timestamp) for record in records.file_read(path)]
    producer.flush(WAIT_S)
    for future in futures:
        future.get(WAIT_S)
    producer.close()

def consume(bootstrap, topic, count, group=None):
    consumer = kafka.KafkaConsumer(bootstrap_servers=bootstrap, enable_auto_commit=False, check_crcs=True,
                                   group_id=group, auto_offset_reset="earliest" if group else "none",
                                   consumer_timeout_ms=WAIT_S * 1000, **login.KAFKA_PYTHON)
    if group:
        consumer.subscribe([topic])
    else:
        consumer.assign([kafka.TopicPartition(topic, p) for p in range(records.PARTITIONS)])
        consumer.seek_to_beginning()
    left = int(count)
    for message in consumer:
        assert message.timestamp_type == 0, f"timestamp type {message.timestamp_type}"
        print(records.encode(records.Record(message.partition, message.timestamp, message.key, message.value,
                                            tuple(message.headers), message.offset), True))
        left -= 1
        if not left:
            break
    assert not left, f"{left} records missing"
    if group:
        consumer.commit()
    consumer.close()

class Listener(kafka.ConsumerRebalanceListener):
    def __init__(self, m):
        self.member = m

    def on_partitions_assigned(self, assigned):
        self.member.gains(assigned)

    def on_partitions_revoked(self, revoked):
        self.member.loses(revoked)

def member(bootstrap, m):
    consumer = kafka.KafkaConsumer(bootstrap_servers=bootstrap, group_id=m.group, enable_auto_commit=False,
                                   auto_offset_reset="earliest", heartbeat_interval_ms=300, session_timeout_ms=30000)
    consumer.subscribe([m.topic], listener=Listener(m))
    while m.is_wanted:
        for messages in consumer.poll(200).values():
            for message in messages:
                m.reads(message.topic, message.partition, message.offset, message.value)
            consumer.commit()
    consumer.close()

def version():
    print(f"kafka-python {kafka.__version__}")

if __name__ == "__main__":
    {"produce": produce, "consume": consume, "version": version,
     "members": lambda bootstrap: members.main(bootstrap, member)}[sys.argv[1]](*sys.argv[2:])
