#include "coord/txns_priv.h"

#include "base/mem.h"
#include "config/config.h"
#include "coord/coord.h"
#include "net/loop.h"
#include "os/os.h"
#include "replica/manager.h"
#include "wire/describe_transactions.h"
#include "wire/end_txn.h"
#include "wire/init_producer_id.h"

/*
 * The host of the transactional ids of one partition: takes events to the machine and its updates
 * to the log; when they are committed it answers and sends the markers out, whose return is the
 * next event.
 *
 * A client that begins its next transaction while the last one's markers are still being written
 * waits here for a moment, and need not ask again.
 */

enum { STEP_ARENA_MAX = 256 * 1024 * 1024, WAIT_MS = 1000 };

/* The markers of one transaction, and the step that follows them: so that it cannot lack memory. */
struct marking {
    struct coord_marking coord;
    struct txn_host_step *step;
    struct txn_host_step *next;
};

/* One step of the machine on its way: from the update to the answer, and to the last marker. */
struct txn_host_step {
    struct coord_op op;
    struct txn_host *host; /* NULL: it is gone */
    struct list_node node; /* in its host's steps */
    struct arena arena;
    struct txn_update update;
    struct coord_txn_call *call; /* who waits for the reply; NULL: nobody */
    struct marking *markings;    /* one for each transaction that has markers in the update */
    size_t marking_count;
    size_t out; /* of them */
};

static struct txn_host_step *step_new(struct txn_host *host)
{
    struct txn_host_step *step = mem_alloc_zero(sizeof(*step));

    if (step == NULL)
        return NULL;
    step->host = host;
    arena_init(&step->arena, STEP_ARENA_MAX);
    txn_update_init(&step->update, &step->arena);
    return step;
}

static void step_free(struct txn_host_step *step)
{
    if (step == NULL)
        return;
    if (step->call != NULL)
        step->call->step = NULL;
    for (size_t i = 0; i < step->marking_count; i++)
        step_free(step->markings[i].next);
    list_remove(&step->node);
    txn_update_release(&step->update);
    arena_release(&step->arena);
    mem_free(step);
}

static enum wire_error error_of(enum err e)
{
    /* Others are retriable: memory, a full or broken disk. */
    return e == E_NOT_LEADER ? WIRE_ERROR_NOT_COORDINATOR : WIRE_ERROR_COORDINATOR_NOT_AVAILABLE;
}

/* ---- answers ---- */

static size_t partition_count(const struct txn_add *add)
{
    size_t count = 0;

    for (int32_t t = 0; t < add->topic_count; t++)
        count += (size_t)add->topics[t].count;
    return count;
}

void txn_host_end(struct coord_txn_call *call, enum wire_error error)
{
    const struct txn_reply *reply = error == WIRE_ERROR_NONE ? &call->step->update.reply : NULL;
    const enum wire_error *errors = reply == NULL ? NULL : reply->errors;

    call->error = reply == NULL ? error : reply->error;
    call->producer_id = reply == NULL ? -1 : reply->producer_id;
    call->producer_epoch = reply == NULL ? -1 : reply->producer_epoch;
    if (call->kind == COORD_TXN_ADD) {
        for (size_t i = 0, count = partition_count(call->request.add); i < count; i++)
            call->errors[i] =
                call->error == WIRE_ERROR_NONE && errors != NULL ? errors[i] : call->error;
    }
    if (call->step != NULL)
        call->step->call = NULL;
    call->step = NULL;
    list_remove(&call->wait_node);
    list_remove(&call->node);
    call->done(call);
}

void txn_host_end_calls(struct txn_host *host)
{
    struct list_node *n;

    while ((n = list_first(&host->calls)) != NULL)
        txn_host_end(LIST_ENTRY(n, struct coord_txn_call, node), WIRE_ERROR_NOT_COORDINATOR);
}

/* ---- time ---- */

static void schedule(struct txn_host *host)
{
    struct loop *loop = host->coord->options.loop;
    int64_t deadline = txns_deadline_ms(host->txns);

    if (deadline == INT64_MAX)
        loop_timer_stop(loop, &host->timer);
    else
        loop_timer_start(loop, &host->timer, deadline);
}

static struct txn_call now_of(const struct txn_host *host)
{
    const struct loop *loop = host->coord->options.loop;

    return (struct txn_call){.now_ms = loop_now_ms(loop),
                             .wall_ms = os_stamp_ms(loop_os(loop), loop_wall_ms(loop)),
                             .free_id = -1};
}

/* ---- markers ---- */

static bool is_same_txn(const struct txn_marker *a, const struct txn_marker *b)
{
    return slice_equal(a->transactional_id, b->transactional_id);
}

static void marking_done(struct coord_marking *coord);

/* What is needed to send the markers out, before it is too late to have none. */
static enum err markings_make(struct txn_host_step *step)
{
    const struct txn_marker *markers = step->update.markers.at;
    size_t count = step->update.markers.count;
    enum txn_mark *marks;

    if (count == 0)
        return E_OK;
    marks = arena_alloc_array(&step->arena, count, sizeof(*marks));
    step->markings = arena_alloc_array(&step->arena, count, sizeof(*step->markings));
    if (marks == NULL || step->markings == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count; i++) {
        struct marking *m = &step->markings[step->marking_count];

        if (i > 0 && is_same_txn(&markers[i - 1], &markers[i])) {
            m[-1].coord.count++;
            continue;
        }
        m->next = step_new(step->host);
        if (m->next == NULL)
            return E_NOMEM;
        m->step = step;
        m->coord.markers = &markers[i];
        m->coord.marks = &marks[i];
        m->coord.count = 1;
        m->coord.done = marking_done;
        step->marking_count++;
    }
    return E_OK;
}

/* They cannot go out: the machine tries again in a while. */
static void markers_failed(struct txn_host_step *step)
{
    const struct txn_call now = now_of(step->host);

    for (size_t i = 0; i < step->update.markers.count; i++) {
        struct txn_marked marked = {vec_at(&step->update.markers, i), TXN_MARK_FAILED};

        if (txn_marked(step->host->txns, &now, &marked, 1, &step->update) != E_OK)
            return;
    }
}

static int32_t coordinator_epoch(const struct txn_host *host)
{
    struct partition *partition;

    return replica_find(host->coord->options.manager, coord_unit_id(host->unit), &partition) == E_OK
               ? partition_leader_epoch(partition)
               : -1; /* on its way out */
}

static void markings_start(struct txn_host_step *step)
{
    const struct coord_txns_needs *needs = &step->host->coord->options.needs;
    int32_t epoch = step->marking_count == 0 ? 0 : coordinator_epoch(step->host);

    list_push_back(&step->host->steps, &step->node);
    step->out = step->marking_count + 1; /* one is ours, so that it does not end under us */
    for (size_t i = 0; i < step->marking_count; i++) {
        struct coord_marking *coord = &step->markings[i].coord;

        coord->coordinator_epoch = epoch;
        if (epoch >= 0) {
            needs->mark(needs->ctx, coord);
            continue;
        }
        for (size_t k = 0; k < coord->count; k++)
            coord->marks[k] = TXN_MARK_FAILED;
        marking_done(coord);
    }
    if (--step->out == 0)
        step_free(step);
}

/* ---- steps ---- */

static void step_release(struct coord_op *op)
{
    struct txn_host_step *step = LIST_ENTRY(op, struct txn_host_step, op);

    if (step->call != NULL)
        txn_host_end(step->call, op->err == E_OK ? WIRE_ERROR_NONE : error_of(op->err));
    if (op->err == E_OK)
        markings_start(step);
    else
        step_free(step); /* the machine is loaded again and knows what is due */
}

static bool is_empty(const struct txn_host_step *step)
{
    return step->call == NULL && step->update.markers.count == 0 &&
           record_list_count(&step->update.records) == 0;
}

static bool step_start(struct txn_host_step *step)
{
    struct txn_host *host = step->host;
    struct loop *loop = host->coord->options.loop;
    struct coord_submit submit = {.records = &step->update.records,
                                  .wall_ms = os_stamp_ms(loop_os(loop), loop_wall_ms(loop)),
                                  .producer_id = -1,
                                  .producer_epoch = -1};
    enum err e;

    if (is_empty(step)) {
        step_free(step);
        return true;
    }
    step->op.release = step_release;
    submit.may_wait = step->call == NULL && step->update.markers.count == 0;
    e = markings_make(step);
    if (e == E_OK)
        e = coord_unit_submit(host->unit, &submit, &step->op);
    if (e != E_OK) {
        if (step->call != NULL)
            txn_host_end(step->call, error_of(e));
        markers_failed(step);
        step_free(step);
    }
    return e == E_OK;
}

/*
 * Append what the step wants appended; the rest comes when that is committed. False: refused.
 *
 * Every event of the machine ends here, also one that led to nothing: it may have set a time, such
 * as that of a marker's next try.
 */
static bool step_submit(struct txn_host_step *step)
{
    struct txn_host *host = step->host;
    bool is_taken = step_start(step);

    schedule(host);
    return is_taken;
}

static void on_timer(struct loop_timer *timer)
{
    struct txn_host *host = LIST_ENTRY(timer, struct txn_host, timer);
    struct loop *loop = host->coord->options.loop;
    const struct txn_call now = now_of(host);
    struct txn_host_step *step;

    if (coord_unit_state(host->unit) != COORD_ACTIVE)
        return;
    step = step_new(host);
    if (step == NULL || txns_expire(host->txns, &now, &step->update) != E_OK) {
        step_free(step);
        loop_timer_start(loop, timer, now.now_ms + COORD_RETRY_MS);
        return;
    }
    (void)step_submit(step);
}

void txn_host_expire_ids(struct txn_host *host)
{
    struct txn_call now = now_of(host);
    bool is_done = false;

    now.wall_ms = os_earliest_ms(loop_os(host->coord->options.loop)); /* it cannot be undone */
    while (!is_done && coord_unit_state(host->unit) == COORD_ACTIVE) {
        struct txn_host_step *step = step_new(host);

        if (step == NULL || txns_expire_ids(host->txns, &now, &step->update, &is_done) != E_OK ||
            record_list_count(&step->update.records) == 0) {
            step_free(step);
            return;
        }
        if (!step_submit(step))
            return; /* the next time */
    }
}

/* ---- calls ---- */

static struct slice id_of(const struct coord_txn_call *call)
{
    switch (call->kind) {
    case COORD_TXN_INIT:
        return call->request.init->transactional_id;
    case COORD_TXN_ADD:
        return call->request.add->transactional_id;
    case COORD_TXN_END:
        return call->request.end->transactional_id;
    case COORD_TXN_DESCRIBE:
        break;
    }
    return call->request.transactional_id;
}

static enum err ask(struct txn_host *host, struct coord_txn_call *call, const struct txn_call *who,
                    struct txn_update *update)
{
    switch (call->kind) {
    case COORD_TXN_INIT:
        return txn_init(host->txns, who, call->request.init, update);
    case COORD_TXN_ADD:
        return txn_add(host->txns, who, call->request.add, update);
    case COORD_TXN_END:
        return txn_end(host->txns, who, call->request.end, update);
    case COORD_TXN_DESCRIBE:
        break;
    }
    call->described = arena_alloc(call->arena, sizeof(*call->described));
    return call->described == NULL ? E_NOMEM
                                   : txn_describe(host->txns, call->request.transactional_id,
                                                  call->arena, call->described);
}

static void wait_schedule(struct txn_host *host)
{
    struct loop *loop = host->coord->options.loop;
    struct list_node *first = list_first(&host->waiting);

    if (first == NULL)
        loop_timer_stop(loop, &host->wait_timer);
    else
        loop_timer_start(loop, &host->wait_timer,
                         LIST_ENTRY(first, struct coord_txn_call, wait_node)->wait_until_ms);
}

/* What the machine needs before it can say anything: a producer id, or the end of a transaction. */
static bool must_wait(struct txn_host *host, struct txn_host_step *step, struct txn_call *who)
{
    const struct coord_txns_needs *needs = &host->coord->options.needs;
    struct coord_txn_call *call = step->call;

    if (step->update.must_wait) {
        step->call = NULL;
        call->step = NULL;
        list_push_back(&host->waiting, &call->wait_node);
        wait_schedule(host);
        return true;
    }
    if (!step->update.needs_id)
        return false;
    who->free_id = needs->take_id(needs->ctx);
    if (who->free_id >= 0)
        return false;
    step->call = NULL;
    call->step = NULL;
    list_push_back(&host->idless, &call->wait_node);
    return true;
}

static void run(struct txn_host *host, struct coord_txn_call *call)
{
    struct txn_host_step *step = step_new(host);
    struct txn_call who = now_of(host);
    enum err e;

    if (step == NULL) {
        txn_host_end(call, WIRE_ERROR_COORDINATOR_NOT_AVAILABLE);
        return;
    }
    step->call = call;
    call->step = step;
    who.version = call->version;
    who.may_wait = who.now_ms < call->wait_until_ms;
    e = ask(host, call, &who, &step->update);
    if (e == E_OK && !must_wait(host, step, &who) && step->update.needs_id) {
        step->update.needs_id = false;
        e = ask(host, call, &who, &step->update);
    }
    if (e == E_OK) {
        (void)step_submit(step);
        return;
    }
    txn_host_end(call, error_of(e));
    step_free(step);
}

void txn_host_call(struct txn_host *host, struct coord_txn_call *call)
{
    call->step = NULL;
    call->wait_node = (struct list_node){0};
    call->wait_until_ms = loop_now_ms(host->coord->options.loop) + WAIT_MS;
    list_push_back(&host->calls, &call->node);
    run(host, call);
}

static void run_all(struct txn_host *host, struct list_node *ready)
{
    struct list_node *n;

    while ((n = list_pop_front(ready)) != NULL)
        run(host, LIST_ENTRY(n, struct coord_txn_call, wait_node));
    wait_schedule(host);
}

/* Transactions have ended, or time has passed: who waited for that asks again, in the same order.
 */
static void wake(struct txn_host *host)
{
    int64_t now_ms = loop_now_ms(host->coord->options.loop);
    struct list_node *next;
    struct list_node ready;

    list_init(&ready);
    for (struct list_node *n = host->waiting.next; n != &host->waiting; n = next) {
        struct coord_txn_call *call = LIST_ENTRY(n, struct coord_txn_call, wait_node);

        next = n->next;
        if (call->wait_until_ms > now_ms && txn_is_concurrent(host->txns, id_of(call)))
            continue;
        list_remove(n);
        list_push_back(&ready, n);
    }
    run_all(host, &ready);
}

static void on_wait_timer(struct loop_timer *timer)
{
    wake(LIST_ENTRY(timer, struct txn_host, wait_timer));
}

void txn_host_ids_came(struct txn_host *host, bool came)
{
    struct list_node ready;
    struct list_node *n;

    list_init(&ready);
    list_splice_back(&ready, &host->idless);
    if (came) {
        run_all(host, &ready);
        return;
    }
    while ((n = list_pop_front(&ready)) != NULL)
        txn_host_end(LIST_ENTRY(n, struct coord_txn_call, wait_node),
                     WIRE_ERROR_COORDINATOR_NOT_AVAILABLE);
}

/* The markers of one transaction are back: perhaps it is complete now. */
static void marking_done(struct coord_marking *coord)
{
    struct marking *marking = LIST_ENTRY(coord, struct marking, coord);
    struct txn_host_step *step = marking->step;
    struct txn_host_step *next = marking->next;
    struct txn_host *host = step->host;

    marking->next = NULL;
    if (host != NULL && coord_unit_state(host->unit) == COORD_ACTIVE) {
        const struct txn_call now = now_of(host);
        enum err e = E_OK;

        for (size_t i = 0; i < coord->count && e == E_OK; i++)
            e = txn_marked(host->txns, &now,
                           &(struct txn_marked){&coord->markers[i], coord->marks[i]}, 1,
                           &next->update);
        (void)step_submit(next); /* what lacked memory is due again soon */
        wake(host);
    } else {
        step_free(next);
    }
    if (--step->out == 0)
        step_free(step);
}

/* ---- the unit's machine ---- */

static enum err apply(void *ctx, const struct coord_record *record)
{
    struct txn_host *host = ctx;

    return txns_apply(host->txns, record->key, record->value);
}

/* Nobody writes transactions here, and a marker means nothing. */
static enum err apply_marker(void *ctx, int64_t producer_id, bool is_commit)
{
    return E_OK;
}

static void loaded(void *ctx)
{
    struct txn_host *host = ctx;
    const struct txn_call now = now_of(host);

    txns_loaded(host->txns, now.now_ms, now.wall_ms);
    schedule(host);
}

static enum err txns_begin(struct txn_host *host, struct txns **txns_out)
{
    uint64_t seed;

    os_random(loop_os(host->coord->options.loop), &seed, sizeof(seed));
    return txns_new(&host->options, seed, txns_out);
}

static void reset(void *ctx)
{
    struct txn_host *host = ctx;
    struct txns *fresh;

    loop_timer_stop(host->coord->options.loop, &host->timer);
    txn_host_end_calls(host);
    if (txns_begin(host, &fresh) != E_OK)
        return; /* what is loaded again comes to the same in the old one */
    txns_free(host->txns);
    host->txns = fresh;
}

static const struct coord_machine TXN_MACHINE = {
    .apply = apply, .apply_marker = apply_marker, .reset = reset, .loaded = loaded};

/* ---- life ---- */

enum err txn_host_open(struct coord_txns *coord, struct partition_id id, struct txn_host **host_out)
{
    const struct config *config = coord->options.config;
    struct coord_unit_options options = {
        .loop = coord->options.loop,
        .trace = coord->options.trace,
        .manager = coord->options.manager,
        .id = id,
        .topic = slice_of_text(COORD_TXN_TOPIC),
        .machine = &TXN_MACHINE,
    };
    struct txn_host *host = mem_alloc_zero(sizeof(*host));
    enum err e;

    if (host == NULL)
        return E_NOMEM;
    host->coord = coord;
    host->timer.fire = on_timer;
    host->wait_timer.fire = on_wait_timer;
    list_init(&host->calls);
    list_init(&host->waiting);
    list_init(&host->idless);
    list_init(&host->steps);
    host->options = (struct txn_options){
        .max_timeout_ms = (int32_t)config_i64(config, CONFIG_TXN_MAX_TIMEOUT_MS),
        .id_expiration_ms = config_i64(config, CONFIG_TXN_ID_EXPIRATION_MS),
    };
    options.ctx = host;
    e = txns_begin(host, &host->txns);
    if (e == E_OK)
        e = coord_unit_open(&options, &host->unit);
    if (e != E_OK) {
        txns_free(host->txns);
        mem_free(host);
        return e;
    }
    *host_out = host;
    return E_OK;
}

void txn_host_close(struct txn_host *host)
{
    struct list_node *n;

    if (host == NULL)
        return;
    loop_timer_stop(host->coord->options.loop, &host->timer);
    loop_timer_stop(host->coord->options.loop, &host->wait_timer);
    txn_host_end_calls(host);
    coord_unit_close(host->unit);
    while ((n = list_pop_front(&host->steps)) != NULL)
        LIST_ENTRY(n, struct txn_host_step, node)->host = NULL;
    txns_free(host->txns);
    mem_free(host);
}
