"""image_compose: the brokers of public compose files, for image.py: their variables, written down here as settings.

    apache      docker/examples/docker-compose-files of Apache Kafka: single-node/plaintext; cluster/isolated, with one
                controller and two brokers of its three and three
    confluent   cp-all-in-one-community of Confluent, 7.3: a broker with ZooKeeper, and without `listeners`
    bitnami     bitnami/kafka/docker-compose.yml with ZooKeeper, and the file for KRaft of its README
"""
CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
SMALL = {"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1,
         "transaction.state.log.min.isr": 1, "group.initial.rebalance.delay.ms": 0}

def variables(settings, prefix="KAFKA_"):
    return {prefix + name.upper().replace(".", "_"): value for name, value in settings.items()}

def plain(*names):
    return {"listener.security.protocol.map": ",".join(f"{name}:PLAINTEXT" for name in names)}

def apache(settings):
    return {"CLUSTER_ID": CLUSTER_ID, **variables({
        **SMALL, "log.dirs": "/tmp/kraft-combined-logs", "inter.broker.listener.name": "PLAINTEXT",
        "controller.listener.names": "CONTROLLER", **settings})}

def apache_broker(number):
    return apache({"node.id": number + 3, "process.roles": "broker", "controller.quorum.voters": "1@controller-1:9093",
                   "listeners": "PLAINTEXT://:19092,PLAINTEXT_HOST://:9092", **plain("CONTROLLER", "PLAINTEXT", "PLAINTEXT_HOST"),
                   "advertised.listeners": f"PLAINTEXT://kafka-{number}:19092,PLAINTEXT_HOST://localhost:{number + 1}9092"})

APACHE_CONTROLLER = apache({"node.id": 1, "process.roles": "controller", "controller.quorum.voters": "1@controller-1:9093",
                            "listeners": "CONTROLLER://:9093"})

# name: host name, variables, port for other containers, volume. Each publishes 9092.
SINGLE = {
    "apache/kafka": ("broker", apache({
        "node.id": 1, "process.roles": "broker,controller", "controller.quorum.voters": "1@broker:29093",
        "listeners": "CONTROLLER://:29093,PLAINTEXT_HOST://:9092,PLAINTEXT://:19092", **plain("CONTROLLER", "PLAINTEXT", "PLAINTEXT_HOST"),
        "advertised.listeners": "PLAINTEXT_HOST://localhost:9092,PLAINTEXT://broker:19092"}), 19092, None),
    "confluentinc/cp-kafka": ("broker", variables({
        **SMALL, "broker.id": 1, "zookeeper.connect": "zookeeper:2181", **plain("PLAINTEXT", "PLAINTEXT_HOST"),
        "advertised.listeners": "PLAINTEXT://broker:29092,PLAINTEXT_HOST://localhost:9092",
        "jmx.port": 9101, "jmx.hostname": "localhost"}), 29092, None),
    "bitnami/kafka with ZooKeeper": ("kafka", {
        "ALLOW_PLAINTEXT_LISTENER": "yes", "KAFKA_CFG_ZOOKEEPER_CONNECT": "zookeeper:2181"}, 9092, "/bitnami"),
    "bitnami/kafka with KRaft": ("kafka", {
        "ALLOW_PLAINTEXT_LISTENER": "yes", "KAFKA_ENABLE_KRAFT": "yes", "KAFKA_BROKER_ID": 1, **variables({
            "process.roles": "broker,controller", "controller.listener.names": "CONTROLLER",
            "listeners": "PLAINTEXT://:9092,CONTROLLER://:9093", **plain("CONTROLLER", "PLAINTEXT"),
            "advertised.listeners": "PLAINTEXT://127.0.0.1:9092", "controller.quorum.voters": "1@127.0.0.1:9093"},
            "KAFKA_CFG_")}, None, "/bitnami/kafka"),
}
