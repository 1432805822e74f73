#!/usr/bin/python3
"""The API behind the web console: what it shows and changes, and whom it serves.

    test_console_api.py PROGRAM
"""
import base64, gzip, json, os, sys, time

from confluent_kafka import Consumer, Producer

from common import Cluster, Node, Tap, arguments, port_free, require, wire
from lib import login
from lib.console import TIMEOUT_S, Api, commit, orders

COUNT = 3000

def node_with(args, settings=None, scheme=""):
    first = port_free(2)
    return Node(args.program, port=first, settings={"http.listeners": f"{scheme}127.0.0.1:{first + 1}", "log.durability": "os",
                                                    "offsets.topic.num.partitions": 2, "transaction.state.log.num.partitions": 2,
                                                    **(settings or {})}), Api(first + 1)

def soon(what, condition):
    end = time.monotonic() + TIMEOUT_S
    while not condition():
        require(time.monotonic() < end, what)
        time.sleep(0.05)

def numbers(records):
    return sorted(json.loads(record["value"])["id"] for record in records)

def searches(bootstrap, api):
    """Each record that fits is found once, in both directions, over all pages."""
    api.post("topic", topic="orders", partitions=3)
    began = orders(bootstrap, "orders", COUNT, 3, **{"compression.type": "lz4", "batch.num.messages": 70})
    first = [data for name, data, _ in api.events("messages", topic="orders") if name == "record"]
    require(numbers(first) == list(range(COUNT - 150, COUNT)), f"the newest are not first: {numbers(first)}")
    for how, fits in (({}, lambda n: True), ({"key": "order-77"}, lambda n: str(n).startswith("77")), ({"value": "grace"}, lambda n: n % 3 == 1),
                      ({"text": "t42"}, lambda n: n % 100 == 42), ({"header": "trace=t9"}, lambda n: str(n % 100).startswith("9")),
                      ({"header": "other"}, lambda n: False), ({"path": "items[0].sku=tea-3", "partition": 1}, lambda n: n % 40 == 3 and n % 3 == 1)):
        for order in "newest", "oldest":
            found, _ = api.search(topic="orders", order=order, **how)
            require(numbers(found) == [n for n in range(COUNT) if fits(n)], f"{how}, {order}: {len(found)}")
    for how, wanted in (({"order": "oldest", "time": began + 2900}, range(2900, COUNT)), ({"time": began + 99}, range(100)),
                        ({"order": "oldest", "offset": 990, "partition": 0}, range(2970, COUNT, 3)), ({"offset": 1, "partition": 2}, (2, 5))):
        require(numbers(api.search(topic="orders", **how)[0]) == list(wanted), f"{how}")

def odd_records(node, api):
    api.post("topic", topic="odd")
    producer = Producer({"bootstrap.servers": node.bootstrap, "transactional.id": "payments"})
    producer.init_transactions(TIMEOUT_S)
    for value, end in (b"aborted", producer.abort_transaction), (b"\xff\x00", producer.commit_transaction), ("ä".encode() * 100000, producer.commit_transaction):
        producer.begin_transaction()
        producer.produce("odd", value, headers=[("empty", None)])
        producer.flush(TIMEOUT_S)
        end(TIMEOUT_S)
    soon("the markers", lambda: len(api.search(topic="odd")[0]) == 2)
    binary, large = api.search(topic="odd", order="oldest")[0]
    require(base64.b64decode(binary["value_base64"]) == b"\xff\x00" and binary["key"] is None, f"{binary}")
    require(large["cut"] and large["value"] == "ä" * 4096, "a long value is not cut between characters")
    again = api.post("resend", topic="odd", partition=0, offset=large["offset"])
    whole = api.get("message", topic="odd", partition=0, offset=again["offset"])
    require((whole["value"], whole["headers"]) == ("ä" * 100000, [{"name": "empty", "value": None}]) and "cut" not in whole, "the copy differs")
    require(api.status("GET", "message", topic="odd", partition=0, offset=0) == 404, "an aborted record is shown")
    soon("the transaction", lambda: [(t["transactional_id"], t["state"]) for t in api.get("transactions")["items"]] == [("payments", "CompleteCommit")])

def tail(node, api):
    api.post("topic", topic="live", partitions=2)
    events = api.events("tail", topic="live", value="yes")
    next(events)
    for value in "no", "yes 1":
        api.post("produce", topic="live", value=value, key="k", name0="a", value0="b")
    record = next(data for name, data, _ in events if name == "record")
    require((record["key"], record["value"], record["headers"]) == ("k", "yes 1", [{"name": "a", "value": "b"}]), f"{record}")
    cursor = next(events)[2]
    events.close()
    api.post("produce", topic="live", value="yes 2")
    events = api.events("tail", {"Last-Event-ID": cursor}, topic="live")
    require(next(data for name, data, _ in events if name == "record")["value"] == "yes 2", "what came meanwhile is missed")
    with wire.Connection(node.port) as connection:      # more than anyone reads: each is shown, or counted
        connection.produce("live", wire.batch([b"x"] * 5000))
    shown = 0
    for name, data, _ in events:
        shown += name == "record"
        if name == "live" and data["skipped"]:
            require(shown <= 200 and shown + data["skipped"] == 5000, f"{shown} shown, {data}")
            break
    events.close()

def groups(node, api):
    commit(node.port, ["billing", "a <b>"], "orders", 400)
    require([(g["group"], g["state"], g["lag"]) for g in api.get("groups", topic="orders")["items"]] == [("a <b>", "Empty", 600), ("billing", "Empty", 600)], "lag")
    require(api.get("groups", topic="odd")["total"] == 0 and api.get("groups", filter="bill")["total"] == 1, "filters")
    how = {"group": "billing", "topic": "orders", "to": "offset", "offset": 900}
    require([(p["committed"], p["new"]) for p in api.get("reset", **how)] == [(400, 900), (None, 900), (None, 900)], "the preview")
    require(len(api.get("group", group="billing")["offsets"]) == 1, "a preview changes something")
    api.post("reset", **how)
    require([p["lag"] for p in api.get("group", group="billing")["offsets"]] == [100] * 3, "the reset")
    consumer = Consumer({"bootstrap.servers": node.bootstrap, "group.id": "billing", "client.id": "clerk", "enable.auto.commit": False})
    consumer.subscribe(["orders"])
    require(consumer.poll(TIMEOUT_S).offset() == 900, "the consumer resumes elsewhere")
    require([p["client"] for p in api.get("group", group="billing")["offsets"]] == ["clerk"] * 3, "who has the partitions")
    with api.open("POST", "reset", **how) as refusal:
        require(refusal.status == 400 and b"stop its consumers" in refusal.read(), "a reset under a member")
    consumer.close()

def settings_and_mistakes(node, api):
    def own():
        return {s["name"]: s["value"] for s in api.get("settings", topic="orders") if s["source"] == "topic"}
    api.post("settings", topic="orders", name="retention.ms", value="7d")
    require(own() == {"retention.ms": "604800000"}, f"{own()}")
    api.post("settings", topic="orders", name="retention.ms")
    require(own() == {}, "back to the default")
    for status, method, path, values in (
            (404, "GET", "topic", {"topic": "none"}), (404, "GET", "messages", {"topic": "none"}), (404, "GET", "group", {"group": "none"}),
            (404, "GET", "nothing", {}), (400, "GET", "topic", {}), (400, "GET", "messages", {"topic": "orders", "partition": 3}),
            (400, "GET", "messages", {"topic": "orders", "cursor": "0-"}), (400, "GET", "message", {"topic": "orders", "offset": 1}),
            (400, "GET", "topics", {"page": -1}), (400, "GET", "reset", {"group": "billing", "topic": "orders", "to": "x"}),
            (400, "POST", "topic", {"topic": "orders"}), (400, "POST", "topic", {"topic": "a b"}),
            (400, "POST", "settings", {"topic": "orders", "name": "retention.ms", "value": "7MiB"})):
        with api.open(method, path, **values) as response:
            require(response.status == status and json.load(response)["error"], f"{method} {path} {values}: {response.status}")
    require(api.get("topics")["total"] == 3 and api.get("topics", internal=1)["total"] == 5, "asking for a topic made it")

def foreign_pages(node, api):
    for headers in {"Host": "rebound.example:9644"}, {"Sec-Fetch-Site": "cross-site"}, {"Sec-Fetch-Site": "same-site"}:
        require(api.status("GET", "topics", headers) == 403, f"{headers}")
    for host in "localhost:1", "[::1]:1", "kafka":
        require(api.status("GET", "topics", {"Host": host}) == 200, host)
    require(api.status("POST", "topic", {"X-Dlog-Console": None}, topic="forged") == 403, "a form of another page")
    with api.open("GET", "/", {"Accept-Encoding": "gzip"}) as packed, api.open("GET", "/") as plain:
        require(gzip.decompress(packed.read()) == plain.read() and "default-src 'none'" in plain.headers["Content-Security-Policy"], "the page")
    require(api.status("GET", "/console/../metrics") == 404, "a path that leaves the folder")

def limits_and_stop(node, api):
    """A viewer has six streams. Those that it leaves are noticed, and a stop waits for none."""
    def six():
        streams = [api.open("GET", "tail", topic="live") for _ in range(6)]
        if all(stream.status == 200 for stream in streams):
            return streams
        for stream in streams:
            stream.close()
        time.sleep(2)
        return None
    kept = []
    soon("streams that were closed are still counted", lambda: kept.extend(six() or []) or kept)
    require(api.status("GET", "tail", topic="live") == 429 and api.get("topics"), "a seventh")
    node.stop()

def costs_nothing(args):
    node, api = node_with(args, {"console.read.only": "true"})
    with node:
        threads = len(os.listdir(f"/proc/{node.pid}/task"))
        require(api.status("GET", "/") == 200 and len(os.listdir(f"/proc/{node.pid}/task")) <= threads, "threads before anyone asks")
        require(api.get("session")["read_only"] and api.status("POST", "topic", topic="t") == 403, "console.read.only")
    node, api = node_with(args, {"console.access": "off"})
    with node:
        require(api.status("GET", "/") == api.status("GET", "topics") == 404 and api.status("GET", "/metrics") == 200, "console.access=off")

def users(args):
    secure = {"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT", "sasl.first.users": "SCRAM-SHA-256=[name=admin,password=x]",
              "sasl.jaas.config": 'dlogd required user_ann="y";'}
    node, api = node_with(args, secure)
    with node:
        require(api.status("GET", "topics") == 403, "the console is a way around the login of Kafka's door")
    node, api = node_with(args, {**secure, "super.users": "User:admin",
                                 "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}, "SASL_PLAINTEXT://")
    with node:
        admin, ann = (Api(api.port, {"Authorization": login.basic(*who)}) for who in (("admin", "x"), ("ann", "y")))
        require(api.status("GET", "topics") == api.status("GET", "topics", {"Authorization": login.basic("admin", "y")}) == 401, "strangers")
        for topic in "open", "hidden":
            admin.post("topic", topic=topic)
            soon("the topic takes records", lambda: admin.status("POST", "produce", topic=topic, value="secret") == 200)
        with login.connect(node.port, "admin", "x") as client:
            client.ask("create_acls", 3, creations=[{"resource_type": 2, "resource_name": "open", "resource_pattern_type": 3,
                                                     "principal": "User:ann", "host": "*", "operation": 8, "permission_type": 3}])
        soon("ann sees one topic", lambda: [t["name"] for t in ann.get("topics")["items"]] == ["open"])
        for method, path, values in (*(("GET", path, {}) for path in ("status", "rates", "cluster", "users", "acls")), ("GET", "topic", {"topic": "hidden"}),
                                     *(("GET", path, {"topic": "open", "partition": 0, "offset": 0}) for path in ("messages", "message", "settings")),
                                     ("GET", "group", {"group": "g"}), ("POST", "topic", {"topic": "new"}), ("POST", "produce", {"topic": "open"}),
                                     ("POST", "settings", {"topic": "open", "name": "retention.ms"})):
            require(ann.status(method, path, **values) == 403, f"ann: {method} {path}")
        require([name for name, _, _ in ann.events("tail", topic="open", cursor="0-0")] == ["live", "failed"], "ann reads the tail")
        require(admin.get("users")["items"] == [{"name": "admin", "scram_sha_256": True, "scram_sha_512": False}], "users")
        require([(a["principal"], a["operation"], a["name"]) for a in admin.get("acls")["items"]] == [("User:ann", "describe", "open")], "rights")

def three_nodes(args):
    """Any node shows what the others lead, and says when one is gone."""
    with Cluster(args.program, settings={"log.durability": "os", "offsets.topic.num.partitions": 3}) as cluster:
        api = Api(int(cluster.http[1].split(":")[1]))
        cluster.wait_for("all is well", lambda: api.get("status")["brokers"] == 3 and api.get("status")["well"])
        searches(cluster.bootstrap, api)
        events = api.events("tail", topic="orders")
        next(events)
        for partition in range(3):
            api.post("produce", topic="orders", partition=partition, value="new")
            require(next(data for name, data, _ in events if name == "record")["partition"] == partition, "the tail")
        cluster.nodes[3].kill()
        cluster.wait_for("it is told", lambda: any("broker 3" in problem["what"] for problem in api.get("status")["problems"]))
        cluster.wait_for("all have leaders", lambda: all(p["leader"] in (1, 2) for p in api.get("topic", topic="orders")["partitions"]))
        for partition in range(3):
            cluster.wait_for("it takes records", lambda: api.status("POST", "produce", topic="orders", partition=partition, value="later") == 200)
            next(data for name, data, _ in events if name == "record" and data["partition"] == partition)
        require([broker["state"] == "up" for broker in api.get("cluster")["brokers"]] == [True, True, False], "the brokers")

def main():
    args = arguments(__doc__)
    tap = Tap()
    node, api = node_with(args, {"console.hosts": "kafka"})
    with node:
        tap.run("searches", searches, node.bootstrap, api)
        for name, function in (("binary, long and aborted records", odd_records), ("the tail", tail), ("groups, and a reset", groups),
                               ("settings, and mistakes", settings_and_mistakes), ("foreign pages", foreign_pages),
                               ("limits of a viewer, and a stop", limits_and_stop)):
            tap.run(name, function, node, api)
    for name, function in ("read-only, off, and at rest", costs_nothing), ("users and their rights", users), ("three nodes", three_nodes):
        tap.run(name, function, args)
    return tap.done()

sys.exit(main())
