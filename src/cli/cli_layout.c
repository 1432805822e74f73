#include "cli/cli_layout.h"

#include <string.h>

#include "base/parse.h"
#include "cli/cli_cluster.h"
#include "cli/cli_names.h"
#include "cli/cli_quorum.h"
#include "config/config.h"
#include "config/listener.h"
#include "wire/describe_cluster.h"
#include "wire/describe_configs.h"
#include "wire/describe_quorum.h"
#include "wire/describe_user_scram_credentials.h"

enum {
    PORT_DEFAULT = 9092,
    CONTROLLER_OFFSET = 1,
    NODES_OFFSET = 2,
    GRPC_OFFSET = 3,
    BESIDE_OPEN_OFFSET = 4,
    HTTP_OFFSET = 552, /* 9644 */
    VOTERS_MAX = 5,    /* further nodes only follow the metadata */
    RESOURCE_BROKER = 4,
};

#define CLIENTS      "SASL_SSL"
#define NODES        "NODES"
#define TEXT(l, ...) cli_pairs_text(&(l)->kept, __VA_ARGS__)

void cli_layout_init(struct cli_layout *l)
{
    cli_pairs_init(&l->kept);
    l->controller_name = "CONTROLLER";
    l->count = l->old_count = 0;
}

void cli_layout_release(struct cli_layout *l)
{
    if (l != NULL)
        cli_pairs_release(&l->kept);
}

/* ---- lists and addresses as text ---- */

static const char *join(struct cli_layout *l, const char *list, const char *more)
{
    return TEXT(l, "%s%s%s", list, list[0] != 0 && more[0] != 0 ? "," : "", more);
}

static const char *address_of(struct cli_layout *l, const char *host, int port)
{
    return strchr(host, ':') != NULL ? TEXT(l, "[%s]:%d", host, port)
                                     : TEXT(l, "%s:%d", host, port);
}

static const char *item_of(struct cli_layout *l, const char *name, const char *host, int port)
{
    return TEXT(l, "%s://%s", name, address_of(l, host, port));
}

/* The address that a host is known by is often none of the machine's own: bind to all. */
static const char *bound_host(const char *host)
{
    return config_host_is_loopback(host) ? host : "";
}

static void listener_add(struct cli_layout *l, struct cli_node *node, const char *name,
                         const char *host, int port)
{
    node->secure.bound = join(l, node->secure.bound, item_of(l, name, bound_host(host), port));
    node->secure.advertised = join(l, node->secure.advertised, item_of(l, name, host, port));
}

static void host_add(struct cli_layout *l, struct cli_node *node, const char *host)
{
    const char *const names[] = {host, "localhost", "127.0.0.1", "::1"};
    size_t count = config_host_is_loopback(host) ? sizeof(names) / sizeof(names[0]) : 1;

    for (size_t i = 0; i < count; i++) {
        if (!config_list_has(node->hosts, slice_of_text(names[i])))
            node->hosts = join(l, node->hosts, names[i]);
    }
}

/* ---- nodes ---- */

static struct cli_node *node_find(struct cli_layout *l, int64_t id)
{
    for (size_t i = 0; i < l->count; i++) {
        if (l->nodes[i].id == id)
            return &l->nodes[i];
    }
    return NULL;
}

/* NULL: there are too many. */
static struct cli_node *node_add(struct cli_layout *l, int64_t id, struct report *report)
{
    if (l->count == CLI_LAYOUT_NODES_MAX) {
        report_set(report, "more than %d nodes", CLI_LAYOUT_NODES_MAX);
        return NULL;
    }
    l->nodes[l->count] = (struct cli_node){(int32_t)id, "", "", "", {"", ""}, {"", ""}, "", "", ""};
    return &l->nodes[l->count++];
}

static bool id_parse(struct slice text, int64_t *id_out)
{
    return parse_i64(text, id_out) == E_OK && *id_out >= 0 && *id_out < INT32_MAX;
}

static const char *kept_get(struct cli_layout *l, int64_t id, const char *what)
{
    const char *value = cli_pairs_get(&l->kept, TEXT(l, "%d.%s", (int)id, what));

    return value == NULL ? "" : value;
}

enum err cli_layout_recall(struct cli_layout *l, struct report *report)
{
    const char *name = cli_pairs_get(&l->kept, "controller.listener");
    const struct cli_pair *pair;

    for (size_t i = 0; (pair = cli_pairs_at(&l->kept, i)) != NULL; i++) {
        const char *dot = strchr(pair->name, '.');
        struct cli_node *node;
        int64_t id;

        if (dot == NULL || strcmp(dot, ".hosts") != 0 ||
            !id_parse(slice_of(pair->name, (size_t)(dot - pair->name)), &id))
            continue;
        node = node_add(l, id, report);
        if (node == NULL)
            return E_CORRUPT;
        node->hosts = pair->value;
        node->clients_at = kept_get(l, id, "clients");
        node->controller_at = kept_get(l, id, "controller");
    }
    l->old_count = l->count;
    if (name == NULL || l->count == 0) {
        report_set(report, "it is not as `dlog secure` wrote it: restore it from a copy");
        return E_CORRUPT;
    }
    l->controller_name = name;
    return E_OK;
}

void cli_layout_keep(struct cli_layout *l)
{
    cli_pairs_set(&l->kept, "controller.listener", l->controller_name);
    for (const struct cli_node *node = l->nodes; node < l->nodes + l->count; node++) {
        cli_pairs_set(&l->kept, TEXT(l, "%d.hosts", (int)node->id), node->hosts);
        cli_pairs_set(&l->kept, TEXT(l, "%d.clients", (int)node->id), node->clients_at);
        cli_pairs_set(&l->kept, TEXT(l, "%d.controller", (int)node->id), node->controller_at);
    }
}

const char *cli_layout_bootstrap(struct cli_layout *l)
{
    const char *list = "";

    for (size_t i = 0; i < l->count; i++)
        list = join(l, list, l->nodes[i].clients_at);
    return list;
}

bool cli_layout_is_local(const struct cli_layout *l)
{
    for (size_t i = 0; i < l->count; i++) {
        if (!config_list_has(l->nodes[i].hosts, slice_of_text("localhost")))
            return false;
    }
    return true;
}

/* ---- a new node ---- */

static enum err word_parse(struct cli_layout *l, const char *word, int64_t *id,
                           struct config_listener *at, struct report *report)
{
    const char *equals = strchr(word, '=');
    const char *address = equals == NULL ? word : equals + 1;
    const char *last = strrchr(address, ':');

    if (last == NULL || strchr(last, ']') != NULL)
        address = TEXT(l, "%s:%d", address, PORT_DEFAULT);
    if ((equals == NULL || id_parse(slice_of(word, (size_t)(equals - word)), id)) &&
        config_listener_parse(slice_of_text(address), at, NULL) == E_OK && at->name[0] == 0 &&
        !config_host_is_any(at->host) && at->port > 0 && at->port <= UINT16_MAX - HTTP_OFFSET)
        return E_OK;
    report_set(report,
               "'%s' is not [ID=]HOST[:PORT], with the name by which clients reach the node "
               "and a port up to %d",
               word, UINT16_MAX - HTTP_OFFSET);
    return E_INVAL;
}

/* Do the two need one of the same ports on one machine? */
static bool is_in_the_way(const struct cli_node *node, const struct config_listener *at)
{
    struct config_listener other;

    return config_list_has(node->hosts, slice_of_text(at->host)) &&
           config_listener_parse(slice_of_text(node->clients_at), &other, NULL) == E_OK &&
           other.port <= at->port + GRPC_OFFSET && at->port <= other.port + GRPC_OFFSET;
}

enum err cli_layout_add(struct cli_layout *l, const char *word, struct report *report)
{
    struct config_listener at;
    struct cli_node *node;
    int64_t id = 1;
    enum err e;

    for (size_t i = 0; i < l->count; i++)
        id = l->nodes[i].id < id ? id : l->nodes[i].id + 1;
    e = word_parse(l, word, &id, &at, report);
    for (node = l->nodes; e == E_OK && node < l->nodes + l->count; node++) {
        if (node->id != id && !is_in_the_way(node, &at))
            continue;
        report_set(report,
                   "%s: node %d is at %s already, and nothing was changed; another node "
                   "needs another id and four ports of its own, and --renew makes new certificates",
                   word, (int)node->id,
                   node->clients_at[0] != 0 ? node->clients_at : node->controller_at);
        e = E_EXISTS;
    }
    node = e == E_OK ? node_add(l, id, report) : NULL;
    if (node == NULL)
        return e == E_OK ? E_INVAL : e;
    host_add(l, node, at.host);
    node->clients_at = address_of(l, at.host, at.port);
    node->controller_at = address_of(l, at.host, at.port + CONTROLLER_OFFSET);
    listener_add(l, node, CLIENTS, at.host, at.port);
    listener_add(l, node, l->controller_name, at.host, at.port + CONTROLLER_OFFSET);
    listener_add(l, node, NODES, at.host, at.port + NODES_OFFSET);
    node->grpc = item_of(l, CLIENTS, bound_host(at.host), at.port + GRPC_OFFSET);
    node->http = item_of(l, CLIENTS, bound_host(at.host), at.port + HTTP_OFFSET);
    return E_OK;
}

/* ---- nodes that run ---- */

static enum err settings_ask(struct cli_layout *l, struct cli_link *link, int32_t id,
                             struct config *config, struct report *report)
{
    static const enum config_id WANTED[] = {
        CONFIG_LISTENERS,          CONFIG_ADVERTISED_LISTENERS,  CONFIG_CONTROLLER_LISTENERS,
        CONFIG_LISTENER_PROTOCOLS, CONFIG_INTER_BROKER_LISTENER, CONFIG_AUTHORIZER,
        CONFIG_HTTP_LISTENERS,     CONFIG_GRPC_LISTENERS};
    struct slice names[sizeof(WANTED) / sizeof(WANTED[0])];
    struct wire_describe_configs_request_describe_configs_resource one = {
        .resource_type = RESOURCE_BROKER,
        .resource_name = slice_of_text(TEXT(l, "%d", (int)id)),
        .configuration_keys = names,
        .configuration_keys_count = sizeof(names) / sizeof(names[0]),
    };
    struct wire_describe_configs_request in = {.resources = &one, .resources_count = 1};
    struct wire_describe_configs_response out;
    enum err e;

    for (int32_t i = 0; i < one.configuration_keys_count; i++)
        names[i] = slice_of_text(config_entry(WANTED[i]).name);
    e = CLI_LINK_CALL(link, describe_configs, DESCRIBE_CONFIGS, &in, &out, report);
    if (e != E_OK || out.results_count != 1)
        return e != E_OK ? e : cli_link_broken(link, report);
    e = cli_link_error(out.results[0].error_code, out.results[0].error_message, "read the settings",
                       report);
    for (int32_t i = 0; e == E_OK && i < out.results[0].configs_count; i++) {
        if (out.results[0].configs[i].value.at != NULL)
            e = config_set(config, out.results[0].configs[i].name, out.results[0].configs[i].value,
                           CONFIG_SOURCE_ARGUMENT, report);
    }
    return e;
}

/*
 * Nodes that have not taken step 1 copy from the first listener that another node advertises. So
 * the open ones are advertised by name, ahead of the new ones.
 */
static void advertise(struct cli_layout *l, struct cli_node *node, const struct config_listener *at)
{
    const char *host = config_host_is_any(at->host)
                           ? TEXT(l, "%.*s", (int)strcspn(node->hosts, ","), node->hosts)
                           : at->host;

    if (strstr(TEXT(l, ",%s", node->open.advertised), TEXT(l, ",%s://", at->name)) == NULL)
        node->open.advertised =
            join(l, node->open.advertised, item_of(l, at->name, host, at->port));
}

/* Sorts the items of one setting into those that stay, and those that go or get logins. */
static enum err listeners_take(struct cli_layout *l, struct cli_node *node,
                               const struct config *config, enum config_id id,
                               struct report *report)
{
    struct config_listener all[CONFIG_LISTENERS_MAX];
    size_t count = 0;
    enum err e = config_listeners_parse(config_text(config, id), all, &count, report);

    for (const struct config_listener *at = all; e == E_OK && at < all + count; at++) {
        bool stays = strcmp(at->name, l->controller_name) == 0;
        struct cli_listeners *both = stays ? &node->secure : &node->open;
        const char **list = id == CONFIG_LISTENERS ? &both->bound : &both->advertised;
        const char *name = at->name;

        if (config_listener_protocol(config, name) != CONFIG_PLAINTEXT ||
            strcmp(name, NODES) == 0 || config_text(config, CONFIG_AUTHORIZER)[0] != 0) {
            report_set(report, "it has TLS, logins or access rights already; --running starts from "
                               "an open cluster, and docs/security.md has the single settings");
            return E_UNSUPPORTED;
        }
        if (id == CONFIG_HTTP_LISTENERS || id == CONFIG_GRPC_LISTENERS) {
            list = id == CONFIG_HTTP_LISTENERS ? &node->http : &node->grpc;
            name = CLIENTS;
        } else if (!stays && node->open_name[0] == 0) {
            node->open_name = TEXT(l, "%s", name);
        }
        *list = join(l, *list, item_of(l, name, at->host, at->port));
        if (list == &node->open.bound)
            advertise(l, node, at);
    }
    return e;
}

static enum err settings_take(struct cli_layout *l, struct cli_node *node,
                              const struct config *config, struct report *report)
{
    static const enum config_id LISTS[] = {CONFIG_ADVERTISED_LISTENERS, CONFIG_LISTENERS,
                                           CONFIG_HTTP_LISTENERS, CONFIG_GRPC_LISTENERS};
    const char *between = config_text(config, CONFIG_INTER_BROKER_LISTENER);
    struct slice name;
    enum err e = E_OK;

    if (config_list_next(config_text(config, CONFIG_CONTROLLER_LISTENERS), &(size_t){0}, &name))
        l->controller_name = TEXT(l, "%.*s", (int)name.size, (const char *)name.at);
    if (between != NULL)
        node->open_name = TEXT(l, "%s", between);
    for (size_t i = 0; e == E_OK && i < sizeof(LISTS) / sizeof(LISTS[0]); i++)
        e = listeners_take(l, node, config, LISTS[i], report);
    return e;
}

static enum err broker_take(struct cli_layout *l, const struct cli *cli,
                            const struct wire_describe_cluster_response_describe_cluster_broker *b,
                            struct report *report)
{
    const char *host = TEXT(l, "%.*s", (int)b->host.size, (const char *)b->host.at);
    struct cli_node *node = node_add(l, b->broker_id, report);
    struct config *config = config_new();
    struct cli_link *link = NULL;
    enum err e = node == NULL || config == NULL ? E_TOO_BIG : E_OK;

    if (e == E_OK) {
        host_add(l, node, host);
        e = cli_link_open_at(cli, b->host, b->port, &link, report);
    }
    if (e == E_OK)
        e = settings_ask(l, link, b->broker_id, config, report);
    if (e == E_OK)
        e = settings_take(l, node, config, report);
    cli_link_close(link);
    config_free(config);
    if (e != E_OK) {
        report_prefix(report, "node %d", (int)b->broker_id);
        return e;
    }
    node->clients_at = address_of(l, host, b->port + BESIDE_OPEN_OFFSET);
    listener_add(l, node, CLIENTS, host, b->port + BESIDE_OPEN_OFFSET);
    listener_add(l, node, NODES, host, b->port + NODES_OFFSET);
    return E_OK;
}

static enum err voter_take(struct cli_layout *l, const struct wire_describe_quorum_response_node *v,
                           struct report *report)
{
    struct cli_node *node = node_find(l, v->node_id);
    const char *host;

    if (v->listeners_count == 0 || v->listeners[0].port == 0)
        return E_OK; /* a lone node that no other could reach */
    if (node == NULL)
        node = node_add(l, v->node_id, report);
    if (node == NULL)
        return E_TOO_BIG;
    host = TEXT(l, "%.*s", (int)v->listeners[0].host.size, (const char *)v->listeners[0].host.at);
    host_add(l, node, host);
    node->controller_at = address_of(l, host, v->listeners[0].port);
    return E_OK;
}

/* A node that cannot bind a port would stop the change half way. */
static enum err ports_check(struct cli_layout *l, struct report *report)
{
    for (const struct cli_node *node = l->nodes; node < l->nodes + l->count; node++) {
        struct config_listener all[CONFIG_LISTENERS_MAX];
        size_t count = 0;
        enum err e = config_listeners_parse(node->secure.advertised, all, &count, report);

        for (const struct config_listener *at = all; e == E_OK && at < all + count; at++) {
            if (strcmp(at->name, l->controller_name) == 0 ||
                !cli_link_reaches(slice_of_text(at->host), at->port))
                continue;
            report_set(report,
                       "node %d needs %s for its listener %s, and something listens there: "
                       "move that to another port first",
                       (int)node->id, address_of(l, at->host, at->port), at->name);
            e = E_BUSY;
        }
        if (e != E_OK)
            return e;
    }
    return E_OK;
}

/* sasl.first.users adds nobody to a cluster that has a user. */
static enum err users_check(struct cli_link *link, struct report *report)
{
    struct wire_describe_user_scram_credentials_response users;
    enum err e = cli_names_ask_users(link, &users, report);

    if (e != E_OK || users.results_count == 0)
        return e;
    report_set(report, "the cluster has users already, so it would not add the administrator: "
                       "remove those of `dlog user list`, and add them again after step 1");
    return E_EXISTS;
}

enum err cli_layout_ask(struct cli_layout *l, const struct cli *cli, struct report *report)
{
    struct wire_describe_cluster_response cluster = {0};
    struct cli_link *link = NULL;
    struct diagnosis_quorum quorum;
    enum err e = cli_link_open(cli, &link, report);

    if (e == E_OK)
        e = cli_cluster_describe(link, &cluster, report);
    for (int32_t i = 0; e == E_OK && i < cluster.brokers_count; i++)
        e = broker_take(l, cli, &cluster.brokers[i], report);
    if (e == E_OK)
        e = users_check(link, report);
    if (e == E_OK)
        e = cli_quorum_ask(link, &quorum, report);
    for (int32_t i = 0; e == E_OK && i < quorum.answer->nodes_count; i++)
        e = voter_take(l, &quorum.answer->nodes[i], report);
    cli_link_close(link);
    return e == E_OK ? ports_check(l, report) : e;
}

/* ---- settings ---- */

/* The first nodes of a new cluster are its voters; all others join. */
static void quorum_set(struct cli_layout *l, const struct cli_node *node, struct cli_pairs *out)
{
    size_t known = l->old_count > 0 ? l->old_count : l->count < VOTERS_MAX ? l->count : VOTERS_MAX;
    bool is_voter = l->old_count == 0 && node < l->nodes + known;
    const char *list = "";

    for (const struct cli_node *other = l->nodes; other < l->nodes + known; other++)
        list = join(l, list,
                    is_voter ? TEXT(l, "%d@%s", (int)other->id, other->controller_at)
                             : other->controller_at);
    cli_pairs_set(out, "node.id", TEXT(l, "%d", (int)node->id));
    if (l->count > 1)
        cli_pairs_set(out,
                      is_voter ? "controller.quorum.voters" : "controller.quorum.bootstrap.servers",
                      list);
    cli_pairs_set(out, "controller.listener.names", l->controller_name);
}

static void listeners_set(struct cli_layout *l, const struct cli_node *node, enum cli_step step,
                          struct cli_pairs *out)
{
    bool is_open = step == CLI_STEP_OFFER || step == CLI_STEP_SWITCH;

    cli_pairs_set(out, "listeners", join(l, is_open ? node->open.bound : "", node->secure.bound));
    cli_pairs_set(out, "advertised.listeners",
                  join(l, is_open ? node->open.advertised : "", node->secure.advertised));
    cli_pairs_set(out, "inter.broker.listener.name",
                  step == CLI_STEP_OFFER ? node->open_name : NODES);
    if (is_open)
        return;
    cli_pairs_set(out, "http.listeners", node->http);
    cli_pairs_set(out, "grpc.listeners", node->grpc);
}

static const char *client_auth_of(struct cli_layout *l, const char *listener)
{
    char name[CONFIG_LISTENER_NAME_SIZE];

    slice_to_text(slice_of_text(listener), name, sizeof(name));
    for (char *at = name; *at != 0; at++)
        *at = (char)(*at >= 'A' && *at <= 'Z' ? *at - 'A' + 'a' : *at);
    return TEXT(l, "listener.name.%s.ssl.client.auth", name);
}

void cli_layout_settings(struct cli_layout *l, const struct cli_node *node,
                         const struct cli_node_settings *wanted, struct cli_pairs *out)
{
    static const char *const MODES[] = {[CLI_STEP_OFFER] = "allowed",
                                        [CLI_STEP_SWITCH] = "preferred",
                                        [CLI_STEP_CLOSE] = "required"};
    bool is_open = wanted->step == CLI_STEP_OFFER || wanted->step == CLI_STEP_SWITCH;

    if (wanted->step == CLI_STEP_NEW)
        quorum_set(l, node, out);
    if (node->clients_at[0] != 0)
        listeners_set(l, node, wanted->step, out);
    cli_pairs_set(out, "listener.security.protocol.map",
                  TEXT(l, "%s:SSL," NODES ":SSL," CLIENTS ":SASL_SSL", l->controller_name));
    cli_pairs_set(out, "controller.quorum.ssl.mode", MODES[wanted->step]);
    cli_pairs_set(out, "ssl.keystore.location", TEXT(l, "%s/node.pem", wanted->folder));
    cli_pairs_set(out, "ssl.truststore.location", TEXT(l, "%s/ca.pem", wanted->folder));
    cli_pairs_set(out, client_auth_of(l, l->controller_name), "required");
    cli_pairs_set(out, client_auth_of(l, NODES), "required");
    cli_pairs_set(out, "authorizer.class.name",
                  "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    cli_pairs_set(out, "super.users",
                  TEXT(l, "User:%s;User:CN=" CLI_LAYOUT_NODE_NAME "%s", wanted->admin,
                       is_open ? ";User:ANONYMOUS" : ""));
    cli_pairs_set(out, "sasl.first.users", wanted->first_users);
}
