#include "config/kafka_env.h"

#include <string.h>

#include "base/buf.h"
#include "config/config.h"
#include "config/listener.h"
#include "config/value.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum { NAME_SIZE_MAX = 256, FIRST_BROKER_ID_MAX = 1 };

/* How the variables begin that are no settings of a broker. */
static const char *const NO_SETTINGS[] = {
    "KAFKA_CLIENT_LISTENER_NAME=",
    "KAFKA_ENABLE_KRAFT=",
    "KAFKA_GC_LOG_OPTS=",
    "KAFKA_HEAP_OPTS=",
    "KAFKA_HOME=",
    "KAFKA_JMX_",
    "KAFKA_JVM_",
    "KAFKA_KRAFT_VERSION=",
    "KAFKA_LOG4J_",
    "KAFKA_OPTS=",
    "KAFKA_REST_",
    "KAFKA_SERVICE_", /* this and the next: Kubernetes, of a service named kafka */
    "KAFKA_PORT_",
    "KAFKA_SKIP_KRAFT_STORAGE_INIT=",
    "KAFKA_TOOLS_",
    "KAFKA_VERSION=",
};

static bool begins(const char *text, const char *front)
{
    return strncmp(text, front, strlen(front)) == 0;
}

static bool contains(struct slice text, const char *word)
{
    size_t size = strlen(word);

    for (size_t i = 0; i + size <= text.size; i++) {
        if (memcmp(text.at + i, word, size) == 0)
            return true;
    }
    return false;
}

bool config_sounds_protective(struct slice name)
{
    static const char *const WORDS[] = {"acl",  "auth",  "cert", "jaas", "password", "principal",
                                        "sasl", "secur", "ssl",  "tls",  "user"};

    for (size_t i = 0; i < COUNT(WORDS); i++) {
        if (contains(name, WORDS[i]))
            return true;
    }
    return false;
}

/* What follows the prefix of a variable, as the name of a setting; `room` has its size. */
static struct slice name_translate(struct slice from, uint8_t *room)
{
    static const uint8_t BY_UNDERSCORES[] = {0, '.', '_', '-'};
    size_t size = 0;

    for (size_t i = 0; i < from.size; size++) {
        size_t run = 0;

        while (i + run < from.size && from.at[i + run] == '_' && run < COUNT(BY_UNDERSCORES) - 1)
            run++;
        room[size] = run > 0 ? BY_UNDERSCORES[run] : from.at[i];
        if (room[size] >= 'A' && room[size] <= 'Z')
            room[size] += 'a' - 'A';
        i += run > 0 ? run : 1;
    }
    return slice_of(room, size);
}

static enum err setting_take(struct config *c, struct slice name, struct slice value,
                             struct report *report)
{
    struct report fault = {0};
    enum err e;

    if (slice_equal_text(name, "kraft.cluster.id"))
        name = slice_of_text("cluster.id");
    if (slice_equal_text(name, "principal.builder.class") && value.size > 0 &&
        !contains(value, "DefaultKafkaPrincipalBuilder")) {
        report_set(report, "setting principal.builder.class: dlogd has no Java classes, so access "
                           "rights would apply to other names: use ssl.principal.mapping.rules");
        return E_INVAL;
    }
    e = config_set(c, name, value, CONFIG_SOURCE_ENV, &fault);
    if (e == E_INVAL && value.size == 0)
        return E_OK; /* as compose writes a variable that is not set: NAME=${NAME} */
    if (e != E_OK)
        report_set(report, "%s", fault.text);
    return e;
}

/* `entry`, whose name is that of a setting from byte `skip` on. */
static enum err entry_take(struct config *c, const char *entry, size_t skip, struct report *report)
{
    const char *equals = strchr(entry, '=');
    uint8_t room[NAME_SIZE_MAX];
    char shown[CONFIG_SHOW_SIZE];
    size_t size = equals == NULL ? 0 : (size_t)(equals - entry);
    enum err e;

    if (size <= skip || size - skip > sizeof(room))
        return E_OK;
    e = setting_take(c, name_translate(slice_of(entry + skip, size - skip), room),
                     slice_of_text(equals + 1), report);
    if (e != E_OK) {
        config_show(slice_of(entry, size), shown);
        report_append(report, " (from environment %s)", shown);
    }
    return e;
}

static bool is_setting(const char *entry)
{
    for (size_t i = 0; i < COUNT(NO_SETTINGS); i++) {
        if (begins(entry, NO_SETTINGS[i]))
            return false;
    }
    return true;
}

/*
 * Brokers that would have met in ZooKeeper each become a cluster of their own, and clients would
 * see a part of their records. Only the id shows that there are several. Testcontainers runs its
 * ZooKeeper inside the container: then there is one.
 */
static enum err zookeeper_check(const struct config *c, char *const *envp, struct report *report)
{
    if (config_i64(c, CONFIG_NODE_ID) <= FIRST_BROKER_ID_MAX ||
        config_text(c, CONFIG_QUORUM_VOTERS)[0] != '\0' ||
        config_text(c, CONFIG_QUORUM_BOOTSTRAP)[0] != '\0')
        return E_OK;
    for (size_t i = 0; envp[i] != NULL; i++) {
        if ((!begins(envp[i], "KAFKA_ZOOKEEPER_CONNECT=") &&
             !begins(envp[i], "KAFKA_CFG_ZOOKEEPER_CONNECT=")) ||
            contains(slice_of_text(envp[i]), "=localhost:"))
            continue;
        report_set(report,
                   "broker %s would not find the others: dlogd does not use ZooKeeper. Give every "
                   "broker KAFKA_CONTROLLER_QUORUM_VOTERS, or, if this is the only one, remove "
                   "the variable for zookeeper.connect",
                   config_text(c, CONFIG_NODE_ID));
        return E_INVAL;
    }
    return E_OK;
}

enum err config_set_kafka_env(struct config *c, char *const *envp, struct report *report)
{
    static const char APACHE[] = "KAFKA_";
    static const char BITNAMI[] = "KAFKA_CFG_";
    enum err e = E_OK;

    config_tolerate_unknown(c);
    for (size_t i = 0; e == E_OK && envp[i] != NULL; i++) {
        if (begins(envp[i], "CLUSTER_ID="))
            e = entry_take(c, envp[i], 0, report);
        else if (begins(envp[i], APACHE) && !begins(envp[i], BITNAMI) && is_setting(envp[i]))
            e = entry_take(c, envp[i], strlen(APACHE), report);
    }
    for (size_t i = 0; e == E_OK && envp[i] != NULL; i++) {
        if (begins(envp[i], BITNAMI))
            e = entry_take(c, envp[i], strlen(BITNAMI), report);
    }
    return e == E_OK ? zookeeper_check(c, envp, report) : e;
}

/* ---- what is left unsaid ---- */

static enum err default_set(struct config *c, enum config_id id, struct slice value,
                            struct report *report)
{
    if (config_source(c, id) != CONFIG_SOURCE_DEFAULT)
        return E_OK;
    return config_set(c, slice_of_text(config_entry(id).name), value, CONFIG_SOURCE_ENV, report);
}

/*
 * Apache's and Confluent's images listen at the ports that their variable advertises. Bitnami's,
 * and Kafka itself, listen at 9092: there the advertised port may be one that 9092 is published as.
 */
static enum err listeners_derive(struct config *c, char *const *envp, struct report *report)
{
    static const char VARIABLE[] = "KAFKA_ADVERTISED_LISTENERS=";
    struct config_listener told[CONFIG_LISTENERS_MAX];
    size_t count = 0;
    struct buf text;
    enum err e = E_OK;

    for (size_t i = 0; e == E_OK && envp[i] != NULL; i++) {
        if (begins(envp[i], VARIABLE))
            e = config_listeners_parse(envp[i] + strlen(VARIABLE), told, &count, report);
    }
    buf_init(&text, CONFIG_VALUE_SIZE_MAX);
    for (size_t i = 0; e == E_OK && i < count; i++)
        e = buf_printf(&text, "%s%s://:%u", i == 0 ? "" : ",", told[i].name,
                       (unsigned)told[i].port);
    if (e == E_OK)
        e = default_set(c, CONFIG_LISTENERS,
                        count == 0 ? slice_of_text("PLAINTEXT://:9092") : buf_slice(&text), report);
    buf_release(&text);
    return e;
}

static bool is_mapped(const struct config *c, const char *name)
{
    size_t size = strlen(name);
    struct slice item;

    for (size_t pos = 0;
         config_list_next(config_text(c, CONFIG_LISTENER_PROTOCOLS), &pos, &item);) {
        if (item.size > size && item.at[size] == ':' &&
            config_is_word(slice_of(item.at, size), name))
            return true;
    }
    return false;
}

/* Kafka's rule: only a controller's listener needs no protocol, and only while all are plain. */
static enum err protocols_check(const struct config *c, struct report *report)
{
    const char *for_nodes = config_text(c, CONFIG_CONTROLLER_LISTENERS);
    struct config_listener at[CONFIG_LISTENERS_MAX];
    size_t count = 0;
    bool are_plain = true;
    enum err e = config_listeners_parse(config_text(c, CONFIG_LISTENERS), at, &count, report);

    for (size_t i = 0; e == E_OK && i < count; i++)
        are_plain = are_plain && config_listener_protocol(c, at[i].name) == CONFIG_PLAINTEXT;
    for (size_t i = 0; e == E_OK && i < count; i++) {
        const char *name = at[i].name;

        if (config_listener_protocol(c, name) != CONFIG_PLAINTEXT ||
            config_is_word(slice_of_text(name), "PLAINTEXT") || is_mapped(c, name) ||
            (are_plain && config_list_has(for_nodes, slice_of_text(name))))
            continue;
        report_set(report,
                   "setting listeners: nothing says what %s speaks: add %s:PLAINTEXT, or another "
                   "protocol, to listener.security.protocol.map",
                   name, name);
        e = E_INVAL;
    }
    return e;
}

enum err config_complete_as_kafka(struct config *c, char *const *envp, struct report *report)
{
    enum err e = listeners_derive(c, envp, report);

    if (e == E_OK)
        e = default_set(c, CONFIG_GRPC_LISTENERS, slice_of_text(""), report);
    return e == E_OK ? protocols_check(c, report) : e;
}
