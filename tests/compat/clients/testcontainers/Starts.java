// Prints how the classes of Testcontainers for Java start their container: image_modules.py has the form.
// Each class runs as it is, with those methods replaced that would ask an engine.
//
//     Starts HOSTNAME PORT

import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.ContainerConfig;
import java.util.*;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.shaded.com.fasterxml.jackson.databind.ObjectMapper;
import org.testcontainers.utility.DockerImageName;

public class Starts {
    static final String CONFLUENT = "confluentinc/cp-kafka:7.3.0";
    static final Map<String, Object> start = new HashMap<>();
    static InspectContainerResponse inspected;
    static int published;

    static int mapped(int port) {
        start.put("port", port);
        return published;
    }

    static void copied(Transferable file, String path) {
        start.put("path", path);
        start.put("script", new String(file.getBytes()));
    }

    static void print(String name, GenericContainer<?> container, Object wait, String... entrypoint) throws Exception {
        var pattern = wait.getClass().getDeclaredField("regEx");
        var command = new ArrayList<>(List.of(entrypoint));
        pattern.setAccessible(true);
        command.addAll(List.of(container.getCommandParts()));
        start.putAll(Map.of("name", name, "env", container.getEnvMap(), "command", command, "ready", pattern.get(wait)));
        System.out.println(new ObjectMapper().writeValueAsString(start));
    }

    static class Apache extends KafkaContainer {
        Apache() { super(DockerImageName.parse("dlog-kafka").asCompatibleSubstituteFor("apache/kafka")); }
        @Override public String getHost() { return "localhost"; }
        @Override public Integer getMappedPort(int port) { return mapped(port); }
        @Override public void copyFileToContainer(Transferable file, String path) { copied(file, path); }
        void tell(String name) throws Exception { configure(); containerIsStarting(inspected); print(name, this, getWaitStrategy()); }
    }

    static class Confluent extends ConfluentKafkaContainer {
        Confluent() { super(CONFLUENT); }
        @Override public String getHost() { return "localhost"; }
        @Override public Integer getMappedPort(int port) { return mapped(port); }
        @Override public void copyFileToContainer(Transferable file, String path) { copied(file, path); }
        void tell(String name) throws Exception { configure(); containerIsStarting(inspected); print(name, this, getWaitStrategy()); }
    }

    @SuppressWarnings("deprecation")
    static class Old extends org.testcontainers.containers.KafkaContainer {
        Old(boolean isKraft) { super(DockerImageName.parse(CONFLUENT)); if (isKraft) withKraft(); }
        @Override public String getDockerImageName() { return CONFLUENT; }
        @Override public String getHost() { return "localhost"; }
        @Override public Integer getMappedPort(int port) { return mapped(port); }
        @Override public void copyFileToContainer(Transferable file, String path) { copied(file, path); }
        void tell(String name) throws Exception { configure(); containerIsStarting(inspected); print(name, this, waitOf(this), "sh"); }
    }

    // The old class keeps it in its definition, which is not public.
    static Object waitOf(GenericContainer<?> container) throws Exception {
        var definition = GenericContainer.class.getDeclaredField("containerDef");
        var wait = definition.getType().getDeclaredField("waitStrategy");
        definition.setAccessible(true);
        wait.setAccessible(true);
        return wait.get(definition.get(container));
    }

    public static void main(String[] args) throws Exception {
        published = Integer.parseInt(args[1]);
        inspected = new InspectContainerResponse() {
            @Override public ContainerConfig getConfig() { return new ContainerConfig().withHostName(args[0]); }
        };
        var apache = new Apache();
        apache.withListener(args[0] + ":19092");
        apache.tell("KafkaContainer, with a listener of its user");
        new Confluent().tell("ConfluentKafkaContainer");
        new Old(true).tell("the old KafkaContainer with KRaft");
        new Old(false).tell("the old KafkaContainer with ZooKeeper");
    }
}
