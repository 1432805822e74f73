#include <stdio.h>

#include "base/crc32c.h"
#include "base/mem.h"
#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_replica.h"
#include "cli/cli_rows.h"
#include "cli/cmd.h"
#include "record/record.h"
#include "wire/describe_configs.h"
#include "wire/error.h"
#include "wire/metadata.h"

/*
 * dlog cluster verify: is every replica of a partition the same up to the high watermark?
 *
 * Each is read from its own broker, next to the leader's, batch by batch, from where the leader's
 * log begins. Brokers compress batches again, compact and delete each for itself: batches may be
 * in different codecs; where a topic is compacted, what one of them has cleaned away may be
 * missing; and one may have deleted more of the oldest records. All that both have must be equal.
 */
enum { REPLICAS_MAX = 64 };

struct verify {
    struct cli *cli;
    struct cli_link *link; /* for metadata */
    const struct wire_metadata_response *metadata;
    struct cli_link **links; /* of each broker; NULL: not needed yet */
    struct cli_rows rows;
    struct buf unpack[2];
    int64_t partitions;
    int64_t empty;
    int64_t different;
    int64_t unread; /* not all replicas of them could be read */
};

/* One partition under comparison; replica 0 is the leader's. */
struct verify_part {
    struct verify *verify;
    bool is_compacted;
    struct cli_replica replicas[REPLICAS_MAX];
    int32_t ids[REPLICAS_MAX];
    bool is_ahead[REPLICAS_MAX]; /* its view is still to be compared */
    int32_t count;
    int64_t end;
    int64_t batches;
    uint32_t digest; /* of the leader's bytes */
    struct report problem;
};

static const struct cli_option OPTIONS[] = {
    {"topic", 't', "NAME", "only this one"},
    CLI_ROWS_OPTION,
    {NULL, 0, NULL, NULL},
};

/* ---- two replicas ---- */

static bool is_same_record(const struct record_view *a, const struct record_view *b)
{
    return a->timestamp_ms == b->timestamp_ms && slice_equal(a->key, b->key) &&
           slice_equal(a->value, b->value) && slice_equal(a->headers, b->headers);
}

/* But for their compression, and what compaction changes. */
static bool is_same_header(const struct batch_header *a, const struct batch_header *b)
{
    enum { OWN = BATCH_CODEC_MASK | BATCH_DELETE_HORIZON };

    return (a->attributes & ~OWN) == (b->attributes & ~OWN) && a->producer_id == b->producer_id &&
           a->producer_epoch == b->producer_epoch && a->base_sequence == b->base_sequence;
}

/* Of two batches of one range: are the records the same? Compacted, only those that both have. */
static bool is_same_batch(struct verify_part *p, const struct batch_view *a,
                          const struct batch_view *b)
{
    struct verify *v = p->verify;
    struct record_iter its[2];
    struct record_view at[2];
    bool has[2];

    if (!is_same_header(&a->header, &b->header) ||
        record_iter_init(&its[0], a->bytes, &v->unpack[0]) != E_OK ||
        record_iter_init(&its[1], b->bytes, &v->unpack[1]) != E_OK)
        return false;
    has[0] = record_iter_next(&its[0], &at[0]);
    has[1] = record_iter_next(&its[1], &at[1]);
    while (has[0] && has[1]) {
        int64_t offsets[2] = {at[0].offset, at[1].offset};

        if (offsets[0] == offsets[1] ? !is_same_record(&at[0], &at[1]) : !p->is_compacted)
            return false;
        if (offsets[0] <= offsets[1])
            has[0] = record_iter_next(&its[0], &at[0]);
        if (offsets[1] <= offsets[0])
            has[1] = record_iter_next(&its[1], &at[1]);
    }
    if (!p->is_compacted && (has[0] || has[1]))
        return false;
    return record_iter_done(&its[0]) == E_OK && record_iter_done(&its[1]) == E_OK;
}

static enum err differs(struct verify_part *p, int32_t i, int64_t offset)
{
    report_set(&p->problem, "broker %d has something else than %d at offset %lld", (int)p->ids[i],
               (int)p->ids[0], (long long)offset);
    return E_CORRUPT;
}

/* Bring replica i to where the leader's batch is, and compare. */
static enum err match(struct verify_part *p, int32_t i)
{
    const struct batch_view *lead = &p->replicas[0].view;
    struct cli_replica *r = &p->replicas[i];
    int64_t base = lead->header.base_offset;

    for (;;) {
        if (!p->is_ahead[i]) {
            enum err e = cli_replica_next(r, batch_next_offset(&lead->header), &p->problem);

            if (e == E_OUT_OF_RANGE) /* it has gone past: there is a gap */
                return p->is_compacted || r->start > base ? E_OK : differs(p, i, base);
            if (e != E_OK)
                return e;
        }
        p->is_ahead[i] = r->view.header.base_offset > batch_last_offset(&lead->header);
        if (p->is_ahead[i])
            return p->is_compacted || r->start > base ? E_OK : differs(p, i, base);
        if (r->view.header.base_offset == base &&
            batch_next_offset(&r->view.header) == batch_next_offset(&lead->header))
            break;
        if (batch_next_offset(&r->view.header) > base)
            return differs(p, i, base); /* they overlap */
        if (!p->is_compacted && batch_last_offset(&r->view.header) >= p->replicas[0].start)
            return differs(p, i, r->view.header.base_offset);
    }
    if (slice_equal(r->view.bytes, lead->bytes) || is_same_batch(p, lead, &r->view))
        return E_OK;
    return differs(p, i, base);
}

/* ---- one partition ---- */

static enum err compare(struct verify_part *p)
{
    enum err e = cli_replica_look(&p->replicas[0], &p->problem);

    p->end = p->replicas[0].high_watermark;
    for (int32_t i = 1; i < p->count; i++)
        p->replicas[i].at = p->replicas[0].start;
    while (e == E_OK) {
        e = cli_replica_next(&p->replicas[0], p->end, &p->problem);
        if (e != E_OK)
            break;
        p->batches++;
        p->digest =
            crc32c_add(p->digest, p->replicas[0].view.bytes.at, p->replicas[0].view.bytes.size);
        for (int32_t i = 1; i < p->count && e == E_OK; i++)
            e = match(p, i);
    }
    return e == E_OUT_OF_RANGE ? E_OK : e;
}

/* The link to a broker that has a replica; it is opened once. */
static enum err link_of(struct verify *v, int32_t id, struct cli_link **out, struct report *report)
{
    for (int32_t i = 0; i < v->metadata->brokers_count; i++) {
        const struct wire_metadata_response_metadata_response_broker *b = &v->metadata->brokers[i];
        enum err e = E_OK;

        if (b->node_id != id)
            continue;
        if (v->links[i] == NULL)
            e = cli_link_open_at(v->cli, b->host, b->port, &v->links[i], report);
        *out = v->links[i];
        return e;
    }
    report_set(report, "broker %d is not there", (int)id);
    return E_NOT_FOUND;
}

/* The leader first, then the others. */
static enum err gather(struct verify_part *p, struct slice topic,
                       const struct wire_metadata_response_metadata_response_partition *part)
{
    if (part->leader_id < 0) {
        report_set(&p->problem, "nobody leads it");
        return E_NOT_FOUND;
    }
    for (int32_t i = -1; i < part->replica_nodes_count && p->count < REPLICAS_MAX; i++) {
        int32_t id = i < 0 ? part->leader_id : part->replica_nodes[i];
        struct cli_link *link = NULL;
        enum err e;

        if (i >= 0 && id == part->leader_id)
            continue;
        e = link_of(p->verify, id, &link, &p->problem);
        if (e != E_OK)
            return e;
        p->ids[p->count] = id;
        cli_replica_init(&p->replicas[p->count++], link, topic, part->partition_index);
    }
    return E_OK;
}

/* Of an empty partition people need no row: the last line counts it. Programs get it. */
static bool is_worth_a_row(const struct verify_part *p, enum err e)
{
    return e != E_OK || p->end > 0 || cli_args_has(p->verify->cli->args, "json");
}

static void row_add(struct verify_part *p, struct slice topic,
                    const struct wire_metadata_response_metadata_response_partition *part,
                    enum err e)
{
    struct cli_rows *rows = &p->verify->rows;
    char digest[sizeof("00000000")];

    snprintf(digest, sizeof(digest), "%08x", p->digest);
    cli_rows_slice(rows, topic);
    cli_rows_i64(rows, part->partition_index);
    cli_rows_ids(rows, part->replica_nodes, part->replica_nodes_count);
    cli_rows_i64(rows, p->replicas[0].start);
    cli_rows_i64(rows, p->end);
    cli_rows_text(rows, digest);
    cli_rows_text(rows, e == E_OK ? "equal" : p->problem.text);
}

static void part_verify(struct verify *v, struct slice topic, bool is_compacted,
                        const struct wire_metadata_response_metadata_response_partition *part)
{
    struct verify_part p = {.verify = v, .is_compacted = is_compacted};
    enum err e = gather(&p, topic, part);

    if (e == E_OK)
        e = compare(&p);
    v->partitions++;
    v->different += e == E_CORRUPT;
    v->unread += e != E_OK && e != E_CORRUPT;
    v->empty += e == E_OK && p.end == 0;
    if (is_worth_a_row(&p, e))
        row_add(&p, topic, part, e);
}

/* ---- all ---- */

static enum err ask_compacted(struct verify *v, struct slice topic, bool *is_compacted_out,
                              struct report *report)
{
    enum { TOPIC = 2 };
    const struct slice key = slice_of_text("cleanup.policy");
    struct wire_describe_configs_request_describe_configs_resource one;
    struct wire_describe_configs_request in;
    struct wire_describe_configs_response out;
    enum err e;

    wire_describe_configs_request_describe_configs_resource_init(&one);
    one.resource_type = TOPIC;
    one.resource_name = topic;
    one.configuration_keys = &key;
    one.configuration_keys_count = 1;
    wire_describe_configs_request_init(&in);
    in.resources = &one;
    in.resources_count = 1;
    e = CLI_LINK_CALL(v->link, describe_configs, DESCRIBE_CONFIGS, &in, &out, report);
    if (e == E_OK && out.results_count != 1)
        e = cli_link_broken(v->link, report);
    if (e == E_OK)
        e = cli_link_error(out.results[0].error_code, out.results[0].error_message,
                           "ask for cleanup.policy", report);
    if (e == E_OK)
        *is_compacted_out = out.results[0].configs_count > 0 &&
                            !slice_equal_text(out.results[0].configs[0].value, "delete");
    return e;
}

static enum err verify_all(struct verify *v, struct report *report)
{
    enum err e = E_OK;

    v->links = mem_alloc_zero(((size_t)v->metadata->brokers_count + 1) * sizeof(*v->links));
    if (v->links == NULL)
        return E_NOMEM;
    for (int32_t t = 0; t < v->metadata->topics_count && e == E_OK; t++) {
        const struct wire_metadata_response_metadata_response_topic *topic =
            &v->metadata->topics[t];
        bool is_compacted = false;

        e = ask_compacted(v, topic->name, &is_compacted, report);
        for (int32_t i = 0; i < topic->partitions_count && e == E_OK; i++)
            part_verify(v, topic->name, is_compacted, &topic->partitions[i]);
    }
    for (int32_t i = 0; i < v->metadata->brokers_count; i++)
        cli_link_close(v->links[i]);
    mem_free(v->links);
    return e;
}

static enum err metadata_ask(struct verify *v, struct report *report)
{
    const char *name = cli_args_get(v->cli->args, "topic");
    const struct wire_metadata_response_metadata_response_topic *topic;
    struct slice names[] = {slice_of_text(name == NULL ? "" : name)};
    enum err e = name == NULL ? E_OK : cli_cluster_topic(v->link, name, &topic, report);

    return e == E_OK
               ? cli_cluster_metadata(v->link, name == NULL ? NULL : names, 1, &v->metadata, report)
               : e;
}

static int verify_end(struct verify *v)
{
    int code = cli_rows_print(&v->rows);

    if (code != CLI_DONE)
        return code;
    fprintf(v->cli->err,
            "%lld partitions compared (%lld of them are empty): %lld differ, %lld not on all their "
            "replicas\n",
            (long long)v->partitions, (long long)v->empty, (long long)v->different,
            (long long)v->unread);
    if (v->different > 0)
        return CLI_DAMAGED;
    return v->unread > 0 ? CLI_FAILED : CLI_DONE;
}

static int verify_run(struct cli *cli)
{
    static const struct cli_column COLUMNS[] = {{"TOPIC", "topic"},
                                                {">PARTITION", "partition"},
                                                {"REPLICAS", "replicas"},
                                                {">FROM", "from"},
                                                {">TO", "to"},
                                                {"DIGEST", "digest"},
                                                {"RESULT", "result"}};
    struct verify v = {.cli = cli};
    struct report report = {0};
    enum err e = cli_link_open(cli, &v.link, &report);
    int code;

    buf_init(&v.unpack[0], UNPACK_BYTES_MAX);
    buf_init(&v.unpack[1], UNPACK_BYTES_MAX);
    cli_rows_init(&v.rows, cli, COLUMNS, sizeof(COLUMNS) / sizeof(COLUMNS[0]));
    if (e == E_OK)
        e = metadata_ask(&v, &report);
    if (e == E_OK)
        e = verify_all(&v, &report);
    if (e == E_OK) {
        code = verify_end(&v);
    } else {
        cli_rows_release(&v.rows);
        code = cli_failed(cli, e, &report);
    }
    buf_release(&v.unpack[0]);
    buf_release(&v.unpack[1]);
    cli_link_close(v.link);
    return code;
}

const struct cli_command cli_cluster_verify = {
    .noun = "cluster",
    .verb = "verify",
    .arguments = "",
    .summary = "compare all replicas up to the high watermark",
    .notes =
        "Reads every record once from each broker that has it. Of compacted topics the records\n"
        "that are still everywhere are compared.\n"
        "Exit codes: 0 all equal, 1 some could not be read, 3 some differ.\n\n"
        "Examples:\n"
        "  dlog cluster verify --topic orders\n",
    .options = OPTIONS,
    .run = verify_run,
};
