#include "main/node.h"

#include <stdio.h>
#include <string.h>

#include "admin/admin.h"
#include "api/api.h"
#include "base/list.h"
#include "base/mem.h"
#include "broker/broker.h"
#include "config/config.h"
#include "config/listener.h"
#include "console/console.h"
#include "controller/controller.h"
#include "main/check.h"
#include "main/watch.h"
#include "net/loop.h"
#include "os/os.h"
#include "os/thread.h"
#include "replica/manager.h"
#include "tls/guard.h"
#include "trace/trace.h"

/*
 * Threads: the controller's loop, one loop a shard, and a small pool that runs
 * fdatasync when several logs are dirty at once and opens the logs that are there
 * at start.
 *
 * Stop: node_stop -> (shard 0) quorum_retire: others lead -> api_stop -> broker_stop -> on_stopped
 * -> every loop is told to stop; node_close then releases from the outside in.
 */
enum {
    SYNC_THREADS = 8,
    READER_THREADS = 4,
    RETIRE_MS_MAX = 10 * 1000,
    PATIENCE_MS = 5 * 1000, /* a start that takes longer says what it waits for, */
    REMIND_MS = 60 * 1000,  /* and says it again */
};

struct node {
    struct os *os;
    const struct config *config;
    struct trace *trace;
    void (*on_ready)(void *ctx, struct node *node);
    bool (*must_stop)(void *ctx);
    void *ctx;

    struct os_pool *pool;
    struct os_pool *cleaner_pool; /* NULL: log.cleaner.enable is false */
    struct os_pool *reader_pool;
    struct os_pool *login_pool;
    struct os_pool *handshake_pool; /* NULL: there is no TLS */
    struct loop *controller_loop;
    struct os_thread *controller_thread;
    struct loop *loops[BROKER_SHARDS_MAX];
    struct os_thread *threads[BROKER_SHARDS_MAX];
    int shard_count;

    char data_paths[CONFIG_LOG_DIRS_MAX][NODE_DATA_PATH_SIZE];
    const char *data_dirs[CONFIG_LOG_DIRS_MAX];
    size_t data_dir_count;
    struct replica_roots *roots;
    struct tls_guards *guards; /* of all listeners */
    struct controller *controller;
    struct broker *broker;
    struct node_watch *watch;
    struct admin *admin;
    struct console *console;    /* NULL: it is off */
    struct api *api;            /* NULL: gRPC is off */
    struct loop_timer patience; /* controller's loop */
    struct loop_timer look;     /* for new certificates, on the same */
    struct os_job look_job;     /* which does it */
    struct loop_task looked;    /* and says that it is done */
    struct loop_task stop_task;
    struct controller_retirement retirement;
    int64_t opened_ms;
};

/* Where the data is: log.dirs, else log.dir, else what main() found. */
static enum err data_dirs_find(struct node *n, const char *fallback, struct report *report)
{
    const char *list = config_text(n->config, CONFIG_LOG_DIRS);
    struct slice item;
    size_t pos = 0;

    if (list == NULL || list[0] == '\0')
        list = config_text(n->config, CONFIG_LOG_DIR);
    if (list == NULL || list[0] == '\0')
        list = fallback;
    while (config_list_next(list, &pos, &item)) {
        if (n->data_dir_count == CONFIG_LOG_DIRS_MAX || item.size >= NODE_DATA_PATH_SIZE) {
            report_set(report, "log.dirs: more than %d directories, or a path that is too long",
                       CONFIG_LOG_DIRS_MAX);
            return E_TOO_BIG;
        }
        slice_to_text(item, n->data_paths[n->data_dir_count], NODE_DATA_PATH_SIZE);
        n->data_dirs[n->data_dir_count] = n->data_paths[n->data_dir_count];
        n->data_dir_count++;
    }
    return E_OK;
}

static enum err loops_open(struct node *n)
{
    int64_t threads =
        SYNC_THREADS + config_i64(n->config, CONFIG_RECOVERY_THREADS) * (int64_t)n->data_dir_count;
    enum err e = loop_open(n->os, &n->controller_loop);

    n->shard_count = (int)config_i64(n->config, CONFIG_SHARDS);
    for (int i = 0; e == E_OK && i < n->shard_count; i++)
        e = loop_open(n->os, &n->loops[i]);
    if (e == E_OK)
        e = os_pool_open(
            n->os, (int)(threads < OS_POOL_THREADS_MAX ? threads : OS_POOL_THREADS_MAX), &n->pool);
    if (e == E_OK && config_bool(n->config, CONFIG_CLEANER_ENABLE))
        e = os_pool_open(n->os, (int)config_i64(n->config, CONFIG_CLEANER_THREADS),
                         &n->cleaner_pool);
    if (e == E_OK) /* of its own: syncs must not wait behind it */
        e = os_pool_open(n->os, READER_THREADS, &n->reader_pool);
    if (e == E_OK) /* one thread: whoever guesses passwords gets no more of the machine */
        e = os_pool_open(n->os, 1, &n->login_pool);
    return e;
}

/*
 * What this broker tells the cluster about where it is: advertised.listeners, and those of
 * listeners that it does not name. `listeners` holds the texts.
 */
static enum err endpoints_fill(struct node *n,
                               struct config_listener listeners[2 * CONFIG_LISTENERS_MAX],
                               struct meta_endpoint *endpoints_out, int32_t *count_out,
                               struct report *report)
{
    size_t advertised = 0;
    size_t bound = 0;
    enum err e = config_listeners_parse(config_text(n->config, CONFIG_ADVERTISED_LISTENERS),
                                        listeners, &advertised, report);

    if (e == E_OK)
        e = config_listeners_parse(config_text(n->config, CONFIG_LISTENERS), listeners + advertised,
                                   &bound, report);
    if (e != E_OK)
        return e;
    *count_out = 0;
    for (size_t i = 0; i < advertised + bound && *count_out < META_ENDPOINTS_MAX; i++) {
        struct slice name = slice_of_text(listeners[i].name);
        /* No client is sent to where controllers listen. */
        bool is_known = config_list_has(config_text(n->config, CONFIG_CONTROLLER_LISTENERS), name);

        for (int32_t k = 0; k < *count_out; k++)
            is_known = is_known || slice_equal(endpoints_out[k].name, name);
        if (is_known)
            continue; /* or a second address of the same listener */
        if (config_host_is_any(listeners[i].host))
            config_own_host(n->config, listeners[i].host);
        endpoints_out[(*count_out)++] = (struct meta_endpoint){
            .name = name,
            .host = slice_of_text(listeners[i].host),
            .port = listeners[i].port,
            .security_protocol = (int16_t)config_listener_protocol(n->config, listeners[i].name),
        };
    }
    return E_OK;
}

static bool must_stop(const struct node *n)
{
    return n->must_stop != NULL && n->must_stop(n->ctx);
}

/* Who joins a cluster waits until it answers, or until the process is to stop. */
static enum err meet(struct node *n, struct controller_options *options,
                     struct controller_meeting *meeting, struct report *report)
{
    const char *wanted = config_text(n->config, CONFIG_CLUSTER_ID);
    int64_t said_ms = INT64_MIN;
    enum err e;

    while ((e = controller_meet(options, meeting, report)) == E_AGAIN && !must_stop(n)) {
        if (os_mono_ms(n->os) >= said_ms + REMIND_MS) {
            said_ms = os_mono_ms(n->os);
            trace_event(n->trace, TRACE_WARN, TRACE_MAIN, "waiting_for_cluster",
                        TRACE_FIELDS(trace_text("text", report->text)));
        }
    }
    if (e == E_OK && meeting->next_id >= 0) {
        if (wanted[0] != '\0' && strcmp(wanted, meeting->cluster_id) != 0) {
            report_set(report,
                       "setting cluster.id is %s, but controller.quorum.bootstrap.servers "
                       "leads to cluster %s",
                       wanted, meeting->cluster_id);
            return E_INVAL;
        }
        options->cluster_id = slice_of_text(meeting->cluster_id);
        options->is_new = options->node_id < 0;
        options->node_id = options->is_new ? meeting->next_id : options->node_id;
    }
    return e;
}

/* Of a node that chose its id: wait until the cluster accepts it under that. */
static enum err join(struct node *n, struct report *report)
{
    enum err e;

    do
        e = controller_join(n->controller, report);
    while (e == E_AGAIN && !must_stop(n));
    if (e != E_OK) {
        controller_close(n->controller);
        n->controller = NULL;
    }
    return e;
}

static enum err quorum_find(struct node *n, struct controller_options *options,
                            struct report *report)
{
    int32_t configured_id = options->node_id;
    struct controller_meeting meeting;
    bool is_taken;
    enum err e;

    do {
        options->node_id = configured_id;
        e = meet(n, options, &meeting, report);
        if (e == E_OK)
            e = controller_open(options, &n->controller, report);
        if (e == E_OK && options->is_new)
            e = join(n, report);
        is_taken = e == E_EXISTS && options->is_new && !must_stop(n);
    } while (is_taken);
    return e;
}

static enum err cluster_open(struct node *n, struct report *report)
{
    struct config_listener listeners[2 * CONFIG_LISTENERS_MAX];
    struct meta_endpoint endpoints[META_ENDPOINTS_MAX];
    struct controller_options options = {
        .loop = n->controller_loop,
        .pool = n->pool,
        .trace = n->trace,
        .roots = n->roots,
        .node_id = (int32_t)config_i64(n->config, CONFIG_NODE_ID),
        .cluster_id = slice_of_text(config_text(n->config, CONFIG_CLUSTER_ID)),
        .endpoints = endpoints,
        .rack = slice_of_text(config_text(n->config, CONFIG_BROKER_RACK)),
        .default_partitions = (int32_t)config_i64(n->config, CONFIG_NUM_PARTITIONS),
        .default_replication = (int16_t)config_i64(n->config, CONFIG_DEFAULT_REPLICATION),
        .config = n->config,
        .guards = n->guards,
    };
    enum err e = endpoints_fill(n, listeners, endpoints, &options.endpoint_count, report);

    if (e != E_OK)
        return e;
    return quorum_find(n, &options, report);
}

static void broker_ready(void *ctx)
{
    struct node *n = ctx;

    trace_event(n->trace, TRACE_INFO, TRACE_MAIN, "ready",
                TRACE_FIELDS(trace_text("version", DLOG_VERSION),
                             trace_text("cluster_id", controller_cluster_id(n->controller)),
                             trace_i64("ms", os_mono_ms(n->os) - n->opened_ms)));
    if (n->on_ready != NULL)
        n->on_ready(n->ctx, n);
}

static enum err doors_open(struct node *n, struct report *report)
{
    struct broker_options broker_options = {
        .os = n->os,
        .config = n->config,
        .controller = n->controller,
        .roots = n->roots,
        .trace = n->trace,
        .pool = n->pool,
        .cleaner_pool = n->cleaner_pool,
        .reader_pool = n->reader_pool,
        .login_pool = n->login_pool,
        .controller_loop = n->controller_loop,
        .guards = n->guards,
        .loops = n->loops,
        .shard_count = n->shard_count,
        .on_ready = broker_ready,
        .on_ready_ctx = n,
    };
    struct admin_options admin_options = {
        .loop = n->controller_loop,
        .config = n->config,
        .trace = n->trace,
        .guards = n->guards,
    };
    struct api_options api_options = {.config = n->config, .trace = n->trace, .guards = n->guards};
    enum err e = broker_open(&broker_options, &n->broker);

    if (e == E_OK)
        e = broker_listen(n->broker, report);
    if (e != E_OK)
        return e;
    admin_options.broker = n->broker;
    admin_options.controller = n->controller;
    api_options.broker = n->broker;
    e = console_open(&(struct console_options){n->controller_loop, n->config, n->broker},
                     &n->console);
    admin_options.handle_other = n->console == NULL ? NULL : console_handle;
    admin_options.other_ctx = n->console;
    if (e == E_OK)
        e = admin_open(&admin_options, &n->admin, report);
    return e == E_OK ? api_open(&api_options, &n->api, report) : e;
}

static enum err watch_make(struct node *n)
{
    const struct node_watch_options options = {
        .os = n->os,
        .config = n->config,
        .trace = n->trace,
        .roots = n->roots,
        .controller = n->controller,
        .controller_loop = n->controller_loop,
        .loops = n->loops,
        .shard_count = n->shard_count,
    };

    return node_watch_open(&options, &n->watch);
}

/* A thread for each shard. The controller's loop has few peers, and those must not wait. */
static enum err handshakes_lend(struct node *n)
{
    int threads = n->shard_count < OS_POOL_THREADS_MAX ? n->shard_count : OS_POOL_THREADS_MAX;
    enum err e = os_pool_open_background(n->os, threads, &n->handshake_pool);

    for (int i = 0; e == E_OK && i < n->shard_count; i++)
        loop_lend_handshakes(n->loops[i], n->handshake_pool);
    return e;
}

static enum err parts_open(struct node *n, const struct node_options *options,
                           struct report *report)
{
    enum err e = data_dirs_find(n, options->data_default, report);

    if (e == E_OK)
        e = loops_open(n);
    if (e == E_OK)
        e = node_check(n->os, n->config, n->loops[0], report);
    if (e == E_OK)
        e = tls_guards_open(n->os, n->config, n->trace, &n->guards, report);
    if (e == E_OK && tls_guards_are_on(n->guards))
        e = handshakes_lend(n);
    if (e == E_OK)
        e = replica_roots_open(n->os, n->data_dirs, n->data_dir_count, &n->roots, report);
    if (e == E_OK) {
        replica_roots_guard(n->roots, n->config, os_wall_ms(n->os));
        e = cluster_open(n, report);
    }
    if (e == E_OK)
        e = doors_open(n, report);
    return e == E_OK ? watch_make(n) : e;
}

enum err node_open(const struct node_options *options, struct node **node_out,
                   struct report *report)
{
    struct node *n = mem_alloc_zero(sizeof(*n));
    enum err e;

    if (n == NULL)
        return E_NOMEM;
    n->os = options->os;
    n->config = options->config;
    n->trace = options->trace;
    n->opened_ms = os_mono_ms(n->os);
    n->on_ready = options->on_ready;
    n->must_stop = options->must_stop;
    n->ctx = options->ctx;
    e = parts_open(n, options, report);
    if (e != E_OK) {
        if (report->text[0] == '\0')
            report_set(report, "%s", err_text(e));
        node_close(n);
        return e;
    }
    *node_out = n;
    return E_OK;
}

static void loop_thread(void *ctx)
{
    loop_run(ctx);
}

static void on_patience(struct loop_timer *timer)
{
    struct node *n = LIST_ENTRY(timer, struct node, patience);

    if (broker_is_ready(n->broker))
        return;
    trace_event(n->trace, TRACE_WARN, TRACE_MAIN, "not_ready",
                TRACE_FIELDS(trace_text("text", admin_unready_text(n->admin))));
    loop_timer_start(n->controller_loop, timer, loop_now_ms(n->controller_loop) + REMIND_MS);
}

static void look_later(struct node *n)
{
    loop_timer_start(n->controller_loop, &n->look, loop_now_ms(n->controller_loop) + TLS_LOOK_MS);
}

static void on_looked(struct loop_task *task)
{
    look_later(LIST_ENTRY(task, struct node, looked));
}

static void look_run(struct os_job *job)
{
    tls_guards_look(LIST_ENTRY(job, struct node, look_job)->guards);
}

static void look_done(struct os_job *job)
{
    struct node *n = LIST_ENTRY(job, struct node, look_job);

    n->looked.run = on_looked;
    loop_post(n->controller_loop, &n->looked);
}

static void on_look(struct loop_timer *timer)
{
    struct node *n = LIST_ENTRY(timer, struct node, look);

    n->look_job = (struct os_job){.run = look_run, .done = look_done};
    os_pool_submit(n->pool, &n->look_job);
}

enum err node_start(struct node *n, struct report *report)
{
    enum err e;

    n->patience.fire = on_patience;
    loop_timer_start(n->controller_loop, &n->patience, n->opened_ms + PATIENCE_MS);
    n->look.fire = on_look;
    if (tls_guards_are_on(n->guards))
        look_later(n);
    e = os_thread_start(n->os, "controller", loop_thread, n->controller_loop,
                        &n->controller_thread);
    for (int i = 0; e == E_OK && i < n->shard_count; i++) {
        char name[24];

        snprintf(name, sizeof(name), "shard-%d", i);
        e = os_thread_start(n->os, name, loop_thread, n->loops[i], &n->threads[i]);
    }
    if (e == E_OK)
        e = node_watch_start(n->watch);
    if (e != E_OK)
        report_set(report, "start a thread: %s", err_text(e));
    return e;
}

enum err node_reload(struct node *n, const struct config *config)
{
    enum err e = controller_reload(n->controller, config);

    return e == E_OK ? broker_reload(n->broker, config) : e;
}

static void on_stopped(void *ctx)
{
    struct node *n = ctx;

    node_watch_stop(n->watch);
    loop_stop(n->controller_loop);
    for (int i = 0; i < n->shard_count; i++)
        loop_stop(n->loops[i]);
}

static void on_api_stopped(void *ctx)
{
    struct node *n = ctx;

    broker_stop(n->broker, on_stopped, n);
}

static void on_retired(struct controller_retirement *retirement)
{
    struct node *n = LIST_ENTRY(retirement, struct node, retirement);

    api_stop(n->api, on_api_stopped, n);
}

static void stop_run(struct loop_task *task)
{
    struct node *n = LIST_ENTRY(task, struct node, stop_task);

    trace_event(n->trace, TRACE_INFO, TRACE_MAIN, "stopping", TRACE_NO_FIELDS);
    n->retirement = (struct controller_retirement){
        .loop = n->loops[0], .done = on_retired, .timeout_ms = RETIRE_MS_MAX};
    controller_retire(n->controller, &n->retirement);
}

void node_stop(struct node *n)
{
    n->stop_task.run = stop_run;
    loop_post(n->loops[0], &n->stop_task);
}

void node_wait(struct node *n)
{
    for (int i = 0; i < n->shard_count; i++) {
        os_thread_join(n->threads[i]);
        n->threads[i] = NULL;
    }
    os_thread_join(n->controller_thread);
    n->controller_thread = NULL;
    node_watch_wait(n->watch);
}

void node_close(struct node *n)
{
    if (n == NULL)
        return;
    os_pool_close(n->cleaner_pool); /* what it runs ends soon, and its owner frees it */
    os_pool_close(n->reader_pool);  /* so here */
    os_pool_close(n->login_pool);
    os_pool_close(n->handshake_pool);
    if (n->patience.is_started)
        loop_timer_stop(n->controller_loop, &n->patience);
    if (n->look.is_started)
        loop_timer_stop(n->controller_loop, &n->look);
    node_watch_close(n->watch);
    console_close(n->console);
    admin_close(n->admin);
    api_close(n->api);
    broker_close(n->broker);
    controller_close(n->controller);
    replica_roots_close(n->roots);
    os_pool_close(n->pool);
    for (int i = 0; i < n->shard_count; i++)
        loop_close(n->loops[i]);
    loop_close(n->controller_loop);
    tls_guards_close(n->guards);
    mem_free(n);
}

int32_t node_id(const struct node *n)
{
    return controller_node_id(n->controller);
}

/* What `dlog profile add` has to be told for a client to get in; "" when it needs no profile. */
static const char *client_options(const struct node *n, const struct meta_endpoint *endpoint)
{
    static const char *const OPTIONS[CONFIG_PROTOCOL_COUNT] = {
        [CONFIG_PLAINTEXT] = "",
        [CONFIG_SSL] = "--ca CA.pem",
        [CONFIG_SASL_PLAINTEXT] = "--user USER -X security.protocol=sasl_plaintext",
        [CONFIG_SASL_SSL] = "--user USER --ca CA.pem",
    };
    char name[CONFIG_LISTENER_NAME_SIZE];
    enum config_protocol protocol;

    slice_to_text(endpoint->name, name, sizeof(name));
    protocol = config_listener_protocol(n->config, name);
    return protocol < CONFIG_PROTOCOL_COUNT ? OPTIONS[protocol] : "";
}

static const char *http_scheme(const struct node *n)
{
    struct config_listener listeners[CONFIG_LISTENERS_MAX];
    size_t count = 0;

    if (config_listeners_parse(config_text(n->config, CONFIG_HTTP_LISTENERS), listeners, &count,
                               NULL) != E_OK ||
        count == 0)
        return "http";
    return config_protocol_has_tls(config_listener_protocol(n->config, listeners[0].name)) ? "https"
                                                                                           : "http";
}

enum err node_describe(const struct node *n, const char *client, struct buf *out)
{
    struct meta_endpoint first = {.host = slice_of_text("localhost")};
    const char *options;
    enum err e;

    if (broker_listener_count(n->broker) > 0)
        broker_listener(n->broker, 0, &first);
    options = client_options(n, &first);
    e = buf_printf(out, "DistributedLog is ready: node %d of cluster %s\n",
                   controller_node_id(n->controller), controller_cluster_id(n->controller));
    if (e == E_OK)
        e = buf_printf(out, "  Kafka clients  %.*s:%u\n", (int)first.host.size,
                       (const char *)first.host.at, first.port);
    if (e == E_OK && admin_port(n->admin) != 0 && n->console != NULL)
        e = buf_printf(out, "  console        %s://localhost:%u\n", http_scheme(n),
                       admin_port(n->admin));
    if (e == E_OK && admin_port(n->admin) != 0)
        e = buf_printf(out, "  HTTP           %s://localhost:%u/metrics and /healthz\n",
                       http_scheme(n), admin_port(n->admin));
    if (e == E_OK && api_port(n->api) != 0)
        e = buf_printf(out, "  gRPC           localhost:%u\n", api_port(n->api));
    for (size_t i = 0; e == E_OK && i < n->data_dir_count; i++)
        e = buf_printf(out, "  data           %s\n", n->data_dirs[i]);
    if (e == E_OK && options[0] != '\0')
        e = buf_printf(out,
                       "Save how to connect, unless `dlog secure` has done it:\n"
                       "  %s profile add NAME -b %.*s:%u %s\n",
                       client, (int)first.host.size, (const char *)first.host.at, first.port,
                       options);
    if (e == E_OK)
        e = buf_printf(out,
                       "Try in another terminal:\n"
                       "  echo 'hello log' | %s -b %.*s:%u produce demo\n"
                       "  %s -b %.*s:%u consume demo\n",
                       client, (int)first.host.size, (const char *)first.host.at, first.port,
                       client, (int)first.host.size, (const char *)first.host.at, first.port);
    return e;
}
