// Prints how Testcontainers for Node.js starts its container: image_modules.py has the form.
// The Kafka module runs as it is, on a stand-in for the package that would ask an engine.
//
//     node starts.cjs HOSTNAME PORT        in a folder with node_modules
const Module = require("node:module");

const [hostname, published] = process.argv.slice(2);

class GenericContainer {
  environment = {};
  networkAliases = [];
  constructor(image) { this.imageName = { tag: image.split(":")[1] }; }
  withEnvironment(more) { Object.assign(this.environment, more); return this; }
  withEntrypoint(words) { this.entrypoint = words; return this; }
  withCommand(words) { this.command = words; return this; }
  withExposedPorts() { return this; }
  withStartupTimeout() { return this; }
  withCopyContentToContainer() { return this; }
}

const standIn = {
  GenericContainer,
  AbstractStartedContainer: class {},
  RandomUuid: class { nextUuid() { return "zookeeper"; } },
  Wait: { forLogMessage() {} },
};
const load = Module._load;
Module._load = (name, ...rest) => (name === "testcontainers" ? standIn : load(name, ...rest));
const { KafkaContainer } = require("@testcontainers/kafka");

async function print(name, kafka) {
  const ports = [];
  await kafka.beforeContainerCreated();
  const [{ content, target }] = await new Promise((copied, failed) => kafka.containerStarted({
    getHost: () => "localhost",
    getMappedPort: (port) => Number(published) + ports.push(port) - 1,
    copyContentToContainer: (files) => new Promise(() => copied(files)), // it would go on to wait for the health check
  }, { hostname }).catch(failed));
  console.log(JSON.stringify({
    name, env: kafka.environment, command: [...kafka.entrypoint, ...kafka.command], port: ports[0], path: target, script: content,
  }));
}

(async () => {
  await print("KRaft", new KafkaContainer("dlog-kafka:8.0.0"));
  await print("ZooKeeper", new KafkaContainer("dlog-kafka:7.2.2"));
  await print("SASL", new KafkaContainer("dlog-kafka:8.0.0").withSaslSslListener({
    port: 9096, keystore: { passphrase: "a b" }, sasl: { mechanism: "SCRAM-SHA-512", user: { name: "ann", password: "pencil" } },
  }));
})();
