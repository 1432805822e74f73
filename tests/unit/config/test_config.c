#include "config/config.h"

#include <stdio.h>

#include "config/topic.h"
#include "unit.h"

static struct slice text(const char *s)
{
    return slice_of_text(s);
}

static void set(struct config *c, const char *name, const char *value, enum config_source source)
{
    struct report r = {0};

    if (config_set(c, text(name), text(value), source, &r) != E_OK)
        fail_msg("%s", r.text);
}

/* Expect config_set to refuse, with this text. */
static void refused(const char *name, const char *value, const char *expected)
{
    struct config *c = config_new();
    struct report r = {0};

    assert_int_equal(config_set(c, text(name), text(value), CONFIG_SOURCE_FILE, &r), E_INVAL);
    assert_string_equal(r.text, expected);
    config_free(c);
}

static void defaults_are_valid(void **state)
{
    struct config *c = config_new();
    struct report r = {0};

    assert_non_null(c);
    assert_int_equal(config_check(c, &r), E_OK);
    assert_int_equal(config_i64(c, CONFIG_LOG_SEGMENT_BYTES), 1 << 30);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), 168 * 3600000ll);
    assert_string_equal(config_text(c, CONFIG_LOG_RETENTION_MS), "604800000");
    assert_true(config_bool(c, CONFIG_AUTO_CREATE_TOPICS));
    assert_int_equal(config_choice(c, CONFIG_LOG_DURABILITY), CONFIG_DURABILITY_ALWAYS);
    assert_int_equal(config_choice(c, CONFIG_LOG_CLEANUP_POLICY), CONFIG_CLEANUP_DELETE);
    assert_true(config_f64(c, CONFIG_LOG_MIN_DIRTY_RATIO) == 0.5);
    assert_null(config_text(c, CONFIG_LOG_DIRS));
    for (int use = 0; use < CONFIG_USE_COUNT; use++)
        assert_string_equal(config_warning(c, (enum config_use)use), "");
    config_free(c);
    config_free(NULL);
}

static void precedence_ignores_the_order_of_calls(void **state)
{
    struct config *c = config_new();

    set(c, "shards", "4", CONFIG_SOURCE_ARGUMENT);
    set(c, "shards", "3", CONFIG_SOURCE_ENV);
    set(c, "shards", "2", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_SHARDS), 4);
    assert_int_equal(config_source(c, CONFIG_SHARDS), CONFIG_SOURCE_ARGUMENT);
    config_unset(c, text("shards"), CONFIG_SOURCE_ARGUMENT);
    assert_int_equal(config_i64(c, CONFIG_SHARDS), 3);
    config_unset_all(c, CONFIG_SOURCE_ENV);
    assert_int_equal(config_i64(c, CONFIG_SHARDS), 2);
    assert_string_equal(config_source_text(c, CONFIG_SHARDS, CONFIG_SOURCE_DEFAULT), "1");
    config_free(c);
}

static void names_are_known_unused_or_refused(void **state)
{
    struct config *c = config_new();

    refused("log.retention.m", "1",
            "unknown setting 'log.retention.m', did you mean "
            "'log.retention.ms'?");
    refused("retention.ms", "1",
            "unknown setting 'retention.ms', did you mean "
            "'log.retention.ms'?");
    refused("qwertyuiop", "1", "unknown setting 'qwertyuiop'");
    refused("a\nb", "1", "unknown setting 'a?b'");
    refused("", "1", "unknown setting ''");
    set(c, "num.network.threads", "3", CONFIG_SOURCE_FILE);
    set(c, "sasl.kerberos.service.name", "kafka", CONFIG_SOURCE_FILE);
    set(c, "num.network.threads", "4", CONFIG_SOURCE_ENV);
    assert_string_equal(config_warning(c, CONFIG_TUNES),
                        "known to Kafka and not used here: "
                        "num.network.threads, sasl.kerberos.service.name");
    set(c, "broker.id", "7", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_NODE_ID), 7);
    config_free(c);
}

/* What is not used is named by what comes of it: once, and not when it promises nothing. */
static void promises_and_obsolete_names_are_told_apart(void **state)
{
    struct config *c = config_new();

    set(c, "host.name", "a", CONFIG_SOURCE_FILE);
    set(c, "advertised.host.name", "a", CONFIG_SOURCE_FILE);
    set(c, "host.name", "b", CONFIG_SOURCE_ENV);
    set(c, "zookeeper.connection.timeout.ms", "1", CONFIG_SOURCE_FILE);
    assert_string_equal(config_warning(c, CONFIG_GONE),
                        "obsolete, and not used here: host.name (use "
                        "listeners=PLAINTEXT://host:port), advertised.host.name (use "
                        "advertised.listeners=PLAINTEXT://host:port), "
                        "zookeeper.connection.timeout.ms (use controller.quorum.voters)");
    set(c, "create.topic.policy.class.name", "", CONFIG_SOURCE_FILE);
    set(c, "remote.log.storage.system.enable", " False ", CONFIG_SOURCE_FILE);
    set(c, "max.connection.creation.rate", "2147483647", CONFIG_SOURCE_FILE);
    assert_string_equal(config_warning(c, CONFIG_PROMISES), "");
    set(c, "remote.log.storage.system.enable", "true", CONFIG_SOURCE_FILE);
    set(c, "listener.name.internal.max.connections", "10", CONFIG_SOURCE_FILE);
    assert_string_equal(config_warning(c, CONFIG_PROMISES),
                        "not kept here: remote.log.storage.system.enable (there is no tiered "
                        "storage: all records stay on the disks of log.dirs), "
                        "listener.name.internal.max.connections (no listener has a limit of its "
                        "own: use max.connections)");
    assert_string_equal(config_warning(c, CONFIG_TUNES), "");
    config_free(c);
}

static void files_may_give_units(void **state)
{
    struct config *c = config_new();
    struct report r = {0};

    set(c, "log.retention.hours", " 7d ", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), 7 * 86400000LL);
    set(c, "log.segment.bytes", "512MiB", CONFIG_SOURCE_ENV);
    assert_int_equal(config_i64(c, CONFIG_LOG_SEGMENT_BYTES), 512 << 20);
    assert_int_equal(config_set_argument(c, slice_of_text("log.segment.bytes=512M"), &r), E_INVAL);
    assert_non_null(strstr(r.text, "MiB"));
    assert_int_equal(config_set(c, text("log.retention.ms"), text("7d"), CONFIG_SOURCE_DYNAMIC, &r),
                     E_INVAL);
    config_free(c);
}

/* As Apache Kafka 4.2 answers, but for promises that it keeps and we do not. */
static void clients_set_what_may_change(void **state)
{
    static const struct {
        const char *name, *value;
        enum err want;
    } CASES[] = {
        {"cleanup.policy", "delete", E_OK},
        {"my.plugin", "1", E_OK},
        {"zookeeper.connect", "x", E_OK},
        {"", "1", E_INVAL},
        {"num.io.threads", "9", E_OK},
        {"num.io.threads", "x", E_INVAL},
        {"num.io.threads", "2147483648", E_INVAL},
        {"log.local.retention.ms", "5", E_OK},
        {"node.id", "3", E_DENIED},
        {"broker.id", "3", E_DENIED},
        {"queued.max.requests", "3", E_DENIED},
        {"ssl.keystore.location", "/x", E_DENIED},
        {"listener.name.a.ssl.keystore.location", "/x", E_OK},
        {"listener.name.a.ssl.client.auth", "x", E_INVAL},
        {"authorizer.class.name", "x", E_DENIED},
        {"max.connection.creation.rate", "10", E_INVAL},
        {"max.connection.creation.rate", "2147483647", E_OK},
        {"remote.storage.enable", "true", E_INVAL},
    };
    struct config *c = config_new();

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        struct report r = {0};
        enum err e =
            config_set(c, text(CASES[i].name), text(CASES[i].value), CONFIG_SOURCE_DYNAMIC, &r);

        if (e != CASES[i].want)
            fail_msg("%s=%s: %s %s", CASES[i].name, CASES[i].value, err_name(e), r.text);
    }
    for (int use = 0; use < CONFIG_USE_COUNT; use++)
        assert_string_equal(config_warning(c, (enum config_use)use), "");
    config_free(c);
}

static void values_out_of_range_are_refused(void **state)
{
    refused("shards", "65", "setting shards: value 65 is not in [1, 64]");
    refused("shards", "99999999999999999999",
            "setting shards: value 99999999999999999999 is not "
            "in [1, 64]");
    refused("shards", "two", "setting shards: value two is not a whole number");
    refused("shards", "", "setting shards: value  is not a whole number");
    refused("min.insync.replicas", "0",
            "setting min.insync.replicas: value 0 is not in [1, 2147483647], nor -1");
    refused("log.retention.hours", "0",
            "setting log.retention.hours: value 0 is not in [1, 2147483647], nor -1");
    refused("log.durability", "never",
            "setting log.durability: value never is not one of always, interval, os");
    refused("log.cleanup.policy", "delete,burn",
            "setting log.cleanup.policy: value burn is not one of compact, delete");
    refused("auto.create.topics.enable", "yes",
            "setting auto.create.topics.enable: value yes is not true or false");
    refused("log.cleaner.min.cleanable.ratio", "1.5",
            "setting log.cleaner.min.cleanable.ratio: value 1.5 is not in [0, 1]");
    refused("listeners", "PLAINTEXT://:70000",
            "setting listeners: listener PLAINTEXT://:70000: the port is not in [0, 65535]");
}

/* What becomes of a value of any setting, of a broker, a topic, a group or a subscription. */
static enum err taken(const struct config_entry *entry, const char *value, struct report *report)
{
    struct config *c = config_new();
    struct config_topic *own =
        config_topic_new(entry->scope & CONFIG_CLIENTS ? CONFIG_CLIENTS : CONFIG_GROUP);
    enum err e;

    if (entry->scope & CONFIG_BROKER)
        e = config_set(c, text(entry->name), text(value), CONFIG_SOURCE_FILE, report);
    else if (entry->scope & CONFIG_TOPIC)
        e = config_topic_check(text(entry->name), text(value), report);
    else
        e = config_topic_set(own, text(entry->name), text(value), report);
    config_topic_free(own);
    config_free(c);
    return e;
}

static void refused_by_name(const struct config_entry *entry, const char *value)
{
    struct report r = {0};

    if (taken(entry, value, &r) != E_INVAL || strstr(r.text, entry->name) == NULL)
        fail_msg("%s=%s is taken, or refused by \"%s\"", entry->name, value, r.text);
}

static void every_setting_has_bounds(void **state)
{
    for (enum config_id id = 0; id < CONFIG_COUNT; id++) {
        struct config_entry entry = config_entry(id);
        bool is_whole = entry.type == CONFIG_INT || entry.type == CONFIG_LONG;
        char value[32];

        if (is_whole || entry.type == CONFIG_DOUBLE || entry.type == CONFIG_BOOL ||
            entry.choices != NULL)
            refused_by_name(&entry, "nonsense");
        if (!is_whole)
            continue;
        snprintf(value, sizeof(value), "%lld", (long long)entry.min);
        assert_int_equal(taken(&entry, value, NULL), E_OK);
        snprintf(value, sizeof(value), "%lld", (long long)entry.max);
        assert_int_equal(taken(&entry, value, NULL), E_OK);
        snprintf(value, sizeof(value), "%lld0", (long long)entry.max);
        refused_by_name(&entry, value);
        if (entry.min > INT64_MIN) {
            snprintf(value, sizeof(value), "%lld", (long long)entry.min - 1);
            if (entry.choices == NULL || strcmp(value, entry.choices) != 0)
                refused_by_name(&entry, value);
        }
        if (entry.choices != NULL)
            assert_int_equal(taken(&entry, entry.choices, NULL), E_OK);
    }
}

/* As Kafka writes down that there is no limit. */
static void the_largest_number_is_taken(void **state)
{
    struct config *c = config_new();

    set(c, "log.cleaner.io.max.bytes.per.second", "1.7976931348623157E308", CONFIG_SOURCE_FILE);
    assert_true(config_f64(c, CONFIG_CLEANER_BYTES_PER_SECOND) > 1e308);
    config_free(c);
}

static void stand_ins_count_until_the_real_one_is_set(void **state)
{
    struct config *c = config_new();

    set(c, "log.retention.hours", "1", CONFIG_SOURCE_ENV);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), 3600000);
    assert_int_equal(config_source(c, CONFIG_LOG_RETENTION_MS), CONFIG_SOURCE_ENV);
    set(c, "log.retention.minutes", "2", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), 120000);
    assert_string_equal(config_text(c, CONFIG_LOG_RETENTION_MS), "120000");
    set(c, "log.retention.ms", "3", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), 3);
    config_unset(c, text("log.retention.ms"), CONFIG_SOURCE_FILE);
    set(c, "log.retention.minutes", "-1", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), -1);
    set(c, "log.dir", "/a", CONFIG_SOURCE_FILE);
    assert_string_equal(config_text(c, CONFIG_LOG_DIRS), "/a");
    set(c, "log.dirs", " /b , /c ", CONFIG_SOURCE_FILE);
    assert_string_equal(config_text(c, CONFIG_LOG_DIRS), "/b , /c");
    assert_int_equal(config_i64(c, CONFIG_LOG_FLUSH_MS), INT64_MAX);
    config_free(c);
}

/* A file of Kafka's with its own interval, 2000, and nothing about the session starts. */
static void a_session_outlasts_its_heartbeats(void **state)
{
    struct config *c = config_new();

    assert_int_equal(config_i64(c, CONFIG_BROKER_SESSION_MS), 1500);
    set(c, "broker.heartbeat.interval.ms", "100", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_BROKER_SESSION_MS), 1500);
    set(c, "broker.heartbeat.interval.ms", "2000", CONFIG_SOURCE_FILE);
    assert_int_equal(config_i64(c, CONFIG_BROKER_SESSION_MS), 10000);
    assert_int_equal(config_check(c, NULL), E_OK);
    set(c, "broker.session.timeout.ms", "1999", CONFIG_SOURCE_FILE);
    assert_int_equal(config_check(c, NULL), E_INVAL);
    config_free(c);
}

static void the_environment_and_the_command_line(void **state)
{
    struct config *c = config_new();
    struct report r = {0};

    assert_int_equal(config_set_env(c, text("DLOG_LOG_RETENTION_MS=1000"), &r), E_OK);
    assert_int_equal(config_i64(c, CONFIG_LOG_RETENTION_MS), 1000);
    assert_int_equal(config_set_env(c, text("DLOG_TEST_ANYTHING=1"), &r), E_OK);
    assert_int_equal(config_set_env(c, text("DLOG_BROKER=localhost:9092"), &r), E_OK);
    assert_int_equal(config_set_env(c, text("DLOG_PROFILE=shop"), &r), E_OK);
    assert_int_equal(config_set_env(c, text("DLOG_PASSWORD=x"), &r), E_OK);
    assert_int_equal(config_set_env(c, text("PATH=/bin"), &r), E_OK);
    assert_int_equal(config_set_env(c, text("DLOG_SHARD=2"), &r), E_INVAL);
    assert_string_equal(r.text, "unknown setting 'shard', did you mean 'shards'? "
                                "(from environment DLOG_SHARD)");
    assert_int_equal(config_set_argument(c, text("shards=0"), &r), E_INVAL);
    assert_string_equal(r.text, "setting shards: value 0 is not in [1, 64] (from --set)");
    assert_int_equal(config_set_argument(c, text("shards"), &r), E_INVAL);
    assert_string_equal(r.text, "--set wants name=value");
    assert_int_equal(config_set_argument(c, text("broker.rack=a=b"), &r), E_OK);
    assert_string_equal(config_text(c, CONFIG_BROKER_RACK), "a=b");
    config_free(c);
}

static void only_dynamic_settings_change_in_the_cluster(void **state)
{
    struct config *c = config_new();
    struct report r = {0};

    assert_int_equal(config_set(c, text("shards"), text("2"), CONFIG_SOURCE_DYNAMIC, &r), E_DENIED);
    set(c, "log.segment.bytes", "2048", CONFIG_SOURCE_ARGUMENT);
    set(c, "log.segment.bytes", "4096", CONFIG_SOURCE_DYNAMIC_DEFAULT);
    assert_int_equal(config_i64(c, CONFIG_LOG_SEGMENT_BYTES), 4096);
    config_unset_all(c, CONFIG_SOURCE_DYNAMIC_DEFAULT);
    assert_int_equal(config_i64(c, CONFIG_LOG_SEGMENT_BYTES), 2048);
    config_free(c);
}

static void contradictions_are_found(void **state)
{
    struct config *c = config_new();
    struct report r = {0};

    set(c, "disk.warn.percent", "96", CONFIG_SOURCE_FILE);
    assert_int_equal(config_check(c, &r), E_INVAL);
    assert_string_equal(r.text,
                        "setting disk.warn.percent (96) is more than disk.throttle.percent (95)");
    config_unset(c, text("disk.warn.percent"), CONFIG_SOURCE_FILE);
    set(c, "advertised.listeners", "SSL://h:1", CONFIG_SOURCE_FILE);
    assert_int_equal(config_check(c, &r), E_INVAL);
    assert_string_equal(r.text,
                        "setting advertised.listeners: SSL://h:1 has no listener of that name");
    set(c, "advertised.listeners", "PLAINTEXT://:1", CONFIG_SOURCE_FILE);
    assert_int_equal(config_check(c, &r), E_OK);
    set(c, "advertised.listeners", "PLAINTEXT://h:1", CONFIG_SOURCE_FILE);
    assert_int_equal(config_check(c, &r), E_OK);
    config_free(c);
}

static void listeners_directories_and_roles_make_sense(void **state)
{
    static const char *const WRONG[][3] = {
        {"listeners", "", "setting listeners: there is none that clients can connect to"},
        {"listeners", "CONTROLLER://:1",
         "setting listeners: there is none that clients can connect to"},
        {"listener.security.protocol.map", "PLAINTEXT:TLS",
         "setting listeners: PLAINTEXT://127.0.0.1:9092 has a protocol in "
         "listener.security.protocol.map that is none of PLAINTEXT, SSL, SASL_PLAINTEXT and "
         "SASL_SSL"},
        {"log.dirs", "/a,/b, /a", "setting log.dirs: /a stands there twice"},
        {"log.dirs", ",", "setting log.dirs: 0 directories, not 1 to 16"},
        {"process.roles", "controller",
         "setting listeners: with process.roles=controller this node serves no clients, so only "
         "names of controller.listener.names fit"},
        {"process.roles", "broker",
         "setting process.roles: a broker alone has to be told where a controller is: "
         "controller.quorum.bootstrap.servers"},
    };

    for (size_t i = 0; i < sizeof(WRONG) / sizeof(WRONG[0]); i++) {
        struct config *c = config_new();
        struct report r = {0};

        set(c, WRONG[i][0], WRONG[i][1], CONFIG_SOURCE_FILE);
        assert_int_equal(config_check(c, &r), E_INVAL);
        assert_string_equal(r.text, WRONG[i][2]);
        config_free(c);
    }
}

static void what_is_not_secured_may_be_called_anything(void **state)
{
    struct config *c = config_new();
    struct report r = {0};

    set(c, "listeners", "INSIDE://:1,SSL://:2", CONFIG_SOURCE_FILE);
    set(c, "listener.security.protocol.map", "SSL:PLAINTEXT,OUTSIDE:SSL", CONFIG_SOURCE_FILE);
    assert_int_equal(config_check(c, &r), E_OK);
    config_free(c);
}

static void a_listener_may_have_its_own_value(void **state)
{
    struct report r = {0};
    struct config *c = config_new();
    struct config *copy;

    set(c, "ssl.keystore.location", "/all", CONFIG_SOURCE_FILE);
    set(c, "listener.name.out.side.ssl.keystore.location", "/own", CONFIG_SOURCE_FILE);
    set(c, "listener.name.OUT.SIDE.ssl.client.auth", "required", CONFIG_SOURCE_FILE);
    assert_string_equal(config_text_at(c, "Out.Side", CONFIG_SSL_KEYSTORE_LOCATION), "/own");
    assert_string_equal(config_text_at(c, "INSIDE", CONFIG_SSL_KEYSTORE_LOCATION), "/all");
    assert_int_equal(config_choice_at(c, "OUT.SIDE", CONFIG_SSL_CLIENT_AUTH),
                     CONFIG_CLIENT_AUTH_REQUIRED);
    assert_int_equal(config_choice_at(c, "INSIDE", CONFIG_SSL_CLIENT_AUTH),
                     CONFIG_CLIENT_AUTH_NONE);
    set(c, "listener.name.out.side.ssl.keystore.location", "/argument", CONFIG_SOURCE_ARGUMENT);
    assert_int_equal(config_copy(c, &copy), E_OK);
    config_unset(c, text("listener.name.out.side.ssl.keystore.location"), CONFIG_SOURCE_ARGUMENT);
    assert_string_equal(config_text_at(c, "out.side", CONFIG_SSL_KEYSTORE_LOCATION), "/own");
    assert_string_equal(config_text_at(copy, "out.side", CONFIG_SSL_KEYSTORE_LOCATION),
                        "/argument");
    assert_int_equal(config_set(c, text("listener.name.a.ssl.client.auth"), text("perhaps"),
                                CONFIG_SOURCE_FILE, &r),
                     E_INVAL);
    assert_string_equal(r.text, "setting listener.name.a.ssl.client.auth: value perhaps is not one "
                                "of none, requested, required");
    assert_string_equal(config_warning(c, CONFIG_TUNES), "");
    config_free(copy);
    config_free(c);
}

static void a_copy_has_the_same_values_and_its_own(void **state)
{
    struct config *c = config_new();
    struct config *copy;

    assert_int_equal(
        config_set(c, text("log.retention.hours"), text("1"), CONFIG_SOURCE_FILE, NULL), E_OK);
    assert_int_equal(config_set(c, text("shards"), text("3"), CONFIG_SOURCE_ARGUMENT, NULL), E_OK);
    assert_int_equal(config_copy(c, &copy), E_OK);
    assert_int_equal(
        config_set(c, text("message.max.bytes"), text("9"), CONFIG_SOURCE_DYNAMIC, NULL), E_OK);
    config_unset(c, text("shards"), CONFIG_SOURCE_ARGUMENT);
    assert_int_equal(config_i64(copy, CONFIG_LOG_RETENTION_MS), 3600000);
    assert_int_equal(config_i64(copy, CONFIG_SHARDS), 3);
    assert_int_equal(config_source(copy, CONFIG_SHARDS), CONFIG_SOURCE_ARGUMENT);
    assert_int_equal(config_i64(copy, CONFIG_MESSAGE_MAX_BYTES), 1048588);
    config_free(c);
    assert_string_equal(config_text(copy, CONFIG_LOG_RETENTION_MS), "3600000");
    config_free(copy);
}

/* Names are unique within their scope, documented in one line, and defaults fit. */
static void the_table_is_sound(void **state)
{
    for (enum config_id id = 0; id < CONFIG_COUNT; id++) {
        struct config_entry e = config_entry(id);
        enum config_scope scope = e.scope & ~(unsigned)(CONFIG_DYNAMIC | CONFIG_LISTENER);

        assert_int_equal(e.id, id);
        assert_int_equal(config_find(text(e.name), scope), id);
        if (strncmp(e.name, "sasl.", 5) != 0) /* the rest of that family is unused */
            assert_null(config_unused_find(text(e.name), scope));
        assert_true(strlen(e.documentation) > 10);
        assert_null(strchr(e.documentation, '\n'));
        assert_null(strchr(e.documentation, '|'));
        assert_true(e.min <= e.max);
        assert_true(e.type != CONFIG_ENUM || e.choices != NULL);
        assert_int_equal(scope, id >= CONFIG_CLIENTS_FIRST ? CONFIG_CLIENTS
                                : id >= CONFIG_GROUP_FIRST ? CONFIG_GROUP
                                : id >= CONFIG_TOPIC_FIRST ? CONFIG_TOPIC
                                                           : CONFIG_BROKER);
    }
}

TESTS(test_config, cmocka_unit_test(defaults_are_valid),
      cmocka_unit_test(precedence_ignores_the_order_of_calls),
      cmocka_unit_test(names_are_known_unused_or_refused),
      cmocka_unit_test(promises_and_obsolete_names_are_told_apart),
      cmocka_unit_test(files_may_give_units), cmocka_unit_test(clients_set_what_may_change),
      cmocka_unit_test(values_out_of_range_are_refused), cmocka_unit_test(every_setting_has_bounds),
      cmocka_unit_test(the_largest_number_is_taken),
      cmocka_unit_test(a_listener_may_have_its_own_value),
      cmocka_unit_test(a_copy_has_the_same_values_and_its_own),
      cmocka_unit_test(stand_ins_count_until_the_real_one_is_set),
      cmocka_unit_test(a_session_outlasts_its_heartbeats),
      cmocka_unit_test(the_environment_and_the_command_line),
      cmocka_unit_test(only_dynamic_settings_change_in_the_cluster),
      cmocka_unit_test(contradictions_are_found),
      cmocka_unit_test(listeners_directories_and_roles_make_sense),
      cmocka_unit_test(what_is_not_secured_may_be_called_anything),
      cmocka_unit_test(the_table_is_sound));
