#include "broker/reach_priv.h"

#include <string.h>

#include "base/mem.h"
#include "broker/broker_priv.h"
#include "client/client.h"
#include "tls/guard.h"
#include "trace/trace.h"
#include "wire/api_versions.h"
#include "wire/describe_cluster.h"

enum { REACH_MS = 5000 };

/* One address. */
struct broker_reach {
    struct broker *broker;
    struct list_node node;
    struct client *client;
    struct client_call call;
    struct wire_api_versions_request versions;
    struct wire_describe_cluster_request request;
};

static void reach_free(struct broker_reach *r)
{
    list_remove(&r->node);
    client_close(r->client);
    mem_free(r);
}

static void warn(const struct broker_reach *r, const char *text)
{
    const struct net_endpoint *at = client_endpoint(r->client);

    trace_event(r->broker->trace, TRACE_WARN, TRACE_BROKER, "advertised_unreachable",
                TRACE_FIELDS(trace_text("host", at->host), trace_i64("port", at->port),
                             trace_error(r->call.err), trace_text("text", text)));
}

static void on_answer(struct client_call *call)
{
    struct broker_reach *r = LIST_ENTRY(call, struct broker_reach, call);
    const struct wire_describe_cluster_response *answer = call->answer;

    if (call->err == E_CANCELLED)
        return; /* whoever closes the client frees it */
    if (call->err != E_OK)
        warn(r, "clients are told to connect there, and this machine cannot: see "
                "advertised.listeners");
    else if (call->key == WIRE_DESCRIBE_CLUSTER_KEY &&
             !slice_equal_text(answer->cluster_id, controller_cluster_id(r->broker->controller)))
        warn(r, "clients are told to connect there, and another cluster answers: see "
                "advertised.listeners");
    reach_free(r);
}

static bool is_same(const struct config_listener *a, const struct config_listener *b)
{
    return a->port == b->port && strcmp(a->host, b->host) == 0;
}

/* Is it worth a look? Not if we listen just there, or another address of the listener said it. */
static bool is_due(const struct broker *b, size_t index)
{
    const struct broker_listener *listener = &b->listeners[index];

    if (listener->is_door || !listener->is_advertised ||
        is_same(&listener->advertised, &listener->at))
        return false;
    for (size_t i = 0; i < index; i++) {
        if (is_same(&b->listeners[i].advertised, &listener->advertised))
            return false;
    }
    return true;
}

static void ask(struct broker *b, const struct broker_listener *listener)
{
    const struct config_listener *at = &listener->advertised;
    const struct client_options options = {
        .loop = b->shards[0].loop, .pool = b->pool, .client_id = "dlog-reach", .skips_login = true};
    struct net_endpoint to = {.port = at->port, .guard = listener->guard};
    struct broker_reach *r = mem_alloc_zero(sizeof(*r));

    if (r == NULL)
        return;
    memcpy(to.host, at->host, sizeof(to.host));
    r->broker = b;
    r->client = client_open(&options, &to);
    if (r->client == NULL) {
        mem_free(r);
        return;
    }
    list_push_back(&b->reaches, &r->node);
    wire_describe_cluster_request_init(&r->request);
    r->call = (struct client_call){.key = WIRE_DESCRIBE_CLUSTER_KEY,
                                   .timeout_ms = REACH_MS,
                                   .request = &r->request,
                                   .done = on_answer};
    if (tls_guard_wants_login(listener->guard)) { /* we have no password of a client */
        r->versions = (struct wire_api_versions_request){
            .client_software_name = slice_of_text("dlogd"),
            .client_software_version = slice_of_text(DLOG_VERSION)};
        r->call.key = WIRE_API_VERSIONS_KEY;
        r->call.request = &r->versions;
    }
    client_send(r->client, &r->call);
}

void broker_reach_check(struct broker *b)
{
    for (size_t i = 0; i < b->listener_count; i++) {
        if (is_due(b, i))
            ask(b, &b->listeners[i]);
    }
}

void broker_reach_end(struct broker *b)
{
    struct list_node *node;

    while ((node = list_first(&b->reaches)) != NULL)
        reach_free(LIST_ENTRY(node, struct broker_reach, node));
}
