import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Numbered records, from FIRST on, to all partitions of a topic in turn (tests/lib/load.py) until there is
 * something on standard input: BOOTSTRAP TOPIC PARTITIONS FIRST.
 * Then prints how many each partition has, and the longest time in ms that one took none.
 */
public final class Writer {
    private static final int PAUSE_MS = 2;

    public static void main(String[] args) throws Exception {
        String topic = args[1];
        int partitions = Integer.parseInt(args[2]);
        int first = Integer.parseInt(args[3]);
        AtomicIntegerArray acknowledged = new AtomicIntegerArray(partitions);
        for (int i = 0; i < partitions; i++) {
            acknowledged.set(i, first);
        }
        AtomicReference<Exception> problem = new AtomicReference<>();
        AtomicLong gap = new AtomicLong();
        long[] last = new long[partitions]; // of the callbacks, which one thread makes
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(Login.with(Map.of("bootstrap.servers", args[0],
                 "acks", "all", "enable.idempotence", true, "linger.ms", 1, "delivery.timeout.ms", 60000,
                 "max.block.ms", 60000)), new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int number = first; System.in.available() == 0; number++) {
                for (int i = 0; i < partitions; i++) {
                    int partition = i;
                    int expected = number;
                    byte[] value = (partition + "/" + number).getBytes(StandardCharsets.US_ASCII);
                    producer.send(new ProducerRecord<>(topic, partition, null, value), (metadata, error) -> {
                        if (error != null || acknowledged.get(partition) != expected) {
                            problem.compareAndSet(null, error != null ? error
                                : new IllegalStateException(partition + "/" + expected + " was acknowledged out of turn"));
                            return;
                        }
                        long now = System.nanoTime();
                        if (expected == first) {
                            System.out.println("partition " + partition + " has begun");
                        } else {
                            gap.accumulateAndGet((now - last[partition]) / 1_000_000, Math::max);
                        }
                        last[partition] = now;
                        acknowledged.incrementAndGet(partition);
                    });
                }
                Thread.sleep(PAUSE_MS);
            }
            producer.flush();
        }
        if (problem.get() != null) {
            throw problem.get();
        }
        for (int i = 0; i < partitions; i++) {
            System.out.print(acknowledged.get(i) + " ");
        }
        System.out.println(gap.get());
    }
}
