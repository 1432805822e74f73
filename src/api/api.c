#include "api/api.h"

#include <string.h>

#include "api/api_priv.h"
#include "api/batches_priv.h"
#include "api/bundle_priv.h"
#include "api/errand_priv.h"
#include "api/produce_priv.h"
#include "base/mem.h"
#include "broker/broker.h"
#include "config/config.h"
#include "config/listener.h"
#include "net/conn.h"
#include "tls/guard.h"
#include "trace/trace.h"

enum {
    MESSAGE_BYTES_MAX = 32 * 1024 * 1024,
    HELD_BYTES_MAX = 64 * 1024 * 1024, /* a shard */
    CONNECTIONS_MAX = 1000,            /* a shard */
    IDLE_MS = 10 * 60 * 1000,
    SCRATCH_BYTES_MAX = 256 * 1024 * 1024,
};

#define LOG     "/distributedlog.v1.Log/"
#define ADMIN   "/distributedlog.v1.Admin/"
#define CLUSTER "/distributedlog.v1.Cluster/"
#define HEALTH  "/grpc.health.v1.Health/"

static const struct grpc_method METHODS[] = {
    {.path = LOG "Produce", .on_message = api_produce, .on_cancel = api_produce_cancel},
    {.path = LOG "Fetch",
     .on_message = api_fetch,
     .on_cancel = api_call_cancel,
     .on_stop = api_fetch_stop},
    {.path = LOG "ProduceStream",
     .client_streams = true,
     .server_streams = true,
     .on_start = api_produce_stream_start,
     .on_message = api_produce_stream_message,
     .on_end = api_produce_stream_end,
     .on_writable = api_produce_stream_writable,
     .on_cancel = api_produce_stream_cancel,
     .on_stop = api_produce_stream_stop},
    {.path = LOG "ProduceAll",
     .client_streams = true,
     .on_start = api_produce_all_start,
     .on_message = api_produce_stream_message,
     .on_end = api_produce_stream_end,
     .on_cancel = api_produce_stream_cancel,
     .on_stop = api_produce_stream_stop},
    {.path = LOG "Consume",
     .server_streams = true,
     .on_message = api_consume,
     .on_writable = api_consume_writable,
     .on_cancel = api_consume_cancel},
    {.path = LOG "ConsumeGroup",
     .client_streams = true,
     .server_streams = true,
     .on_message = api_consume_group,
     .on_end = api_consume_group_end,
     .on_writable = api_consume_group_writable,
     .on_cancel = api_consume_group_cancel},
    {.path = LOG "GetOffsets", .on_message = api_get_offsets, .on_cancel = api_call_cancel},
    {.path = LOG "InitProducer", .on_message = api_init_producer, .on_cancel = api_errand_cancel},
    {.path = LOG "AddOffsetsToTransaction",
     .on_message = api_add_offsets_to_transaction,
     .on_cancel = api_errand_cancel},
    {.path = LOG "EndTransaction",
     .on_message = api_end_transaction,
     .on_cancel = api_errand_cancel},
    {.path = HEALTH "Check", .is_open = true, .on_message = api_health_check},
    {.path = HEALTH "Watch",
     .is_open = true,
     .server_streams = true,
     .on_message = api_health_watch,
     .on_cancel = api_health_cancel},
    {.path = ADMIN "CreateTopic", .on_message = api_create_topic, .on_cancel = api_call_cancel},
    {.path = ADMIN "DeleteTopic", .on_message = api_delete_topic, .on_cancel = api_call_cancel},
    {.path = ADMIN "ListTopics", .on_message = api_list_topics, .on_cancel = api_call_cancel},
    {.path = ADMIN "CreatePartitions",
     .on_message = api_create_partitions,
     .on_cancel = api_call_cancel},
    {.path = ADMIN "DeleteRecords", .on_message = api_delete_records, .on_cancel = api_call_cancel},
    {.path = ADMIN "DescribeConfigs",
     .on_message = api_describe_configs,
     .on_cancel = api_call_cancel},
    {.path = ADMIN "AlterConfigs", .on_message = api_alter_configs, .on_cancel = api_call_cancel},
    {.path = ADMIN "ListGroups", .on_message = api_list_groups, .on_cancel = api_call_cancel},
    {.path = ADMIN "DescribeGroup",
     .on_message = api_describe_group,
     .on_cancel = api_describe_group_cancel},
    {.path = ADMIN "DeleteGroup", .on_message = api_delete_group, .on_cancel = api_errand_cancel},
    {.path = ADMIN "SetGroupOffsets",
     .on_message = api_set_group_offsets,
     .on_cancel = api_errand_cancel},
    {.path = CLUSTER "DescribeCluster",
     .on_message = api_describe_cluster,
     .on_cancel = api_call_cancel},
    {.path = CLUSTER "ListPartitions",
     .on_message = api_list_partitions,
     .on_cancel = api_call_cancel},
    {.path = CLUSTER "DescribeQuorum",
     .on_message = api_describe_quorum,
     .on_cancel = api_call_cancel},
    {.path = CLUSTER "GetNodeHealth", .on_message = api_get_node_health},
    {.path = "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
     .client_streams = true,
     .server_streams = true,
     .on_message = api_reflection,
     .on_end = api_reflection_end,
     .on_writable = api_reflection_writable},
    {.path = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
     .client_streams = true,
     .server_streams = true,
     .on_message = api_reflection,
     .on_end = api_reflection_end,
     .on_writable = api_reflection_writable},
};

/* It counts as a stream, so that a node that stops does not wait for it. */
static const struct grpc_method GATE = {
    .client_streams = true, .on_start = api_login, .on_cancel = api_login_cancel};

struct api_listener {
    struct api *api;
    struct tls_guard *guard; /* NULL: plain */
    struct listener *listener;
};

struct api {
    struct trace *trace;
    struct broker *broker;
    struct api_shard *shards;
    int shard_count;
    struct api_listener listeners[CONFIG_LISTENERS_MAX];
    size_t listener_count;
    int next_shard; /* for the next connection */

    int shards_stopping; /* shard 0's loop */
    void (*on_stopped)(void *ctx);
    void *on_stopped_ctx;
};

/* ---- connections ---- */

/* An accepted socket on its way to its shard. */
struct accepted {
    struct loop_task task;
    struct api_shard *shard;
    struct net_socket *socket;
    struct tls_guard *guard;
};

static void accepted_run(struct loop_task *task)
{
    struct accepted *a = LIST_ENTRY(task, struct accepted, task);

    grpc_server_accept(a->shard->server, a->socket, a->guard);
    mem_free(a);
}

static void on_accept(void *ctx, struct net_socket *socket, const char *peer)
{
    const struct api_listener *listener = ctx;
    struct api *api = listener->api;
    struct api_shard *shard = &api->shards[api->next_shard];
    struct accepted *a;

    api->next_shard = (api->next_shard + 1) % api->shard_count;
    if (shard == &api->shards[0]) {
        grpc_server_accept(shard->server, socket, listener->guard);
        return;
    }
    a = mem_alloc_zero(sizeof(*a));
    if (a == NULL) {
        net_socket_close(socket);
        return;
    }
    a->shard = shard;
    a->socket = socket;
    a->guard = listener->guard;
    a->task.run = accepted_run;
    loop_post(shard->loop, &a->task);
}

static enum err listen_at(struct api *api, const struct api_options *options,
                          const struct config_listener *at, struct report *report)
{
    bool is_default =
        config_source(options->config, CONFIG_GRPC_LISTENERS) == CONFIG_SOURCE_DEFAULT;
    struct api_listener *listener = &api->listeners[api->listener_count];
    struct listener_options listening = {.on_accept = on_accept, .ctx = listener};
    struct net_endpoint endpoint = {.port = at->port};
    enum err e;

    memcpy(endpoint.host, at->host, sizeof(endpoint.host));
    if (endpoint.port == 0)
        endpoint.port = api_port(api); /* the second address of a port that the system chose */
    listener->api = api;
    listener->guard = tls_guards_find(options->guards, at->name);
    e = listener_open(api->shards[0].loop, &endpoint, &listening, &listener->listener);
    if (e == E_OK) {
        broker_warn_if_open(api->broker, at, listener->guard);
        api->listener_count++;
        return E_OK;
    }
    if (is_default && e == E_INVAL && api->listener_count > 0)
        return E_OK; /* ::1 where there is no IPv6 */
    if (is_default) {
        trace_event(api->trace, TRACE_WARN, TRACE_GRPC, "grpc_listener_skipped",
                    TRACE_FIELDS(trace_text("host", at->host), trace_i64("port", at->port),
                                 trace_error(e)));
        return E_OK;
    }
    report_set(report, "listen on %s:%u (setting grpc.listeners): %s", at->host, at->port,
               config_listener_fault(e));
    return e;
}

/* ---- life ---- */

static void *on_connect(void *ctx, const char *peer)
{
    const struct api_shard *shard = ctx;

    return broker_guest_new(shard->broker, shard->index, peer);
}

static void on_disconnect(void *ctx, void *client)
{
    broker_guest_free(client);
}

static enum err shard_open(struct api *api, int index)
{
    struct api_shard *shard = &api->shards[index];
    struct batch_options options = batch_options_init(0);
    struct grpc_options grpc = {
        .methods = METHODS,
        .method_count = sizeof(METHODS) / sizeof(METHODS[0]),
        .ctx = shard,
        .on_connect = on_connect,
        .on_disconnect = on_disconnect,
        .gate = &GATE,
        .needs_login = tls_guard_wants_login,
        .message_bytes_max = MESSAGE_BYTES_MAX,
        .held_bytes_max = HELD_BYTES_MAX,
        .connections_max = CONNECTIONS_MAX,
        .idle_timeout_ms = IDLE_MS,
    };

    shard->api = api;
    shard->broker = api->broker;
    shard->index = index;
    shard->loop = broker_loop(api->broker, index);
    list_init(&shard->free_produces);
    api_bundles_init(&shard->bundles);
    buf_init(&shard->request, SCRATCH_BYTES_MAX);
    buf_init(&shard->unpack, SCRATCH_BYTES_MAX);
    buf_init(&shard->batches, SCRATCH_BYTES_MAX);
    options.size_max = API_BATCH_BYTES_MAX;
    batch_builder_init(&shard->builder, &options);
    return grpc_server_open(shard->loop, &grpc, &shard->server);
}

static void shard_close(struct api_shard *shard)
{
    struct list_node *node;

    grpc_server_close(shard->server);
    while ((node = list_pop_front(&shard->free_produces)) != NULL)
        api_produce_release(LIST_ENTRY(node, struct produce, node));
    api_bundles_release(shard);
    batch_builder_release(&shard->builder);
    buf_release(&shard->request);
    buf_release(&shard->unpack);
    buf_release(&shard->batches);
}

enum err api_open(const struct api_options *options, struct api **api_out, struct report *report)
{
    struct config_listener listeners[CONFIG_LISTENERS_MAX];
    struct api *api;
    size_t count = 0;
    enum err e = config_listeners_parse(config_text(options->config, CONFIG_GRPC_LISTENERS),
                                        listeners, &count, report);

    /* Where every Kafka client has to say who it is, no door stands open that nobody asked for. */
    if (config_source(options->config, CONFIG_GRPC_LISTENERS) == CONFIG_SOURCE_DEFAULT &&
        broker_listener_count(options->broker) > 0 && !broker_takes_strangers(options->broker))
        count = 0;
    if (e != E_OK || count == 0) {
        *api_out = NULL;
        return e;
    }
    api = mem_alloc_zero(sizeof(*api));
    if (api == NULL)
        return E_NOMEM;
    api->trace = options->trace;
    api->broker = options->broker;
    api->shard_count = broker_shard_count(options->broker);
    api->shards = mem_alloc_zero((size_t)api->shard_count * sizeof(*api->shards));
    if (api->shards == NULL)
        e = E_NOMEM;
    for (int i = 0; e == E_OK && i < api->shard_count; i++)
        e = shard_open(api, i);
    for (size_t i = 0; e == E_OK && i < count; i++)
        e = listen_at(api, options, &listeners[i], report);
    if (e != E_OK) {
        api_close(api);
        return e;
    }
    *api_out = api;
    return E_OK;
}

void api_close(struct api *api)
{
    if (api == NULL)
        return;
    for (size_t i = 0; i < api->listener_count; i++)
        listener_close(api->listeners[i].listener);
    for (int i = 0; api->shards != NULL && i < api->shard_count; i++) {
        if (api->shards[i].api != NULL)
            shard_close(&api->shards[i]);
    }
    mem_free(api->shards);
    mem_free(api);
}

uint16_t api_port(const struct api *api)
{
    return api == NULL || api->listener_count == 0 ? 0 : listener_port(api->listeners[0].listener);
}

/* ---- stop: every shard on its own loop, then back to shard 0 ---- */

static void stopped_run(struct loop_task *task)
{
    struct api *api = LIST_ENTRY(task, struct api_shard, stop_task)->api;

    if (--api->shards_stopping == 0)
        api->on_stopped(api->on_stopped_ctx);
}

static void on_shard_stopped(void *ctx)
{
    struct api_shard *shard = ctx;

    shard->stop_task.run = stopped_run;
    loop_post(shard->api->shards[0].loop, &shard->stop_task);
}

static void stop_run(struct loop_task *task)
{
    struct api_shard *shard = LIST_ENTRY(task, struct api_shard, stop_task);

    grpc_server_stop(shard->server, on_shard_stopped, shard);
}

void api_stop(struct api *api, void (*on_stopped)(void *ctx), void *ctx)
{
    if (api == NULL) {
        on_stopped(ctx);
        return;
    }
    for (size_t i = 0; i < api->listener_count; i++)
        listener_close(api->listeners[i].listener);
    api->listener_count = 0;
    api->on_stopped = on_stopped;
    api->on_stopped_ctx = ctx;
    api->shards_stopping = api->shard_count;
    for (int i = 0; i < api->shard_count; i++) {
        api->shards[i].stop_task.run = stop_run;
        loop_post(api->shards[i].loop, &api->shards[i].stop_task);
    }
}
