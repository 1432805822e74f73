#include <stdio.h>
#include <string.h>

#include "config/config.h"
#include "main/node.h"
#include "mem/mem.h"
#include "sim_cluster.h"
#include "trace/trace.h"

/*
 * sim-cluster: three nodes that are brokers and voters of the metadata quorum, and partitions with
 * three replicas. Nodes lose their power, stop for a while, lose each other, have slow disks, and
 * an operator (operator.h) has other replicas lead for no reason. All producers want acks=all.
 *
 * Promises: sim_broker_check.h, for all brokers as for one; and at the end each replica by itself
 * serves every record that was acknowledged or served, at its offset. With transactions, whose
 * coordinators change their brokers, too: those of sim_txn_check.h, for a reader at each replica.
 *
 * In some worlds one node's clock is wrong by days, and nothing may be deleted for that; in some a
 * leader is off or its disk hangs for long, and producers go on with the others.
 */
const char broker_world_program[] = "sim-cluster";
const char broker_world_target[] = "sim-cluster";

enum {
    SETTLE_S = 90,
    RECORDS_MAX = 400,
    START_S = 20,
    RETENTION_MS = 3600 * 1000,
};

/* Servers. */

static void trace_write(void *ctx, const char *line, size_t size)
{
    const struct server *s = ctx;

    fprintf(stderr, "%d %.*s", (int)s->id, (int)size, line);
}

static int64_t trace_wall_ms(void *ctx)
{
    const struct server *s = ctx;

    return sim_now_ns(s->world->world) / SIM_MS;
}

static void set_argument(struct server *s, struct config *config, const char *text)
{
    struct report report = {0};

    if (config_set_argument(config, slice_of_text(text), &report) != E_OK)
        check_fail(s->world->check, "setting %s: %s", text, report.text);
}

static struct config *config_make(struct server *s)
{
    struct config *config = config_new();
    struct report report = {0};
    char own[SETTING_SIZE];

    for (int i = 0; i < s->world->setting_count; i++)
        set_argument(s, config, s->world->settings[i]);
    snprintf(own, sizeof(own), "node.id=%d", (int)s->id);
    set_argument(s, config, own);
    snprintf(own, sizeof(own), "listeners=PLAINTEXT://10.0.0.%d:9092", (int)s->id);
    set_argument(s, config, own);
    set_argument(s, config,
                 "controller.quorum.voters=1@10.0.0.1:9093,2@10.0.0.2:9093,3@10.0.0.3:9093");
    if (config_check(config, &report) != E_OK)
        check_fail(s->world->check, "settings: %s", report.text);
    return config;
}

static void server_main(void *ctx, struct os *os)
{
    struct server *s = ctx;
    struct report report = {0};
    struct config *config = config_make(s);
    struct trace_outside outside = {.write = trace_write, .wall_ms = trace_wall_ms, .ctx = s};
    struct trace *trace = s->world->is_verbose ? trace_new(outside, TRACE_LOGFMT) : NULL;
    struct node_options options = {
        .os = os, .config = config, .trace = trace, .data_default = "/data"};
    struct node *node = NULL;
    enum err e;

    if (s->reader.check != NULL)
        file_reader_start(&s->reader, os);
    e = node_open(&options, &node, &report);
    if (e == E_OK)
        e = node_start(node, &report);
    if (e == E_OK) {
        s->running = node;
        node_wait(node);
        s->running = NULL;
    } else {
        check_fail(s->world->check, "broker %d does not start: %s (%s)", (int)s->id, report.text,
                   err_text(e));
    }
    node_close(node);
    if (s->reader.check != NULL)
        file_reader_stop(&s->reader);
    trace_free(trace);
    config_free(config);
    s->is_stopped = e == E_OK;
}

void server_start(struct server *s)
{
    s->running = NULL;
    s->is_stopped = false;
    s->start_at_ns = 0;
    sim_node_start(s->node, server_main, s);
}

/* Clients. */

/* Of the partition in which that topic's records are. */
static struct net_endpoint leader_of(void *ctx, int topic)
{
    struct cluster_world *w = ctx;
    struct net_endpoint to = {.port = 9092};
    int32_t leader = sim_operator_topic(w->op, topic)->leader;

    if (leader < 0 || rng_chance(&w->rng, 1, 8)) /* what the operator heard may be old */
        leader = 1 + (int32_t)rng_below(&w->rng, SERVERS);
    snprintf(to.host, sizeof(to.host), "10.0.0.%d", (int)leader);
    return to;
}

/* The leader that is to write the markers of a last transaction loses its power at the first. */
static void on_last_end(void *ctx)
{
    struct cluster_world *w = ctx;
    int32_t leader = sim_operator_topic(w->op, CLIENT_TXN_TOPIC)->leader;

    if (leader >= 1 && !w->is_ending && rng_chance(&w->beside, 1, 2) &&
        sim_node_is_up(w->servers[leader - 1].node))
        sim_node_crash_after(w->servers[leader - 1].node, 1);
}

static void client_main(void *ctx, struct os *os)
{
    struct machine *m = ctx;
    struct loop *loop;

    if (loop_open(os, &loop) != E_OK)
        return;
    if (m->topic == CLIENT_TXN_TOPIC) {
        if (!m->is_auditor)
            m->txn = txn_client_new(&m->clients, loop, m->number);
        if (m->is_auditor || m->number == 0)
            m->txn_reader = txn_reader_new(&m->clients, loop, m->number);
        loop_run(loop);
        return;
    }
    if (!m->is_auditor)
        m->producer = producer_client_new(
            &m->clients, loop,
            &(struct producer_options){.topic = m->topic,
                                       .is_idempotent = rng_chance(&m->world->rng, 3, 4),
                                       .acks = -1,
                                       .records_max = RECORDS_MAX});
    m->consumer = consumer_client_new(&m->clients, loop, m->topic);
    loop_run(loop);
}

static struct machine *machine_new(struct cluster_world *w, int topic)
{
    struct machine *m = &w->machines[w->machine_count++];
    char host[SIM_HOST_SIZE];

    snprintf(host, sizeof(host), "10.0.1.%d", w->machine_count);
    m->world = w;
    m->topic = topic;
    m->node = sim_node_new(w->world, host);
    m->clients = (struct client_world){.world = w->world,
                                       .check = w->check,
                                       .txns = w->txns,
                                       .topic_count = w->topic_count,
                                       .partition_count = 1,
                                       .leader_of = leader_of,
                                       .on_last_end = on_last_end,
                                       .leader_ctx = w};
    return m;
}

/* Settings and hardware of this world. */

static void set(struct cluster_world *w, const char *name, int64_t value)
{
    snprintf(w->settings[w->setting_count++], SETTING_SIZE, "%s=%lld", name, (long long)value);
}

static void settings_draw(struct cluster_world *w)
{
    snprintf(w->settings[w->setting_count++], SETTING_SIZE, "http.listeners=");
    snprintf(w->settings[w->setting_count++], SETTING_SIZE, "grpc.listeners=");
    snprintf(w->settings[w->setting_count++], SETTING_SIZE, "trace.level=debug");
    set(w, "shards", rng_between(&w->rng, 1, 3));
    set(w, "log.segment.bytes", (int64_t)32768 << rng_below(&w->rng, 4));
    set(w, "log.index.interval.bytes", (int64_t)256 << rng_below(&w->rng, 5));
    set(w, "log.retention.ms", -1);
    set(w, "disk.ballast.bytes", 65536);
    set(w, "replica.lag.time.max.ms", rng_between(&w->rng, 700, 3000));
    set(w, "replica.fetch.wait.max.ms", rng_between(&w->rng, 50, 500));
    set(w, "replica.fetch.backoff.ms", rng_between(&w->rng, 10, 200));
    set(w, "replica.fetch.max.bytes", rng_chance(&w->rng, 1, 3) ? 500 : 1 << 20);
}

static void net_draw(struct cluster_world *w)
{
    struct sim_net_faults *net = sim_net(w->world);

    net->latency_ns_max = SIM_MS << rng_below(&w->rng, 5);
    net->segment_bytes_max = rng_chance(&w->rng, 1, 3) ? 200 : 16 << 10;
    net->stall_ppm = rng_chance(&w->rng, 1, 2) ? 5000 : 0;
    net->reset_ppm = rng_chance(&w->rng, 1, 3) ? 1000 : 0;
}

static void world_make(struct cluster_world *w, uint64_t seed)
{
    int count;

    w->world = sim_world_new(seed);
    rng_init(&w->rng, rng_next(sim_rng(w->world)));
    w->check = check_new(w->world, true);
    check_allow_lag(w->check);
    w->topic_count = 1 + (int)rng_below(&w->rng, CHECK_TOPICS);
    settings_draw(w);
    for (int i = 0; i < SERVERS; i++) {
        struct server *s = &w->servers[i];
        char host[SIM_HOST_SIZE];

        snprintf(host, sizeof(host), "10.0.0.%d", i + 1);
        *s = (struct server){.world = w, .id = i + 1, .node = sim_node_new(w->world, host)};
        sim_node_disk(s->node)->is_tearing = rng_chance(&w->rng, 1, 2);
        server_calm(s);
    }
    if (rng_chance(&w->rng, 1, 2))
        w->victim = &w->servers[rng_below(&w->rng, SERVERS)];
    net_draw(w);
    count = 1 + (int)rng_below(&w->rng, CLIENTS_MAX);
    for (int i = 0; i < count; i++)
        machine_new(w, i % w->topic_count);
}

static void txns_make(struct cluster_world *w)
{
    int count = 1 + (int)rng_below(&w->rng, TXN_CLIENTS);

    set(w, "transaction.state.log.num.partitions", 1);
    set(w, "offsets.topic.num.partitions", 1);
    w->txns = txn_check_new(w->check);
    for (int i = 0; i < count; i++)
        machine_new(w, CLIENT_TXN_TOPIC)->number = i;
}

/* Phases. */

static void form(struct cluster_world *w)
{
    int64_t end_ns = sim_now_ns(w->world) + START_S * SIM_S;

    for (int i = 0; i < SERVERS; i++)
        server_start(&w->servers[i]);
    w->op = sim_operator_new(w->world, w->check, SERVERS, rng_next(&w->rng));
    while (sim_operator_brokers(w->op) < SERVERS && !check_has_failed(w->check)) {
        sim_run_until(w->world, sim_now_ns(w->world) + 10 * SIM_MS);
        if (sim_now_ns(w->world) > end_ns)
            check_fail(w->check, "no cluster after %d s", START_S);
    }
    for (int i = 0; i < w->machine_count; i++)
        sim_node_start(w->machines[i].node, client_main, &w->machines[i]);
}

/*
 * In half of the worlds transactional clients leave before the faults end, while what they wrote to
 * changes its leaders and the coordinators stay: markers fail, and no later call makes up for it.
 */
static void farewell(struct cluster_world *w)
{
    int64_t end_ns = sim_now_ns(w->world) + rng_between(&w->rng, SIM_S, 4 * SIM_S);

    if (w->txns == NULL || rng_chance(&w->rng, 1, 2))
        return;
    for (int i = 0; i < w->machine_count; i++)
        w->machines[i].clients.is_leaving = true;
    while (sim_now_ns(w->world) < end_ns && !check_has_failed(w->check)) {
        int topic = rng_chance(&w->rng, 1, 2) ? CLIENT_TXN_TOPIC : CLIENT_OFFSETS_TOPIC;

        sim_run_until(w->world, sim_now_ns(w->world) + rng_between(&w->rng, SIM_MS, 100 * SIM_MS));
        fault_time_passes(w);
        sim_operator_elect(w->op, topic);
    }
}

/* Records are kept for an hour, and a world lasts some minutes. */
static void clocks_make(struct cluster_world *w)
{
    set(w, "log.retention.ms", RETENTION_MS);
    set(w, "log.retention.check.interval.ms", rng_between(&w->beside, 50, 1000));
    w->wrong = &w->servers[rng_below(&w->beside, SERVERS)];
}

static void chaos(struct cluster_world *w)
{
    int64_t end_ns = sim_now_ns(w->world) + rng_between(&w->rng, 2 * SIM_S, 12 * SIM_S);
    int64_t gap_ns_max = rng_between(&w->rng, 20 * SIM_MS, 800 * SIM_MS);
    uint64_t calm = 1 + rng_below(&w->rng, 12); /* some worlds have time to write much */

    while (sim_now_ns(w->world) < end_ns && !check_has_failed(w->check)) {
        sim_run_until(w->world, sim_now_ns(w->world) + rng_between(&w->rng, SIM_MS, gap_ns_max));
        fault_time_passes(w);
        if (rng_chance(&w->rng, 1, 1 + calm))
            fault_draw(w);
    }
}

static void heal(struct cluster_world *w)
{
    struct sim_net_faults *net = sim_net(w->world);

    w->is_ending = true;
    for (int i = 0; i < w->machine_count; i++)
        w->machines[i].clients.is_ending = true;
    sim_net_heal_all(w->world);
    net->latency_ns_max = SIM_MS; /* so that no answer needs longer than a client waits */
    net->segment_bytes_max = 16 << 10;
    net->stall_ppm = 0;
    net->reset_ppm = 0;
    for (int i = 0; i < SERVERS; i++) {
        sim_node_crash_after(w->servers[i].node, 0);
        server_heal(&w->servers[i]);
        server_calm(&w->servers[i]);
    }
}

/* The transactions of a machine are over, and its reader has seen all of them. */
static bool are_txns_settled(const struct cluster_world *w, const struct machine *m)
{
    bool has_reader = m->is_auditor || m->number == 0;

    if (!m->is_auditor && (m->txn == NULL || !txn_client_is_over(m->txn)))
        return false;
    return !has_reader ||
           (m->txn_reader != NULL && txn_reader_is_at_end(m->txn_reader, w->txns_over_ns) &&
            (!m->is_auditor || txn_reader_position(m->txn_reader) >= w->txns_end));
}

/* Everyone has had what they ask for, and every replica is in sync. */
static bool is_settled(const struct cluster_world *w)
{
    for (int i = 0; i < w->machine_count; i++) {
        const struct machine *m = &w->machines[i];

        if (m->topic == CLIENT_TXN_TOPIC) {
            if (!are_txns_settled(w, m))
                return false;
            continue;
        }
        if (!m->is_auditor && (m->producer == NULL || !producer_client_is_idle(m->producer)))
            return false;
        if (m->consumer == NULL || !consumer_client_is_at_end(m->consumer))
            return false;
    }
    for (int t = 0; t < w->topic_count; t++) {
        const struct sim_operator_topic *topic = sim_operator_topic(w->op, t);

        if (topic->replica_count > 0 && topic->in_sync_count < SERVERS)
            return false;
    }
    return true;
}

/* Who leads what, and who is in sync, for people. */
static void describe(const struct cluster_world *w, char *out, size_t size)
{
    size_t used = 0;

    out[0] = '\0';
    for (int t = 0; t < w->topic_count; t++) {
        const struct sim_operator_topic *topic = sim_operator_topic(w->op, t);

        used += (size_t)snprintf(out + used, size - used, "; t%d led by %d, in sync:", t,
                                 (int)topic->leader);
        for (int32_t i = 0; i < topic->in_sync_count; i++)
            used += (size_t)snprintf(out + used, size - used, " %d", (int)topic->in_sync[i]);
    }
}

static void settle(struct cluster_world *w, const char *what)
{
    int64_t end_ns = sim_now_ns(w->world) + SETTLE_S * SIM_S;
    char state[200];

    while (!check_has_failed(w->check) && !is_settled(w)) {
        if (sim_now_ns(w->world) > end_ns) {
            describe(w, state, sizeof(state));
            check_fail(w->check, "%s: not everything acknowledged, read or in sync after %d s%s",
                       what, SETTLE_S, state);
            return;
        }
        sim_run_until(w->world, sim_now_ns(w->world) + 20 * SIM_MS);
        fault_time_passes(w);
    }
}

/* What a reader was told before the last transaction ended says nothing about it. */
static void settle_txns(struct cluster_world *w, struct broker_result *result)
{
    if (w->txns == NULL || check_has_failed(w->check))
        return;
    w->txns_over_ns = sim_now_ns(w->world);
    settle(w, "transactions");
    for (int i = 0; i < w->machine_count && !check_has_failed(w->check); i++) {
        if (w->machines[i].txn_reader == NULL)
            continue;
        result->txn_count = txn_check_whole(w->txns, w->machines[i].number);
        w->txns_end = txn_reader_position(w->machines[i].txn_reader);
    }
}

static void auditor_new(struct cluster_world *w, int server, int topic)
{
    struct machine *m = machine_new(w, topic);

    m->is_auditor = true;
    m->number = 1 + server;
    m->clients.leader_of = NULL;
    m->clients.broker.port = 9092;
    snprintf(m->clients.broker.host, sizeof(m->clients.broker.host), "10.0.0.%d", 1 + server);
    sim_node_start(m->node, client_main, m);
}

/* Machines that know nothing yet read all topics, each from one replica only. */
static void audit(struct cluster_world *w)
{
    for (int i = 0; i < SERVERS * w->topic_count; i++)
        auditor_new(w, i / w->topic_count, i % w->topic_count);
    for (int i = 0; i < SERVERS && w->txns != NULL; i++)
        auditor_new(w, i, CLIENT_TXN_TOPIC);
    settle(w, "audit");
}

static void file_readers_make(struct cluster_world *w)
{
    for (int i = 0; i < SERVERS; i++)
        w->servers[i].reader = (struct file_reader){.check = w->check,
                                                    .topic_count = w->topic_count,
                                                    .is_disk_damaged = w->victim == &w->servers[i]};
}

static bool have_files_been_read(void *ctx)
{
    const struct cluster_world *w = ctx;

    for (int i = 0; i < SERVERS; i++) {
        const struct file_reader *r = &w->servers[i].reader;

        for (int topic = 0; topic < r->topic_count && !r->is_disk_damaged; topic++) {
            if (r->offsets[topic] < check_floor(w->check, topic * CHECK_TOPIC_PARTITIONS))
                return false;
        }
    }
    return true;
}

void broker_world_run(const struct broker_run_options *options, struct broker_result *result_out)
{
    struct cluster_world *w = sim_alloc(sizeof(*w));

    *result_out = (struct broker_result){0};
    world_make(w, options->seed);
    rng_init(&w->beside, options->seed + 1);
    if (options->has_txns)
        txns_make(w);
    if (rng_chance(&w->beside, 1, 3))
        clocks_make(w);
    for (int i = 0; i < w->machine_count; i++)
        w->machines[i].clients.retries_at_once = options->has_cuts;
    w->has_cuts = options->has_cuts;
    if (options->has_file_readers)
        file_readers_make(w);
    w->is_verbose = options->is_verbose;
    for (int i = 0; w->is_verbose && i < w->setting_count; i++)
        fprintf(stderr, "%s\n", w->settings[i]);
    if (options->shows_trace)
        sim_trace_to(w->world, stdout);
    form(w);
    if (!options->has_txns && rng_chance(&w->beside, 1, 4))
        fault_pull_one(w);
    else if (w->victim != NULL && rng_chance(&w->beside, 1, 4))
        fault_one_copy_left(w);
    chaos(w);
    farewell(w);
    heal(w);
    settle(w, "heal");
    settle_txns(w, result_out);
    if (!check_has_failed(w->check))
        audit(w);
    settle_txns(w, result_out);
    if (options->has_file_readers && !check_has_failed(w->check) &&
        !sim_run(w->world, have_files_been_read, w, sim_now_ns(w->world) + SETTLE_S * SIM_S))
        check_fail(w->check, "a reader of files does not get all that is committed");
    if (!check_has_failed(w->check))
        result_out->record_count = check_order(w->check);
    snprintf(result_out->text, sizeof(result_out->text), "%s", check_text(w->check));
    result_out->trace_hash = sim_trace_hash(w->world);
    result_out->virtual_ns = sim_now_ns(w->world);
    for (int i = 0; i < SERVERS; i++)
        result_out->lives += sim_node_lives(w->servers[i].node);
    result_out->memory_peak = w->memory_peak;
    sim_disk_image_free(w->image);
    sim_world_free(w->world);
    sim_operator_free(w->op);
    check_free(w->check);
    txn_check_free(w->txns);
    sim_free(w);
}
