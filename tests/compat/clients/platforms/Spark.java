// Spark BOOTSTRAP FROM TO: copies the values that a topic has now, with Structured Streaming.

import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;

public class Spark {
    public static void main(String[] args) throws Exception {
        try (var spark = SparkSession.builder().master("local[1]").config("spark.ui.enabled", false)
                .config("spark.driver.host", "127.0.0.1").config("spark.driver.bindAddress", "127.0.0.1").getOrCreate()) {
            spark.readStream().format("kafka").option("kafka.bootstrap.servers", args[0]).option("subscribe", args[1])
                .option("startingOffsets", "earliest").option("maxOffsetsPerTrigger", 400).load().select("value")
                .writeStream().format("kafka").option("kafka.bootstrap.servers", args[0]).option("topic", args[2])
                .option("checkpointLocation", "checkpoints").trigger(Trigger.AvailableNow()).start().awaitTermination();
        }
    }
}
