#include "config/config.h"
#include "controller/controller_priv.h"
#include "os/os.h"
#include "replica/manager.h"
#include "storage/log_guard.h"
#include "trace/trace.h"

/*
 * The broker's side of meta/brokers.c. Its requests are ops like any other: they are decided here
 * when we are the active controller, else sent to it. One is under way at a time; the next comes a
 * heartbeat later, whatever became of it.
 */
enum {
    HEARTBEAT_MS_DEFAULT = 300,
    RETIRING_MS = 50,
    OPENING_MS = 10,
    ANSWER_SESSIONS = 2, /* then the line is given up: behind a cut it would stay silent for long */
};

static int64_t now_ms(const struct controller *ctl)
{
    return os_mono_ms(loop_os(ctl->loop));
}

bool controller_is_alone(const struct controller *ctl)
{
    size_t count = meta_image_broker_count(ctl->image);

    return ctl->is_active && ctl->status->voters != NULL && ctl->status->voters->count == 1 &&
           (count == 0 ||
            (count == 1 && meta_image_broker_at(ctl->image, 0)->id == ctl->identity->node_id));
}

/* Opening */

static void on_opened(struct loop_task *task)
{
    struct controller_opening *o = LIST_ENTRY(task, struct controller_opening, task);

    o->done(o);
}

/*
 * Was it said that the others count on us, and is it in our own image, too? Then the shards know it
 * before done().
 */
static bool is_counted_on(const struct controller *ctl)
{
    const struct meta_broker *self = meta_image_broker(ctl->image, ctl->identity->node_id);

    if (!ctl->is_broker) /* nobody counts on more than its vote */
        return ctl->status->leader_id >= 0;
    return controller_is_alone(ctl) ||
           (ctl->life.is_registered && !ctl->life.is_fenced && self != NULL && !self->is_fenced &&
            self->epoch == ctl->broker_epoch);
}

static void open_if_counted_on(struct controller *ctl)
{
    struct controller_opening *o = ctl->life.opening;

    if (o == NULL || !is_counted_on(ctl))
        return;
    ctl->life.opening = NULL;
    o->task.run = on_opened;
    loop_post(o->loop, &o->task);
}

/* Retiring */

static void on_retired(struct loop_task *task)
{
    struct controller_retirement *r = LIST_ENTRY(task, struct controller_retirement, task);

    r->done(r);
}

/* From here on silence: a heartbeat would bring the broker back. */
static void retired(struct controller *ctl)
{
    struct controller_retirement *r = ctl->life.retirement;

    loop_timer_stop(ctl->loop, &ctl->life.retire_timer);
    loop_timer_stop(ctl->loop, &ctl->life.timer);
    ctl->life.is_over = true;
    ctl->life.retirement = NULL;
    r->task.run = on_retired;
    loop_post(r->loop, &r->task);
}

/* Requests */

/*
 * Has it any of the disks that it had? The controller sees to a single one that was replaced; with
 * new ones only, nothing is left of what it acknowledged.
 */
static bool has_its_disks(const struct controller *ctl, const struct meta_broker *before)
{
    const struct quorum_identity *identity = ctl->identity;
    int32_t found = 0;

    for (int32_t i = 0; i < before->log_dir_count; i++) {
        for (int32_t k = 0; k < identity->directory_count; k++)
            found += uuid_equal(before->log_dirs[i], identity->directory_ids[k]);
    }
    return found > 0 || before->log_dir_count == 0;
}

/* Was an image of a disk put back, that lacks what was acknowledged since? */
static bool is_old_copy(const struct controller *ctl, const struct meta_broker *before)
{
    if (!controller_edition_is_old(ctl, before))
        return false;
    trace_event(ctl->trace, TRACE_WARN, TRACE_QUORUM, "disk_is_old",
                TRACE_FIELDS(trace_text("text", "a log directory is an older copy of itself: other "
                                                "brokers lead until this one has caught up")));
    return true;
}

static void register_self(struct controller *ctl)
{
    const struct meta_broker *before = meta_image_broker(ctl->image, ctl->identity->node_id);
    bool is_durable = ctl->config == NULL ||
                      config_choice(ctl->config, CONFIG_LOG_DURABILITY) == CONFIG_DURABILITY_ALWAYS;

    /* Who names the epoch of before claims to have all that it acknowledged then: what is synced
     * before it is acknowledged survives any stop (KIP-966). */
    ctl->self.previous_broker_epoch =
        before != NULL && is_durable && has_its_disks(ctl, before) && !is_old_copy(ctl, before)
            ? before->epoch
            : -1;
    ctl->life.op.kind = CONTROLLER_REGISTER_BROKER;
    ctl->life.op.request.register_broker = &ctl->self;
}

/* Directories whose disk has failed: nothing is written there any more, so others are to lead. */
static void name_offline(struct controller *ctl, struct wire_broker_heartbeat_request *request)
{
    int32_t count = ctl->identity->directory_count;
    struct uuid *offline = arena_alloc_array(&ctl->life.arena, (size_t)count + 1, sizeof(*offline));

    for (int32_t i = 0; offline != NULL && i < count; i++) {
        if (log_root_is_broken(replica_roots_at(ctl->roots, (size_t)i)))
            offline[request->offline_log_dirs_count++] = ctl->identity->directory_ids[i];
    }
    request->offline_log_dirs = offline;
}

/* Is there no directory left that takes records? */
static bool is_disk_full(const struct controller *ctl)
{
    for (int32_t i = 0; i < ctl->identity->directory_count; i++) {
        const struct log_root *root = replica_roots_at(ctl->roots, (size_t)i);

        if (!log_root_is_broken(root) && log_root_disk(root).level != LOG_DISK_FULL)
            return false;
    }
    return true;
}

static void heartbeat(struct controller *ctl)
{
    struct wire_broker_heartbeat_request *request = &ctl->life.heartbeat;

    wire_broker_heartbeat_request_init(request);
    request->broker_id = ctl->identity->node_id;
    request->broker_epoch = ctl->broker_epoch;
    request->current_metadata_offset = ctl->committed_offset - 1;
    request->want_fence = !ctl->life.wants_clients || ctl->has_hanging_disk;
    request->want_shut_down = ctl->life.retirement != NULL;
    name_offline(ctl, request);
    request->is_disk_full = is_disk_full(ctl);
    request->wall_clock_ms = os_wall_ms(loop_os(ctl->loop));
    request->disk_edition = controller_edition_next(ctl);
    ctl->life.op.kind = CONTROLLER_HEARTBEAT;
    ctl->life.op.request.heartbeat = request;
}

int64_t controller_silence_ms(const struct controller *ctl)
{
    int64_t heard_ms = ctl->heard_ms;

    return heard_ms < 0 ? 0 : now_ms(ctl) - heard_ms;
}

static int32_t answer_ms(const struct controller *ctl)
{
    int64_t ms = ANSWER_SESSIONS * ctl->watch.liveness.session_ms;

    return ms < CONTROLLER_OP_MS ? (int32_t)ms : CONTROLLER_OP_MS;
}

static void next(struct controller *ctl)
{
    struct controller_life *life = &ctl->life;

    if (controller_is_alone(ctl))
        ctl->heard_ms = -1;
    if (life->is_busy || life->is_over || quorum_is_broken(ctl->quorum) || !ctl->is_broker ||
        controller_is_alone(ctl))
        return;
    /* Its own metadata stand still: from now on clients learn that from its silence. */
    if (quorum_is_suspended(ctl->quorum) && (life->is_fenced || !life->is_registered))
        return;
    arena_clear(&life->arena);
    if (life->is_registered)
        heartbeat(ctl);
    else
        register_self(ctl);
    life->op.timeout_ms = answer_ms(ctl);
    life->is_busy = true;
    life->asked_ms = now_ms(ctl);
    controller_submit(ctl, &life->op);
}

static void on_retire_timer(struct loop_timer *timer)
{
    struct controller *ctl = LIST_ENTRY(timer, struct controller, life.retire_timer);

    trace_event(ctl->trace, TRACE_WARN, TRACE_QUORUM, "retired_late", TRACE_NO_FIELDS);
    retired(ctl);
}

static void on_timer(struct loop_timer *timer)
{
    next(LIST_ENTRY(timer, struct controller, life.timer));
}

/* Answers */

static const char *why_refused(int16_t error)
{
    switch (error) {
    case WIRE_ERROR_DUPLICATE_BROKER_REGISTRATION:
        return "a node with this node.id is running: give this one another, or wait until the "
               "session of the one that it replaces is over";
    case WIRE_ERROR_INCONSISTENT_CLUSTER_ID:
        return "the controllers belong to another cluster";
    default:
        return wire_error_text(error);
    }
}

static void registered(struct controller *ctl,
                       const struct wire_broker_registration_response *response)
{
    struct controller_life *life = &ctl->life;

    if (response->error_code != WIRE_ERROR_NONE) {
        if (life->refused != response->error_code && !ctl->is_new)
            trace_event(ctl->trace, TRACE_WARN, TRACE_QUORUM, "registration_refused",
                        TRACE_FIELDS(trace_text("error", wire_error_name(response->error_code)),
                                     trace_text("text", why_refused(response->error_code))));
        life->refused = response->error_code;
        return;
    }
    life->refused = WIRE_ERROR_NONE;
    life->is_registered = true;
    life->is_fenced = true;
    ctl->broker_epoch = response->broker_epoch;
    if (ctl->ready_offset == INT64_MAX)
        ctl->ready_offset = response->broker_epoch + 1;
    controller_publish(ctl, ctl->committed_offset); /* whoever waited for that much has caught up */
    trace_event(ctl->trace, TRACE_INFO, TRACE_QUORUM, "registered",
                TRACE_FIELDS(trace_i64("broker_epoch", response->broker_epoch)));
}

static void beaten(struct controller *ctl, const struct wire_broker_heartbeat_response *response)
{
    struct controller_life *life = &ctl->life;

    if (response->error_code == WIRE_ERROR_STALE_BROKER_EPOCH) {
        life->is_registered = false; /* unregistered by an administrator, or replaced */
        return;
    }
    if (response->error_code != WIRE_ERROR_NONE)
        return;
    controller_clock_hear(ctl, response->wall_clock_ms, response->late_clock_ms);
    if (response->is_fenced != life->is_fenced)
        trace_event(ctl->trace, response->is_fenced ? TRACE_WARN : TRACE_INFO, TRACE_QUORUM,
                    response->is_fenced ? "fenced" : "unfenced",
                    TRACE_FIELDS(trace_i64("broker_epoch", ctl->broker_epoch)));
    life->is_fenced = response->is_fenced;
    open_if_counted_on(ctl);
    if (response->should_shut_down && life->retirement != NULL)
        retired(ctl);
}

/*
 * Our session as the controller counts it began no earlier than this, so by our own clock it is
 * over first. Who is the controller itself may have been replaced since a majority last heard of
 * it.
 */
static int64_t session_began_ms(const struct controller *ctl)
{
    int64_t heard_ms = ctl->status->heard_ms;

    return ctl->is_active && heard_ms < ctl->life.asked_ms ? heard_ms : ctl->life.asked_ms;
}

static void on_done(struct controller_op *op)
{
    struct controller *ctl = op->ctx;
    int64_t interval = ctl->config == NULL ? HEARTBEAT_MS_DEFAULT
                                           : config_i64(ctl->config, CONFIG_BROKER_HEARTBEAT_MS);

    ctl->life.is_busy = false;
    if (ctl->life.is_over)
        return;
    if (op->error == WIRE_ERROR_NONE)
        ctl->heard_ms = session_began_ms(ctl);
    if (op->error == WIRE_ERROR_NONE && op->kind == CONTROLLER_REGISTER_BROKER)
        registered(ctl, &op->result.register_broker);
    else if (op->error == WIRE_ERROR_NONE)
        beaten(ctl, &op->result.heartbeat);
    if (ctl->life.opening != NULL && interval > OPENING_MS) /* clients wait */
        interval = OPENING_MS;
    if (ctl->life.retirement != NULL && interval > RETIRING_MS)
        interval = RETIRING_MS;
    if (!ctl->life.is_over)
        loop_timer_start(ctl->loop, &ctl->life.timer, now_ms(ctl) + interval);
}

void controller_life_follow(struct controller *ctl)
{
    struct controller_life *life = &ctl->life;

    open_if_counted_on(ctl);
    if (life->is_busy || life->is_over || life->timer.is_started || !ctl->is_broker ||
        controller_is_alone(ctl))
        return;
    /* What is committed says which epoch was ours. */
    if (ctl->status->leader_id >= 0 && ctl->committed_offset > 0)
        loop_timer_start(ctl->loop, &life->timer, now_ms(ctl));
}

void controller_life_hurry(struct controller *ctl)
{
    if (ctl->life.timer.is_started)
        loop_timer_start(ctl->loop, &ctl->life.timer, now_ms(ctl));
}

static void on_unfence(struct loop_task *task)
{
    struct controller_opening *o = LIST_ENTRY(task, struct controller_opening, task);
    struct controller *ctl = o->controller;

    ctl->life.wants_clients = true;
    ctl->life.opening = o;
    open_if_counted_on(ctl);
    next(ctl);
}

void controller_unfence(struct controller *ctl, struct controller_opening *opening)
{
    opening->controller = ctl;
    opening->task.run = on_unfence;
    loop_post(ctl->loop, &opening->task);
}

static void on_retire(struct loop_task *task)
{
    struct controller_retirement *r = LIST_ENTRY(task, struct controller_retirement, task);
    struct controller *ctl = r->controller;

    ctl->life.retirement = r;
    if (controller_is_alone(ctl) || quorum_is_broken(ctl->quorum) || !ctl->life.is_registered) {
        retired(ctl);
        return;
    }
    loop_timer_start(ctl->loop, &ctl->life.retire_timer, now_ms(ctl) + r->timeout_ms);
    next(ctl);
}

void controller_retire(struct controller *ctl, struct controller_retirement *retirement)
{
    retirement->controller = ctl;
    retirement->task.run = on_retire;
    loop_post(ctl->loop, &retirement->task);
}

void controller_life_init(struct controller *ctl)
{
    struct controller_life *life = &ctl->life;

    arena_init(&life->arena, CONTROLLER_ARENA_MAX);
    life->timer.fire = on_timer;
    life->retire_timer.fire = on_retire_timer;
    life->op = (struct controller_op){
        .loop = ctl->loop, .is_own = true, .done = on_done, .ctx = ctl, .arena = &life->arena};
}

void controller_life_release(struct controller *ctl)
{
    loop_timer_stop(ctl->loop, &ctl->life.timer);
    loop_timer_stop(ctl->loop, &ctl->life.retire_timer);
    arena_release(&ctl->life.arena);
}
