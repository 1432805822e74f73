#include <pthread.h>
#include <stdio.h>

#include "base/jsonw.h"
#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_quorum.h"
#include "cli/cli_show.h"
#include "cli/cli_troubles.h"
#include "cli/cmd.h"
#include "wire/api.h"
#include "wire/describe_cluster.h"
#include "wire/describe_log_dirs.h"
#include "wire/describe_quorum.h"
#include "wire/error.h"
#include "wire/metadata.h"

/*
 * dlog cluster status: what is wrong with the cluster, and what to do. It is asked most when nodes
 * do not answer, so each broker is visited by a thread of its own, and none is waited for long.
 */
enum {
    WARN_PERCENT = 80,
    OUTPUT_MAX = 1 << 24,
    SILENT_MS = 3000,
    NO_CONTROLLER = -1,
    TEXT_SIZE = 1024,
    SKEW_MS_MAX = 60 * 1000,
};

/* Of a directory, by the broker's own settings: dlog_disk_level. */
enum { DISK_SLOWS = 2, DISK_REFUSES = 3 };

/* One broker. Who started it reads the answers after its thread has ended. */
struct visit {
    const struct cli *cli;
    const struct wire_describe_cluster_response_describe_cluster_broker *broker;
    pthread_t thread;
    struct cli_link *link; /* NULL: no answer, the report says why */
    struct report report;
    struct wire_describe_log_dirs_response dirs;
};

struct status {
    struct cli *cli;
    struct cli_link *link;
    struct wire_describe_cluster_response cluster;
    struct visit *visits; /* of each of its brokers */
    struct cli_quorum quorum;
    const struct wire_metadata_response *metadata;
    int32_t controller;
    int32_t voters;
    int32_t voters_silent;
    int64_t partitions;
    int64_t offline;
    int64_t under_replicated;
    int64_t fenced;
    int64_t unreachable;
    int64_t full;       /* disks past WARN_PERCENT, or where producers are slowed */
    int64_t refusing;   /* of them, those that take no records */
    int64_t hanging;    /* directories where no write finishes */
    int64_t clocks_off; /* brokers whose clock differs from the others' */
    int64_t silent;     /* brokers that do not say how they are */
    int64_t refusals;   /* errors that clients go on getting, by broker */
    int64_t failed_dirs;
    int64_t unopened; /* replicas whose log cannot be opened */
    int64_t waiting;  /* replicas whose log is yet to be opened */
    struct cli_troubles troubles;
    int64_t lost;        /* records, in unclean elections */
    struct buf problems; /* a line each */
    struct buf receipts; /* what was lost: past, but good to know */
};

static void problem(struct status *s, const char *what, const char *advice)
{
    enum err e = cli_show_printf(&s->problems, "  %s\n      %s\n", what, advice);

    (void)e; /* out of memory: the exit code still tells */
}

/* ---- the brokers ---- */

static void *visit_run(void *ctx)
{
    struct visit *v = ctx;
    struct wire_describe_log_dirs_request in;
    enum err e = cli_link_open_soon(v->cli, v->broker->host, v->broker->port, &v->link, &v->report);

    wire_describe_log_dirs_request_init(&in);
    in.topics_count = -1; /* all */
    if (e == E_OK && cli_link_serves(v->link, WIRE_DESCRIBE_LOG_DIRS_KEY))
        e = CLI_LINK_CALL(v->link, describe_log_dirs, DESCRIBE_LOG_DIRS, &in, &v->dirs, &v->report);
    if (e != E_OK) {
        cli_link_close(v->link);
        v->link = NULL;
    }
    return NULL;
}

static enum err visits_begin(struct status *s)
{
    size_t count = (size_t)s->cluster.brokers_count;

    s->visits = arena_alloc_array(cli_link_arena(s->link), count + 1, sizeof(*s->visits));
    if (s->visits == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count; i++) {
        struct visit *v = &s->visits[i];

        v->cli = s->cli;
        v->broker = &s->cluster.brokers[i];
        if (pthread_create(&v->thread, NULL, visit_run, v) != 0) {
            visit_run(v); /* no more threads: then one after the other */
            v->thread = pthread_self();
        }
    }
    return E_OK;
}

static void visits_join(struct status *s)
{
    for (int32_t i = 0; s->visits != NULL && i < s->cluster.brokers_count; i++) {
        if (!pthread_equal(s->visits[i].thread, pthread_self()))
            pthread_join(s->visits[i].thread, NULL);
    }
}

static void disk_check(struct status *s, int32_t broker,
                       const struct wire_describe_log_dirs_response_describe_log_dirs_result *dir)
{
    int64_t used = dir->total_bytes - dir->usable_bytes;
    const char *what = "";
    char text[TEXT_SIZE];

    if (dir->total_bytes <= 0 ||
        (used <= dir->total_bytes / 100 * WARN_PERCENT && dir->disk_level < DISK_SLOWS))
        return;
    s->full++;
    s->refusing += dir->disk_level >= DISK_REFUSES;
    if (dir->disk_level >= DISK_REFUSES)
        what = ": it refuses records";
    else if (dir->disk_level == DISK_SLOWS)
        what = ": it slows producers down";
    snprintf(text, sizeof(text), "broker %d: the disk of %.*s is %lld %% full%s", (int)broker,
             (int)dir->log_dir.size, (const char *)dir->log_dir.at,
             (long long)(used / (dir->total_bytes / 100)), what);
    problem(
        s, text,
        "shorten retention (dlog topic alter), delete topics (dlog topic delete), or add space");
}

static void dir_check(struct status *s, int32_t broker,
                      const struct wire_describe_log_dirs_response_describe_log_dirs_result *dir)
{
    char text[TEXT_SIZE];

    if (dir->error_code != WIRE_ERROR_NONE) {
        s->failed_dirs++;
        snprintf(text, sizeof(text), "broker %d: %.*s has failed", (int)broker,
                 (int)dir->log_dir.size, (const char *)dir->log_dir.at);
        problem(s, text,
                "look at its log for the first error; dlog cluster replace-disk says how to go on");
        return;
    }
    if (dir->is_hanging) {
        s->hanging++;
        snprintf(text, sizeof(text), "broker %d: the disk of %.*s hangs, no write there finishes",
                 (int)broker, (int)dir->log_dir.size, (const char *)dir->log_dir.at);
        problem(s, text,
                "look at journalctl -k and at the volume; if it never answers: kill -9, and dlog "
                "cluster replace-disk");
    }
    disk_check(s, broker, dir);
}

/* An unclean election is over when it is told; nothing brings the records back. */
static void receipts_take(struct status *s, int32_t broker,
                          const struct wire_describe_log_dirs_response_describe_log_dirs_topic *t)
{
    enum err e = E_OK;

    for (int32_t i = 0; i < t->partitions_count; i++) {
        const struct wire_describe_log_dirs_response_describe_log_dirs_partition *p =
            &t->partitions[i];

        if (p->unclean_offset >= 0)
            e = cli_show_printf(
                &s->receipts,
                "  %.*s:%d: broker %d was elected although it may lack records, from "
                "offset %lld on\n",
                (int)t->name.size, (const char *)t->name.at, (int)p->partition_index, (int)broker,
                (long long)p->unclean_offset);
        if (p->lost_end > p->lost_offset && e == E_OK) {
            s->lost += p->lost_end - p->lost_offset;
            e = cli_show_printf(
                &s->receipts,
                "  %.*s:%d: broker %d had offsets %lld to %lld, and its leader has not\n",
                (int)t->name.size, (const char *)t->name.at, (int)p->partition_index, (int)broker,
                (long long)p->lost_offset, (long long)p->lost_end - 1);
        }
    }
    (void)e; /* out of memory: the log of the broker has it, too */
}

static void topic_check(struct status *s, int32_t broker,
                        const struct wire_describe_log_dirs_response_describe_log_dirs_topic *t)
{
    receipts_take(s, broker, t);
    for (int32_t i = 0; i < t->partitions_count; i++) {
        if (!t->partitions[i].is_future_key)
            cli_troubles_add(&s->troubles, t->name, t->partitions[i].partition_index,
                             t->partitions[i].troubles);
    }
}

/* What a broker says of itself. */
static void self_check(struct status *s, int32_t broker,
                       const struct wire_describe_log_dirs_response *says)
{
    int64_t skew_ms = says->clock_skew_ms;
    char text[TEXT_SIZE];

    if (says->error_code != WIRE_ERROR_NONE) {
        s->silent++;
        snprintf(text, sizeof(text), "broker %d does not say how it is: %s", (int)broker,
                 wire_error_text(says->error_code));
        problem(s, text, "ask as a user who may describe the cluster");
    }
    if (says->offline_partitions > 0) {
        s->unopened += says->offline_partitions;
        snprintf(text, sizeof(text), "broker %d cannot open the logs of %d of its partitions",
                 (int)broker, (int)says->offline_partitions);
        problem(s, text, "partition_offline in its log says why; it tries again every ten seconds");
    }
    if (says->waiting_partitions > 0) {
        s->waiting += says->waiting_partitions;
        snprintf(text, sizeof(text), "broker %d has yet to open the logs of %d of its partitions",
                 (int)broker, (int)says->waiting_partitions);
        problem(s, text, "wait: after a crash it reads them first");
    }
    if (skew_ms > SKEW_MS_MAX || skew_ms < -SKEW_MS_MAX) {
        s->clocks_off++;
        snprintf(text, sizeof(text), "the clock of broker %d is %lld s %s", (int)broker,
                 (long long)(skew_ms < 0 ? -skew_ms : skew_ms) / 1000,
                 skew_ms < 0 ? "behind" : "ahead");
        problem(s, text, "look at its time service: timedatectl, chronyc tracking");
    }
}

/* Whatever the reason is: it may be one that nothing else here tells of. */
static void refusals_check(struct status *s, int32_t broker,
                           const struct wire_describe_log_dirs_response *says)
{
    for (int32_t i = 0; i < says->refusals_count; i++) {
        const struct wire_describe_log_dirs_response_refusal *r = &says->refusals[i];
        const struct wire_api *api = wire_api_find(r->api_key);
        char text[TEXT_SIZE];

        s->refusals++;
        snprintf(text, sizeof(text), "broker %d has answered %s with %s for %lld s: %s",
                 (int)broker, api == NULL ? "requests" : api->name, wire_error_name(r->refusal),
                 (long long)(r->for_ms / 1000), wire_error_text(r->refusal));
        problem(s, text,
                "if nothing else here explains it, its log does; docs/operations.md has the "
                "reasons under DlogRefuses");
    }
}

static void visit_check(struct status *s, const struct visit *v)
{
    bool is_fenced = v->broker->is_fenced && s->controller != NO_CONTROLLER;
    char text[TEXT_SIZE];

    s->fenced += is_fenced;
    if (v->link == NULL) {
        s->unreachable += !is_fenced;
        snprintf(text, sizeof(text), "broker %d%s does not answer: %.300s",
                 (int)v->broker->broker_id, is_fenced ? " is fenced, and" : "", v->report.text);
        problem(s, text,
                "start it; if it runs, its advertised.listeners is wrong for clients on this "
                "machine");
        return;
    }
    if (is_fenced) {
        snprintf(text, sizeof(text), "broker %d is fenced, but answers", (int)v->broker->broker_id);
        problem(s, text, "can it reach the controller? Its log says what it waits for");
    }
    self_check(s, v->broker->broker_id, &v->dirs);
    refusals_check(s, v->broker->broker_id, &v->dirs);
    for (int32_t i = 0; i < v->dirs.results_count; i++) {
        dir_check(s, v->broker->broker_id, &v->dirs.results[i]);
        for (int32_t t = 0; t < v->dirs.results[i].topics_count; t++)
            topic_check(s, v->broker->broker_id, &v->dirs.results[i].topics[t]);
    }
}

/* ---- the controller ---- */

static bool is_away(const struct status *s, const struct wire_describe_quorum_response_node *node)
{
    for (int32_t i = 0; i < s->cluster.brokers_count; i++) {
        if (s->visits[i].broker->broker_id == node->node_id)
            return s->visits[i].link == NULL;
    }
    /* A controller alone: its listener is for nodes, and may want their certificates. */
    return node->listeners_count == 0 ||
           !cli_link_reaches(node->listeners[0].host, node->listeners[0].port);
}

/* Nobody leads: which of the voters are away? */
static void no_controller(struct status *s)
{
    const struct wire_describe_quorum_response *known = s->quorum.answer;
    char text[TEXT_SIZE] = "there is no controller";
    struct buf names;
    enum err e = E_OK;

    buf_init(&names, OUTPUT_MAX);
    s->voters = known == NULL ? 0 : known->nodes_count;
    for (int32_t i = 0; i < s->voters && e == E_OK; i++) {
        const struct wire_describe_quorum_response_node *node = &known->nodes[i];

        if (!is_away(s, node))
            continue;
        s->voters_silent++;
        e = buf_printf(&names, ", node %d", (int)node->node_id);
        if (e == E_OK && node->listeners_count > 0)
            e = buf_printf(&names, " at %.*s:%u", (int)node->listeners[0].host.size,
                           (const char *)node->listeners[0].host.at, node->listeners[0].port);
    }
    if (s->voters > 0)
        snprintf(text, sizeof(text), "there is no controller: %d of %d voters are away%.*s",
                 (int)s->voters_silent, (int)s->voters, (int)names.size, (const char *)names.at);
    buf_release(&names);
    problem(s, text,
            "a majority of the voters must run and reach each other: start those that are away. "
            "Until then topics and leaders stay as they are");
}

static void controller_check(struct status *s)
{
    char text[TEXT_SIZE];

    if (!cli_link_serves(s->link, WIRE_DESCRIBE_QUORUM_KEY)) {
        s->controller = s->cluster.controller_id;
        return;
    }
    if (s->controller == NO_CONTROLLER) {
        no_controller(s);
        return;
    }
    s->voters = s->quorum.log->current_voters_count;
    for (int32_t i = 0; i < s->voters; i++) {
        const struct wire_describe_quorum_response_replica_state *voter =
            &s->quorum.log->current_voters[i];

        if (cli_quorum_silent_ms(&s->quorum, voter) < SILENT_MS)
            continue;
        s->voters_silent++;
        snprintf(text, sizeof(text), "voter %d does not follow the metadata",
                 (int)voter->replica_id);
        problem(s, text,
                "start it; if its disk was lost: dlog cluster replace-disk. Without a majority of "
                "the voters nothing can be changed");
    }
}

/* ---- all of it ---- */

static void partitions_check(struct status *s)
{
    char text[TEXT_SIZE];

    for (int32_t t = 0; t < s->metadata->topics_count; t++) {
        for (int32_t i = 0; i < s->metadata->topics[t].partitions_count; i++) {
            const struct wire_metadata_response_metadata_response_partition *p =
                &s->metadata->topics[t].partitions[i];

            s->partitions++;
            s->offline += p->leader_id < 0;
            s->under_replicated += p->isr_nodes_count < p->replica_nodes_count;
        }
    }
    if (s->offline > 0) {
        snprintf(text, sizeof(text), "%lld partitions have no leader", (long long)s->offline);
        problem(s, text, "start the brokers that hold them: dlog topic describe shows which");
    }
    if (s->under_replicated > 0) {
        snprintf(text, sizeof(text), "%lld partitions lack a replica in sync",
                 (long long)s->under_replicated);
        problem(s, text,
                "a broker is down, slow or catching up; it heals by itself once it is back");
    }
}

static void troubles_check(struct status *s)
{
    struct cli_trouble_said said;

    for (int i = 0; i < CLI_TROUBLES; i++) {
        if (cli_troubles_say(&s->troubles, (enum cli_trouble)i, &said))
            problem(s, said.text, said.advice);
    }
}

/* That nobody leads is a finding; that this user may not ask is an error. */
static enum err controller_ask(struct status *s, struct report *report)
{
    struct report why = {0};
    enum err e = cli_quorum_ask(s->link, &s->quorum, &why);

    if (e == E_OK)
        s->controller = s->quorum.log->leader_id;
    if (e != E_DENIED)
        return E_OK;
    *report = why;
    return e;
}

static enum err status_take(struct status *s, struct report *report)
{
    enum err e = cli_cluster_describe(s->link, &s->cluster, report);

    if (e == E_OK)
        e = visits_begin(s);
    if (e == E_OK)
        e = cli_cluster_metadata(s->link, NULL, 0, &s->metadata, report);
    s->controller = NO_CONTROLLER;
    if (e == E_OK && cli_link_serves(s->link, WIRE_DESCRIBE_QUORUM_KEY))
        e = controller_ask(s, report);
    visits_join(s);
    if (e != E_OK)
        return e;
    controller_check(s);
    partitions_check(s);
    for (int32_t i = 0; i < s->cluster.brokers_count; i++)
        visit_check(s, &s->visits[i]);
    troubles_check(s);
    return E_OK;
}

static void status_print_text(const struct status *s)
{
    FILE *out = s->cli->out;

    fprintf(out, "cluster     %.*s\n", (int)s->cluster.cluster_id.size,
            (const char *)s->cluster.cluster_id.at);
    if (s->controller == NO_CONTROLLER)
        fprintf(out, "controller  none\n");
    else
        fprintf(out, "controller  %d\n", (int)s->controller);
    if (s->voters > 0)
        fprintf(out, "voters      %d, %d silent\n", (int)s->voters, (int)s->voters_silent);
    fprintf(out, "brokers     %d, %lld fenced, %lld out of reach\n", (int)s->cluster.brokers_count,
            (long long)s->fenced, (long long)s->unreachable);
    fprintf(out, "topics      %d\npartitions  %lld, %lld without a leader, %lld under-replicated\n",
            (int)s->metadata->topics_count, (long long)s->partitions, (long long)s->offline,
            (long long)s->under_replicated);
    if (s->receipts.size > 0)
        fprintf(out, "\nUnclean elections, since the brokers started:\n%.*s", (int)s->receipts.size,
                (const char *)s->receipts.at);
    if (s->problems.size == 0)
        fprintf(out, "\nAll is well.\n");
    else
        fprintf(out, "\nWhat is wrong, and what to do:\n%.*s", (int)s->problems.size,
                (const char *)s->problems.at);
}

static enum err status_print_json(const struct status *s)
{
    const struct {
        const char *name;
        int64_t value;
    } numbers[] = {{"controller", s->controller},
                   {"voters", s->voters},
                   {"voters_silent", s->voters_silent},
                   {"brokers", s->cluster.brokers_count},
                   {"brokers_fenced", s->fenced},
                   {"brokers_unreachable", s->unreachable},
                   {"topics", s->metadata->topics_count},
                   {"partitions", s->partitions},
                   {"partitions_without_leader", s->offline},
                   {"partitions_under_replicated", s->under_replicated},
                   {"records_lost", s->lost},
                   {"disks_filling", s->full},
                   {"directories_failed", s->failed_dirs},
                   {"logs_not_opened", s->unopened},
                   {"logs_being_opened", s->waiting},
                   {"disks_refusing", s->refusing},
                   {"disks_hanging", s->hanging},
                   {"clocks_off", s->clocks_off},
                   {"brokers_not_telling", s->silent},
                   {"refusals", s->refusals},
                   {"partitions_refusing_acks_all", s->troubles.of[CLI_TROUBLE_FEW_IN_SYNC].count},
                   {"partitions_waiting_to_lead", s->troubles.of[CLI_TROUBLE_NOT_LEADING].count},
                   {"partitions_held_up", s->troubles.of[CLI_TROUBLE_HELD_UP].count},
                   {"partitions_damaged", s->troubles.of[CLI_TROUBLE_DAMAGED].count},
                   {"coordinators_stuck", s->troubles.of[CLI_TROUBLE_COORDINATOR].count},
                   {"coordinators_ending_late", s->troubles.of[CLI_TROUBLE_ENDING_LATE].count}};
    struct buf text;
    struct jsonw j;
    enum err e;

    buf_init(&text, OUTPUT_MAX);
    j = jsonw_init(&text);
    jsonw_open(&j, '{');
    jsonw_put_string(&j, "cluster", s->cluster.cluster_id);
    for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
        jsonw_put_i64(&j, numbers[i].name, numbers[i].value);
    }
    jsonw_put_bool(&j, "well", s->problems.size == 0);
    jsonw_close(&j, '}');
    e = jsonw_done(&j);
    if (e == E_OK)
        fprintf(s->cli->out, "%.*s\n", (int)text.size, (const char *)text.at);
    buf_release(&text);
    return e;
}

static int status_run(struct cli *cli)
{
    struct status s = {.cli = cli};
    struct report report = {0};
    enum err e = cli_link_open(cli, &s.link, &report);
    int code = CLI_DONE;

    buf_init(&s.problems, OUTPUT_MAX);
    buf_init(&s.receipts, OUTPUT_MAX);
    cli_troubles_init(&s.troubles);
    if (e == E_OK)
        e = status_take(&s, &report);
    if (e == E_OK) {
        if (cli_args_has(cli->args, "json"))
            e = status_print_json(&s);
        else
            status_print_text(&s);
        code = s.problems.size == 0 ? CLI_DONE : CLI_FAILED;
    }
    buf_release(&s.problems);
    buf_release(&s.receipts);
    cli_troubles_release(&s.troubles);
    for (int32_t i = 0; s.visits != NULL && i < s.cluster.brokers_count; i++)
        cli_link_close(s.visits[i].link);
    cli_link_close(s.link);
    return e == E_OK ? code : cli_failed(cli, e, &report);
}

static const struct cli_option JSON_OPTIONS[] = {
    {"json", 'j', NULL, "one JSON object"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_cluster_status = {
    .noun = "cluster",
    .verb = "status",
    .arguments = "",
    .summary = "show what is wrong and what to do about it",
    .notes = "Exit codes: 0 all is well, 1 something is wrong or nobody answers.\n\n"
             "Examples:\n"
             "  dlog cluster status\n",
    .options = JSON_OPTIONS,
    .run = status_run,
};
