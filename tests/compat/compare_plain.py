"""compare_plain: cases of compare.py that ask every API of a broker in every version, with almost nothing in the request."""
import os
import struct
from collections.abc import Iterator
from typing import Any

from compat.compare_groups import commit, group_of
from compat.compare_txns import init
from lib import message, wire

SCHEMA = os.path.join(message.ROOT, "src", "wire", "schema")
NOT_SERVED = ("share_", "_share_", "streams_", "delegation_token")
BETWEEN_BROKERS = ("envelope", "controlled_shutdown", "allocate_producer_ids", "alter_partition", "assign_replicas_to_dirs")
OF_ALL = ("api_versions", "metadata", "describe_topic_partitions", "describe_log_dirs")     # what other cases left there
ENDS_IT = ("delete_topics", "delete_groups", "unregister_broker")
Answers = Iterator[tuple[str, Any]]

def versions(*without: str) -> Iterator[tuple[str, int]]:
    for name in sorted(file.removesuffix(".wire") for file in os.listdir(SCHEMA)):
        request = message.table(name).get("request")
        if (request and "broker" in request.listeners and name not in (*BETWEEN_BROKERS, *without)
                and not any(part in name for part in NOT_SERVED)):
            for version in range(request.versions[0], request.versions[1] + 1):
                yield name, version

def one_of_each(struct_table: Any, version: int, known: dict[str, Any]) -> dict[str, Any]:
    """Every list has one item. A field has its value of KNOWN; or it is empty, or zero."""
    values: dict[str, Any] = {}
    for field in struct_table.fields:
        if not message.within(field.versions, version) or field.tag is not None:
            continue
        if field.struct and (field.array or not message.is_nullable_struct(field, version)):
            item = one_of_each(field.struct, version, known)
            values[field.name] = [item] if field.array else item
        elif field.name in known:
            values[field.name] = known[field.name]
        elif field.array:
            values[field.name] = [{"string": "", "uuid": bytes(16), "bytes": b""}.get(field.base, 0)]
    return values

def request_of(api: str, version: int, **known: Any) -> dict[str, Any]:
    return one_of_each(message.table(api)["request"].root, version, {"timeout_ms": 5000, "acks": -1, **known})

def ready(side: Any, name: str) -> None:
    """A topic, a group that has an offset in it, and a producer with transactions, all of one name."""
    side.topic(name)
    commit(side, group_of(side, name), name)
    init(side, name)

def nothing(side: Any) -> Answers:
    """Every field has its default, and every list is empty."""
    ready(side, "pn")
    for name, version in versions("produce", *OF_ALL):     # acks 0 has no answer
        yield f"{name} v{version}", side.call(name, version)

def empty_names(side: Any) -> Answers:
    ready(side, "pe")
    for name, version in versions("api_versions"):
        yield f"{name} v{version}", side.call(name, version, **request_of(name, version))

def known_names(side: Any) -> Answers:
    ready(side, "pk")
    names = dict.fromkeys(("name", "topic", "topic_name", "group_id", "transactional_id", "key", "resource_name"), "pk")
    lists = dict.fromkeys(("groups", "groups_names", "group_ids", "transactional_ids", "coordinator_keys", "topic_names"), ["pk"])
    for name, version in versions("api_versions", *ENDS_IT):
        yield f"{name} v{version}", side.call(name, version, **request_of(
            name, version, topic_id=side.ids["pk"], resource_type=2, **names, **lists))

def broken(side: Any) -> Answers:
    """Requests that end too early or too late, and one that nobody would read."""
    for name, version in versions():
        if version == message.version_last(name):
            request = message.encode(name, version, request_of(name, version))
            yield f"{name} cut", side.raw(name, version, request[:-1], version)
            yield f"{name} and more", side.raw(name, version, request + b"\0\0\0", version)
    with wire.Connection(side.port) as connection:
        connection.send(struct.pack(">i", 104857601))       # socket.request.max.bytes, and one
        try:
            yield "too large", connection.answer()
        except OSError as error:
            yield "too large", type(error).__name__

def auto_create(side: Any) -> Answers:
    """A topic is made because somebody asked for it."""
    def found(name: str, version: int = 12) -> Any:
        return side.call("metadata", version, topics=[{"name": name}], **({"allow_auto_topic_creation": True} if version > 3 else {}))
    yield "first", found("auto")
    for name in ("a b", "..", "x" * 250):
        yield f"bad name {name[:5]}", found(name)
    for _ in range(100):
        answer = found("auto")
        if answer["topics"][0]["partitions"]:
            break
    yield "then", answer
    yield "v1", found("auto", 1)

CASES = [nothing, empty_names, known_names, broken, auto_create]

EXPECTED = [
    ("nothing.add_partitions_to_txn v?:", "Kafka never answers"),
    ("*.*_acls*:", "there are no ACLs, whatever is asked; Kafka closes the connection if a type is 0"),
    ("*.describe_topic_partitions*:/topics//*", "INVALID_TOPIC_EXCEPTION instead of UNKNOWN_SERVER_ERROR"),
    ("*.find_coordinator*:*/error_message", "Kafka's is NONE where there is no error"),
    ("*.delete_topics*:*/error_message", "clients have a text for the code"),
    ("*.describe_producers*:*/error_message", "the same"),
    ("*.update_features v[01]:/results/0", "the error stands with each feature, too"),
    ("known_names.metadata v1[01]:*", "an id is ignored where Kafka refuses the whole request"),
    ("auto_create.first:/topics/auto/*", "the topic is made before the answer; Kafka has clients ask again"),
]
