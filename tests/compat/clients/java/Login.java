import java.util.HashMap;
import java.util.Map;

/** Logs in over TLS, if the environment says how (tests/lib/secure.py). */
final class Login {
    private Login() {}

    static Map<String, Object> with(Map<String, Object> config) {
        String mechanism = System.getenv("LOGIN_MECHANISM");
        if (mechanism == null) {
            return config;
        }
        Map<String, Object> all = new HashMap<>(config);
        all.putAll(Map.of("security.protocol", "SASL_SSL", "sasl.mechanism", mechanism,
            "ssl.truststore.type", "PEM", "ssl.truststore.location", System.getenv("LOGIN_CA"),
            "sasl.jaas.config", String.format("org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";",
                mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
                System.getenv("LOGIN_USER"), System.getenv("LOGIN_PASSWORD"))));
        return all;
    }
}
