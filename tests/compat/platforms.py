"""platforms: Flink and Spark copy a topic, and Debezium follows a table of PostgreSQL. Only with --full: the jars are large."""
import glob, os, shutil, subprocess

from compat import cache, connect, files, oracle
from lib import node, tap, wire
from lib.folder import temporary

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clients", "platforms")
WAIT_S = 300
ARTIFACTS = {
    "Flink": [*(f"org.apache.flink:flink-{name}:1.20.2" for name in ("streaming-java", "clients", "connector-base")),
              "org.apache.flink:flink-connector-kafka:3.4.0-1.20"],
    "Spark": [f"org.apache.spark:spark-{name}_2.12:3.5.1" for name in ("sql", "sql-kafka-0-10")],
    "Debezium": ["io.debezium:debezium-connector-postgres:3.3.1.Final"],
}
OPENS = [f"--add-opens=java.base/{name}=ALL-UNNAMED" for name in ("java.lang", "java.util", "java.nio", "sun.nio.ch")]

def jars(name):
    needs = "".join("<dependency><groupId>{}</groupId><artifactId>{}</artifactId><version>{}</version></dependency>\n"
                    .format(*artifact.split(":")) for artifact in ARTIFACTS[name])
    try:
        return cache.maven(name.lower(), oracle.POM.split("<dependency>")[0] + needs + "</dependencies></project>\n")
    except cache.Unavailable as why:
        raise tap.Skip(why) from None

def call(*command, **how):
    done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=WAIT_S, **how)
    assert done.returncode == 0, done.stdout[-3000:]

def values(broker, topic):
    with wire.Connection(broker.port) as connection:
        connection.topic_ready(topic)
    return [record[2] for record in files.read(broker.bootstrap, topic, "read_committed")]

def copies(broker, name):
    libraries = os.path.join(jars(name), "*")
    files.write(broker.bootstrap, f"to-{name}", "none", "value", 1000)
    with temporary("platform") as folder:
        call("javac", "-nowarn", "-proc:none", "-cp", libraries, "-d", folder, os.path.join(SOURCE, name + ".java"))
        call("java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", *OPENS, "-cp", f"{folder}:{libraries}", name,
             broker.bootstrap, f"to-{name}", f"from-{name}", cwd=folder, env={**os.environ, "SPARK_LOCAL_IP": "127.0.0.1"})
    assert values(broker, f"from-{name}") == values(broker, f"to-{name}"), "the copy differs"

def debezium(broker):
    programs = max(glob.glob("/usr/lib/postgresql/*/bin/initdb"), default="").removesuffix("initdb")
    if not programs:
        raise tap.Skip("Debian package postgresql is not installed")
    port, user = node.port_free(), {"user": "nobody"} if os.geteuid() == 0 else {}
    def sql(text):
        call(programs + "psql", "-h", "127.0.0.1", "-p", str(port), "-U", "test", "-d", "postgres", "-c", text)
    def changes():
        return b"".join(values(broker, "shop.public.orders"))
    with temporary("debezium") as folder:
        os.makedirs(os.path.join(folder, "plugins"))
        os.symlink(jars("Debezium"), os.path.join(folder, "plugins", "debezium"))
        if user:
            shutil.chown(folder, **user)
        call(programs + "initdb", "-N", "-U", "test", "data", cwd=folder, **user)
        call(programs + "pg_ctl", "-D", "data", "-l", "log", "-o", f"-h 127.0.0.1 -p {port} -k '' -c wal_level=logical", "start",
             cwd=folder, **user)
        try:
            sql("create table orders (drink text primary key); insert into orders values ('tea')")
            worker = connect.Worker(folder, "org.apache.kafka.connect.cli.ConnectStandalone", {
                "bootstrap.servers": broker.bootstrap, "listeners": f"HTTP://127.0.0.1:{node.port_free()}",
                "key.converter": connect.STRINGS, "value.converter": connect.STRINGS, "plugin.path": "plugins",
                "plugin.discovery": "service_load", "offset.storage.file.filename": "offsets"}, {
                "name": "shop", "connector.class": "io.debezium.connector.postgresql.PostgresConnector", "topic.prefix": "shop",
                "plugin.name": "pgoutput", "database.hostname": "127.0.0.1", "database.port": port, "database.user": "test",
                "database.password": "none", "database.dbname": "postgres"})
            with worker:
                worker.wait("the snapshot", lambda: b"tea" in changes())
                sql("insert into orders values ('coffee')")
                worker.wait("the change", lambda: b"coffee" in changes())
        finally:
            call(programs + "pg_ctl", "-D", "data", "-m", "immediate", "stop", cwd=folder, **user)

def run(points, options):
    if not options.full:
        return
    try:
        oracle.jars()
        files.client()
    except cache.Unavailable as why:
        points.skip("platforms", why)
        return
    with node.Node(options.dlogd) as broker:
        points.run("Flink copies a topic exactly once", copies, broker, "Flink")
        points.run("Spark copies a topic", copies, broker, "Spark")
        points.run("Debezium follows a table", debezium, broker)
