#include <assert.h>

#include "base/mem.h"
#include "replica/alter_priv.h"
#include "replica/partition_priv.h"
#include "storage/log_committed.h"
#include "trace/trace.h"

/*
 * What a partition is by the metadata: leader, alone or with followers, or follower.
 *
 *   leads alone <--> leads with followers <--> follows
 *
 * Whoever waits for a commit when it ceases to lead is told so: nobody knows whether the next
 * leader has the record, and a client that sends it again finds out.
 */

enum { LOOK_MS = 500 }; /* while somebody waits for followers: are there any? */

/* Shorter than it takes a follower to lag, so that its end is noticed soon after. */
static int64_t check_ms(const struct partition_leader *l)
{
    return l->isr.lag_ms_max / 2 + 1;
}

static int64_t now_ms(const struct partition *p)
{
    return loop_now_ms(p->shard->options.loop);
}

static void timer_start(struct partition_leader *l, int64_t at_ms)
{
    l->timer_ms = at_ms;
    loop_timer_start(l->partition->shard->options.loop, &l->timer, at_ms);
}

/* Is there another ISR to ask for? */
static void check_isr(struct partition_leader *l)
{
    if (l->partition->shard->alter != NULL && isr_is_due(&l->isr, now_ms(l->partition)))
        replica_alter_want(l->partition->shard->alter, l);
}

bool partition_is_deserted(const struct partition *p)
{
    int64_t pause_ms;

    return p->leader != NULL && p->shard->alter != NULL &&
           replica_alter_is_cut_off(p->shard->alter, &pause_ms) &&
           isr_is_deserted(&p->leader->isr, now_ms(p) - pause_ms);
}

bool partition_is_abandoned(const struct partition *p)
{
    return partition_is_deserted(p) &&
           isr_is_deserted(&p->leader->isr, now_ms(p) - replica_alter_patience_ms(p->shard->alter));
}

bool partition_is_unheard(const struct partition *p)
{
    return p->leader != NULL && p->shard->alter != NULL &&
           isr_is_deserted(&p->leader->isr, now_ms(p) - replica_alter_patience_ms(p->shard->alter));
}

static enum err why_not(const struct partition *p, bool is_left)
{
    if (is_left)
        return E_NOT_LEADER;
    return isr_is_enough(&p->leader->isr) ? E_TIMEOUT : E_FEW_REPLICAS;
}

/* End those whose time is up; returns when the next one is due. */
static int64_t expire(struct partition *p, int64_t next_ms)
{
    struct list_node *node = p->waiting.next;
    bool is_left = node != &p->waiting && partition_is_deserted(p);

    while (node != &p->waiting) {
        struct partition_append *op = LIST_ENTRY(node, struct partition_append, node);

        node = node->next;
        if (op->deadline_ms == 0 && !is_left)
            continue;
        if (op->deadline_ms > now_ms(p) && !is_left) {
            next_ms = op->deadline_ms < next_ms ? op->deadline_ms : next_ms;
            continue;
        }
        /* a duplicate of what is committed may only have waited for those before it */
        if (op->err == E_OK && op->appended.last_offset >= p->high_watermark)
            op->err = why_not(p, is_left);
        list_remove(&op->node);
        list_push_back(&p->shard->done, &op->node);
    }
    return next_ms;
}

static void on_timer(struct loop_timer *timer)
{
    struct partition_leader *l = LIST_ENTRY(timer, struct partition_leader, timer);
    struct partition *p = l->partition;
    bool is_calm;

    partition_touch(p); /* one that lags may have held the high watermark back */
    partition_doubts_look(p);
    check_isr(l);
    is_calm = list_is_empty(&p->waiting) && list_is_empty(&l->doubted);
    timer_start(l, expire(p, now_ms(p) + (is_calm ? check_ms(l) : LOOK_MS)));
}

void partition_leader_look(struct partition *p, int64_t at_ms)
{
    if (at_ms < p->leader->timer_ms)
        timer_start(p->leader, at_ms);
}

void partition_leader_expect(struct partition *p, struct partition_append *op)
{
    int64_t look_ms = now_ms(p) + LOOK_MS;

    if (op->timeout_ms > 0) {
        op->deadline_ms = now_ms(p) + op->timeout_ms;
        look_ms = op->deadline_ms < look_ms ? op->deadline_ms : look_ms;
    }
    partition_leader_look(p, look_ms);
}

void partition_leader_advance(struct partition *p)
{
    struct isr *isr = &p->leader->isr;

    isr_moved(isr, partition_own_end(p), now_ms(p));
    if (isr->high_watermark > p->high_watermark)
        p->high_watermark = isr->high_watermark;
}

void partition_leader_end(struct partition *p)
{
    struct partition_leader *l = p->leader;

    if (l == NULL)
        return;
    partition_doubts_end(p);
    loop_timer_stop(p->shard->options.loop, &l->timer);
    list_remove(&l->alter_node);
    isr_release(&l->isr);
    mem_free(l);
    p->leader = NULL;
}

static enum err leader_begin(struct partition *p, int32_t self)
{
    struct partition_leader *l = mem_alloc_zero(sizeof(*l));

    if (l == NULL)
        return E_NOMEM;
    log_root_replicate(p->root);
    l->partition = p;
    l->timer.fire = on_timer;
    list_init(&l->doubted);
    isr_init(&l->isr, self);
    l->isr.high_watermark = p->high_watermark;
    p->leader = l;
    return E_OK;
}

/* With followers. */
static enum err lead_them(struct partition *p, const struct partition_state *state)
{
    const struct isr_state isr = {.leader_epoch = state->leader_epoch,
                                  .partition_epoch = state->partition_epoch,
                                  .replicas = state->replicas,
                                  .isr = state->isr};
    enum err e = p->leader == NULL ? leader_begin(p, state->self) : E_OK;

    if (e == E_OK) {
        p->leader->isr.min = state->min_isr;
        p->leader->isr.lag_ms_max = state->lag_ms_max;
        p->leader->isr.silence_ms_max = state->silence_ms_max;
        e = isr_apply(&p->leader->isr, &isr, partition_own_end(p), now_ms(p));
    }
    if (e != E_OK)
        return e;
    if (!p->leader->timer.is_started)
        timer_start(p->leader, now_ms(p) + check_ms(p->leader));
    check_isr(p->leader);
    return E_OK;
}

/* Epochs in the log begin where their first batch will be, durably, before there is one. */
static enum err epoch_begin_here(struct partition *p, int32_t leader_epoch)
{
    enum err e = E_OK;

    if (leader_epoch <= p->leader_epoch && p->role == PARTITION_LEADS)
        return E_OK;
    if (leader_epoch != log_latest_epoch(p->log))
        e = log_begin_epoch(p->log, leader_epoch);
    if (e == E_OK)
        p->leader_epoch = leader_epoch;
    return e;
}

static enum err follow(struct partition *p, const struct partition_state *state)
{
    p->may_lose = p->may_lose || state->is_unclean;
    p->may_have_lost = p->may_have_lost || state->is_jump;
    p->is_member = !state->is_survey && meta_ids_have(state->isr, state->self);
    p->is_survey = state->is_survey;
    if (p->role == PARTITION_FOLLOWS && p->leader_epoch == state->leader_epoch &&
        p->leader_id == state->leader) {
        partition_note_proof(p);
        return E_OK;
    }
    p->is_caught_up = false;
    if (p->role == PARTITION_LEADS) {
        partition_fail(p, E_NOT_LEADER);
        partition_leader_end(p);
        log_root_replicate(p->root);
        p->role = PARTITION_FOLLOWS;
    }
    if (state->leader_epoch > p->leader_epoch)
        p->told_high_watermark = p->high_watermark; /* the new leader says how far it is */
    p->leader_id = state->leader;
    p->leader_epoch = state->leader_epoch;
    partition_fire_watches(p);
    partition_touch(p);
    return log_drop_epochs(p->log);
}

/* We may lack what was committed: from our end on, but nobody here knows how far that went. */
static void tell_unclean(struct partition *p)
{
    p->receipt.unclean_offset = log_end_offset(p->log);
    trace_event(
        p->shard->options.trace, TRACE_ERROR, TRACE_REPLICA, "unclean_leader",
        TRACE_FIELDS(trace_topic(slice_of_text(p->topic)), trace_partition(p->id.index),
                     trace_offset(log_end_offset(p->log)),
                     trace_i64("leader_epoch", p->leader_epoch),
                     trace_text("text", "elected though it may lack committed records, from "
                                        "this offset on")));
    counter_add(&p->shard->stats->unclean_elections, 1);
}

static enum err lead(struct partition *p, const struct partition_state *state)
{
    bool is_new = state->leader_epoch > p->leader_epoch || p->is_survey;
    enum err e = epoch_begin_here(p, state->leader_epoch);

    if (e != E_OK)
        return e;
    if (state->is_unclean && is_new)
        tell_unclean(p);
    if (p->role != PARTITION_LEADS) {
        partition_fail(p, E_NOT_LEADER); /* what was to be copied from the leader before us */
        partition_fire_watches(p);
        p->role = PARTITION_LEADS;
        p->leader_id = META_NO_LEADER;
    }
    p->is_survey = false;
    p->is_proven = true;
    partition_touch(p);
    if (state->replicas.count > 1)
        return lead_them(p, state);
    partition_leader_end(p);
    return E_OK;
}

enum err partition_apply(struct partition *p, const struct partition_state *state)
{
    struct partition_state nobody = *state;
    enum err e;

    if (state->leader_epoch < p->leader_epoch)
        return E_OK;
    p->patient_offset = INT64_MAX;
    if (state->leader != state->self)
        return follow(p, state);
    e = lead(p, state);
    if (e == E_OK)
        return e;
    nobody.leader = META_NO_LEADER;
    (void)follow(p, &nobody);
    return e;
}

bool partition_is_proven(const struct partition *p)
{
    return p->is_proven;
}

int64_t partition_whole_end(const struct partition *p, int32_t *epoch_out)
{
    int64_t end = partition_own_end(p);

    if (p->damaged_offset >= end) {
        *epoch_out = log_last_epoch(p->log);
        return end;
    }
    *epoch_out = p->damaged_offset > log_start_offset(p->log)
                     ? log_epoch_at(p->log, p->damaged_offset - 1)
                     : -1;
    return p->damaged_offset;
}

void partition_note_proof(struct partition *p)
{
    p->is_proven = p->is_proven || (p->is_member && p->is_caught_up);
}

bool partition_is_leader(const struct partition *p)
{
    return p->role == PARTITION_LEADS;
}

bool partition_is_settled(const struct partition *p)
{
    return p->leader == NULL || isr_is_settled(&p->leader->isr);
}

bool partition_fetched(struct partition *p, const struct isr_fetch *fetch)
{
    int64_t before;

    if (p->leader == NULL)
        return false;
    before = p->leader->isr.high_watermark;
    if (!isr_fetched(&p->leader->isr, fetch, now_ms(p)))
        return false;
    if (p->leader->isr.high_watermark > before)
        partition_touch(p);
    partition_doubts_look(p);
    check_isr(p->leader);
    return true;
}

int64_t partition_follower_end(const struct partition *p, int32_t id)
{
    const struct isr *isr = p->leader == NULL ? NULL : &p->leader->isr;

    for (int32_t i = 0; isr != NULL && i < isr->follower_count; i++) {
        if (isr->followers[i].id == id && isr->followers[i].is_member)
            return isr->followers[i].end;
    }
    return -1;
}

enum err partition_delete_before(struct partition *p, int64_t offset)
{
    enum err e = log_delete_before(p->log, offset);

    if (e == E_OK)
        partition_fire_watches(p);
    return e;
}

int64_t partition_low_watermark(const struct partition *p)
{
    int64_t own = log_start_offset(p->log);

    return p->leader == NULL ? own : isr_log_start(&p->leader->isr, own);
}

bool partition_lag(const struct partition *p, int32_t index, struct partition_lag *lag_out)
{
    const struct isr *isr = p->leader == NULL ? NULL : &p->leader->isr;
    const struct isr_follower *f;
    int64_t records;

    if (isr == NULL || index < 0 || index >= isr->follower_count)
        return false;
    f = &isr->followers[index];
    records = isr->end - (f->end >= 0 ? f->end : isr->start);
    *lag_out = (struct partition_lag){.id = f->id, .records = records > 0 ? records : 0};
    return true;
}
