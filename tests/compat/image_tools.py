"""image_tools: the scripts of the image that have the names of Kafka's tools, for image.py."""
import re, shlex

QUICK = {"KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0, "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1}

def tools(engine):
    with engine.run("kafka", env={**QUICK, "CLUSTER_ID": "known"}) as broker:
        def words(line):
            return [*shlex.split(line), "--bootstrap-server", "PLAINTEXT://localhost:9092"]
        def says(line, pattern, text=""):
            said = broker.execute(*words(line), text=text)
            assert re.search(pattern, said), f"{line}: {said!r}"
        def fails(line, code, part):
            done = broker.attempt(*words(line))
            assert done.returncode == code and part in done.stderr, f"{line}: {done.returncode} {done.stderr}"
        broker.wait_healthy()
        broker.execute("nc", "-z", "localhost", "9092")
        says("kafka-topics --list", r"\A\Z")
        create = "/opt/kafka/bin/kafka-topics.sh --create --topic orders --partitions=2 --replication-factor 1 --config retention.ms=700000"
        says(create, "created")
        fails(create, 1, "exists")
        says(create + " --if-not-exists", "")
        says("kafka-topics --alter --topic orders --partitions 3", "")
        fails("kafka-topics --alter --topic orders --partitions 3", 2, "3 partitions already")
        says("kafka-topics --describe --topic 'ord.*'", r"(?s)3 partitions.*retention.ms +700000")
        fails("kafka-topics --describe --topic order", 1, "does not exist")
        fails("kafka-topics --describe --under-replicated-partitions", 2, "does not have '--under-replicated-partitions'")

        says("kafka-configs --alter --entity-type topics --entity-name orders --add-config 'cleanup.policy=[compact,delete],segment.ms=800000' "
             "--delete-config retention.ms", "")
        says("kafka-configs --describe --topic orders", r"\ASETTING.*\ncleanup.policy +compact,delete.*\nsegment.ms +800000.*\n\Z")

        for password in ("first", "second"):     # as Testcontainers for Node.js does it with ZooKeeper
            broker.execute("kafka-configs", "--alter", "--zookeeper", "localhost:2181", "--entity-type", "users", "--entity-name", "ann",
                           "--add-config", f"SCRAM-SHA-256=[password={password}]")
        says("kafka-configs --describe --entity-type users", r"ann +yes")

        says("kafka-console-producer --topic orders --property parse.key=true --property key.separator=:", "", text="k:one\nk:two\n")
        consume = "/opt/bitnami/kafka/bin/kafka-console-consumer.sh --topic orders --from-beginning"
        says(f"{consume} --max-messages 2 --group g --property print.key=true --property print.offset=true",
             r"\AOffset:0\tk\tone\nOffset:1\tk\ttwo\n\Z")
        broker.wait("both records within the time", lambda: broker.execute(*words(f"{consume} --timeout-ms 700")) == "one\ntwo\n")
        says("kafka-console-consumer --topic never --timeout-ms 1", r"\A\Z")

        says("kafka-consumer-groups --list", r"\Ag\n\Z")
        says("kafka-consumer-groups --reset-offsets --group g --all-topics --shift-by -1 --execute", "")
        says(f"{consume} --max-messages 1 --group g", r"\Atwo\n\Z")
        says("kafka-consumer-groups --describe --all-groups", "orders")
        says("kafka-consumer-groups --delete --group g", "")
        says("kafka-topics --delete --topic orders", "")
        says("kafka-topics --delete --topic orders --if-exists", r"\A\Z")

        says("kafka-broker-api-versions", "localhost +9092")
        says("kafka-cluster.sh cluster-id", r"\ACluster ID: known\n\Z")
        says("kafka-metadata-quorum describe --status", "leader")

def by_hand(engine):
    """As Kafka's quick start does it; the second start is that of a container that starts again."""
    steps = ("id=$(kafka-storage.sh random-uuid); echo id=$id; file=/opt/kafka/config/server.properties; "
             "for it in $id other; do kafka-storage.sh format -t $it -c $file --initial-controllers 3@kafka:9093:$id; done; "
             "exec kafka-server-start.sh $file --override node.id=3")
    with engine.run("kafka", command=["bash", "-ec", steps]) as broker:
        broker.wait_line(".*Kafka Server started.*")
        assert re.search(r"(?s)^id=([\w-]{21}[AQgw])\n.*node 3 of cluster \1\n", broker.logs()), broker.logs()
        broker.execute("nc", "-z", "kafka", "9093")

POINTS = {"Kafka's tools": tools, "kafka-storage and kafka-server-start": by_hand}
