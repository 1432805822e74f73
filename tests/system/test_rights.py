#!/usr/bin/python3
"""Access rights: what the entries of kafka-acls.sh open and shut, for clients that certificates name.

    test_rights.py PROGRAM

Which right each request needs is in test_rights_apis.py.
"""
import sys

from kafka.admin import ACL, ACLFilter, ACLOperation, ACLPermissionType, ACLResourcePatternType, KafkaAdminClient, ResourcePattern, ResourcePatternFilter, ResourceType
from kafka.protocol import admin as admins, fetch, metadata, offset, produce
from kafka.protocol.types import Array, Schema

from common import Node, Tap, arguments, port_free, require
from lib import folder
from lib.certificates import Authority

TIMEOUT_S = 30
CLUSTER, TOPIC, GROUP = ResourceType.CLUSTER, ResourceType.TOPIC, ResourceType.GROUP
TOPIC_REFUSED = 29
NAMES = {CLUSTER: "kafka-cluster", TOPIC: "t", GROUP: "g"}

class Lab:
    """A broker where CN=root may do everything, and others what they are allowed."""
    def __init__(self, args, directory):
        self.authority = Authority(directory)
        plain = port_free(2)
        self.port = plain + 1
        self.users = {}
        self.node = Node(args.program, port=plain, settings={
            "listeners": f"PLAINTEXT://127.0.0.1:{plain},SSL://127.0.0.1:{self.port}", "trace.format": "json",
            "ssl.keystore.location": self.authority.sign("server").both,
            "ssl.truststore.location": self.authority.cert, "ssl.client.auth": "requested",
            "ssl.principal.mapping.rules": "RULE:^CN=([a-z]+)$/$1/",
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:root"})

    def admin(self, name):
        if name not in self.users:
            own = self.authority.sign(name, subject=f"/CN={name}")
            self.users[name] = KafkaAdminClient(
                bootstrap_servers=f"localhost:{self.port}", security_protocol="SSL", ssl_cafile=self.authority.cert,
                ssl_certfile=own.cert, ssl_keyfile=own.key, request_timeout_ms=TIMEOUT_S * 1000)
        return self.users[name]

    def ask(self, name, request):
        """The response of the one broker."""
        client = self.admin(name)
        future = client._send_request_to_node(1, request)
        client._wait_for_futures([future])
        return future.value

    def allow(self, user, operation, resource, name=None, kind=ACLPermissionType.ALLOW, pattern=ACLResourcePatternType.LITERAL):
        entry = ACL(f"User:{user}", "*", operation, kind, ResourcePattern(resource, name or NAMES[resource], pattern))
        require(not self.admin("root").create_acls([entry])["failed"], "the entry is refused")

    def forbid_all(self):
        everything = ACLFilter(None, None, ACLOperation.ANY, ACLPermissionType.ANY,
                               ResourcePatternFilter(ResourceType.ANY, None, ACLResourcePatternType.ANY))
        return len(self.admin("root").delete_acls([everything])[0][1])

def errors(answer):
    """All error codes in it."""
    def walk(kind, name, value):
        if value is None:
            return []
        if isinstance(kind, Array):
            return [code for one in value for code in walk(kind.array_of, name, one)]
        if isinstance(kind, Schema):
            return [code for inner, field, one in zip(kind.fields, kind.names, value) for code in walk(inner, field, one)]
        return [value] if name == "error_code" else []
    return walk(answer.SCHEMA, "", [getattr(answer, name) for name in answer.SCHEMA.names])

def topics(lab):
    """Those that ann sees."""
    return [topic[1] for topic in lab.ask("ann", metadata.MetadataRequest[1](None)).topics]

def hidden(lab):
    """What one may not see is not told apart from what is missing."""
    lab.ask("root", admins.CreateTopicsRequest[3]([("t", 1, 1, [], [])], 10000, False))
    for name in "t", "none":
        for request in (metadata.MetadataRequest[1]([name]), offset.OffsetRequest[1](-1, [(name, [(0, -1)])]),
                        fetch.FetchRequest[4](-1, 0, 1, 1000, 0, [(name, [(0, 0, 1000)])]),
                        produce.ProduceRequest[3](None, 1, 1000, [(name, [(0, b"")])])):
            found = errors(lab.ask("ann", request))
            require(TOPIC_REFUSED in found and 3 not in found, f"{request}: {found}")
    require(topics(lab) == [], "it is listed")
    lab.allow("ann", ACLOperation.READ, TOPIC, "t", pattern=ACLResourcePatternType.PREFIXED)
    require(topics(lab) == ["t"], "it is not")
    lab.allow("ann", ACLOperation.DESCRIBE, TOPIC, "t", kind=ACLPermissionType.DENY)
    require(topics(lab) == [], "the denial does not count")
    lab.forbid_all()

def restart(lab):
    """Entries are there after a restart; without an authorizer the broker does not serve them away."""
    lab.allow("ann", ACLOperation.READ, TOPIC)
    for client in lab.users.values():
        client.close()
    lab.users.clear()
    lab.node.kill()
    lab.node.start()
    found, error = lab.admin("root").describe_acls(ACLFilter(None, None, ACLOperation.ANY, ACLPermissionType.ANY,
                                                             ResourcePatternFilter(ResourceType.ANY, None, ACLResourcePatternType.ANY)))
    require(error.errno == 0 and [(acl.principal, acl.resource_pattern.resource_name) for acl in found] == [("User:ann", "t")], f"{found}")
    require(TOPIC_REFUSED not in errors(lab.ask("ann", fetch.FetchRequest[4](-1, 0, 1, 1000, 0, [("t", [(0, 0, 1000)])]))), "the entry does not count")

def main():
    args = arguments(__doc__)
    tap = Tap()
    with folder.temporary("rights") as directory:
        lab = Lab(args, directory)
        with lab.node:
            for name, function in (("what is hidden", hidden), ("a restart", restart)):
                tap.run(name, function, lab)
            for client in lab.users.values():
                client.close()
    return tap.done()

sys.exit(main())
