#include "admin/metrics.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include "admin/metrics_page_priv.h"
#include "base/hist.h"
#include "base/mem.h"
#include "broker/broker.h"
#include "broker/census.h"
#include "broker/meter.h"
#include "controller/controller.h"
#include "net/loop.h"
#include "os/os.h"
#include "replica/partition.h"
#include "tls/guard.h"
#include "wire/api.h"
#include "wire/error.h"

/* Histograms of time have buckets from 16 us to 68 s. */
static const uint64_t FIRST_NS = UINT64_C(1) << 14;
static const uint64_t END_NS = UINT64_C(1) << 36;

/* ---- the node ---- */

static void put_process(struct page *p)
{
    struct os_usage usage;

    os_usage(p->source->os, &usage);
    metrics_put_seconds(p, METRIC_PROCESS_START, (uint64_t)usage.start_wall_ms, 1e3);
    metrics_put_seconds(p, METRIC_PROCESS_CPU, (uint64_t)usage.cpu_us, 1e6);
    metrics_put_number(p, METRIC_PROCESS_RESIDENT, usage.resident_bytes);
    metrics_put_number(p, METRIC_PROCESS_FDS, usage.files);
    metrics_put_number(p, METRIC_PROCESS_MAX_FDS, os_files_max(p->source->os));
    metrics_put_number(p, METRIC_HEAP, usage.heap_bytes);
}

static void put_memory(struct page *p)
{
    const struct broker_census *c = p->source->census;

    metrics_put_head(p, METRIC_MEMORY);
    metrics_put_labelled(p, METRIC_MEMORY, "owner", "receive", c->receive_bytes);
    metrics_put_labelled(p, METRIC_MEMORY, "owner", "request", c->request_bytes);
    metrics_put_labelled(p, METRIC_MEMORY, "owner", "answer", c->answer_bytes);
    metrics_put_labelled(p, METRIC_MEMORY, "owner", "scratch", c->scratch_bytes);
}

static void put_loops(struct page *p)
{
    const char *name = metrics_name(METRIC_LOOP_BUSY);

    metrics_put_head(p, METRIC_LOOP_BUSY);
    metrics_put(p, "%s{loop=\"controller\"} %.6f\n", name,
                (double)loop_busy_ns(p->source->loop) / 1e9);
    for (int i = 0; i < broker_shard_count(p->source->broker); i++)
        metrics_put(p, "%s{loop=\"shard-%d\"} %.6f\n", name, i,
                    (double)broker_shard_busy_ns(p->source->broker, i) / 1e9);
}

static void put_node(struct page *p, const struct broker_stats *stats)
{
    const struct controller *controller = p->source->controller;

    metrics_put_head(p, METRIC_BUILD_INFO);
    metrics_put(p, "dlog_build_info{version=\"%s\",node_id=\"%d\",cluster_id=\"%s\"} 1\n",
                DLOG_VERSION, (int)controller_node_id(controller),
                controller_cluster_id(controller));
    metrics_put_number(p, METRIC_READY, broker_unready_text(p->source->broker) == NULL);
    if (stats->start_ms >= 0)
        metrics_put_seconds(p, METRIC_START_SECONDS, (uint64_t)stats->start_ms, 1e3);
    put_process(p);
    put_memory(p);
    put_loops(p);
    metrics_put_head(p, METRIC_CLOCK_SKEW);
    metrics_put(p, "%s %.3f\n", metrics_name(METRIC_CLOCK_SKEW),
                (double)controller_clock_skew_ms(controller) / 1e3);
}

/* ---- requests ---- */

static void put_api(struct page *p, enum metric_id id, const struct wire_api *api,
                    const struct meter_api *sum)
{
    const char *name = metrics_name(id);

    if (id == METRIC_REQUESTS || id == METRIC_CONTROLLER_REQUESTS) {
        metrics_put_labelled(p, id, "api", api->name, (int64_t)hist_count(&sum->ns));
    } else if (id == METRIC_REQUEST_SECONDS || id == METRIC_CONTROLLER_SECONDS) {
        struct series s = {id, "api", api->name, 1e9, FIRST_NS, END_NS};

        metrics_put_histogram(p, &s, &sum->ns);
    } else {
        for (int i = 1; i < METER_ERRORS; i++) {
            if (counter_get(&sum->errors[i]) > 0)
                metrics_put(p, "%s{api=\"%s\",error=\"%s\"} %" PRIu64 "\n", name, api->name,
                            wire_error_name((int16_t)i), counter_get(&sum->errors[i]));
        }
    }
}

/* Prometheus wants the lines of one metric together: once round all APIs for each. */
static void put_apis(struct page *p, enum metric_id id, enum broker_door door)
{
    struct meter_api *sum = mem_alloc(sizeof(*sum)); /* 5 KB: too large for a stack */
    size_t count;
    const struct wire_api *apis = wire_apis(&count);

    metrics_put_head(p, id);
    for (size_t i = 0; sum != NULL && i < count; i++) {
        *sum = (struct meter_api){0};
        if (broker_api_stats(p->source->broker, door, apis[i].key, sum))
            put_api(p, id, &apis[i], sum);
    }
    if (sum == NULL)
        p->err = E_NOMEM;
    mem_free(sum);
}

static void put_requests(struct page *p, const struct broker_stats *stats)
{
    const struct broker_census *c = p->source->census;

    put_apis(p, METRIC_REQUESTS, BROKER_FOR_CLIENTS);
    put_apis(p, METRIC_REQUEST_ERRORS, BROKER_FOR_CLIENTS);
    put_apis(p, METRIC_REQUEST_SECONDS, BROKER_FOR_CLIENTS);
    metrics_put_number(p, METRIC_REQUESTS_UNDER_WAY, (int64_t)c->requests);
    metrics_put_number(p, METRIC_CONNECTIONS, (int64_t)stats->connections);
    metrics_put_number(p, METRIC_CONNECTIONS_OPENED, (int64_t)stats->connections_opened);
    metrics_put_number(p, METRIC_CONNECTIONS_REFUSED, (int64_t)stats->connections_refused);
    metrics_put_number(p, METRIC_CONNECTIONS_DROPPED, (int64_t)stats->connections_dropped);
    metrics_put_number(p, METRIC_CONNECTIONS_SLOW, (int64_t)stats->connections_slow);
    metrics_put_number(p, METRIC_LOGINS, (int64_t)stats->logins);
    metrics_put_number(p, METRIC_LOGINS_FAILED, (int64_t)stats->logins_failed);
    metrics_put_number(p, METRIC_ACCESS_DENIED, (int64_t)stats->denials);
    metrics_put_number(p, METRIC_FETCH_SESSIONS, (int64_t)c->fetch_sessions);
    metrics_put_number(p, METRIC_PRODUCED_BYTES, (int64_t)stats->bytes_in);
    metrics_put_number(p, METRIC_FETCHED_BYTES, (int64_t)stats->bytes_out);
    metrics_put_seconds(p, METRIC_THROTTLED, stats->throttled_ms, 1e3);
    metrics_put_seconds(p, METRIC_QUOTA, stats->quota_ms, 1e3);
}

static void put_controller(struct page *p)
{
    metrics_put_quorum(p);
    put_apis(p, METRIC_CONTROLLER_REQUESTS, BROKER_FOR_NODES);
    put_apis(p, METRIC_CONTROLLER_ERRORS, BROKER_FOR_NODES);
    put_apis(p, METRIC_CONTROLLER_SECONDS, BROKER_FOR_NODES);
}

/* ---- topics, groups, transactions: from the census ---- */

static int64_t topic_value(const struct broker_census_topic *t, enum metric_id id)
{
    switch (id) {
    case METRIC_TOPIC_PRODUCED_RECORDS:
        return (int64_t)t->produced_records;
    case METRIC_TOPIC_PRODUCED_BYTES:
        return (int64_t)t->produced_bytes;
    case METRIC_TOPIC_PRODUCE_FAILURES:
        return (int64_t)t->produce_failures;
    case METRIC_TOPIC_FETCHED_BYTES:
        return (int64_t)t->fetched_bytes;
    case METRIC_TOPIC_PARTITIONS:
        return t->partition_count;
    default:
        return t->log_bytes;
    }
}

static void put_topics(struct page *p)
{
    const struct broker_census *c = p->source->census;

    for (enum metric_id id = METRIC_TOPIC_PRODUCED_RECORDS; id <= METRIC_TOPIC_LOG_BYTES; id++) {
        metrics_put_head(p, id);
        for (const struct broker_census_topic *t = c->topics; t != NULL; t = t->next) {
            metrics_put(p, "%s{", metrics_name(id));
            metrics_put_label(p, "topic", t->name);
            metrics_put(p, "} %" PRId64 "\n", topic_value(t, id));
        }
    }
    metrics_put_number(p, METRIC_NAMES_LEFT_OUT, (int64_t)(c->topics_left_out + c->lags_left_out));
}

static void put_lags(struct page *p, enum metric_id id)
{
    const struct broker_census *c = p->source->census;

    metrics_put_head(p, id);
    for (size_t i = 0; i < c->lags.count; i++) {
        const struct broker_census_lag *lag = vec_at(&c->lags, i);

        metrics_put(p, "%s{", metrics_name(id));
        metrics_put_label(p, "group", lag->group);
        metrics_put(p, ",");
        metrics_put_label(p, "topic", lag->topic);
        metrics_put(p, "} %" PRId64 "\n", id == METRIC_GROUP_LAG ? lag->records : lag->most);
    }
}

static void put_groups(struct page *p)
{
    static const char *const STATES[] = {"empty", "stable", "rebalancing"};
    const struct broker_census *c = p->source->census;

    metrics_put_head(p, METRIC_GROUPS);
    for (size_t i = 0; i < BROKER_CENSUS_GROUP_STATES; i++)
        metrics_put_labelled(p, METRIC_GROUPS, "state", STATES[i], (int64_t)c->groups[i]);
    put_lags(p, METRIC_GROUP_LAG);
    put_lags(p, METRIC_GROUP_LAG_MAX);
}

static void put_txns(struct page *p)
{
    static const char *const STATES[] = {"ongoing", "ending", "ended"};
    const struct broker_census *c = p->source->census;

    metrics_put_number(p, METRIC_COORDINATORS_STUCK, (int64_t)c->coordinators_stuck);
    metrics_put_head(p, METRIC_TXNS);
    for (size_t i = 0; i < BROKER_CENSUS_TXN_STATES; i++)
        metrics_put_labelled(p, METRIC_TXNS, "state", STATES[i], (int64_t)c->transactions[i]);
    metrics_put_number(p, METRIC_TXNS_ENDING_LATE, (int64_t)c->transactions_late);
    metrics_put_number(p, METRIC_LATE_TXNS, (int64_t)c->held_up);
}

/* ---- TLS ---- */

static int64_t tls_value(const struct tls_guard_stats *stats, enum metric_id id, int64_t now_s)
{
    switch (id) {
    case METRIC_TLS_EXPIRES:
        return stats->expires_s - now_s;
    case METRIC_TLS_HANDSHAKES:
        return (int64_t)stats->handshakes;
    default:
        return (int64_t)stats->failures;
    }
}

static void put_tls(struct page *p)
{
    int64_t now_s = os_wall_ms(p->source->os) / 1000;
    struct tls_guard_stats stats;

    for (enum metric_id id = METRIC_TLS_EXPIRES; id <= METRIC_TLS_FAILURES; id++) {
        metrics_put_head(p, id);
        for (size_t i = 0; tls_guards_stats(p->source->guards, i, &stats); i++) {
            if (id != METRIC_TLS_EXPIRES || stats.expires_s != 0)
                metrics_put_labelled(p, id, "listener", stats.listener,
                                     tls_value(&stats, id, now_s));
        }
    }
}

/* ---- disk ---- */

static int64_t disk_value(const struct broker_disk *disk, enum metric_id id)
{
    switch (id) {
    case METRIC_DISK_SIZE:
        return disk->size_bytes;
    case METRIC_DISK_FREE:
        return disk->free_bytes;
    case METRIC_DISK_LEVEL:
        return disk->level;
    case METRIC_DISK_HANGING:
        return disk->is_hanging;
    default:
        return disk->is_failed;
    }
}

static void put_disks(struct page *p)
{
    for (enum metric_id id = METRIC_DISK_SIZE; id <= METRIC_DISK_FAILED; id++) {
        metrics_put_head(p, id);
        for (size_t i = 0; i < broker_disk_count(p->source->broker); i++) {
            struct broker_disk disk = broker_disk(p->source->broker, i);

            metrics_put_labelled(p, id, "directory", disk.path, disk_value(&disk, id));
        }
    }
}

static void put_disk(struct page *p, const struct replica_stats *stats)
{
    struct series seconds = {METRIC_SYNC_SECONDS, NULL, NULL, 1e9, FIRST_NS, END_NS};

    metrics_put_head(p, METRIC_SYNC_SECONDS);
    metrics_put_histogram(p, &seconds, &stats->sync_ns);
    metrics_put_count(p, METRIC_SYNCED_APPENDS, &stats->synced_appends);
    metrics_put_count(p, METRIC_SYNC_FAILURES, &stats->sync_failures);
    put_disks(p);
    metrics_put_count(p, METRIC_RETENTION_BYTES, &stats->retention_bytes);
    metrics_put_count(p, METRIC_COMPACTIONS, &stats->compactions);
    metrics_put_count(p, METRIC_COMPACTION_FAILURES, &stats->compaction_failures);
    metrics_put_count(p, METRIC_COMPACTION_BEFORE, &stats->compacted_bytes_before);
    metrics_put_count(p, METRIC_COMPACTION_AFTER, &stats->compacted_bytes_after);
    metrics_put_seconds(p, METRIC_COMPACTION_SECONDS, counter_get(&stats->compaction_ms), 1e3);
}

static void put_opened(struct page *p, const struct replica_stats *stats)
{
    enum metric_id id = METRIC_LOGS_OPENED;

    metrics_put_head(p, id);
    metrics_put_labelled(p, id, "outcome", "clean", (int64_t)counter_get(&stats->opened_clean));
    metrics_put_labelled(p, id, "outcome", "scanned", (int64_t)counter_get(&stats->opened_scanned));
    metrics_put_labelled(p, id, "outcome", "torn", (int64_t)counter_get(&stats->opened_torn));
    metrics_put_labelled(p, id, "outcome", "damaged", (int64_t)counter_get(&stats->opened_damaged));
    metrics_put_labelled(p, id, "outcome", "failed", (int64_t)counter_get(&stats->opened_failed));
}

static void put_damage(struct page *p, const struct broker_stats *stats,
                       const struct replica_stats *replica)
{
    metrics_put_number(p, METRIC_CRC_ERRORS, (int64_t)stats->crc_errors);
    metrics_put_number(p, METRIC_DAMAGED_READS, (int64_t)stats->damaged_reads);
    metrics_put_count(p, METRIC_DAMAGED_RANGES, &replica->damaged_ranges);
    metrics_put_count(p, METRIC_REPAIRED_RANGES, &replica->repaired_ranges);
    metrics_put_count(p, METRIC_UNCLEAN_ELECTIONS, &replica->unclean_elections);
    metrics_put_count(p, METRIC_LOST_RECORDS, &replica->lost_records);
    metrics_put_count(p, METRIC_SCRUBBED_BYTES, &replica->scrubbed_bytes);
    put_opened(p, replica);
    metrics_put_count(p, METRIC_RECOVERED_BYTES, &replica->recovered_bytes);
    metrics_put_count(p, METRIC_TORN_BYTES, &replica->torn_bytes);
    metrics_put_count(p, METRIC_REBUILT_INDEXES, &replica->rebuilt_indexes);
}

enum err metrics_write(struct buf *out, const struct metrics_source *source)
{
    struct page p = {.out = out, .source = source};
    struct replica_stats *replica = mem_alloc_zero(sizeof(*replica)); /* 8 KB, the same */
    struct broker_stats stats;

    if (replica == NULL)
        return E_NOMEM;
    broker_stats(source->broker, &stats);
    broker_replica_stats(source->broker, replica);
    put_node(&p, &stats);
    put_requests(&p, &stats);
    put_tls(&p);
    put_topics(&p);
    metrics_put_cluster(&p, replica);
    put_controller(&p);
    put_disk(&p, replica);
    metrics_put_number(&p, METRIC_COLD_READS, (int64_t)stats.cold_reads);
    put_damage(&p, &stats, replica);
    put_groups(&p);
    put_txns(&p);
    mem_free(replica);
    return p.err;
}
