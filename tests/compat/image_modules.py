"""image_modules: how the Kafka modules of Testcontainers and Quarkus start a container, for image.py.

Each function returns starts: {"name", "env", "command", "port" (for clients, inside), "path" and "script" (which the
module puts into the running container), "ready" (a line of the output; without it the health check counts)}.
They are of a container named HOSTNAME whose port is published as PORT.

The modules of Java, Python and Node.js come from their registries and run, without an engine, until they have written
their script (clients/testcontainers). That of Go takes minutes to compile, so script and variables are read from its
source. Quarkus brings hundreds of jars, so its starts are written down here.
"""
import functools, json, os, re, subprocess

from . import cache

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "clients", "testcontainers")
HOSTNAME, PORT = "f00dcafe", 29092
PYTHON_MODULE = ["testcontainers==4.15.0", "packaging==25.0"]     # it needs the second and does not say so
GO_MODULE = "github.com/testcontainers/testcontainers-go/modules/kafka@v0.40.0"

def printed(*command):
    done = subprocess.run(command, text=True, capture_output=True, timeout=cache.FETCH_TIMEOUT_S)
    assert done.returncode == 0, done.stderr[-3000:]
    return [json.loads(line) for line in done.stdout.splitlines()]

def java_command(name, jars):
    """The command for a class of SOURCE."""
    path, libraries = os.path.join(SOURCE, name + ".java"), os.path.join(jars, "*")
    classes = cache.make(f"image-{name}", cache.read(path, os.path.join(jars, "pom.xml")), lambda folder: subprocess.run(
        ["javac", "-nowarn", "-cp", libraries, "-d", folder, path], check=True, timeout=cache.FETCH_TIMEOUT_S))
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{classes}:{libraries}", name]

@functools.cache
def java():
    jars = cache.maven("testcontainers-java", cache.read(os.path.join(SOURCE, "pom.xml")))
    return printed(*java_command("Starts", jars), HOSTNAME, str(PORT))

def python():
    return printed(cache.venv("testcontainers-python", PYTHON_MODULE), os.path.join(SOURCE, "starts.py"), str(PORT))

def node():
    """package.json puts a small package in the place of testcontainers, which starts.cjs never loads."""
    return printed(cache.need("node", "nodejs"), os.path.join(cache.npm("testcontainers-node", SOURCE), "starts.cjs"),
                   HOSTNAME, str(PORT))

def go():
    said = cache.fetch([cache.go_compiler((1, 21))[0], "mod", "download", "-json", GO_MODULE], cache.FOLDER, cache.go_env())
    text = cache.read(os.path.join(json.loads(said[said.index("{"):])["Dir"], "kafka.go"))
    def one(pattern):
        return re.search(pattern, text)[1]
    env = dict(re.findall(r'"(KAFKA_\w+)": +"(.*)",', text))
    assert len(env) > 10, env
    path = one(r'starterScript = "(.*)"')
    loop = one(r'WithCmd\("-c", "(.*)\+starterScript\)').replace('"+starterScript+"', path).rstrip('"') + path
    computed = {"KAFKA_LOG_FLUSH_INTERVAL_MESSAGES": 2**63 - 1, "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094"}
    return [{"name": "kafka.Run", "env": {**env, **computed}, "command": [one(r'WithEntrypoint\("(.*)"\)'), "-c", loop],
             "port": int(one(r'publicPort = \D*(\d+)')), "path": path, "ready": one(r'ForLog\("(.*?)"\)'),
             "script": one(r"starterScriptContent = `([^`]*)`") % (f"PLAINTEXT://localhost:{PORT}", HOSTNAME)}]

def quarkus():
    """Its default provider is Java's KafkaContainer, with other listeners on a shared network. Its provider kafka-native
    gives settings as arguments, in a script that it writes with `echo -e` of sh ("is_echoed")."""
    shared = {**java()[0], "name": "Apache Kafka on a shared network"}
    shared["env"] = {**shared["env"], "KAFKA_LISTENERS": "PLAINTEXT://0.0.0.0:9092,BROKER://localhost:9093",
                     "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "PLAINTEXT:PLAINTEXT,BROKER:PLAINTEXT"}
    shared["script"] = re.sub(r",TC-0\S*", "", shared["script"])
    settings = {"advertised.listeners": f"BROKER://{HOSTNAME}:9093,PLAINTEXT://localhost:{PORT}",
                "listeners": "BROKER://:9093,PLAINTEXT://:9092,CONTROLLER://:9094",
                "interbroker.listener.name": "BROKER", "controller.listener.names": "CONTROLLER",
                "listener.security.protocol.map": "BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
                "early.start.listeners": "BROKER,CONTROLLER,PLAINTEXT"}
    def native(name, given):
        return {"name": name, "env": {}, "port": 9092, "path": "/work/run.sh", "ready": ".*Kafka broker started.*",
                "command": ["sh", "-c", "until [ -x /work/run.sh ]; do sleep 0.1; done; /work/run.sh"], "is_echoed": True,
                "script": "#!/bin/bash\n/work/kafka " + " ".join(f"-Dkafka.{key}={value}" for key, value in given.items())}
    return [shared, native("kafka-native", {"advertised.listeners": f"PLAINTEXT://localhost:{PORT}"}),
            native("kafka-native on a shared network", settings)]

MODULES = {"Testcontainers for Java": java, "Testcontainers for Go": go, "Testcontainers for Python": python,
           "Testcontainers for Node.js": node, "Quarkus": quarkus}
