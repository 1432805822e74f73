#include "diagnosis/diagnosis.h"

#include <stdio.h>

#include "wire/api.h"
#include "wire/describe_cluster.h"
#include "wire/describe_log_dirs.h"
#include "wire/describe_quorum.h"
#include "wire/error.h"
#include "wire/metadata.h"

enum {
    WARN_PERCENT = 80,
    OUTPUT_MAX = 1 << 24,
    PROBLEMS_MAX = 10 * 1000,
    SILENT_MS = 3000,
    TEXT_SIZE = DIAGNOSIS_TEXT_SIZE,
    SKEW_MS_MAX = 60 * 1000,
};

/* Of a directory, by the broker's own settings: dlog_disk_level. */
enum { DISK_SLOWS = 2, DISK_REFUSES = 3 };

static void problem(struct diagnosis *d, const char *what, const char *advice)
{
    struct diagnosis_problem p = {.advice = advice};
    enum err e;

    snprintf(p.what, sizeof(p.what), "%s", what);
    e = vec_push(&d->problems, &p);
    (void)e; /* out of memory: is_well still tells */
    d->is_well = false;
}

/* ---- the brokers ---- */

static void disk_check(struct diagnosis *d, int32_t broker,
                       const struct wire_describe_log_dirs_response_describe_log_dirs_result *dir)
{
    int64_t used = dir->total_bytes - dir->usable_bytes;
    const char *what = "";
    char text[TEXT_SIZE];

    if (dir->total_bytes <= 0 ||
        (used <= dir->total_bytes / 100 * WARN_PERCENT && dir->disk_level < DISK_SLOWS))
        return;
    d->full++;
    d->refusing += dir->disk_level >= DISK_REFUSES;
    if (dir->disk_level >= DISK_REFUSES)
        what = ": it refuses records";
    else if (dir->disk_level == DISK_SLOWS)
        what = ": it slows producers down";
    snprintf(text, sizeof(text), "broker %d: the disk of %.*s is %lld %% full%s", (int)broker,
             (int)dir->log_dir.size, (const char *)dir->log_dir.at,
             (long long)(used / (dir->total_bytes / 100)), what);
    problem(
        d, text,
        "shorten retention (dlog topic alter), delete topics (dlog topic delete), or add space");
}

static void dir_check(struct diagnosis *d, int32_t broker,
                      const struct wire_describe_log_dirs_response_describe_log_dirs_result *dir)
{
    char text[TEXT_SIZE];

    if (dir->error_code != WIRE_ERROR_NONE) {
        d->failed_dirs++;
        snprintf(text, sizeof(text), "broker %d: %.*s has failed", (int)broker,
                 (int)dir->log_dir.size, (const char *)dir->log_dir.at);
        problem(d, text,
                "look at its log for the first error; dlog cluster replace-disk says how to go on");
        return;
    }
    if (dir->is_hanging) {
        d->hanging++;
        snprintf(text, sizeof(text), "broker %d: the disk of %.*s hangs, no write there finishes",
                 (int)broker, (int)dir->log_dir.size, (const char *)dir->log_dir.at);
        problem(d, text,
                "look at journalctl -k and at the volume; if it never answers: kill -9, and dlog "
                "cluster replace-disk");
    }
    disk_check(d, broker, dir);
}

/* An unclean election is over when it is told; nothing brings the records back. */
static void receipts_take(struct diagnosis *d, int32_t broker,
                          const struct wire_describe_log_dirs_response_describe_log_dirs_topic *t)
{
    enum err e = E_OK;

    for (int32_t i = 0; i < t->partitions_count; i++) {
        const struct wire_describe_log_dirs_response_describe_log_dirs_partition *p =
            &t->partitions[i];

        if (p->unclean_offset >= 0)
            e = buf_printf(&d->receipts,
                           "  %.*s:%d: broker %d was elected although it may lack records, from "
                           "offset %lld on\n",
                           (int)t->name.size, (const char *)t->name.at, (int)p->partition_index,
                           (int)broker, (long long)p->unclean_offset);
        if (p->lost_end > p->lost_offset && e == E_OK) {
            d->lost += p->lost_end - p->lost_offset;
            e = buf_printf(
                &d->receipts,
                "  %.*s:%d: broker %d had offsets %lld to %lld, and its leader has not\n",
                (int)t->name.size, (const char *)t->name.at, (int)p->partition_index, (int)broker,
                (long long)p->lost_offset, (long long)p->lost_end - 1);
        }
    }
    (void)e; /* out of memory: the log of the broker has it, too */
}

static void topic_check(struct diagnosis *d, int32_t broker,
                        const struct wire_describe_log_dirs_response_describe_log_dirs_topic *t)
{
    receipts_take(d, broker, t);
    for (int32_t i = 0; i < t->partitions_count; i++) {
        if (!t->partitions[i].is_future_key)
            diagnosis_troubles_add(&d->troubles, t->name, t->partitions[i].partition_index,
                                   t->partitions[i].troubles);
    }
}

/* What a broker says of itself. */
static void self_check(struct diagnosis *d, int32_t broker,
                       const struct wire_describe_log_dirs_response *says)
{
    int64_t skew_ms = says->clock_skew_ms;
    char text[TEXT_SIZE];

    if (says->error_code != WIRE_ERROR_NONE) {
        d->silent++;
        snprintf(text, sizeof(text), "broker %d does not say how it is: %s", (int)broker,
                 wire_error_text(says->error_code));
        problem(d, text, "ask as a user who may describe the cluster");
    }
    if (says->offline_partitions > 0) {
        d->unopened += says->offline_partitions;
        snprintf(text, sizeof(text), "broker %d cannot open the logs of %d of its partitions",
                 (int)broker, (int)says->offline_partitions);
        problem(d, text, "partition_offline in its log says why; it tries again every ten seconds");
    }
    if (says->waiting_partitions > 0) {
        d->waiting += says->waiting_partitions;
        snprintf(text, sizeof(text), "broker %d has yet to open the logs of %d of its partitions",
                 (int)broker, (int)says->waiting_partitions);
        problem(d, text, "wait: after a crash it reads them first");
    }
    if (skew_ms > SKEW_MS_MAX || skew_ms < -SKEW_MS_MAX) {
        d->clocks_off++;
        snprintf(text, sizeof(text), "the clock of broker %d is %lld s %s", (int)broker,
                 (long long)(skew_ms < 0 ? -skew_ms : skew_ms) / 1000,
                 skew_ms < 0 ? "behind" : "ahead");
        problem(d, text, "look at its time service: timedatectl, chronyc tracking");
    }
}

/* Whatever the reason is: it may be one that nothing else here tells of. */
static void refusals_check(struct diagnosis *d, int32_t broker,
                           const struct wire_describe_log_dirs_response *says)
{
    for (int32_t i = 0; i < says->refusals_count; i++) {
        const struct wire_describe_log_dirs_response_refusal *r = &says->refusals[i];
        const struct wire_api *api = wire_api_find(r->api_key);
        char text[TEXT_SIZE];

        d->refusals++;
        snprintf(text, sizeof(text), "broker %d has answered %s with %s for %lld s: %s",
                 (int)broker, api == NULL ? "requests" : api->name, wire_error_name(r->refusal),
                 (long long)(r->for_ms / 1000), wire_error_text(r->refusal));
        problem(d, text,
                "if nothing else here explains it, its log does; docs/operations.md has the "
                "reasons under DlogRefuses");
    }
}

static void broker_check(struct diagnosis *d, int32_t index)
{
    const struct wire_describe_cluster_response_describe_cluster_broker *b =
        &d->facts->cluster->brokers[index];
    const struct diagnosis_broker *v = &d->facts->brokers[index];
    bool is_fenced = b->is_fenced && d->controller != DIAGNOSIS_NO_CONTROLLER;
    char text[TEXT_SIZE];

    d->fenced += is_fenced;
    if (v->says == NULL) {
        d->unreachable += !is_fenced;
        snprintf(text, sizeof(text), "broker %d%s does not answer: %.300s", (int)b->broker_id,
                 is_fenced ? " is fenced, and" : "", v->why_silent);
        problem(d, text,
                "start it; if it runs, its advertised.listeners is wrong for clients on this "
                "machine");
        return;
    }
    if (is_fenced) {
        snprintf(text, sizeof(text), "broker %d is fenced, but answers", (int)b->broker_id);
        problem(d, text, "can it reach the controller? Its log says what it waits for");
    }
    self_check(d, b->broker_id, v->says);
    refusals_check(d, b->broker_id, v->says);
    for (int32_t i = 0; i < v->says->results_count; i++) {
        dir_check(d, b->broker_id, &v->says->results[i]);
        for (int32_t t = 0; t < v->says->results[i].topics_count; t++)
            topic_check(d, b->broker_id, &v->says->results[i].topics[t]);
    }
}

/* ---- the controller ---- */

static bool is_away(const struct diagnosis *d,
                    const struct wire_describe_quorum_response_node *node)
{
    for (int32_t i = 0; i < d->facts->cluster->brokers_count; i++) {
        if (d->facts->cluster->brokers[i].broker_id == node->node_id)
            return d->facts->brokers[i].says == NULL;
    }
    /* A controller alone: its listener is for nodes, and may want their certificates. */
    return d->facts->reaches != NULL &&
           (node->listeners_count == 0 ||
            !d->facts->reaches(node->listeners[0].host, node->listeners[0].port));
}

/* Nobody leads: which of the voters are away? */
static void no_controller(struct diagnosis *d)
{
    const struct wire_describe_quorum_response *known = d->facts->quorum.answer;
    char text[TEXT_SIZE] = "there is no controller";
    struct buf names;
    enum err e = E_OK;

    buf_init(&names, OUTPUT_MAX);
    d->voters = known == NULL ? 0 : known->nodes_count;
    for (int32_t i = 0; i < d->voters && e == E_OK; i++) {
        const struct wire_describe_quorum_response_node *node = &known->nodes[i];

        if (!is_away(d, node))
            continue;
        d->voters_silent++;
        e = buf_printf(&names, ", node %d", (int)node->node_id);
        if (e == E_OK && node->listeners_count > 0)
            e = buf_printf(&names, " at %.*s:%u", (int)node->listeners[0].host.size,
                           (const char *)node->listeners[0].host.at, node->listeners[0].port);
    }
    if (d->voters > 0)
        snprintf(text, sizeof(text), "there is no controller: %d of %d voters are away%.*s",
                 (int)d->voters_silent, (int)d->voters, (int)names.size, (const char *)names.at);
    buf_release(&names);
    problem(d, text,
            "a majority of the voters must run and reach each other: start those that are away. "
            "Until then topics and leaders stay as they are");
}

static void controller_check(struct diagnosis *d)
{
    char text[TEXT_SIZE];

    if (!d->facts->has_quorum) {
        d->controller = d->facts->cluster->controller_id;
        return;
    }
    if (d->controller == DIAGNOSIS_NO_CONTROLLER) {
        no_controller(d);
        return;
    }
    d->voters = d->facts->quorum.log->current_voters_count;
    for (int32_t i = 0; i < d->voters; i++) {
        const struct wire_describe_quorum_response_replica_state *voter =
            &d->facts->quorum.log->current_voters[i];

        if (diagnosis_silent_ms(&d->facts->quorum, voter) < SILENT_MS)
            continue;
        d->voters_silent++;
        snprintf(text, sizeof(text), "voter %d does not follow the metadata",
                 (int)voter->replica_id);
        problem(d, text,
                "start it; if its disk was lost: dlog cluster replace-disk. Without a majority of "
                "the voters nothing can be changed");
    }
}

/* ---- all of it ---- */

static void partitions_check(struct diagnosis *d)
{
    char text[TEXT_SIZE];

    for (int32_t t = 0; t < d->facts->metadata->topics_count; t++) {
        for (int32_t i = 0; i < d->facts->metadata->topics[t].partitions_count; i++) {
            const struct wire_metadata_response_metadata_response_partition *p =
                &d->facts->metadata->topics[t].partitions[i];

            d->partitions++;
            d->offline += p->leader_id < 0;
            d->under_replicated += p->isr_nodes_count < p->replica_nodes_count;
        }
    }
    if (d->offline > 0) {
        snprintf(text, sizeof(text), "%lld partitions have no leader", (long long)d->offline);
        problem(d, text, "start the brokers that hold them: dlog topic describe shows which");
    }
    if (d->under_replicated > 0) {
        snprintf(text, sizeof(text), "%lld partitions lack a replica in sync",
                 (long long)d->under_replicated);
        problem(d, text,
                "a broker is down, slow or catching up; it heals by itself once it is back");
    }
}

static void troubles_check(struct diagnosis *d)
{
    struct diagnosis_trouble_said said;

    for (int i = 0; i < DIAGNOSIS_TROUBLES; i++) {
        if (diagnosis_troubles_say(&d->troubles, (enum diagnosis_trouble)i, &said))
            problem(d, said.text, said.advice);
    }
}

void diagnosis_init(struct diagnosis *d, const struct diagnosis_facts *facts)
{
    *d = (struct diagnosis){.facts = facts, .is_well = true, .controller = DIAGNOSIS_NO_CONTROLLER};
    vec_init(&d->problems, sizeof(struct diagnosis_problem), PROBLEMS_MAX);
    buf_init(&d->receipts, OUTPUT_MAX);
    diagnosis_troubles_init(&d->troubles);
    if (facts->quorum.log != NULL)
        d->controller = facts->quorum.log->leader_id;
    controller_check(d);
    partitions_check(d);
    for (int32_t i = 0; i < facts->cluster->brokers_count; i++)
        broker_check(d, i);
    troubles_check(d);
}

void diagnosis_release(struct diagnosis *d)
{
    vec_release(&d->problems);
    buf_release(&d->receipts);
    diagnosis_troubles_release(&d->troubles);
}

void diagnosis_write(const struct diagnosis *d, struct jsonw *j)
{
    const struct jsonw_number numbers[] = {
        {"controller", d->controller},
        {"voters", d->voters},
        {"voters_silent", d->voters_silent},
        {"brokers", d->facts->cluster->brokers_count},
        {"brokers_fenced", d->fenced},
        {"brokers_unreachable", d->unreachable},
        {"topics", d->facts->metadata->topics_count},
        {"partitions", d->partitions},
        {"partitions_without_leader", d->offline},
        {"partitions_under_replicated", d->under_replicated},
        {"records_lost", d->lost},
        {"disks_filling", d->full},
        {"directories_failed", d->failed_dirs},
        {"logs_not_opened", d->unopened},
        {"logs_being_opened", d->waiting},
        {"disks_refusing", d->refusing},
        {"disks_hanging", d->hanging},
        {"clocks_off", d->clocks_off},
        {"brokers_not_telling", d->silent},
        {"refusals", d->refusals},
        {"partitions_refusing_acks_all", d->troubles.of[DIAGNOSIS_TROUBLE_FEW_IN_SYNC].count},
        {"partitions_waiting_to_lead", d->troubles.of[DIAGNOSIS_TROUBLE_NOT_LEADING].count},
        {"partitions_held_up", d->troubles.of[DIAGNOSIS_TROUBLE_HELD_UP].count},
        {"partitions_damaged", d->troubles.of[DIAGNOSIS_TROUBLE_DAMAGED].count},
        {"coordinators_stuck", d->troubles.of[DIAGNOSIS_TROUBLE_COORDINATOR].count},
        {"coordinators_ending_late", d->troubles.of[DIAGNOSIS_TROUBLE_ENDING_LATE].count}};

    jsonw_open(j, '{');
    jsonw_put_string(j, "cluster", d->facts->cluster->cluster_id);
    jsonw_numbers(j, numbers, sizeof(numbers) / sizeof(numbers[0]));
    jsonw_put_bool(j, "well", d->is_well);
    jsonw_put_open(j, "problems", '[');
    for (size_t i = 0; i < d->problems.count; i++) {
        const struct diagnosis_problem *p = vec_at(&d->problems, i);

        jsonw_open(j, '{');
        jsonw_put_text(j, "what", p->what);
        jsonw_put_text(j, "advice", p->advice);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    jsonw_close(j, '}');
}
