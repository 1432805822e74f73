#include "config/kafka_env.h"

#include "config/config.h"
#include "unit.h"

enum { ENTRIES_MAX = 8 };

/* Variables, separated by blanks, as a start takes them. */
static enum err load(const char *variables, struct config **config_out, struct report *report)
{
    char text[512];
    char *envp[ENTRIES_MAX + 1] = {0};
    char *rest = text;
    enum err e;

    slice_to_text(slice_of_text(variables), text, sizeof(text));
    for (size_t i = 0; i < ENTRIES_MAX; i++)
        envp[i] = strsep(&rest, " ");
    *config_out = config_new();
    e = config_set_kafka_env(*config_out, envp, report);
    return e == E_OK ? config_complete_as_kafka(*config_out, envp, report) : e;
}

static struct config *loaded(const char *variables)
{
    struct report report = {0};
    struct config *c;

    if (load(variables, &c, &report) != E_OK)
        fail_msg("%s: %s", variables, report.text);
    return c;
}

static void gives(const char *variables, enum config_id id, const char *value)
{
    struct config *c = loaded(variables);

    assert_string_equal(config_text(c, id), value);
    config_free(c);
}

static void is_refused(const char *variables, const char *words)
{
    struct report report = {0};
    struct config *c;

    assert_int_equal(load(variables, &c, &report), E_INVAL);
    if (strstr(report.text, words) == NULL)
        fail_msg("%s: %s", variables, report.text);
    config_free(c);
}

static void underscores_are_dots_underscores_and_dashes(void **state)
{
    struct config *c = loaded("KAFKA_LISTENER_NAME_A__B___C_SSL_CLIENT_AUTH=required "
                              "KAFKA_LISTENER_NAME_TC-0_SSL_CLIENT_AUTH=requested");

    assert_string_equal(config_text_at(c, "A_B-C", CONFIG_SSL_CLIENT_AUTH), "required");
    assert_string_equal(config_text_at(c, "TC-0", CONFIG_SSL_CLIENT_AUTH), "requested");
    config_free(c);
    gives("KAFKA_BROKER_ID=7", CONFIG_NODE_ID, "7");
    gives("KAFKA_CFG_NUM_PARTITIONS=3 KAFKA_NUM_PARTITIONS=2", CONFIG_NUM_PARTITIONS, "3");
    gives("KAFKA_NUM_PARTITIONS= NUM_PARTITIONS=5 KAFKA_ KAFKA_=1", CONFIG_NUM_PARTITIONS, "1");
    gives("KAFKA_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=", CONFIG_SSL_IDENTIFICATION, "");
    is_refused("KAFKA_NUM_PARTITIONS=many", "(from environment KAFKA_NUM_PARTITIONS)");
}

static void the_cluster_id_has_three_names(void **state)
{
    struct config *c = loaded("CLUSTER_ID='quoted'");

    assert_int_equal(config_check(c, NULL), E_INVAL);
    config_free(c);
    gives("CLUSTER_ID=a", CONFIG_CLUSTER_ID, "a");
    gives("KAFKA_CLUSTER_ID=b", CONFIG_CLUSTER_ID, "b");
    gives("KAFKA_KRAFT_CLUSTER_ID=c", CONFIG_CLUSTER_ID, "c");
}

static void a_flush_interval_leaves_acknowledgements_durable(void **state)
{
    gives("KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807 KAFKA_LOG_FLUSH_INTERVAL_MS=9000",
          CONFIG_LOG_DURABILITY, "always");
    gives("KAFKA_LOG_DURABILITY=os", CONFIG_LOG_DURABILITY, "os");
}

static void unknown_names_are_noted(void **state)
{
    struct config *c = loaded("KAFKA_CREATE_TOPICS=a:1:1 KAFKA_HEAP_OPTS=-Xmx1g KAFKA_JMX_PORT=1");
    struct slice file = slice_of_text("plug.in=1");

    assert_int_equal(config_parse_properties(c, file, "server.properties", NULL), E_OK);
    assert_string_equal(config_warning(c, CONFIG_UNKNOWN),
                        "unknown, and not used: create.topics, plug.in");
    assert_int_equal(config_set_env(c, slice_of_text("DLOG_SHARSD=2"), NULL), E_INVAL);
    config_free(c);
}

static void protection_is_never_dropped(void **state)
{
    is_refused("KAFKA_LISTENER_SECURITY_PROTOCOLS_MAP=PLAINTEXT:SSL", "did you mean");
    is_refused("KAFKA_TLS_OUTSIDE_CLIENT_AUTH=required", "KAFKA_TLS_OUTSIDE_CLIENT_AUTH");
    is_refused("KAFKA_AUTHORIZER_CLASS_NAME=org.example.Opa", "authorizer.class.name");
    is_refused("KAFKA_PRINCIPAL_BUILDER_CLASS=org.example.Names", "no Java classes");
    is_refused("KAFKA_LISTENERS=OUT://:1", "what OUT speaks");
    is_refused("KAFKA_LISTENERS=SSL://:1,CONTROLLER://:2", "what CONTROLLER speaks");
    gives("KAFKA_LISTENERS=PLAINTEXT://:1,CONTROLLER://:2", CONFIG_GRPC_LISTENERS, "");
}

static void listeners_follow_what_is_advertised(void **state)
{
    gives("", CONFIG_LISTENERS, "PLAINTEXT://:9092");
    gives("KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092", CONFIG_LISTENERS,
          "PLAINTEXT://:9092");
    gives("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:29092,HOST://[::1]:9092 "
          "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP=HOST:PLAINTEXT",
          CONFIG_LISTENERS, "PLAINTEXT://:29092,HOST://:9092");
    gives("KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://kafka:1 KAFKA_LISTENERS=PLAINTEXT://0.0.0.0:2",
          CONFIG_LISTENERS, "PLAINTEXT://0.0.0.0:2");
}

static void a_second_broker_of_zookeeper_is_refused(void **state)
{
    gives("KAFKA_ZOOKEEPER_CONNECT=zoo:2181 KAFKA_BROKER_ID=1", CONFIG_NODE_ID, "1");
    gives("KAFKA_ZOOKEEPER_CONNECT=localhost:2181 KAFKA_BROKER_ID=2", CONFIG_NODE_ID, "2");
    gives("KAFKA_ZOOKEEPER_CONNECT=zoo:2181 KAFKA_BROKER_ID=2 KAFKA_CONTROLLER_QUORUM_VOTERS=2@b:1",
          CONFIG_NODE_ID, "2");
    is_refused("KAFKA_CFG_ZOOKEEPER_CONNECT=zoo:2181 KAFKA_BROKER_ID=2", "does not use ZooKeeper");
}

TESTS(test_kafka_env, cmocka_unit_test(underscores_are_dots_underscores_and_dashes),
      cmocka_unit_test(the_cluster_id_has_three_names),
      cmocka_unit_test(a_flush_interval_leaves_acknowledgements_durable),
      cmocka_unit_test(unknown_names_are_noted), cmocka_unit_test(protection_is_never_dropped),
      cmocka_unit_test(listeners_follow_what_is_advertised),
      cmocka_unit_test(a_second_broker_of_zookeeper_is_refused));
