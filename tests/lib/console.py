"""console: the API of the web console, and a broker with something to look at."""
import http.client, json, time, urllib.parse

from confluent_kafka import Producer

from . import message, wire

TIMEOUT_S = 60

class Api:
    def __init__(self, port, headers=None):
        self.port, self.headers = port, headers or {}

    def open(self, method, path, headers=None, /, **values):
        """The response, unread."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        form = urllib.parse.urlencode(values)
        all_headers = {"Connection": "close", **({"X-Dlog-Console": "1"} if method == "POST" else {}), **self.headers, **(headers or {})}
        path = path if path.startswith("/") else f"/api/v1/{path}"
        connection.request(method, path if method == "POST" else f"{path}?{form}", form if method == "POST" else None,
                           {name: value for name, value in all_headers.items() if value is not None})
        return connection.getresponse()

    def status(self, method, path, headers=None, **values):
        with self.open(method, path, headers, **values) as response:
            return response.status

    def ask(self, method, path, **values):
        with self.open(method, path, **values) as response:
            body = json.load(response)
        assert response.status == 200, f"{method} {path} {values}: {response.status} {body}"
        return body

    def get(self, path, **values):
        return self.ask("GET", path, **values)

    def post(self, path, **values):
        return self.ask("POST", path, **values)

    def events(self, path, headers=None, /, **values):
        """(name, data, id) as they come."""
        with self.open("GET", path, headers, **values) as response:
            assert response.status == 200, response.read()
            fields = {}
            for line in response:
                if line.strip():
                    name, value = line.decode().rstrip("\n").split(": ", 1)
                    fields[name] = value
                else:
                    yield fields["event"], json.loads(fields["data"]), fields.get("id")
                    fields = {}

    def search(self, **values):
        """The records of all pages, and how many pages that took."""
        found, cursor = [], ""
        for pages in range(1, 10000):
            events = list(self.events("messages", cursor=cursor, **values))
            found += [data for name, data, _ in events if name == "record"]
            assert events[-1][0] == "done", events[-1]
            cursor = events[-1][1]["cursor"]
            if events[-1][1]["left"] == 0:
                return found, pages
        raise AssertionError("the search does not end")

def orders(bootstrap, topic, count, partitions, **settings):
    """Record N is in partition N % PARTITIONS, and a millisecond younger than the one before."""
    producer = Producer({"bootstrap.servers": bootstrap, **settings})
    began = int(time.time() * 1000) - count
    for n in range(count):
        value = {"id": n, "customer": {"name": ("ada", "grace", "edsger")[n % 3], "tier": n % 7}, "items": [{"sku": f"tea-{n % 40}", "count": 1 + n % 4}]}
        producer.produce(topic, json.dumps(value), f"order-{n}", n % partitions, timestamp=began + n, headers=[("trace", f"t{n % 100}")])
    assert producer.flush(TIMEOUT_S) == 0
    return began

def commit(port, groups, topic, offset):
    """Each group has that offset in partition 0."""
    with wire.Connection(port, timeout_s=TIMEOUT_S) as connection:
        end = time.monotonic() + TIMEOUT_S
        while groups:
            assert time.monotonic() < end, "no coordinator"
            message.ask(port, "find_coordinator", 3, key=groups[0])
            part, groups = groups[:50], groups[50:]
            for group in part:
                connection.send(wire.frame(message.encode("offset_commit", 2, {"group_id": group, "topics": [
                    {"name": topic, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]})))
            groups += [group for group in part if message.decode("offset_commit", 2, connection.answer())["topics"][0]["partitions"][0]["error_code"]]
