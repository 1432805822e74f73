#!/usr/bin/python3
"""Every API of Kafka's protocol and every method of gRPC: its rights open it, and without any one of them it is shut.

    test_rights_apis.py PROGRAM

The rights are those that Apache Kafka asks for. An API or a method that the tables lack fails the test.
"""
import os, sys

from common import Node, Tap, arguments, port_free, require, wire
from compat.compare_plain import SCHEMA, request_of
from lib import login, message, rpc
import grpc

TIMEOUT_S = 60
OPERATIONS = {"read": 3, "write": 4, "create": 5, "delete": 6, "alter": 7, "describe": 8, "act": 9, "show": 10, "set": 11, "idempotent": 12}
RESOURCES = {"topic": (2, "x"), "group": (3, "x"), "cluster": (4, "kafka-cluster"), "txn": (5, "x")}
REFUSALS = {29, 30, 31, 53}
NAMES = {**dict.fromkeys(("name", "topic", "topic_name", "group_id", "transactional_id", "key", "resource_name"), "x"),
         **dict.fromkeys(("groups", "groups_names", "group_ids", "transactional_ids", "coordinator_keys", "topic_names"), ["x"])}

# API, the rights, and what its request has beside one item in each list, all called "x". "show" and "set" are about settings.
APIS = [
    ("produce", "write topic, write txn", {"records": wire.batch([b"x"], codec=0x10, producer_id=7, producer_epoch=0, base_sequence=0)}),
    ("produce", "write topic", {"transactional_id": None, "records": wire.batch([b"x"])}),
    ("fetch", "read topic", {"max_wait_ms": 0}),
    ("fetch", "act cluster", {"max_wait_ms": 0, "replica_id": 2, "version": 12}),
    ("list_offsets", "describe topic", {"replica_id": -1}),
    ("metadata", "describe topic", {"topic_id": bytes(16)}),
    ("describe_topic_partitions", "describe topic", {}),
    ("offset_for_leader_epoch", "describe topic", {}),
    ("describe_producers", "read topic", {}),
    ("offset_commit", "read group, read topic", {}),
    ("offset_fetch", "describe group, describe topic", {"version": 7}),
    ("offset_delete", "delete group, read topic", {}),
    ("find_coordinator", "describe group", {}),
    ("find_coordinator", "describe txn", {"key_type": 1}),
    ("join_group", "read group", {}), ("sync_group", "read group", {"protocol_type": "p", "protocol_name": "p"}),
    ("heartbeat", "read group", {}), ("leave_group", "read group", {}),
    ("consumer_group_heartbeat", "read group, describe topic", {"subscribed_topic_names": ["x"], "member_id": "m", "member_epoch": 5}),
    ("describe_groups", "describe group", {}), ("consumer_group_describe", "describe group", {}),
    ("delete_groups", "delete group", {}),
    ("create_topics", "create topic", {"validate_only": True}), ("create_topics", "create cluster", {"validate_only": True}),
    ("create_partitions", "alter topic", {}),
    ("delete_records", "delete topic", {}),
    ("init_producer_id", "write txn", {"transaction_timeout_ms": 1000}),
    ("init_producer_id", "idempotent cluster", {"transactional_id": None}), ("init_producer_id", "write topic", {"transactional_id": None}),
    ("add_partitions_to_txn", "write txn, write topic", {"version": 3, "v3_and_below_transactional_id": "x"}),
    ("add_partitions_to_txn", "act cluster", {}),
    ("add_offsets_to_txn", "write txn, read group", {}),
    ("txn_offset_commit", "write txn, read group, read topic", {}),
    ("end_txn", "write txn", {}), ("describe_transactions", "describe txn", {}),
    ("write_txn_markers", "alter cluster", {"producer_id": 99}), ("write_txn_markers", "act cluster", {"producer_id": 99}),
    *((api, f"{right} {resource}", {"resource_type": number, "resource_name": name, "validate_only": True})
      for api, right in (("describe_configs", "show"), ("alter_configs", "set"), ("incremental_alter_configs", "set"))
      for resource, number, name in (("topic", 2, "x"), ("group", 32, "x"), ("cluster", 4, "1"), ("cluster", 16, "x"))),
    *((api, "describe cluster", {}) for api in (
        "describe_acls", "describe_log_dirs", "list_partition_reassignments", "describe_user_scram_credentials", "describe_quorum")),
    *((api, "alter cluster", {}) for api in (
        "create_acls", "delete_acls", "alter_replica_log_dirs", "elect_leaders", "alter_partition_reassignments",
        "alter_user_scram_credentials", "update_features", "unregister_broker", "add_raft_voter", "remove_raft_voter")),
    ("describe_client_quotas", "show cluster", {}), ("list_config_resources", "show cluster", {}), ("alter_client_quotas", "set cluster", {}),
    *((api, "act cluster", {}) for api in (
        "vote", "begin_quorum_epoch", "end_quorum_epoch", "alter_partition", "envelope", "fetch_snapshot", "broker_registration",
        "broker_heartbeat", "allocate_producer_ids", "controller_registration", "assign_replicas_to_dirs", "update_raft_voter")),
    ("delete_topics", "delete topic", {"version": 5}), ("delete_topics", "delete cluster", {"version": 5}),
]
OPEN = {"api_versions", "sasl_handshake", "sasl_authenticate", "describe_cluster", "get_telemetry_subscriptions", "push_telemetry"}
LISTS = {"list_groups": ("groups", "describe group"), "list_transactions": ("transaction_states", "describe txn")}

PRODUCER = {"transactional_id": "x", "id": 99, "epoch": 0}
RECORDS = {"topic": "x", "records": [{"value": b"x"}]}
METHODS = {
    "Produce": ("write topic", RECORDS), "ProduceStream": ("write topic", RECORDS), "ProduceAll": ("write topic", RECORDS),
    "Fetch": ("read topic", {"topic": "x"}),
    "Consume": ("read topic", {"topic": "x", "offsets": [{"partition": 0, "offset": 0}]}),
    "ConsumeGroup": ("read group, describe topic", {"join": {"group": "x", "topics": ["x"]}}),
    "GetOffsets": ("describe topic", {"topic": "x"}), "ListPartitions": ("describe topic", {"topic": "x"}),
    "InitProducer": ("write txn", {"transactional_id": "x"}),
    "AddOffsetsToTransaction": ("write txn, read group, read topic", {"producer": PRODUCER, "group": "x", "offsets": [{"topic": "x"}]}),
    "EndTransaction": ("write txn", {"producer": PRODUCER}),
    "CreateTopic": ("create topic", {"topic": "x", "validate_only": True}),
    "CreatePartitions": ("alter topic", {"topic": "x", "partitions": 1}),
    "DeleteRecords": ("delete topic", {"topic": "x", "before": [{"partition": 0}]}),
    "DescribeConfigs": ("show topic", {"type": "RESOURCE_TYPE_TOPIC", "name": "x"}),
    "AlterConfigs": ("set topic", {"type": "RESOURCE_TYPE_TOPIC", "name": "x", "validate_only": True}),
    "DescribeGroup": ("describe group", {"group": "x"}), "DeleteGroup": ("delete group", {"group": "x"}),
    "SetGroupOffsets": ("read group, read topic", {"group": "x", "topic": "x", "offsets": [{"partition": 0}]}),
    "DescribeQuorum": ("describe cluster", {}), "GetNodeHealth": ("describe cluster", {}),
    "DeleteTopic": ("delete topic", {"topic": "x"}),
}
OPEN_METHODS = {"DescribeCluster"}
LIST_METHODS = {"ListTopics": ("topics", "describe topic"), "ListGroups": ("groups", "describe group")}

class Lab:
    def __init__(self, ports):
        self.grpc = ports[2]
        self.roots, self.ann = ({"broker": login.connect(ports[0], user, "x"), "controller": login.connect(ports[1], user, "x")}
                                for user in ("root", "ann"))
        self.root = self.roots["broker"]

    def furnish(self):
        """A topic, a group and a transactional id."""
        self.root.topic_ready("x")
        self.topic_id = self.root.ask("metadata", 12, topics=[{"name": "x"}])["topics"][0]["topic_id"]
        self.root.produce("x", wire.batch([b"x"]))
        for api, version, values in (("find_coordinator", 3, {"key": "x"}), ("find_coordinator", 3, {"key": "x", "key_type": 1}),
                                     ("offset_commit", 2, request_of("offset_commit", 2, **NAMES)),
                                     ("init_producer_id", 1, {"transactional_id": "x", "transaction_timeout_ms": 1000})):
            require(any(not any(errors(self.root.ask(api, version, **values))) for _ in range(100000)), api)

    def allow(self, rights, door):
        """These and no others. The answer comes when that door knows."""
        self.roots[door].ask("delete_acls", 3, filters=[{"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1,
                                                  "principal_filter": None, "host_filter": None, "operation": 1, "permission_type": 1}])
        entries = [{"resource_type": RESOURCES[resource][0], "resource_name": RESOURCES[resource][1], "resource_pattern_type": 3,
                    "principal": "User:ann", "host": "*", "operation": OPERATIONS[operation], "permission_type": 3}
                   for operation, resource in map(str.split, rights)]
        require(not any(errors(self.roots[door].ask("create_acls", 3, creations=entries))), f"{rights}")

    def wrong(self, rights, is_refused, door="broker"):
        """What is not as the rights say."""
        rights, found = rights.split(", "), []
        for missing in [*rights, None]:
            self.allow([right for right in rights if right != missing], door)
            if is_refused() != (missing is not None):
                found.append(f"open without {missing}" if missing else "shut with its rights")
        return found

def errors(value, name=""):
    if isinstance(value, dict):
        return [code for key, item in value.items() for code in errors(item, key)]
    if isinstance(value, list):
        return [code for item in value for code in errors(item)]
    return [value] if name.endswith("error_code") else []

def served(client):
    return {api["api_key"]: api["max_version"] for api in client.ask("api_versions", 0)["api_keys"]}

def kafka(lab):
    lab.furnish()
    faults = []
    for api, (field, right) in LISTS.items():
        faults += [f"{api}: {fault}" for fault in lab.wrong(right, lambda: not lab.ann["broker"].ask(api, 0)[field])]
    versions = {door: served(client) for door, client in lab.ann.items()}
    for api, rights, own in APIS:
        door = "broker" if message.key(api) in versions["broker"] else "controller"
        own = dict(own)
        version = own.pop("version", versions[door][message.key(api)])
        values = request_of(api, version, **{**NAMES, "topic_id": lab.topic_id, "timeout_ms": 1000, **own})
        faults += [f"{api}: {fault}" for fault in lab.wrong(
            rights, lambda: bool(REFUSALS & set(errors(lab.ann[door].ask(api, version, **values)))), door)]
    names = {message.key(name): name for name in (file.removesuffix(".wire") for file in os.listdir(SCHEMA)) if "request" in message.table(name)}
    missing = {names[key] for door in versions.values() for key in door} - {api for api, _, _ in APIS} - OPEN - set(LISTS)
    require(not faults and not missing, f"{faults}; not in the table: {missing}")

def methods(lab):
    lab.furnish()
    faults = []
    how = {"metadata": [("authorization", login.basic("ann", "x"))], "timeout": TIMEOUT_S}
    all_methods = {method.name: (module, stub, method) for module, stub in ((rpc.log, rpc.Log), (rpc.admin, rpc.Admin), (rpc.cluster, rpc.Cluster))
                   for service in module.DESCRIPTOR.services_by_name.values() for method in service.methods}

    def call(name, fields):
        """Its first answer; None: it is refused for want of a right."""
        module, stub, method = all_methods[name]
        request = getattr(module, method.input_type.name)(**fields)
        with rpc.channel(lab.grpc) as channel:
            function = getattr(stub(channel), name)
            try:
                streams = isinstance(function, (grpc.StreamUnaryMultiCallable, grpc.StreamStreamMultiCallable))
                answer = function(iter([request]) if streams else request, **how)
                answer = next(answer, True) if hasattr(answer, "__next__") else answer
                return None if name == "ProduceStream" and "AUTHORIZATION_FAILED" in str(answer) else answer    # it goes on after an error
            except grpc.RpcError as error:
                return None if error.code() == grpc.StatusCode.PERMISSION_DENIED else error

    for name, (field, right) in LIST_METHODS.items():
        faults += [f"{name}: {fault}" for fault in lab.wrong(right, lambda: not getattr(call(name, {}), field))]
    for name, (rights, fields) in METHODS.items():
        faults += [f"{name}: {fault}" for fault in lab.wrong(rights, lambda: call(name, fields) is None)]
    missing = set(all_methods) - set(METHODS) - set(LIST_METHODS) - OPEN_METHODS
    require(not faults and not missing, f"{faults}; not in the table: {missing}")

def with_lab(args, function):
    first = port_free(3)
    with Node(args.program, port=first, settings={
            "listeners": f"SASL_PLAINTEXT://127.0.0.1:{first},CONTROLLER://127.0.0.1:{first + 1}", "shards": 1,
            "listener.security.protocol.map": "CONTROLLER:SASL_PLAINTEXT", "grpc.listeners": f"SASL_PLAINTEXT://127.0.0.1:{first + 2}",
            "sasl.jaas.config": 'dlogd required user_root="x" user_ann="x";', "super.users": "User:root", "log.durability": "os",
            "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1, **rpc.QUICK_GROUPS,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}):
        function(Lab(range(first, first + 3)))

def main():
    args = arguments(__doc__)
    tap = Tap()
    tap.run("every API of Kafka's protocol", with_lab, args, kafka)
    tap.run("every method of gRPC", with_lab, args, methods)
    return tap.done()

sys.exit(main())
