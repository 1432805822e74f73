// For each line "BOOTSTRAP TOPIC" of standard input: writes the record "java", reads two records as a member of a group,
// and prints them in one line, or the exception. One Java machine serves all containers of image.py.

import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

public class RoundTrip {
    static String trip(String bootstrap, String topic) throws Exception {
        var values = new TreeSet<String>();
        var end = System.nanoTime() + Duration.ofSeconds(100).toNanos();
        try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", bootstrap),
                                                new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, "java")).get();
        }
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", topic, "auto.offset.reset", "earliest",
                                              "fetch.max.wait.ms", 20, "enable.metrics.push", false);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(topic));
            while (values.size() < 2 && System.nanoTime() < end)
                consumer.poll(Duration.ofMillis(50)).forEach(record -> values.add(record.value()));
            consumer.commitSync();
        }
        return String.join(" ", values);
    }

    public static void main(String[] args) throws IOException {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        for (String line; (line = lines.readLine()) != null;) {
            try {
                System.out.println(trip(line.split(" ")[0], line.split(" ")[1]));
            } catch (Exception e) {
                System.out.println(e.toString().replace('\n', ' '));
            }
        }
    }
}
