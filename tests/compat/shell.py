"""shell: Apache Kafka's own command-line tools, all in one Java machine.

    with Shell(bootstrap) as shell:
        text = shell.run("kafka-topics", "--list")

Each does what its script of the same name does; starting a machine for each would take longer than the tools.
"""
import os, subprocess, threading

from . import cache, oracle

HERE = os.path.dirname(os.path.abspath(__file__))
COMMAND_TIMEOUT_S = 120
TOOLS = {
    "kafka-acls": "org.apache.kafka.tools.AclCommand",
    "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "kafka-client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
    "kafka-configs": "kafka.admin.ConfigCommand",
    "kafka-consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "kafka-delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "kafka-dump-log": "kafka.tools.DumpLogSegments",
    "kafka-features": "org.apache.kafka.tools.FeatureCommand",
    "kafka-get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "kafka-groups": "org.apache.kafka.tools.GroupsCommand",
    "kafka-leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "kafka-log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "kafka-metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "kafka-reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "kafka-streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "kafka-topics": "org.apache.kafka.tools.TopicCommand",
    "kafka-transactions": "org.apache.kafka.tools.TransactionsCommand",
}
LOCAL = {"kafka-dump-log"}                  # read files, and ask no broker
AFTER_COMMAND = {"kafka-cluster"}           # want the address behind the first word

def classes():
    """The folder with Shell.class."""
    source = os.path.join(HERE, "Shell.java")
    def build(folder):
        subprocess.run([cache.need("javac", "default-jdk-headless"), "-Xlint:all", "-Werror", "-cp",
                        os.path.join(oracle.jars(), "*"), "-d", folder, source], check=True, timeout=COMMAND_TIMEOUT_S)
    return cache.make("shell-classes", cache.read(source) + oracle.VERSION, build)

class Shell:
    def __init__(self, bootstrap):
        """cache.Unavailable when the tools cannot be had."""
        self.bootstrap = bootstrap
        self.process = subprocess.Popen(
            ["java", "-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp",
             f"{classes()}:{os.path.join(oracle.jars(), '*')}", "Shell"],
            text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)

    def run(self, name, *args, status=None):
        """What the tool prints, errors included; STATUS: the exit code that it has to end with."""
        address = [] if name in LOCAL else ["--bootstrap-server", self.bootstrap]
        words = [args[0], *address, *args[1:]] if name in AFTER_COMMAND else [*address, *args]
        alarm = threading.Timer(COMMAND_TIMEOUT_S, self.process.kill)
        alarm.start()
        try:
            self.process.stdin.write("\t".join([TOOLS[name], *words]) + "\n")
            self.process.stdin.flush()
            lines = []
            for line in self.process.stdout:
                if line.startswith("\1"):
                    break
                lines.append(line)
            else:
                raise AssertionError(f"{name} {' '.join(args)}: no end within {COMMAND_TIMEOUT_S} s\n{''.join(lines)}")
        finally:
            alarm.cancel()
        text = "".join(lines)
        assert status is None or int(line[1:]) == status, f"{name} {' '.join(args)} ended with {line[1:].strip()}:\n{text}"
        return text

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.stdin.close()
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
