#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_names.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cli_spread.h"
#include "cli/cmd.h"
#include "wire/alter_partition_reassignments.h"
#include "wire/describe_cluster.h"
#include "wire/elect_leaders.h"
#include "wire/error.h"
#include "wire/list_partition_reassignments.h"
#include "wire/metadata.h"

/*
 * dlog cluster spread: give all partitions their replicas anew, after nodes came or before one
 * goes. The plan is made here (cli_spread.h); the controller carries it out as any reassignment.
 */
enum { TIMEOUT_MS = 30 * 1000, BATCH = 1000, LOOK_MS = 200, SAY_MS = 5000, PREFERRED = 0 };

/* One partition: where it was found, and where it is to be. */
struct place {
    const struct wire_metadata_response_metadata_response_topic *topic;
    const struct wire_metadata_response_metadata_response_partition *from;
};

struct plan {
    struct cli *cli;
    struct cli_link *link;
    const struct wire_metadata_response *metadata;
    struct cli_spread_broker *brokers;
    size_t broker_count;
    struct cli_spread_partition *partitions;
    struct place *places; /* of each */
    size_t count;
    size_t changed;
};

static bool is_leaving(const struct cli *cli, int32_t id)
{
    const char *text;
    size_t at = 0;

    while ((text = cli_args_next(cli->args, "without", &at)) != NULL) {
        if (strtol(text, NULL, 10) == id)
            return true;
    }
    return false;
}

/* Who can have replicas. One that is away keeps its own: only the administrator knows for how long.
 */
static enum err brokers_take(struct plan *p, struct report *report)
{
    struct wire_describe_cluster_response cluster;
    enum err e = cli_cluster_describe(p->link, &cluster, report);

    if (e != E_OK)
        return e;
    p->brokers = arena_alloc_array(cli_link_arena(p->link), (size_t)cluster.brokers_count + 1,
                                   sizeof(*p->brokers));
    if (p->brokers == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < cluster.brokers_count; i++) {
        struct cli_spread_broker *b = &p->brokers[p->broker_count++];

        b->id = cluster.brokers[i].broker_id;
        b->rack = cluster.brokers[i].rack;
        b->is_leaving = is_leaving(p->cli, b->id);
        if (!cluster.brokers[i].is_fenced || b->is_leaving)
            continue;
        report_set(report, "broker %d is away: start it first, or say --without %d", (int)b->id,
                   (int)b->id);
        return E_AGAIN;
    }
    return E_OK;
}

static bool is_asked_for(const struct cli *cli, struct slice topic)
{
    int count = cli_args_word_count(cli->args);

    for (int i = 0; i < count; i++) {
        if (slice_equal_text(topic, cli_args_word(cli->args, i)))
            return true;
    }
    return count == 0;
}

static enum err partition_take(
    struct plan *p, const struct wire_metadata_response_metadata_response_topic *topic,
    const struct wire_metadata_response_metadata_response_partition *from, int64_t replication,
    struct report *report)
{
    struct cli_spread_partition *to = &p->partitions[p->count];

    if (from->replica_nodes_count > CLI_SPREAD_REPLICAS_MAX) {
        report_set(report, "more than %d replicas of one partition", CLI_SPREAD_REPLICAS_MAX);
        return E_TOO_BIG;
    }
    p->places[p->count++] = (struct place){topic, from};
    to->count = from->replica_nodes_count;
    memcpy(to->replicas, from->replica_nodes, (size_t)to->count * sizeof(to->replicas[0]));
    to->wanted = replication < 0 ? to->count : (int32_t)replication;
    to->is_fixed = !is_asked_for(p->cli, topic->name);
    return E_OK;
}

static enum err partitions_take(struct plan *p, int64_t replication, struct report *report)
{
    struct arena *arena = cli_link_arena(p->link);
    size_t count = 0;
    enum err e = cli_cluster_metadata(p->link, NULL, 0, &p->metadata, report);

    if (e != E_OK)
        return e;
    for (int32_t t = 0; t < p->metadata->topics_count; t++)
        count += (size_t)p->metadata->topics[t].partitions_count;
    p->partitions = arena_alloc_array(arena, count + 1, sizeof(*p->partitions));
    p->places = arena_alloc_array(arena, count + 1, sizeof(*p->places));
    if (p->partitions == NULL || p->places == NULL)
        return E_NOMEM;
    for (int32_t t = 0; t < p->metadata->topics_count; t++) {
        const struct wire_metadata_response_metadata_response_topic *topic =
            &p->metadata->topics[t];

        for (int32_t i = 0; e == E_OK && i < topic->partitions_count; i++)
            e = partition_take(p, topic, &topic->partitions[i], replication, report);
    }
    return e;
}

static enum err leaving_check(const struct plan *p, struct report *report)
{
    const char *text;
    size_t at = 0;

    while ((text = cli_args_next(p->cli->args, "without", &at)) != NULL) {
        bool is_there = false;

        for (size_t i = 0; i < p->broker_count; i++) {
            char id[16];

            snprintf(id, sizeof(id), "%d", (int)p->brokers[i].id);
            is_there = is_there || strcmp(id, text) == 0;
        }
        if (!is_there) {
            report_set(report, "--without %s: there is no such broker; `dlog cluster brokers`",
                       text);
            return E_INVAL;
        }
    }
    return E_OK;
}

static enum err words_check(const struct plan *p, int64_t replication, struct report *report)
{
    int64_t staying = 0;

    for (size_t i = 0; i < p->broker_count; i++)
        staying += !p->brokers[i].is_leaving;
    if (replication > staying) {
        report_set(report, "%lld replicas need as many brokers, and %lld stay",
                   (long long)replication, (long long)staying);
        return E_INVAL;
    }
    for (size_t i = 0; i < p->count; i++) {
        if (p->partitions[i].wanted > staying && !p->partitions[i].is_fixed) {
            report_set(report, "%.*s has %d replicas, and %lld brokers stay: say --replication",
                       (int)p->places[i].topic->name.size,
                       (const char *)p->places[i].topic->name.at, (int)p->partitions[i].wanted,
                       (long long)staying);
            return E_INVAL;
        }
    }
    for (int w = 0; w < cli_args_word_count(p->cli->args); w++) {
        const char *word = cli_args_word(p->cli->args, w);
        bool is_there = false;

        for (int32_t t = 0; t < p->metadata->topics_count; t++)
            is_there = is_there || slice_equal_text(p->metadata->topics[t].name, word);
        if (!is_there) {
            report_set(report, "topic %s does not exist; `dlog topic list` shows what there is",
                       word);
            cli_nearest_topic(p->cli, slice_of_text(word), report);
            return E_NOT_FOUND;
        }
    }
    return E_OK;
}

/* How many partitions are being moved at the moment. */
static enum err moving_count(struct cli_link *link, int64_t *count_out, struct report *report)
{
    struct wire_list_partition_reassignments_response out;
    enum err e = cli_cluster_reassignments(link, &out, report);

    *count_out = 0;
    for (int32_t t = 0; e == E_OK && t < out.topics_count; t++)
        *count_out += out.topics[t].partitions_count;
    return e;
}

static bool is_changed(const struct plan *p, size_t i)
{
    const struct cli_spread_partition *to = &p->partitions[i];
    const struct wire_metadata_response_metadata_response_partition *from = p->places[i].from;

    return to->count != from->replica_nodes_count ||
           memcmp(to->replicas, from->replica_nodes, (size_t)to->count * sizeof(to->replicas[0])) !=
               0;
}

static enum err plan_make(struct plan *p, struct report *report)
{
    int64_t replication = -1;
    int64_t moving = 0;
    enum err e = cli_args_i64(p->cli->args, "replication",
                              (struct cli_range){1, CLI_SPREAD_REPLICAS_MAX}, &replication, report);

    if (e == E_OK)
        e = moving_count(p->link, &moving, report);
    if (e == E_OK && moving > 0) {
        report_set(report,
                   "%lld partitions are being moved already: `dlog cluster reassign` shows them",
                   (long long)moving);
        e = E_AGAIN;
    }
    if (e == E_OK)
        e = brokers_take(p, report);
    if (e == E_OK)
        e = leaving_check(p, report);
    if (e == E_OK)
        e = partitions_take(p, replication, report);
    if (e == E_OK)
        e = words_check(p, replication, report);
    if (e != E_OK)
        return e;
    cli_spread(p->brokers, p->broker_count, p->partitions, p->count);
    for (size_t i = 0; i < p->count; i++)
        p->changed += is_changed(p, i);
    return E_OK;
}

static int plan_print(const struct plan *p)
{
    static const struct cli_column COLUMNS[] = {
        {"TOPIC", "topic"}, {">PARTITION", "partition"}, {"FROM", "from"}, {"TO", "to"}};
    struct cli_rows rows;

    cli_rows_init(&rows, p->cli, COLUMNS, 4);
    for (size_t i = 0; i < p->count; i++) {
        const struct place *at = &p->places[i];

        if (!is_changed(p, i))
            continue;
        cli_rows_slice(&rows, at->topic->name);
        cli_rows_i64(&rows, at->from->partition_index);
        cli_rows_ids(&rows, at->from->replica_nodes, at->from->replica_nodes_count);
        cli_rows_ids(&rows, p->partitions[i].replicas, p->partitions[i].count);
    }
    return cli_rows_print(&rows);
}

/* ---- carrying it out ---- */

static enum err refusal(const struct wire_alter_partition_reassignments_response *out,
                        struct report *report)
{
    for (int32_t t = 0; t < out->responses_count; t++) {
        for (int32_t i = 0; i < out->responses[t].partitions_count; i++) {
            char what[400];
            enum err e;

            snprintf(what, sizeof(what), "move %.*s:%d", (int)out->responses[t].name.size,
                     (const char *)out->responses[t].name.at,
                     (int)out->responses[t].partitions[i].partition_index);
            e = cli_link_error(out->responses[t].partitions[i].error_code,
                               out->responses[t].partitions[i].error_message, what, report);
            if (e != E_OK)
                return e;
        }
    }
    return E_OK;
}

/* The changes from *at on, at most BATCH of them: one request has limits. */
static enum err send_some(struct plan *p, size_t *at, struct report *report)
{
    struct arena *arena = cli_link_arena(p->link);
    struct wire_alter_partition_reassignments_request_reassignable_partition *parts =
        arena_alloc_array(arena, BATCH, sizeof(*parts));
    struct wire_alter_partition_reassignments_request in;
    struct wire_alter_partition_reassignments_response out;
    enum err e;

    wire_alter_partition_reassignments_request_init(&in);
    in.timeout_ms = TIMEOUT_MS;
    in.topics = arena_alloc_array(arena, BATCH, sizeof(*in.topics));
    if (in.topics == NULL || parts == NULL)
        return E_NOMEM;
    for (; *at < p->count && in.topics_count < BATCH; ++*at) {
        struct wire_alter_partition_reassignments_request_reassignable_topic *topic =
            &in.topics[in.topics_count];

        if (!is_changed(p, *at))
            continue;
        wire_alter_partition_reassignments_request_reassignable_topic_init(topic);
        topic->name = p->places[*at].topic->name;
        topic->partitions = &parts[in.topics_count++];
        topic->partitions_count = 1;
        wire_alter_partition_reassignments_request_reassignable_partition_init(topic->partitions);
        topic->partitions->partition_index = p->places[*at].from->partition_index;
        topic->partitions->replicas = p->partitions[*at].replicas;
        topic->partitions->replicas_count = p->partitions[*at].count;
    }
    if (in.topics_count == 0)
        return E_OK;
    e = CLI_LINK_CALL(p->link, alter_partition_reassignments, ALTER_PARTITION_REASSIGNMENTS, &in,
                      &out, report);
    if (e == E_OK)
        e = cli_link_error(out.error_code, out.error_message, "move partitions", report);
    return e == E_OK ? refusal(&out, report) : e;
}

static enum err wait_until_moved(struct plan *p, struct report *report)
{
    int64_t moving = 1;
    enum err e = E_OK;

    for (int64_t ms = 0; e == E_OK && moving > 0; ms += LOOK_MS) {
        cli_link_forget(p->link);
        e = moving_count(p->link, &moving, report);
        if (e == E_OK && moving > 0 && ms % SAY_MS == 0 && ms > 0)
            fprintf(p->cli->err, "%lld partitions are being copied\n", (long long)moving);
        if (moving > 0)
            cli_sleep_ms(LOOK_MS);
    }
    return e;
}

/* The new ones lead what they are to lead, now and not at the next balance. */
static enum err lead_anew(struct cli_link *link, struct report *report)
{
    struct wire_elect_leaders_request in;
    struct wire_elect_leaders_response out;
    enum err e;

    wire_elect_leaders_request_init(&in);
    in.election_type = PREFERRED;
    in.timeout_ms = TIMEOUT_MS;
    in.topic_partitions_count = -1;
    e = CLI_LINK_CALL(link, elect_leaders, ELECT_LEADERS, &in, &out, report);
    return e == E_OK
               ? cli_link_error(out.error_code, slice_of(NULL, 0), "elect the new leaders", report)
               : e;
}

static enum err carry_out(struct plan *p, struct report *report)
{
    bool waits = !cli_args_has(p->cli->args, "no-wait");
    size_t at = 0;
    enum err e = E_OK;

    while (e == E_OK && at < p->count)
        e = send_some(p, &at, report);
    if (e == E_OK && waits && p->changed > 0)
        e = wait_until_moved(p, report);
    if (e == E_OK && waits && p->changed > 0)
        e = lead_anew(p->link, report);
    if (e == E_OK)
        cli_say(p->cli,
                CLI_FIELDS({"partitions", NULL, (int64_t)p->count},
                           {"changed", NULL, (int64_t)p->changed}),
                "%zu of %zu partitions %s other replicas", p->changed, p->count,
                waits ? "have" : "get");
    return e;
}

static int spread_run(struct cli *cli)
{
    struct plan p = {.cli = cli};
    struct report report = {0};
    enum err e = cli_link_open(cli, &p.link, &report);
    int code = CLI_DONE;

    if (e == E_OK)
        e = plan_make(&p, &report);
    if (e == E_OK && cli_args_has(cli->args, "dry-run"))
        code = plan_print(&p);
    else if (e == E_OK)
        e = carry_out(&p, &report);
    cli_link_close(p.link);
    return e == E_OK ? code : cli_failed(cli, e, &report);
}

static const struct cli_option OPTIONS[] = {
    {"replication", 'r', "N", "replicas of each partition (default: as many as it has)"},
    {"without", 0, "ID", "move all replicas off this broker; may repeat"},
    {"dry-run", 'n', NULL, "only show what would change"},
    {"no-wait", 0, NULL, "return without waiting for the copies"},
    {"json", 'j', NULL, "one JSON object; with --dry-run an array"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_cluster_spread = {
    .noun = "cluster",
    .verb = "spread",
    .arguments = "[TOPIC...]",
    .words_max = CLI_ARGS_MAX,
    .summary = "rebalance replicas after adding a broker or before removing one",
    .notes = "Without topics: all of them, also those of groups and transactions. An interrupt "
             "ends only\n"
             "the waiting.\n\n"
             "Examples:\n"
             "  dlog cluster spread --replication 3\n"
             "  dlog cluster spread --without 4\n",
    .options = OPTIONS,
    .run = spread_run,
};
