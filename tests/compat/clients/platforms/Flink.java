// Flink BOOTSTRAP FROM TO: copies the values that a topic has now, exactly once.

import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Flink {
    public static void main(String[] args) throws Exception {
        var flink = StreamExecutionEnvironment.createLocalEnvironment(1);
        var source = KafkaSource.<String>builder().setBootstrapServers(args[0]).setTopics(args[1]).setGroupId("flink")
            .setStartingOffsets(OffsetsInitializer.earliest()).setBounded(OffsetsInitializer.latest())
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        var sink = KafkaSink.<String>builder().setBootstrapServers(args[0])
            .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic(args[2])
                .setValueSerializationSchema(new SimpleStringSchema()).build())
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("flink")
            .setProperty("transaction.timeout.ms", "600000") // Flink's hour is more than a broker allows, Kafka too
            .build();
        flink.enableCheckpointing(200);
        flink.fromSource(source, WatermarkStrategy.noWatermarks(), "source").sinkTo(sink);
        flink.execute();
    }
}
