#include "console/page/pages_priv.h"

#include "broker/broker.h"
#include "config/config.h"
#include "diagnosis/diagnosis.h"
#include "os/os.h"
#include "wire/describe_cluster.h"
#include "wire/describe_log_dirs.h"
#include "wire/describe_quorum.h"
#include "wire/error.h"
#include "wire/list_partition_reassignments.h"
#include "wire/metadata.h"

/* The cluster as a whole: how it is, its nodes, and how much goes through this one. */

enum { SILENT_MS = 1000 }; /* these pages are wanted most when a node does not answer */

enum err console_page_session(struct console_job *job)
{
    struct jsonw *j = &job->json;

    jsonw_open(j, '{');
    jsonw_put_text(j, "principal", job->principal);
    jsonw_put_bool(j, "read_only", config_bool(job->console->config, CONFIG_CONSOLE_READ_ONLY));
    jsonw_put_text(j, "version", DLOG_VERSION);
    jsonw_close(j, '}');
    return E_OK;
}

/* ---- what the nodes say ---- */

static enum err quorum_ask(struct console_job *job, struct diagnosis_quorum *quorum)
{
    struct wire_describe_quorum_request_partition_data part = {0};
    struct wire_describe_quorum_request_topic_data topic = {.topic_name =
                                                                slice_of_text("__cluster_metadata"),
                                                            .partitions = &part,
                                                            .partitions_count = 1};
    const struct wire_describe_quorum_request in = {.topics = &topic, .topics_count = 1};
    struct console_call call = CONSOLE_CALL(DESCRIBE_QUORUM, 2, &in);
    enum err e = console_ask_all(job, &call, 1);
    const struct wire_describe_quorum_response *out = call.response;

    if (e != E_OK)
        return e;
    if (out->error_code == WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED)
        return console_check(job, out->error_code,
                             slice_of_text("this user may not describe the cluster"));
    quorum->answer = out;
    if (out->error_code == WIRE_ERROR_NONE && out->topics_count == 1 &&
        out->topics[0].partitions_count == 1)
        quorum->log = &out->topics[0].partitions[0];
    return E_OK;
}

/* All but the metadata. `has_partitions`: the brokers tell of each of theirs. */
static enum err facts_ask(struct console_job *job, bool has_partitions,
                          struct diagnosis_facts *facts)
{
    const struct wire_describe_cluster_request in = {.endpoint_type = 1,
                                                     .include_fenced_brokers = true};
    const struct wire_describe_log_dirs_request dirs = {.topics_count = has_partitions ? -1 : 0};
    struct console_call call = CONSOLE_CALL(DESCRIBE_CLUSTER, 2, &in);
    struct diagnosis_broker *brokers;
    struct console_call *calls;
    size_t count;
    enum err e = console_ask_all(job, &call, 1);

    *facts = (struct diagnosis_facts){.cluster = call.response, .has_quorum = true};
    if (e == E_OK)
        e = quorum_ask(job, &facts->quorum);
    if (e != E_OK)
        return e;
    count = (size_t)facts->cluster->brokers_count;
    calls = console_items(job, count, sizeof(*calls));
    facts->brokers = brokers = console_items(job, count, sizeof(*brokers));
    if (calls == NULL || brokers == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count; i++) {
        calls[i] = CONSOLE_CALL(DESCRIBE_LOG_DIRS, 4, &dirs);
        calls[i].node_id = facts->cluster->brokers[i].broker_id;
        calls[i].timeout_ms = SILENT_MS;
    }
    e = console_ask_each(job, calls, count);
    for (size_t i = 0; i < count; i++)
        brokers[i] = (struct diagnosis_broker){calls[i].err == E_OK ? calls[i].response : NULL,
                                               "this node cannot reach it"};
    return e;
}

enum err console_page_status(struct console_job *job)
{
    struct wire_metadata_response metadata;
    struct diagnosis_facts facts;
    struct diagnosis d;
    enum err e = facts_ask(job, true, &facts);

    if (e == E_OK)
        e = console_metadata(job, slice_of(NULL, 0), &metadata);
    if (e != E_OK)
        return e;
    facts.metadata = &metadata;
    diagnosis_init(&d, &facts);
    diagnosis_write(&d, &job->json);
    diagnosis_release(&d);
    return E_OK;
}

/* ---- nodes ---- */

static void brokers_write(struct jsonw *j, const struct diagnosis_facts *facts)
{
    jsonw_put_open(j, "brokers", '[');
    for (int32_t i = 0; i < facts->cluster->brokers_count; i++) {
        const struct wire_describe_cluster_response_describe_cluster_broker *b =
            &facts->cluster->brokers[i];
        const struct wire_describe_log_dirs_response *says = facts->brokers[i].says;

        jsonw_open(j, '{');
        jsonw_put_i64(j, "id", b->broker_id);
        jsonw_put_string(j, "host", b->host);
        jsonw_put_i64(j, "port", b->port);
        jsonw_put_string(j, "rack", b->rack);
        jsonw_put_text(j, "state", b->is_fenced ? "fenced" : says == NULL ? "silent" : "up");
        jsonw_put_open(j, "disks", '[');
        for (int32_t k = 0; says != NULL && k < says->results_count; k++) {
            const struct wire_describe_log_dirs_response_describe_log_dirs_result *dir =
                &says->results[k];

            jsonw_open(j, '{');
            jsonw_put_string(j, "path", dir->log_dir);
            console_put_known(j, "size_bytes", dir->total_bytes);
            console_put_known(j, "free_bytes", dir->usable_bytes);
            jsonw_put_text(j, "state",
                           dir->error_code != 0 ? "failed"
                           : dir->is_hanging    ? "hangs"
                                                : "up");
            jsonw_close(j, '}');
        }
        jsonw_close(j, ']');
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
}

static void voters_write(struct jsonw *j, const struct diagnosis_quorum *q)
{
    jsonw_put_open(j, "quorum", '[');
    for (int32_t i = 0; q->log != NULL && i < q->log->current_voters_count; i++) {
        const struct wire_describe_quorum_response_replica_state *r = &q->log->current_voters[i];
        int64_t silent_ms = diagnosis_silent_ms(q, r);
        int64_t lag = q->log->high_watermark - r->log_end_offset;

        jsonw_open(j, '{');
        jsonw_put_i64(j, "id", r->replica_id);
        jsonw_put_text(j, "role", r->replica_id == q->log->leader_id ? "leader" : "follower");
        jsonw_put_i64(j, "end", r->log_end_offset);
        jsonw_put_i64(j, "lag", lag > 0 ? lag : 0);
        console_put_known(j, "ms_ago", silent_ms == INT64_MAX ? -1 : silent_ms);
        jsonw_put_i64(j, "epoch", q->log->leader_epoch);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
}

static void moves_write(struct jsonw *j,
                        const struct wire_list_partition_reassignments_response *all)
{
    jsonw_put_open(j, "reassignments", '[');
    for (int32_t t = 0; t < all->topics_count; t++) {
        for (int32_t i = 0; i < all->topics[t].partitions_count; i++) {
            const struct wire_list_partition_reassignments_response_ongoing_partition_reassignment
                *p = &all->topics[t].partitions[i];

            jsonw_open(j, '{');
            jsonw_put_string(j, "topic", all->topics[t].name);
            jsonw_put_i64(j, "partition", p->partition_index);
            console_put_ids(j, "replicas", p->replicas, p->replicas_count);
            console_put_ids(j, "adding", p->adding_replicas, p->adding_replicas_count);
            console_put_ids(j, "removing", p->removing_replicas, p->removing_replicas_count);
            jsonw_close(j, '}');
        }
    }
    jsonw_close(j, ']');
}

enum err console_page_cluster(struct console_job *job)
{
    const struct wire_list_partition_reassignments_request in = {.timeout_ms = SILENT_MS,
                                                                 .topics_count = -1};
    struct wire_list_partition_reassignments_response moves;
    struct diagnosis_facts facts;
    enum err e = facts_ask(job, false, &facts);

    if (e == E_OK)
        e = console_ask(job, CONSOLE_CALL(LIST_PARTITION_REASSIGNMENTS, 0, &in), &moves);
    if (e != E_OK)
        return e;
    jsonw_open(&job->json, '{');
    jsonw_put_string(&job->json, "cluster", facts.cluster->cluster_id);
    brokers_write(&job->json, &facts);
    voters_write(&job->json, &facts.quorum);
    moves_write(&job->json, &moves);
    jsonw_close(&job->json, '}');
    return E_OK;
}

/* ---- rates ---- */

static void right_ask(struct console_job *job, void *ctx)
{
    *(bool *)ctx = broker_may_watch(job->console->broker, CONSOLE_SHARD, job->principal, job->peer,
                                    "/api/v1/rates");
    console_wake(job);
}

static void sample_write(struct jsonw *j, const struct console_sample *s)
{
    jsonw_open(j, '{');
    jsonw_put_i64(j, "time", s->wall_ms);
    jsonw_put_i64(j, "bytes_in", (int64_t)s->bytes_in);
    jsonw_put_i64(j, "bytes_out", (int64_t)s->bytes_out);
    jsonw_close(j, '}');
}

/* On the loop that takes the samples; the last one is of this moment. */
static void samples_write(struct console_job *job, void *ctx)
{
    const struct console *c = job->console;
    struct broker_stats now;

    broker_stats(c->broker, &now);
    jsonw_open(&job->json, '[');
    for (size_t i = c->sample_count > CONSOLE_SAMPLES ? c->sample_count - CONSOLE_SAMPLES : 0;
         i < c->sample_count; i++)
        sample_write(&job->json, &c->samples[i % CONSOLE_SAMPLES]);
    sample_write(&job->json, &(struct console_sample){os_wall_ms(loop_os(c->loop)), now.bytes_in,
                                                      now.bytes_out});
    jsonw_close(&job->json, ']');
    console_wake(job);
}

enum err console_page_rates(struct console_job *job)
{
    bool is_allowed = false;
    enum err e = console_wait(job, console_shard_loop(job), right_ask, &is_allowed);

    if (e == E_OK && !is_allowed)
        e = console_check(job, WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED,
                          slice_of_text("this user may not describe the cluster"));
    return e == E_OK ? console_wait(job, job->console->loop, samples_write, NULL) : e;
}
