#!/usr/bin/python3
"""image: the image of deploy/kafka stands where Kafka's stood. Root only; no engine is needed (lib/container.py).

    tests/compat/image.py build/dlogd [WORD]       only the points with that word; run.py runs all as "image"
"""
import contextlib, os, re, socket, subprocess, sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.dirname(HERE))
from compat import cache, image_compose, image_modules, image_secure, image_tools  # noqa: E402
from lib import container, message, tap, wire   # noqa: E402
from lib.folder import temporary                # noqa: E402

class Clients:
    """kcat and Kafka's Java client on the host."""
    def __init__(self, java):
        self.java = subprocess.Popen(java, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    @staticmethod
    def kcat(port, *words, text=""):
        done = subprocess.run(["kcat", "-b", f"localhost:{port}", "-q", "-X", "fetch.wait.max.ms=20", *words], input=text, text=True,
                              capture_output=True, timeout=container.WAIT_S)
        assert done.returncode == 0, done.stderr
        return done.stdout.split()

    def use(self, port):
        """Each writes a record and reads both, Java in a group."""
        self.kcat(port, "-P", "-t", "trip", text="kcat\n")
        print(f"localhost:{port} trip", file=self.java.stdin, flush=True)
        said = self.java.stdout.readline()
        assert said == "java kcat\n", said
        assert self.kcat(port, "-C", "-t", "trip", "-e") == ["kcat", "java"]

    def close(self):
        self.java.kill()
        self.java.communicate()

def told(address, source):
    """Where a client from the address SOURCE is told to connect."""
    with socket.create_connection((address, 9092), container.WAIT_S, (source, 0)) as line, line.makefile("rb") as answer:
        line.sendall(wire.frame(message.encode("metadata", 4, {"topics": []})))
        [broker] = message.decode("metadata", 4, answer.read(int.from_bytes(answer.read(4), "big")))["brokers"]
    return f"{broker['host']}:{broker['port']}"

def module(engine, clients, start):
    with engine.run(image_modules.HOSTNAME, env=start["env"], command=start["command"],
                    ports={image_modules.PORT: start["port"]}) as broker:
        if start.get("is_echoed"):
            broker.execute("sh", "-c", 'echo -e "$1" >>$0 && chmod 777 $0', start["path"], start["script"])
        else:
            broker.write(start["path"], start["script"], 0o755)
        if "ready" in start:
            broker.wait_line(start["ready"])
        else:
            broker.wait_healthy()
        clients.use(image_modules.PORT)
        settings = subprocess.run([engine.image.root + "/usr/bin/dlog", "-b", f"localhost:{image_modules.PORT}", "config", "describe",
                                   "topic", "trip", "--all"], text=True, capture_output=True, timeout=container.WAIT_S).stdout
        assert re.search(r"^durability +always", settings, re.M), settings
        assert not re.search("settings_unknown|No such file|not found|denied", broker.logs()), broker.logs()

def neighbour_reads(engine, address):
    with engine.run("neighbour", command=["kafka-console-consumer.sh", "--bootstrap-server", address, "--topic", "trip",
                                          "--from-beginning", "--max-messages", "2"]) as reader:
        assert reader.process.wait(container.WAIT_S) == 0 and reader.logs() == "kcat\njava\n", reader.logs()

def compose(engine, clients, name, env, inner_port, volume):
    volumes = {volume: engine.volume(f"of-{engine.count}", volume)} if volume else {}
    with engine.run(name, env=env, ports={9092: 9092}, volumes=volumes) as broker:
        broker.wait_healthy()
        clients.use(9092)
        if inner_port:
            neighbour_reads(engine, f"{name}:{inner_port}")
        assert f"of cluster {env.get('CLUSTER_ID', '')}" in broker.logs() and "settings_unknown" not in broker.logs(), broker.logs()
        assert broker.stop() == 0, broker.logs()
    if volume:
        assert os.path.isdir(volumes[volume] + "/bitnami/kafka/data/trip-0".removeprefix(volume)), "the data is not in the volume"

def cluster(engine, clients):
    engine.declare("controller-1", "kafka-1", "kafka-2")
    with engine.run("controller-1", env=image_compose.APACHE_CONTROLLER) as controller, \
            engine.run("kafka-1", env=image_compose.apache_broker(1), ports={29092: 9092}) as one, \
            engine.run("kafka-2", env=image_compose.apache_broker(2), ports={39092: 9092}) as two:
        for node in (controller, one, two):
            node.wait_healthy()
        one.execute("cub", "kafka-ready", "-b", "kafka-2:19092", "2", "100")
        clients.use(39092)
        neighbour_reads(engine, "kafka-1:19092")
        with engine.run("stranger", env={"CLUSTER_ID": "another", "KAFKA_PROCESS_ROLES": "broker",
                                         "KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS": "controller-1:9093"}) as stranger:
            assert stranger.process.wait(container.WAIT_S) == 1 and "leads to cluster" in stranger.logs(), stranger.logs()

def locked_down(engine, clients):
    """As a service of a CI job, with no address set; as in OpenShift, with a user that the image does not know."""
    how = {"user": "54321:54321", "is_read_only": True, "ports": {9092: 9092}, "env": image_tools.QUICK,
           "volumes": {"/var/lib/kafka/data": engine.volume("kept", "/var/lib/kafka/data")}}
    with engine.run("service", **how) as broker:
        broker.wait_healthy()
        assert "Read-only" in broker.attempt("touch", "/tmp/file").stderr
        clients.use(9092)
        assert broker.execute("kafka-topics.sh", "--bootstrap-server", "localhost:9092", "--list", "--exclude-internal") == "trip\n"
        assert broker.stop() == 0, broker.logs()
    with engine.run("service", **how) as broker:
        broker.wait_healthy()
        neighbour_reads(engine, "service:9092")
        assert broker.stop() == 0, broker.logs()
    with engine.run("service", **{**how, "env": {"CLUSTER_ID": "another"}}) as broker:
        assert broker.process.wait(container.WAIT_S) == 1 and "belongs to another cluster" in broker.logs(), broker.logs()

def addresses(engine):
    """The table of src/broker/advertise_priv.h."""
    gateway, near, far = container.GATEWAY, container.NET + "253", "10.78.0.1"
    gateway6, near6, far6 = container.GATEWAY6, container.NET6 + "253", "fd78::1"
    # Deprecated addresses are used only where they are asked for.
    container.ip(f"addr add {near}/24 dev bridge0", f"addr add {far}/32 dev lo",
                 *[f"addr add {a}/64 dev bridge0 nodad preferred_lft 0" for a in (near6, far6) if engine.has_ipv6])
    voter = {"KAFKA_NODE_ID": 0, "KAFKA_CONTROLLER_QUORUM_VOTERS": "0@kafka:9093", "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://:9092"}
    for is_marked, env, hosts in ((True, {}, ("localhost", "own", "localhost")), (False, {}, ("localhost", "own", "own")),
                                  (True, voter, ("localhost", "kafka", "kafka")), (False, voter, ("kafka",) * 3),
                                  (True, {"KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://kafka:9092"}, ("kafka",) * 3)):
        with engine.run("kafka", env=env, is_marked=is_marked) as broker:
            broker.wait_healthy()
            for own, sources in [(broker.address, (gateway, near, far))] + [(broker.address6, (gateway6, near6, far6))] * engine.has_ipv6:
                found = [told(own, source) for source in sources]
                assert found == [host.replace("own", own) + ":9092" for host in hosts], f"{is_marked} {env}: {found}"
            assert broker.logs().count("event=advertised_chosen") == (3 if env in ({}, voter) else 0), broker.logs()

def mounted_file(engine):
    folder = engine.volume("config", "/mnt/shared/config")
    with open(os.path.join(folder, "server.properties"), "w", encoding="utf-8") as file:
        file.write("listeners=PLAINTEXT://:7000\r\nnum.partitions=2\r\nnode.id=5\r\nsome.plug.in=1\r\n")
    with engine.run("kafka", command=["/etc/kafka/docker/run", "KAFKA_NODE_ID=6"], env={"KAFKA_NO_SUCH": 1},
                    volumes={"/mnt/shared/config": folder}) as broker:
        broker.wait_line(r"\[KafkaServer id=6\] started.*")
        assert "unknown, and not used: no.such, some.plug.in" in broker.logs(), broker.logs()
        broker.execute("dlog", "-b", "localhost:7000", "topic", "create", "two")
        assert "2 partitions" in broker.execute("dlog", "-b", "localhost:7000", "topic", "describe", "two")

def unhealthy(engine):
    """A broker whose controller never comes."""
    engine.declare("controller-1")
    with engine.run("kafka-1", env=image_compose.apache_broker(1)) as broker:
        broker.wait("its answer", lambda: broker.attempt(*engine.image.health).stdout != "")
        assert broker.attempt(*engine.image.health).returncode == 1 and "started" not in broker.logs(), broker.logs()

def image_make(root, dlogd):
    """By the scripts that the Dockerfile runs."""
    deploy = os.path.join(container.ROOT, "deploy")
    subprocess.run([os.path.join(deploy, "docker", "build.sh"), root, os.path.dirname(os.path.abspath(dlogd))], check=True)
    subprocess.run([os.path.join(deploy, "kafka", "build.sh"), root], check=True)
    return container.Image(root, "kafka")

def points_run(points, image, folder, java, starts, word):
    engine = container.Engine(image, folder)
    with contextlib.closing(Clients(java)) as clients:
        for name, *call in [
                *((name, image_secure.node_module if start["name"] == "SASL" else module, engine, clients, start)
                  for name, start in starts.items()),
                *((f"compose file for {name}", compose, engine, clients, *rest) for name, rest in image_compose.SINGLE.items()),
                ("compose file for a cluster of apache/kafka", cluster, engine, clients),
                ("any user, a read-only root, a volume that stays", locked_down, engine, clients),
                ("each client is told an address that it can reach", addresses, engine),
                ("a mounted file of settings, and unknown names", mounted_file, engine),
                ("a broker that does not serve is not healthy", unhealthy, engine),
                *((name, function, engine, clients) for name, function in image_secure.POINTS.items()),
                *((name, function, engine) for name, function in image_tools.POINTS.items())]:
            if word in name:
                points.run(f"image: {name}", *call)

def run(points, options, word=""):
    try:
        for program, package in (("kcat", "kcat"), ("ip", "iproute2"), ("nc", "netcat-openbsd")):
            cache.need(program, package)
        if os.geteuid() != 0:
            raise cache.Unavailable("needs root, for namespaces")
        java = image_modules.java_command("RoundTrip", cache.maven("java", cache.read(os.path.join(HERE, "clients", "java", "pom.xml"))))
    except cache.Unavailable as why:
        points.skip("image", why)
        return
    starts = {}
    for name, starts_of in image_modules.MODULES.items():
        try:
            starts.update({f"{name}: {start['name']}": start for start in starts_of()})
        except cache.Unavailable as why:
            points.skip(f"image: {name}", why)
        except (AssertionError, subprocess.SubprocessError) as why:
            points.point(False, f"image: {name} says how it starts", why)
    with temporary("image") as folder:
        image = image_make(os.path.join(folder, "image"), options.dlogd)
        if not container.apart(points_run, points, image, folder, java, starts, word):
            points.skip("image", "may not make namespaces")

def main():
    points = tap.Tap()
    os.makedirs(cache.FOLDER, exist_ok=True)
    run(points, type("Options", (), {"dlogd": sys.argv[1]}), *sys.argv[2:])
    return points.done()

if __name__ == "__main__":
    sys.exit(main())
