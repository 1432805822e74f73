#include "cli/cli_paste.h"

#include "config/config.h"

void cli_paste_java(const struct cli_paste *paste, struct cli_pairs *out)
{
    cli_pairs_set(out, "bootstrap.servers", paste->bootstrap);
    cli_pairs_set(out, "security.protocol", "SASL_SSL");
    cli_pairs_set(out, "sasl.mechanism", "SCRAM-SHA-512");
    cli_pairs_set(out, "sasl.jaas.config",
                  cli_pairs_text(out,
                                 "org.apache.kafka.common.security.scram.ScramLoginModule required "
                                 "username=\"%s\" password=\"%s\";",
                                 paste->user, paste->password));
    cli_pairs_set(out, "ssl.truststore.type", "PEM");
}

static void java_print(FILE *out, const struct cli_paste *paste)
{
    const struct cli_pair *pair;
    struct cli_pairs pairs;

    cli_pairs_init(&pairs);
    cli_paste_java(paste, &pairs);
    cli_pairs_set(&pairs, "ssl.truststore.location", "ca.pem");
    fprintf(out, "\nJava, and Kafka's tools (client.properties):\n");
    for (size_t i = 0; (pair = cli_pairs_at(&pairs, i)) != NULL; i++)
        fprintf(out, "    %s=%s\n", pair->name, pair->value);
    cli_pairs_release(&pairs);
}

/* "a:1", "b:2" */
static void strings_print(FILE *out, const char *list)
{
    const char *comma = "";
    struct slice item;

    for (size_t pos = 0; config_list_next(list, &pos, &item); comma = ", ")
        fprintf(out, "%s\"%.*s\"", comma, (int)item.size, (const char *)item.at);
}

void cli_paste_print(FILE *out, const struct cli_paste *paste)
{
    java_print(out, paste);
    fprintf(out,
            "\nPython (confluent-kafka; the same names for all that use librdkafka):\n"
            "    config = {\"bootstrap.servers\": \"%s\",\n"
            "              \"security.protocol\": \"SASL_SSL\", \"ssl.ca.location\": \"ca.pem\",\n"
            "              \"sasl.mechanism\": \"SCRAM-SHA-512\",\n"
            "              \"sasl.username\": \"%s\", \"sasl.password\": \"%s\"}\n",
            paste->bootstrap, paste->user, paste->password);
    fprintf(out, "\nGo (franz-go):\n"
                 "    ca, err := os.ReadFile(\"ca.pem\")\n"
                 "    roots := x509.NewCertPool()\n"
                 "    roots.AppendCertsFromPEM(ca)\n"
                 "    client, err := kgo.NewClient(kgo.SeedBrokers(");
    strings_print(out, paste->bootstrap);
    fprintf(out,
            "),\n"
            "        kgo.DialTLSConfig(&tls.Config{RootCAs: roots}),\n"
            "        kgo.SASL(scram.Auth{User: \"%s\", Pass: \"%s\"}.AsSha512Mechanism()))\n",
            paste->user, paste->password);
    fprintf(out, "\nNode (kafkajs):\n"
                 "    const kafka = new Kafka({brokers: [");
    strings_print(out, paste->bootstrap);
    fprintf(out,
            "],\n"
            "        ssl: {ca: [fs.readFileSync(\"ca.pem\")]},\n"
            "        sasl: {mechanism: \"scram-sha-512\", username: \"%s\", password: \"%s\"}})\n",
            paste->user, paste->password);
}
