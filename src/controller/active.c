#include "base/mem.h"
#include "controller/controller_priv.h"
#include "os/os.h"
#include "trace/trace.h"

/*
 * Ops are decided on an image that runs ahead to what is appended, while we are active; else the
 * image follows what is committed, so that it is ready when we are elected. What was appended and
 * not committed is dropped with the leadership: its ops end with NOT_CONTROLLER, and the image is
 * made anew from what is committed.
 *
 *     quorum/: changed --end of a turn--> controller_follow: publish, answer, begin or end to
 * decide
 */

/* In line behind all that was appended so far. */
static void wait_for_commit(struct controller *ctl, struct controller_op *op)
{
    struct controller_commit *c = mem_must_alloc(sizeof(*c));

    c->op = op;
    c->end_offset = quorum_end_offset(ctl->quorum);
    list_push_back(&ctl->commits, &c->node);
}

static void answer_until(struct controller *ctl, int64_t end_offset, enum wire_error error)
{
    struct list_node *node;

    while ((node = list_first(&ctl->commits)) != NULL) {
        struct controller_commit *c = LIST_ENTRY(node, struct controller_commit, node);

        if (c->end_offset > end_offset)
            return;
        list_remove(node);
        controller_finish_op(c->op, error);
        mem_free(c);
    }
}

static struct meta_control control_of(struct controller *ctl, struct arena *arena,
                                      struct meta_records *records)
{
    return (struct meta_control){
        .image = ctl->image,
        .arena = arena,
        .rng = &ctl->rng,
        .default_partitions = ctl->default_partitions,
        .default_replication = ctl->default_replication,
        .config = ctl->config,
        .records = records,
        .next_offset = quorum_end_offset(ctl->quorum),
        .now_ms = os_mono_ms(loop_os(ctl->loop)),
        .wall_ms = os_wall_ms(loop_os(ctl->loop)),
    };
}

/* What was appended must fit the image, since it was decided on it. */
static void apply(struct controller *ctl, const struct meta_records *records)
{
    struct report report = {{0}};
    enum err e = E_OK;

    for (size_t i = 0; i < meta_records_count(records) && e == E_OK; i++)
        e = meta_image_apply(ctl->image, meta_records_at(records, i), NULL, &report);
    ctl->image_end = quorum_end_offset(ctl->quorum);
    meta_image_set_offset(ctl->image, ctl->image_end - 1);
    if (e == E_OK)
        return;
    trace_event(ctl->trace, TRACE_ERROR, TRACE_QUORUM, "image_broken",
                TRACE_FIELDS(trace_error(e), trace_text("text", report.text)));
    quorum_break(ctl->quorum, "apply what was decided", e);
}

/* Append what was decided, as one batch. Errors of quorum_append(). */
static enum err append(struct controller *ctl, const struct meta_records *records)
{
    enum err e = E_OK;

    if (meta_records_count(records) > 0)
        e = quorum_append(ctl->quorum, records);
    if (e == E_OK && meta_records_count(records) > 0)
        apply(ctl, records);
    return e;
}

static enum wire_error error_of(enum err e)
{
    switch (e) {
    case E_OK:
        return WIRE_ERROR_NONE;
    case E_TOO_BIG:
        return WIRE_ERROR_POLICY_VIOLATION;
    case E_NOT_LEADER:
        return WIRE_ERROR_NOT_CONTROLLER;
    case E_NOMEM:
    case E_INVAL:
        return WIRE_ERROR_UNKNOWN_SERVER_ERROR;
    default:
        return WIRE_ERROR_KAFKA_STORAGE_ERROR;
    }
}

/* Being active */

/* The records of our start: what a new cluster begins with, and ourselves, if there are no others.
 */
static enum err decide_start(struct controller *ctl, struct meta_records *records)
{
    struct wire_broker_registration_response response = {0};
    struct meta_control control;
    struct arena arena;
    enum err e = E_OK;

    arena_init(&arena, CONTROLLER_ARENA_MAX);
    control = control_of(ctl, &arena, records);
    if (meta_image_feature_level(ctl->image, slice_of_text("metadata.version")) == 0)
        e = meta_bootstrap(&control);
    if (e == E_OK)
        e = controller_first_users(ctl, &control);
    control.next_offset += (int64_t)meta_records_count(records);
    if (e == E_OK && ctl->is_broker && controller_is_alone(ctl)) {
        e = meta_register_lone_broker(&control, &ctl->self, &response);
        if (e == E_OK && response.error_code != WIRE_ERROR_NONE) {
            report_set(&ctl->report, "the metadata log does not let this broker in: %s (%s)",
                       wire_error_name(response.error_code), wire_error_text(response.error_code));
            e = E_UNSUPPORTED;
        }
        if (e == E_OK) {
            ctl->broker_epoch = response.broker_epoch;
            ctl->life.is_registered = true;
        }
    }
    arena_release(&arena);
    return e;
}

static bool controller_enforces_acls(const struct controller *ctl)
{
    return ctl->config != NULL && config_text(ctl->config, CONFIG_AUTHORIZER)[0] != 0;
}

static void activate(struct controller *ctl)
{
    struct meta_records records;
    enum err e;

    ctl->is_active = true;
    ctl->active_epoch = ctl->status->epoch;
    e = controller_replay(ctl, quorum_end_offset(ctl->quorum), &ctl->report);
    if (e == E_OK && !controller_enforces_acls(ctl))
        e = meta_image_check_served(ctl->image, &ctl->report);
    meta_records_init(&records);
    if (e == E_OK)
        e = decide_start(ctl, &records);
    if (e == E_OK)
        e = append(ctl, &records);
    meta_records_release(&records);
    if (e == E_NOT_LEADER)
        return; /* it was short */
    if (e != E_OK) {
        ctl->failure = e;
        quorum_break(ctl->quorum, "begin to decide", e);
        return;
    }
    if (ctl->life.is_registered && ctl->ready_offset == INT64_MAX)
        ctl->ready_offset = quorum_end_offset(ctl->quorum);
}

/* A new image, of what is committed. */
static void deactivate(struct controller *ctl)
{
    ctl->is_active = false;
    answer_until(ctl, INT64_MAX, WIRE_ERROR_NOT_CONTROLLER);
    if (ctl->image_end <= ctl->committed_offset)
        return;
    meta_image_free(ctl->image);
    ctl->image = meta_image_new(rng_next(&ctl->rng));
    ctl->image_end = 0;
}

/*
 * A leader may decide once it knows what is committed. A lone voter knows: all that is in its log.
 */
static bool may_decide(const struct controller *ctl)
{
    const struct raft_status *status = ctl->status;

    return status->is_active || (status->role == RAFT_LEADER && status->voters->count == 1);
}

static bool is_still_active(const struct controller *ctl)
{
    return may_decide(ctl) && ctl->active_epoch == ctl->status->epoch;
}

/* Another node leads, or a new epoch. */
static void note_leader(struct controller *ctl)
{
    if (ctl->known_id == ctl->status->leader_id && ctl->known_epoch == ctl->status->epoch)
        return;
    ctl->known_id = ctl->status->leader_id;
    ctl->known_epoch = ctl->status->epoch;
    controller_forwards_move(ctl);
    controller_life_hurry(ctl);
}

void controller_follow(struct controller *ctl)
{
    enum err e = E_OK;

    note_leader(ctl);
    if (quorum_is_broken(ctl->quorum)) {
        ctl->is_active = false;
        answer_until(ctl, INT64_MAX, WIRE_ERROR_KAFKA_STORAGE_ERROR);
        controller_changes_end(ctl, WIRE_ERROR_KAFKA_STORAGE_ERROR); /* raft answers no more */
        controller_watch_follow(ctl);
        return;
    }
    if (ctl->status->high_watermark > ctl->committed_offset)
        controller_publish(ctl, ctl->status->high_watermark);
    if (ctl->status->epoch == ctl->active_epoch) /* all that is committed there is ours */
        answer_until(ctl, ctl->committed_offset, WIRE_ERROR_NONE);
    if (ctl->is_active && !is_still_active(ctl))
        deactivate(ctl);
    if (!ctl->is_active && ctl->image_end < ctl->committed_offset)
        e = controller_replay(ctl, ctl->committed_offset, &ctl->report);
    if (e != E_OK) {
        ctl->failure = e;
        quorum_break(ctl->quorum, ctl->report.text, e);
    } else if (!ctl->is_active && may_decide(ctl)) {
        activate(ctl);
    }
    controller_watch_follow(ctl);
    controller_life_follow(ctl);
    controller_own_follow(ctl);
    quorum_snapshots_follow(ctl->quorum,
                            ctl->image_end == ctl->committed_offset ? ctl->image : NULL,
                            ctl->committed_offset);
}

/* Taking ops */

static void decide(struct controller *ctl, struct controller_op *op)
{
    struct meta_records records;
    struct meta_control control;
    enum err e;

    meta_records_init(&records);
    control = control_of(ctl, op->arena, &records);
    e = controller_decide(ctl, &control, op);
    if (e == E_OK)
        e = append(ctl, &records);
    meta_records_release(&records);
    op->error = error_of(e);
    if (op->kind == CONTROLLER_DESCRIBE) { /* how things are, whoever else has our records */
        controller_finish_op(op, WIRE_ERROR_NONE);
        return;
    }
    wait_for_commit(ctl, op);
    controller_follow(ctl);
}

void controller_take_op(struct controller *ctl, struct controller_op *op)
{
    op->error = WIRE_ERROR_NONE;
    if (ctl->is_active && !is_still_active(ctl))
        controller_follow(ctl); /* that was lost in this turn */
    if (quorum_is_broken(ctl->quorum) || (quorum_is_suspended(ctl->quorum) && ctl->is_active))
        controller_finish_op(op, WIRE_ERROR_KAFKA_STORAGE_ERROR);
    else if (ctl->is_active &&
             (op->kind == CONTROLLER_ADD_VOTER || op->kind == CONTROLLER_REMOVE_VOTER ||
              op->kind == CONTROLLER_UPDATE_VOTER))
        controller_change_voters(ctl, op);
    else if (ctl->is_active)
        decide(ctl, op);
    else if (op->kind == CONTROLLER_WATCH ||
             (op->loop == ctl->loop && !op->is_own)) /* it came to us */
        controller_finish_op(op, WIRE_ERROR_NOT_CONTROLLER);
    else
        controller_forward(ctl, op);
}
