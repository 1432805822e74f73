#include <stdio.h>

#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_quorum.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"
#include "wire/describe_cluster.h"
#include "wire/describe_quorum.h"
#include "wire/metadata.h"

/*
 * dlog cluster replace-disk: a node gets an empty disk, and nothing is lost by it.
 *
 *     may it go? --> its disk is replaced (by people) --> it is a voter again --> all is copied
 *
 * Each step looks at the cluster anew, so the command may be ended and run again at any time.
 */
enum { LOOK_MS = 300, SAY_MS = 5000, SILENT_MS = 3000, TRIES_MAX = 40 };

struct disk {
    struct cli *cli;
    struct cli_link *first; /* what is kept lies in its arena */
    struct cli_link *link;  /* to a broker that stays; NULL: it is looked for */
    struct wire_describe_cluster_response cluster;
    int32_t id;
    bool is_voter;
    struct cli_voter voter; /* as it was: with its old disk */
    struct diagnosis_quorum quorum;
    int64_t replicas;  /* that it is to have */
    int64_t lagging;   /* of them */
    struct report why; /* something would be lost without the node; empty: nothing */
    int64_t said_ms;
};

/* ---- looking ---- */

static enum err link_find(struct disk *d, struct report *report)
{
    enum err e = E_TIMEOUT;

    if (d->link != NULL)
        return E_OK;
    report_set(report,
               "no other broker answers: with its only node, the data of a cluster are gone");
    for (int32_t i = 0; i < d->cluster.brokers_count && e != E_OK; i++) {
        if (d->cluster.brokers[i].broker_id != d->id)
            e = cli_link_open_at(d->cli, d->cluster.brokers[i].host, d->cluster.brokers[i].port,
                                 &d->link, report);
    }
    return e;
}

static bool has(const int32_t *ids, int32_t count, int32_t id)
{
    for (int32_t i = 0; i < count; i++) {
        if (ids[i] == id)
            return true;
    }
    return false;
}

/* Would this partition be lost with the node? */
static void check_last(struct disk *d,
                       const struct wire_metadata_response_metadata_response_topic *topic,
                       const struct wire_metadata_response_metadata_response_partition *p)
{
    const char *advice = p->replica_nodes_count == 1
                             ? "First copy it: dlog cluster spread --replication 2"
                             : "First start the other nodes that have it, and wait until they are "
                               "in sync";

    if (p->isr_nodes_count <= has(p->isr_nodes, p->isr_nodes_count, d->id))
        report_set(&d->why,
                   "node %d has the last replica in sync of %.*s:%d, so its disk must not go. %s",
                   (int)d->id, (int)topic->name.size, (const char *)topic->name.at,
                   (int)p->partition_index, advice);
}

static enum err replicas_look(struct disk *d, struct report *report)
{
    const struct wire_metadata_response *metadata;
    enum err e = cli_cluster_metadata(d->link, NULL, 0, &metadata, report);

    d->replicas = d->lagging = 0;
    for (int32_t t = 0; e == E_OK && t < metadata->topics_count; t++) {
        const struct wire_metadata_response_metadata_response_topic *topic = &metadata->topics[t];

        for (int32_t i = 0; i < topic->partitions_count; i++) {
            const struct wire_metadata_response_metadata_response_partition *p =
                &topic->partitions[i];

            if (!has(p->replica_nodes, p->replica_nodes_count, d->id))
                continue;
            d->replicas++;
            d->lagging += !has(p->isr_nodes, p->isr_nodes_count, d->id);
            check_last(d, topic, p);
        }
    }
    return e;
}

/* Are the others a majority? If not, nothing could be decided without the node. */
static enum err votes_look(struct disk *d, struct report *report)
{
    int32_t count;
    int32_t following = 0;
    enum err e = cli_quorum_ask(d->link, &d->quorum, report);

    if (e != E_OK || !d->is_voter)
        return e;
    count = d->quorum.log->current_voters_count;
    for (int32_t i = 0; i < count; i++) {
        const struct wire_describe_quorum_response_replica_state *v =
            &d->quorum.log->current_voters[i];

        following += v->replica_id != d->id && diagnosis_silent_ms(&d->quorum, v) < SILENT_MS;
    }
    count += diagnosis_voter(&d->quorum, d->id) == NULL; /* it will be one again */
    if (following <= count / 2)
        report_set(&d->why,
                   "node %d votes, and without it %d of %d voters run: no majority. First start "
                   "the others, or add voters (dlog cluster add-voter)",
                   (int)d->id, (int)following, (int)count);
    return E_OK;
}

static enum err look_once(struct disk *d, struct report *report)
{
    enum err e = link_find(d, report);

    if (e != E_OK)
        return e;
    cli_link_forget(d->link);
    d->why = (struct report){{0}};
    e = votes_look(d, report);
    if (e == E_OK)
        e = replicas_look(d, report);
    if (e != E_OK) { /* it may have gone: another one is asked next */
        cli_link_close(d->link);
        d->link = NULL;
    }
    return e;
}

/* While others take over what the node did, there may be no answer. */
static enum err look(struct disk *d, struct report *report)
{
    enum err e = look_once(d, report);

    for (int tries = 0; e != E_OK && tries < TRIES_MAX; tries++) {
        cli_sleep_ms(LOOK_MS);
        e = look_once(d, report);
    }
    return e;
}

/* What is known of the node before anything happens to it. */
static enum err node_take(struct disk *d, struct report *report)
{
    struct arena *arena = cli_link_arena(d->first);
    const struct wire_describe_quorum_response_replica_state *at;
    struct diagnosis_quorum quorum;
    enum err e = cli_cluster_describe(d->first, &d->cluster, report);

    if (e == E_OK)
        e = cli_quorum_ask(d->first, &quorum, report);
    if (e != E_OK)
        return e;
    at = diagnosis_voter(&quorum, d->id);
    d->is_voter = at != NULL;
    if (at == NULL)
        at = diagnosis_observer(&quorum, d->id);
    if (at == NULL) {
        report_set(report, "there is no node %d: dlog cluster quorum shows them", (int)d->id);
        return E_NOT_FOUND;
    }
    d->voter = (struct cli_voter){.id = d->id, .directory = at->replica_directory_id};
    for (int32_t i = 0; i < quorum.answer->nodes_count; i++) {
        const struct wire_describe_quorum_response_node *node = &quorum.answer->nodes[i];

        if (node->node_id != d->id || node->listeners_count == 0)
            continue;
        d->voter.host = arena_copy(arena, node->listeners[0].host);
        d->voter.port = node->listeners[0].port;
    }
    return E_OK;
}

/* ---- the steps ---- */

/* Now and then, what it waits for. */
static void say_waiting(struct disk *d, const char *text)
{
    if (d->said_ms <= 0) {
        fprintf(d->cli->err, "%s\n", text);
        d->said_ms = SAY_MS;
    }
    d->said_ms -= LOOK_MS;
    cli_sleep_ms(LOOK_MS);
}

/*
 * The node with another disk than the one it had; NULL: not yet. With a disk that was replaced a
 * moment ago the quorum still knows it, too: what it runs with is what asked last.
 */
static const struct wire_describe_quorum_response_replica_state *new_disk(const struct disk *d)
{
    const struct wire_describe_quorum_response_replica_state *at =
        diagnosis_voter(&d->quorum, d->id);
    const struct wire_describe_quorum_response_replica_state *observer =
        diagnosis_observer(&d->quorum, d->id);

    if (at == NULL ||
        (observer != NULL && observer->last_fetch_timestamp > at->last_fetch_timestamp))
        at = observer;
    return at != NULL && !uuid_equal(at->replica_directory_id, d->voter.directory) &&
                   diagnosis_silent_ms(&d->quorum, at) < SILENT_MS
               ? at
               : NULL;
}

/* E_DENIED: the node still has its disk, with something on it that nobody else has. */
static enum err look_if_spared(struct disk *d, struct report *report)
{
    enum err e = look(d, report);

    if (e != E_OK || d->why.text[0] == 0 || new_disk(d) != NULL)
        return e;
    *report = d->why;
    return E_DENIED;
}

/* A node whose only knowledge of the others was on its disk would begin a cluster of its own. */
static void say_how(const struct disk *d)
{
    FILE *out = d->cli->err;
    const char *comma = "";

    fprintf(out,
            "Node %d can go without a loss. Stop it if it runs, empty its log.dirs, and start it "
            "with its old settings and\n  --set node.id=%d --set "
            "controller.quorum.bootstrap.servers=",
            (int)d->id, (int)d->id);
    for (int32_t i = 0; i < d->quorum.answer->nodes_count; i++) {
        const struct wire_describe_quorum_response_node *node = &d->quorum.answer->nodes[i];

        if (node->node_id == d->id || node->listeners_count == 0)
            continue;
        fprintf(out, "%s%.*s:%u", comma, (int)node->listeners[0].host.size,
                (const char *)node->listeners[0].host.at, node->listeners[0].port);
        comma = ",";
    }
    fprintf(out, "\n");
}

static enum err wait_for_disk(struct disk *d, struct report *report)
{
    bool has_said = false;
    enum err e;

    while ((e = look_if_spared(d, report)) == E_OK && new_disk(d) == NULL) {
        if (!d->is_voter && d->lagging > 0)
            return E_OK; /* it is there and copies, or is away: all that is left is to wait */
        if (!has_said)
            say_how(d);
        has_said = true;
        cli_sleep_ms(LOOK_MS);
    }
    return e;
}

/* In the place of the voter that it was. With auto-join it may do so itself meanwhile. */
static enum err vote_again(struct disk *d, struct report *report)
{
    enum err e = E_OK;

    for (int tries = 0; d->is_voter && tries < TRIES_MAX; tries++) {
        const struct wire_describe_quorum_response_replica_state *voter;
        const struct wire_describe_quorum_response_replica_state *fresh;
        struct cli_voter now = d->voter;

        e = look(d, report);
        if (e != E_OK)
            return e;
        voter = diagnosis_voter(&d->quorum, d->id);
        fresh = new_disk(d);
        if (voter != NULL && !uuid_equal(voter->replica_directory_id, d->voter.directory))
            return E_OK;
        if (fresh != NULL)
            now.directory = fresh->replica_directory_id;
        if (voter != NULL)
            e = cli_quorum_remove(d->link, &d->voter, report);
        else if (fresh != NULL)
            e = cli_quorum_add(d->link, &now, report);
        if (e != E_OK)
            cli_sleep_ms(LOOK_MS);
    }
    return e;
}

static enum err wait_for_copies(struct disk *d, struct report *report)
{
    enum err e;

    while ((e = look(d, report)) == E_OK && d->lagging > 0) {
        char text[120];

        snprintf(text, sizeof(text), "Node %d copies: %lld of %lld replicas are in sync.",
                 (int)d->id, (long long)(d->replicas - d->lagging), (long long)d->replicas);
        say_waiting(d, text);
    }
    return e;
}

static enum err replace(struct disk *d, struct report *report)
{
    enum err e = node_take(d, report);

    if (e == E_OK)
        e = look_if_spared(d, report);
    if (e == E_OK && cli_args_has(d->cli->args, "dry-run")) {
        cli_say(d->cli, CLI_FIELDS({"node", NULL, d->id}, {"done", "may go"}),
                "node %d can go without a loss", (int)d->id);
        return E_OK;
    }
    if (e == E_OK)
        e = wait_for_disk(d, report);
    if (e == E_OK)
        e = vote_again(d, report);
    if (e == E_OK)
        e = wait_for_copies(d, report);
    if (e == E_OK)
        cli_say(
            d->cli,
            CLI_FIELDS({"node", NULL, d->id}, {"done", "in sync"}, {"replicas", NULL, d->replicas}),
            "node %d is in sync again: %lld replicas%s", (int)d->id, (long long)d->replicas,
            d->is_voter ? ", and it votes" : "");
    return e;
}

static int disk_run(struct cli *cli)
{
    struct disk d = {.cli = cli};
    struct report report = {0};
    enum err e = cli_cluster_node_id(cli, &d.id, &report);

    if (e == E_OK)
        e = cli_link_open(cli, &d.first, &report);
    if (e == E_OK)
        e = replace(&d, &report);
    cli_link_close(d.link);
    cli_link_close(d.first);
    return e == E_OK ? CLI_DONE : cli_failed(cli, e, &report);
}

static const struct cli_option OPTIONS[] = {
    {"dry-run", 'n', NULL, "only say whether the disk may be replaced"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_cluster_replace_disk = {
    .noun = "cluster",
    .verb = "replace-disk",
    .arguments = "ID",
    .summary = "prepare a node for an empty disk; refuses if data would be lost",
    .notes = "Refuses when the node has the last replica in sync of a partition, or when the other "
             "voters\n"
             "are no majority. It may be ended and run again at any time, also after the disk was "
             "replaced.\n\n"
             "Examples:\n"
             "  dlog cluster replace-disk 2 --dry-run\n"
             "  dlog cluster replace-disk 2\n",
    .words_min = 1,
    .words_max = 1,
    .options = OPTIONS,
    .run = disk_run,
};
