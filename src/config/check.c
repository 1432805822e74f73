#include <string.h>

#include "config/config.h"
#include "config/listener.h"
#include "config/login.h"

/* What settings have to be together, once each has a value that it may have. */

static enum err check_order(const struct config *c, enum config_id small, enum config_id large,
                            struct report *report)
{
    if (config_i64(c, small) <= config_i64(c, large))
        return E_OK;
    report_set(report, "setting %s (%s) is more than %s (%s)", config_entry(small).name,
               config_text(c, small), config_entry(large).name, config_text(c, large));
    return E_INVAL;
}

/* Why clients could not connect there; NULL: they might. An empty host is left to the broker. */
static const char *host_fault(const char *host)
{
    if (host[0] != '\0' && config_host_is_any(host))
        return "is no address that clients can connect to: name this machine as they see it";
    return NULL;
}

/* Every advertised name has a listener. */
static enum err check_advertised(const struct config *c, struct report *report)
{
    struct config_listener bound[CONFIG_LISTENERS_MAX];
    struct config_listener told[CONFIG_LISTENERS_MAX];
    size_t bound_count = 0;
    size_t told_count = 0;
    enum err e =
        config_listeners_parse(config_text(c, CONFIG_LISTENERS), bound, &bound_count, report);

    if (e == E_OK)
        e = config_listeners_parse(config_text(c, CONFIG_ADVERTISED_LISTENERS), told, &told_count,
                                   report);
    for (size_t i = 0; i < told_count && e == E_OK; i++) {
        const char *fault;
        size_t j = 0;

        while (j < bound_count && strcmp(told[i].name, bound[j].name) != 0)
            j++;
        fault = host_fault(told[i].host);
        if (j == bound_count)
            fault = "has no listener of that name";
        if (fault != NULL) {
            report_set(report, "setting advertised.listeners: %s://%s:%u %s", told[i].name,
                       told[i].host, (unsigned)told[i].port, fault);
            e = E_INVAL;
        }
    }
    return e;
}

/* Clients must have somewhere to connect, unless nothing here is for them. */
static enum err check_listeners(const struct config *c, struct report *report)
{
    const char *for_nodes = config_text(c, CONFIG_CONTROLLER_LISTENERS);
    struct config_listener at[CONFIG_LISTENERS_MAX];
    size_t count = 0;
    bool is_broker = (config_choice(c, CONFIG_PROCESS_ROLES) & CONFIG_ROLE_BROKER) != 0;
    bool has_clients = false;
    enum err e = config_listeners_parse(config_text(c, CONFIG_LISTENERS), at, &count, report);

    for (size_t i = 0; i < count && e == E_OK; i++)
        has_clients = has_clients || !config_list_has(for_nodes, slice_of_text(at[i].name));
    if (e == E_OK && has_clients != is_broker) {
        report_set(report,
                   is_broker ? "setting listeners: there is none that clients can connect to"
                             : "setting listeners: with process.roles=controller this node serves "
                               "no clients, so only names of controller.listener.names fit");
        e = E_INVAL;
    }
    return e;
}

/* Brokers must have somewhere to connect among themselves. */
static enum err check_between(const struct config *c, struct report *report)
{
    struct config_listener at[CONFIG_LISTENERS_MAX];
    const char *wanted = config_text(c, CONFIG_INTER_BROKER_PROTOCOL);
    size_t count = 0;
    enum err e = config_listeners_parse(config_text(c, CONFIG_LISTENERS), at, &count, report);

    if (e != E_OK || wanted == NULL || config_text(c, CONFIG_INTER_BROKER_LISTENER) != NULL ||
        (config_choice(c, CONFIG_PROCESS_ROLES) & CONFIG_ROLE_BROKER) == 0)
        return e;
    for (size_t i = 0; i < count; i++) {
        if (config_listener_protocol(c, at[i].name) ==
            (enum config_protocol)config_choice(c, CONFIG_INTER_BROKER_PROTOCOL))
            return E_OK;
    }
    report_set(report, "setting security.inter.broker.protocol: no listener speaks %s", wanted);
    return E_INVAL;
}

/* Does this node connect to that listener of other nodes? `is_first`: in `listeners`. */
static bool is_for_nodes(const struct config *c, const char *name, bool is_first)
{
    const char *between = config_text(c, CONFIG_INTER_BROKER_LISTENER);

    if (strchr(config_text(c, CONFIG_QUORUM_VOTERS), ',') == NULL &&
        (config_choice(c, CONFIG_PROCESS_ROLES) & CONFIG_ROLE_CONTROLLER) != 0)
        return false; /* it may be alone; if not, the event node_login_failed says what is missing
                       */
    if (config_list_has(config_text(c, CONFIG_CONTROLLER_LISTENERS), slice_of_text(name)))
        return true;
    if (between != NULL && between[0] != '\0')
        return strcmp(between, name) == 0;
    return is_first && config_text(c, CONFIG_INTER_BROKER_PROTOCOL) == NULL;
}

/* Each listener of the setting `id` speaks something, and what it needs for that is there. */
static enum err check_door(const struct config *c, enum config_id id, struct report *report)
{
    struct config_listener at[CONFIG_LISTENERS_MAX];
    size_t count = 0;
    enum err e = config_listeners_parse(config_text(c, id), at, &count, report);

    for (size_t i = 0; i < count && e == E_OK; i++) {
        const char *name = at[i].name;
        enum config_protocol protocol = config_listener_protocol(c, name);

        if (protocol == CONFIG_PROTOCOL_COUNT) {
            report_set(report,
                       "setting %s: %s://%s:%u has a protocol in listener.security.protocol.map "
                       "that is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL",
                       config_entry(id).name, name, at[i].host, (unsigned)at[i].port);
            e = E_INVAL;
        } else if (config_protocol_has_login(protocol)) {
            e = config_login_check(c, name, id == CONFIG_LISTENERS && is_for_nodes(c, name, i == 0),
                                   report);
        }
    }
    return e;
}

static enum err check_protocols(const struct config *c, struct report *report)
{
    enum err e = check_door(c, CONFIG_LISTENERS, report);

    if (e == E_OK)
        e = check_door(c, CONFIG_HTTP_LISTENERS, report);
    return e == E_OK ? check_door(c, CONFIG_GRPC_LISTENERS, report) : e;
}

static enum err check_log_dirs(const struct config *c, struct report *report)
{
    const char *list = config_text(c, CONFIG_LOG_DIRS);
    struct slice dir, other;
    int count = 0;

    for (size_t pos = 0; config_list_next(list, &pos, &dir); count++) {
        for (size_t rest = pos; config_list_next(list, &rest, &other);) {
            if (!slice_equal(dir, other))
                continue;
            report_set(report, "setting log.dirs: %.*s stands there twice", (int)dir.size,
                       (const char *)dir.at);
            return E_INVAL;
        }
    }
    if (count <= CONFIG_LOG_DIRS_MAX && (count > 0 || list == NULL || list[0] == '\0'))
        return E_OK;
    report_set(report, "setting log.dirs: %d directories, not 1 to %d", count, CONFIG_LOG_DIRS_MAX);
    return E_INVAL;
}

/* It is written into meta.properties as it is. */
static enum err check_cluster_id(const struct config *c, struct report *report)
{
    static const char BASE64[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    const char *id = config_text(c, CONFIG_CLUSTER_ID);

    while (*id != '\0' && strchr(BASE64, *id) != NULL)
        id++;
    if (*id == '\0')
        return E_OK;
    report_set(report, "setting cluster.id: only letters, digits, - and _ may be in it; are there "
                       "quotes around it?");
    return E_INVAL;
}

/* Who is not all by itself needs others. */
static enum err check_roles(const struct config *c, struct report *report)
{
    int64_t roles = (int64_t)config_choice(c, CONFIG_PROCESS_ROLES);

    if ((roles & CONFIG_ROLE_BROKER) == 0 && config_i64(c, CONFIG_NODE_ID) < 0) {
        report_set(report, "setting process.roles: a controller alone needs a node.id");
        return E_INVAL;
    }
    if ((roles & CONFIG_ROLE_CONTROLLER) == 0 && config_text(c, CONFIG_QUORUM_VOTERS)[0] == '\0' &&
        config_text(c, CONFIG_QUORUM_BOOTSTRAP)[0] == '\0') {
        report_set(report,
                   "setting process.roles: a broker alone has to be told where a controller "
                   "is: controller.quorum.bootstrap.servers");
        return E_INVAL;
    }
    return E_OK;
}

enum err config_check(const struct config *c, struct report *report)
{
    static const enum config_id ORDERED[][2] = {
        {CONFIG_DISK_WARN_PERCENT, CONFIG_DISK_THROTTLE_PERCENT},
        {CONFIG_BROKER_HEARTBEAT_MS, CONFIG_BROKER_SESSION_MS},
        {CONFIG_LOG_MIN_COMPACTION_LAG_MS, CONFIG_LOG_MAX_COMPACTION_LAG_MS},
        {CONFIG_GROUP_MIN_SESSION_MS, CONFIG_GROUP_MAX_SESSION_MS},
        {CONFIG_GROUP_CONSUMER_MIN_SESSION_MS, CONFIG_GROUP_CONSUMER_SESSION_MS},
        {CONFIG_GROUP_CONSUMER_SESSION_MS, CONFIG_GROUP_CONSUMER_MAX_SESSION_MS},
        {CONFIG_GROUP_CONSUMER_MIN_HEARTBEAT_MS, CONFIG_GROUP_CONSUMER_HEARTBEAT_MS},
        {CONFIG_GROUP_CONSUMER_HEARTBEAT_MS, CONFIG_GROUP_CONSUMER_MAX_HEARTBEAT_MS},
        {CONFIG_GROUP_CONSUMER_HEARTBEAT_MS, CONFIG_GROUP_CONSUMER_SESSION_MS},
    };
    static enum err (*const CHECKS[])(const struct config *c, struct report *report) = {
        check_protocols, check_listeners, check_between,   check_advertised,
        check_log_dirs,  check_roles,     check_cluster_id};

    for (size_t i = 0; i < sizeof(ORDERED) / sizeof(ORDERED[0]); i++) {
        enum err e = check_order(c, ORDERED[i][0], ORDERED[i][1], report);

        if (e != E_OK)
            return e;
    }
    for (size_t i = 0; i < sizeof(CHECKS) / sizeof(CHECKS[0]); i++) {
        enum err e = CHECKS[i](c, report);

        if (e != E_OK)
            return e;
    }
    return E_OK;
}
