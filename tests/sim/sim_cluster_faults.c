#include <stdio.h>
#include <string.h>

#include "main/node.h"
#include "sim_cluster.h"

/*
 * What happens to the nodes of sim-cluster. Power, network and slow disks fail on any node and at
 * once; only one disk of a world, the victim's, loses or changes what it had synced.
 */
enum {
    FAULT_KINDS = 12,
    HANG_S_MAX = 12, /* of a disk: longer than disk.hang.ms */
    START_CALLS = 250,
    STILL_S = 7,
    CLOCK_DAYS_MAX = 8,
    DAY_MS = 24 * 3600 * 1000,
    LATE_S = 15, /* longer than a leader waits for others */
    AWAY_S = 40,
    TAKE_OVER_S = 25,
};

/* However it came: note what its end means. */
static void server_note(struct server *s)
{
    struct cluster_world *w = s->world;

    if (sim_node_memory_peak(s->node) > w->memory_peak)
        w->memory_peak = sim_node_memory_peak(s->node);
    if (!sim_node_is_up(s->node) && s->is_stopped && sim_node_leaked(s->node) > 0)
        check_fail(w->check, "%zu bytes leaked by an orderly stop", sim_node_leaked(s->node));
}

void server_calm(struct server *s)
{
    struct sim_disk_faults *disk = sim_node_disk(s->node);

    disk->sync_ns_min = 20 * SIM_US;
    disk->sync_ns_max = 800 * SIM_US;
    disk->slow_sync_ppm = 0;
    s->calm_at_ns = 0;
}

/* One that clients write to, or the coordinators. */
static int topic_draw(struct cluster_world *w)
{
    if (w->txns != NULL && rng_chance(&w->rng, 2, 3))
        return (int)rng_between(&w->rng, CLIENT_TXN_TOPIC, CLIENT_TOPICS - 1);
    return (int)rng_below(&w->rng, (uint64_t)w->topic_count);
}

static void fault_cut(struct cluster_world *w, struct server *s)
{
    struct server *other = &w->servers[rng_below(&w->rng, SERVERS)];
    uint64_t ways = 1 + rng_below(&w->rng, 3);

    if (ways == 1)
        sim_net_cut(s->node, other->node);
    else if (ways == 2)
        sim_net_cut(other->node, s->node);
    for (int i = 0; ways == 3 && i < SERVERS; i++) { /* from all others */
        sim_net_cut(s->node, w->servers[i].node);
        sim_net_cut(w->servers[i].node, s->node);
    }
    s->heal_at_ns = sim_now_ns(w->world) + rng_between(&w->rng, 10 * SIM_MS, 6 * SIM_S);
}

void server_heal(struct server *s)
{
    for (int i = 0; i < SERVERS; i++) {
        sim_net_heal(s->node, s->world->servers[i].node);
        sim_net_heal(s->world->servers[i].node, s->node);
    }
    s->heal_at_ns = 0;
}

static void fault_disk(struct cluster_world *w, struct server *s)
{
    struct sim_disk_faults *disk = sim_node_disk(s->node);

    if (rng_chance(&w->rng, 1, 4)) {
        int64_t ns = rng_between(&w->rng, SIM_S, HANG_S_MAX * SIM_S);

        sim_node_hang_disk(s->node, ns);
        s->calm_at_ns = sim_now_ns(w->world) + ns;
        return;
    }
    disk->sync_ns_max = rng_between(&w->rng, 5 * SIM_MS, 100 * SIM_MS);
    disk->slow_sync_ppm = 50000;
    disk->slow_sync_ns = SIM_S;
    s->calm_at_ns = sim_now_ns(w->world) + rng_between(&w->rng, 100 * SIM_MS, 3 * SIM_S);
}

/*
 * The victim has forgotten votes and metadata. The others are there again before voters and leaders
 * stop waiting for them.
 */
static void others_hurry(struct cluster_world *w)
{
    int64_t now_ns = sim_now_ns(w->world);

    w->still_until_ns = now_ns + STILL_S * SIM_S;
    for (int i = 0; i < SERVERS; i++) {
        w->servers[i].start_at_ns = now_ns + rng_between(&w->rng, SIM_MS, SIM_S);
        server_heal(&w->servers[i]);
        server_calm(&w->servers[i]);
        sim_node_hang_disk(w->servers[i].node, 0);
    }
}

/*
 * An old image of the victim's partitions is put back, as when they have a disk of their own. It
 * knows that by itself, so whoever has what it lacks may stay away for long.
 */
static void partitions_restore(struct cluster_world *w)
{
    static const char *const others[] = {"/data/__consumer_offsets-0",
                                         "/data/__transaction_state-0"};
    struct sim_node *node = w->victim->node;
    char dir[64];

    for (int t = 0; t < w->topic_count; t++) {
        snprintf(dir, sizeof(dir), "/data/t%d-0", t);
        sim_disk_restore(node, w->image, dir);
    }
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        sim_disk_restore(node, w->image, others[i]);
    sim_disk_cut(node, "/data/dlog.edition", 0); /* any older one, and none, is the same */
}

/* A bit flips in a file that a start reads before the records. */
static void small_file_flip(struct cluster_world *w)
{
    static const char *const files[] = {
        "/data/meta.properties",
        "/data/dlog.edition",
        "/data/dlog.clock",
        "/data/__cluster_metadata-0/quorum-state",
        "/data/__cluster_metadata-0/00000000000000000000.log",
        "/data/__cluster_metadata-0/leader-epoch-checkpoint",
        "/data/t0-0/leader-epoch-checkpoint",
        "/data/t0-0/partition.metadata",
        "/data/t0-0/dlog.checkpoint",
        "/data/t0-0/dlog.synced",
    };
    const char *path = files[rng_below(&w->beside, sizeof(files) / sizeof(files[0]))];
    int64_t size = sim_disk_size(w->victim->node, path);
    int64_t pos = size <= 0 ? 0 : (int64_t)rng_below(&w->beside, (uint64_t)size);
    uint8_t mask = (uint8_t)(1U << rng_below(&w->beside, 8));

    if (strstr(path, "dlog.checkpoint") != NULL) {
        if (w->has_flipped_log)
            return;
        w->has_flipped_checkpoint = true;
    }
    if (sim_disk_flip(w->victim->node, path, pos, mask) && w->is_verbose)
        fprintf(stderr, "%d flip %s at %lld by %#x\n", (int)w->victim->id, path, (long long)pos,
                mask);
}

/*
 * The victim's disk is not what it was when its power went: a bit has flipped in a log, or the end
 * of it is gone, or an old image was put back. The other copies are whole.
 */
static void disk_damage(struct cluster_world *w)
{
    struct sim_node *node = w->victim->node;
    char dir[64], name[64], path[160];
    int64_t size;

    snprintf(dir, sizeof(dir), "/data/t%d-0", (int)rng_below(&w->rng, (uint64_t)w->topic_count));
    if (w->image == NULL && rng_chance(&w->rng, 1, 3)) {
        w->image = sim_disk_save(node);
    } else if (w->image != NULL && rng_chance(&w->rng, 1, 2)) {
        if (sim_disk_restore(node, w->image, "/data"))
            others_hurry(w);
        return;
    } else if (w->image != NULL && rng_chance(&w->rng, 1, 2)) {
        partitions_restore(w);
        return;
    }
    if (!sim_disk_last(node, dir, ".log", name, sizeof(name)))
        return;
    snprintf(path, sizeof(path), "%s/%s", dir, name);
    size = sim_disk_size(node, path);
    if (size <= 0)
        return;
    if (rng_chance(&w->rng, 1, 2) && !w->has_flipped_checkpoint)
        w->has_flipped_log =
            sim_disk_flip(node, path, (int64_t)rng_below(&w->rng, (uint64_t)size), 4);
    else
        sim_disk_cut(node, path, (int64_t)rng_below(&w->rng, (uint64_t)size));
}

/* The victim starts with an empty disk and its old settings. */
static void disk_replace(struct cluster_world *w)
{
    if (w->is_verbose)
        fprintf(stderr, "%d gets an empty disk\n", (int)w->victim->id);
    sim_disk_replace(w->victim->node);
    sim_disk_image_free(w->image);
    w->image = NULL;
}

/* The power of the whole room; the victim may be the first to come back. */
static void fault_room(struct cluster_world *w)
{
    for (int i = 0; i < SERVERS; i++)
        sim_node_crash(w->servers[i].node);
    if (w->victim == NULL)
        return;
    if (rng_chance(&w->beside, 1, 3))
        small_file_flip(w);
    else if (rng_chance(&w->beside, 1, 6))
        disk_replace(w);
    else
        disk_damage(w);
    w->victim->start_at_ns = sim_now_ns(w->world) + 1;
}

void fault_draw(struct cluster_world *w)
{
    struct server *s = &w->servers[rng_below(&w->rng, SERVERS)];

    if (!sim_node_is_up(s->node) || sim_now_ns(w->world) < w->still_until_ns)
        return;
    if (w->has_cuts && rng_chance(&w->beside, 1, 2)) {
        fault_room(w);
        return;
    }
    switch (rng_below(&w->rng, FAULT_KINDS)) {
    case 0:
        sim_node_crash(s->node);
        break;
    case 1:
        sim_node_crash_after(s->node, 1 + rng_below(&w->rng, 60));
        break;
    case 2:
        sim_node_kill(s->node);
        break;
    case 3:
        if (s->running != NULL)
            node_stop(s->running);
        s->running = NULL;
        break;
    case 4:
        sim_node_pause(s->node, rng_between(&w->rng, 10 * SIM_MS, 4 * SIM_S));
        break;
    case 5:
    case 6:
        fault_cut(w, s);
        break;
    case 7:
        sim_net_reset(s->node, w->servers[rng_below(&w->rng, SERVERS)].node);
        break;
    case 8:
        fault_disk(w, s);
        break;
    case 9:
        fault_room(w);
        break;
    default: /* another leader, for no reason */
        sim_operator_elect(w->op, topic_draw(w));
        break;
    }
}

/* One clock jumps by days or by seconds, ahead or back, or is set right. */
static void clock_change(struct cluster_world *w)
{
    int64_t most_ms = rng_chance(&w->beside, 1, 2) ? (int64_t)CLOCK_DAYS_MAX * DAY_MS : 2000;
    int64_t ms = rng_between(&w->beside, -most_ms / 2, most_ms);

    if (w->clock_off_ms != 0 && rng_chance(&w->beside, 1, 3))
        ms = -w->clock_off_ms;
    w->clock_off_ms += ms;
    w->clock_next_ns = sim_now_ns(w->world) + rng_between(&w->beside, 50 * SIM_MS, 3 * SIM_S);
    sim_node_jump_clock(w->wrong->node, ms);
}

void fault_time_passes(struct cluster_world *w)
{
    int64_t now_ns = sim_now_ns(w->world);

    if (w->wrong != NULL && w->clock_next_ns <= now_ns)
        clock_change(w);

    for (int i = 0; i < SERVERS; i++) {
        struct server *s = &w->servers[i];

        server_note(s);
        if (s->heal_at_ns > 0 && s->heal_at_ns <= now_ns)
            server_heal(s);
        if (s->calm_at_ns > 0 && s->calm_at_ns <= now_ns)
            server_calm(s);
        if (sim_node_is_up(s->node))
            continue;
        if (s->start_at_ns == 0) {
            s->start_at_ns = now_ns + rng_between(&w->rng, SIM_MS, 3 * SIM_S);
        } else if (s->start_at_ns <= now_ns || w->is_ending) {
            server_start(s);
            if (!w->is_ending && now_ns >= w->still_until_ns && rng_chance(&w->rng, 1, 5))
                sim_node_crash_after(s->node, 1 + rng_below(&w->rng, START_CALLS));
        }
    }
}

static bool has_pending(const struct cluster_world *w, int topic)
{
    for (int i = 0; i < w->machine_count; i++) {
        const struct machine *m = &w->machines[i];

        if (m->topic == topic && (m->producer == NULL || !producer_client_is_idle(m->producer)))
            return true;
    }
    return false;
}

void fault_pull_one(struct cluster_world *w)
{
    int64_t start_ns = sim_now_ns(w->world) + rng_between(&w->beside, SIM_S, 2 * SIM_S);
    bool is_plug = rng_chance(&w->beside, 1, 3);
    struct server *s;
    int64_t floor;

    sim_run_until(w->world, start_ns);
    if (sim_operator_topic(w->op, 0)->leader < 1)
        return;
    s = &w->servers[sim_operator_topic(w->op, 0)->leader - 1];
    if (is_plug) {
        sim_node_crash(s->node);
        s->start_at_ns = start_ns + AWAY_S * SIM_S;
    } else {
        sim_node_hang_disk(s->node, AWAY_S * SIM_S);
    }
    sim_run_until(w->world, start_ns + SIM_S); /* what was synced before is told */
    floor = check_floor(w->check, 0);
    while (!check_has_failed(w->check) && has_pending(w, 0) && check_floor(w->check, 0) == floor) {
        if (sim_now_ns(w->world) > start_ns + TAKE_OVER_S * SIM_S)
            check_fail(w->check, "topic 0 takes no records %d s after broker %d lost its %s",
                       TAKE_OVER_S, (int)s->id, is_plug ? "power" : "disk");
        sim_run_until(w->world, sim_now_ns(w->world) + 20 * SIM_MS);
        fault_time_passes(w);
    }
    sim_node_hang_disk(s->node, 0);
    s->start_at_ns = 0;
}

static void pass(struct cluster_world *w, int64_t ns)
{
    for (int64_t end_ns = sim_now_ns(w->world) + ns; sim_now_ns(w->world) < end_ns;) {
        sim_run_until(w->world, sim_now_ns(w->world) + 20 * SIM_MS);
        fault_time_passes(w);
    }
}

void fault_one_copy_left(struct cluster_world *w)
{
    int step = 1 + (int)rng_below(&w->beside, SERVERS - 1);
    struct server *behind = &w->servers[(w->victim->id - 1 + step) % SERVERS];
    struct server *whole = &w->servers[(w->victim->id - 1 + 2 * step) % SERVERS];

    pass(w, rng_between(&w->beside, 200 * SIM_MS, SIM_S));
    sim_node_kill(w->victim->node);
    w->image = sim_disk_save(w->victim->node);
    server_start(w->victim);
    pass(w, rng_between(&w->beside, 200 * SIM_MS, SIM_S));
    sim_node_kill(behind->node);
    behind->start_at_ns = INT64_MAX;
    pass(w, rng_between(&w->beside, 2 * SIM_S, 5 * SIM_S));
    for (int i = 0; i < SERVERS; i++)
        sim_node_crash(w->servers[i].node);
    partitions_restore(w);
    behind->start_at_ns = 0;
    whole->start_at_ns = sim_now_ns(w->world) + LATE_S * SIM_S;
    pass(w, LATE_S * SIM_S);
}
