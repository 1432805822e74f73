#include <assert.h>

#include "base/mem.h"
#include "os/file.h"
#include "os/os.h"
#include "record/batch.h"
#include "replica/manager_priv.h"
#include "replica/partition_priv.h"
#include "replica/throttle.h"
#include "storage/log_committed.h"

/*
 * A partition goes to another directory of log.dirs while it is used (KIP-113).
 *
 *     line -> copying <--> syncing, on the pool
 *                |  caught up, and nobody else works on the log
 *                +--> the old log steps aside, durably on the pool; copying goes on
 *                |  caught up again
 *                +--> changed over: log_replace(); the pool removes the old files
 *                +--> dropped: the partition is gone, or something failed
 *
 * The copy is a log of its own that follows the partition as a replica does, so that its indexes,
 * epochs and producers come about as everywhere. A slice a turn; one partition of a shard at a
 * time. When it has all, one turn syncs the last bytes, puts it into the place of the old log and
 * goes on.
 */
enum { SLICE_BYTES = 1 << 20, SYNC_BYTES = 8 << 20, PAUSE_MS = 1, RETRY_MS = 20 };

struct replica_move {
    struct list_node node; /* in the manager's line: the first one is at work */
    struct replica_manager *manager;
    struct partition_id id;
    size_t root;
    struct log *log; /* the copy; NULL: not begun */
    size_t unsynced_bytes;
    struct log_sync sync;
    struct log_root *aside; /* where the old log has stepped aside; NULL: not yet */
    enum err aside_err;     /* of making that durable */
    struct log_old old;     /* when it has changed over */
    struct os_job job;
    struct loop_task task;
    bool is_working;  /* on the pool */
    bool is_done;     /* it has changed over */
    bool is_unwanted; /* to be dropped when the pool is done */
};

static struct replica_entry *entry_of(const struct replica_manager *m, struct partition_id id)
{
    return map_slice_find(&m->entries, slice_of(&id, sizeof(id)));
}

/* The one that goes on; there may be another that is about to end. */
static struct replica_move *move_of(const struct replica_manager *m, struct partition_id id)
{
    for (struct list_node *n = m->moves.next; n != &m->moves; n = n->next) {
        struct replica_move *move = LIST_ENTRY(n, struct replica_move, node);

        if (move->id.index == id.index && uuid_equal(move->id.topic_id, id.topic_id) &&
            !move->is_done && !move->is_unwanted)
            return move;
    }
    return NULL;
}

static void step_later(struct replica_manager *m, int64_t ms)
{
    if (!list_is_empty(&m->moves) && !m->options.shard->is_closing)
        loop_timer_start(m->loop, &m->move_timer, loop_now_ms(m->loop) + ms);
}

/* There will be no copy. That it cannot have its name again is no harm: the next start does it. */
static void step_back(const struct replica_move *move)
{
    const struct replica_entry *entry = entry_of(move->manager, move->id);

    if (move->aside != NULL && entry != NULL && entry->state == ENTRY_OPEN) {
        enum err e = log_step_back(entry->partition->log);

        (void)e;
    }
}

/* Done, or given up. What a failure leaves of the copy, the next start removes. */
static void move_end(struct replica_move *move)
{
    struct replica_manager *m = move->manager;

    step_back(move);
    if (move->log != NULL && log_delete(move->log) != E_OK)
        log_close(move->log);
    list_remove(&move->node);
    mem_free(move);
    step_later(m, PAUSE_MS);
}

static void move_fail(struct replica_move *move, const struct replica_entry *entry, enum err e,
                      const char *text)
{
    replica_trace_entry(
        move->manager, entry,
        &(struct replica_trouble){TRACE_WARN, "partition_move_failed", .err = e, .text = text});
    move_end(move);
}

static enum err begin(struct replica_move *move, const struct replica_entry *entry,
                      struct report *report)
{
    struct replica_manager *m = move->manager;
    char base[REPLICA_NAME_SIZE];
    char name[LOG_ASIDE_SIZE];
    struct log_open open = {.root = replica_roots_at(m->options.roots, move->root),
                            .name = name,
                            .options = &entry->log_options,
                            .wall_ms = loop_wall_ms(m->loop)};
    enum err e;

    replica_entry_name(entry, base);
    log_aside_name(open.root, base, REPLICA_FUTURE_SUFFIX, name);
    e = log_open(&open, &move->log, NULL, report);
    return e == E_OK ? log_set_topic_id(move->log, entry->id.topic_id) : e;
}

/* The whole batches of what was read; the last one may be there in part. */
static size_t whole_batches(struct slice bytes)
{
    struct batch_iter it = batch_iter_init(bytes);
    struct batch_view view;

    while (batch_iter_next(&it, &view))
        ;
    return it.pos;
}

static enum err append(struct replica_move *move, struct buf *bytes)
{
    struct log_append append = {.bytes = bytes->at,
                                .size = bytes->size,
                                .is_replica = true,
                                .wall_ms = loop_wall_ms(move->manager->loop)};
    struct log_appended appended;
    struct batch_header first;
    enum err e = batch_peek(buf_slice(bytes), &first);

    if (e == E_OK && first.base_offset < log_end_offset(move->log) &&
        log_start_offset(move->log) < log_end_offset(move->log))
        e = log_truncate(move->log, first.base_offset); /* compaction has merged batches */
    if (e == E_OK)
        e = log_append(move->log, &append, &appended);
    if (e == E_OUT_OF_RANGE) {
        e = log_allow_gaps(move->log);
        if (e == E_OK)
            e = log_append(move->log, &append, &appended);
    }
    return e;
}

/* A follower's log may have been cut since, and gone on otherwise: so does its copy (KIP-101). */
static enum err agree(struct replica_move *move, const struct log *from)
{
    int32_t epoch;
    int64_t end;

    log_epoch_end(from, log_last_epoch(move->log), &epoch, &end);
    if (epoch < 0 || end >= log_end_offset(move->log) || end < log_start_offset(move->log))
        return E_OK;
    return log_truncate(move->log, end);
}

/* Copy the next slice; `*bytes_out` 0: there is none. */
static enum err copy_slice(struct replica_move *move, struct log *from, size_t *bytes_out)
{
    struct log_range range = {0};
    struct buf bytes;
    enum err e = agree(move, from);

    if (e == E_OK && log_end_offset(move->log) < log_start_offset(from)) /* retention was faster */
        e = log_restart(move->log, log_start_offset(from));
    if (e == E_OK)
        e = log_read(from, log_end_offset(move->log), log_end_offset(from), SLICE_BYTES, &range);
    *bytes_out = 0;
    if (e != E_OK || range.size == 0)
        return e;
    buf_init(&bytes, range.size);
    e = buf_reserve(&bytes, range.size);
    if (e == E_OK)
        e = os_file_read(range.file, range.pos, bytes.at, range.size, &bytes.size);
    if (e == E_OK) {
        bytes.size = whole_batches(buf_slice(&bytes));
        e = bytes.size == 0 ? E_CORRUPT : append(move, &bytes);
    }
    if (e == E_OK)
        *bytes_out = bytes.size;
    buf_release(&bytes);
    log_range_release(&range);
    return e;
}

/* It has all: make it so that nothing more than its name has to change, then change it. */
static enum err change_over(struct replica_move *move, struct replica_entry *entry)
{
    struct replica_manager *m = move->manager;
    struct partition *p = entry->partition;
    struct log *to = move->log;
    struct log *from = p->log;
    enum err e = log_sync(to);

    if (e == E_OK && log_latest_epoch(from) > log_latest_epoch(to))
        e = log_begin_epoch(to, log_latest_epoch(from));
    if (e == E_OK && log_start_offset(from) > log_start_offset(to))
        e = log_delete_before(to, log_start_offset(from));
    if (p->leader != NULL || p->role == PARTITION_FOLLOWS)
        log_root_replicate(replica_roots_at(m->options.roots, move->root));
    if (e == E_OK)
        e = log_replace(from, to, &move->old);
    if (e != E_OK)
        return e;
    move->log = NULL;
    move->aside = NULL;
    move->is_done = true;
    log_set_files(to, m->options.shard->files);
    p->log = to;
    p->root = replica_roots_at(m->options.roots, move->root);
    p->synced_or_started_offset = log_synced_offset(to);
    partition_touch(p); /* more is synced than before */
    replica_roots_count_out(m->options.roots, entry->root);
    replica_roots_count_in(m->options.roots, move->root);
    entry->root = move->root;
    replica_trace_entry(
        m, entry,
        &(struct replica_trouble){TRACE_INFO, "partition_moved", .text = log_root_path(p->root)});
    return E_OK;
}

/* What blocks: any thread. */
static void work_run(struct replica_move *move)
{
    if (move->is_done) {
        enum err e = log_remove_old(&move->old);

        (void)e; /* the next start does it */
        return;
    }
    log_sync_run(&move->sync);
    move->aside_err = move->aside == NULL ? E_OK : log_root_sync(move->aside);
}

static void work_finish(struct replica_move *move)
{
    const struct replica_entry *entry = entry_of(move->manager, move->id);
    enum err e = move->is_done ? E_OK : log_sync_finish(&move->sync);

    if (e == E_OK)
        e = move->aside_err;
    move->unsynced_bytes = 0;
    if (move->is_done || move->is_unwanted || entry == NULL)
        move_end(move);
    else if (e != E_OK)
        move_fail(move, entry, e, "");
    else
        step_later(move->manager, PAUSE_MS);
}

static void on_task(struct loop_task *task)
{
    struct replica_move *move = LIST_ENTRY(task, struct replica_move, task);
    struct replica_shard *shard = move->manager->options.shard;

    move->is_working = false;
    work_finish(move);
    shard->sync_count--;
    replica_shard_check_stopped(shard);
}

static void job_run(struct os_job *job)
{
    work_run(LIST_ENTRY(job, struct replica_move, job));
}

static void job_done(struct os_job *job)
{
    struct replica_move *move = LIST_ENTRY(job, struct replica_move, job);

    loop_post(move->manager->loop, &move->task);
}

/*
 * Sync the copy, and the name of a log that stepped aside; or remove the old files. Without a pool
 * `move` may be freed on return.
 */
static void work(struct replica_move *move)
{
    struct replica_shard *shard = move->manager->options.shard;

    if (!move->is_done)
        log_sync_begin(move->log, &move->sync);
    if (shard->options.pool == NULL) {
        work_run(move);
        work_finish(move);
        return;
    }
    move->is_working = true;
    shard->sync_count++;
    move->job.run = job_run;
    move->job.done = job_done;
    move->task.run = on_task;
    os_pool_submit(shard->options.pool, &move->job);
}

/* What was copied is counted; how long the next slice has to wait. */
static int64_t pause_ms(const struct replica_manager *m, size_t bytes)
{
    const struct replica_manager_options *o = &m->options;
    int64_t now_ms = loop_now_ms(m->loop);
    int64_t wait_ms;

    replica_throttle_use(o->throttle, o->config, REPLICA_FLOW_MOVE, bytes, now_ms);
    wait_ms = replica_throttle_wait_ms(o->throttle, o->config, REPLICA_FLOW_MOVE, now_ms);
    return wait_ms > PAUSE_MS ? wait_ms : PAUSE_MS;
}

/* The copy has all that there is at the moment, and nobody else works on the log. */
static enum err caught_up(struct replica_move *move, struct replica_entry *entry)
{
    enum err e;

    if (move->aside == NULL) {
        e = log_step_aside(entry->partition->log);
        move->aside = e == E_OK ? entry->partition->root : NULL;
    } else {
        e = change_over(move, entry);
    }
    if (e == E_OK)
        work(move);
    return e;
}

static void on_step(struct loop_timer *timer)
{
    struct replica_manager *m = LIST_ENTRY(timer, struct replica_manager, move_timer);
    struct replica_move *move = LIST_ENTRY(list_first(&m->moves), struct replica_move, node);
    struct replica_entry *entry = entry_of(m, move->id);
    struct report report = {{0}};
    size_t bytes = 0;
    enum err e = E_OK;

    if (move->is_working || m->options.shard->is_closing)
        return; /* on_task() goes on; or nobody */
    if (entry == NULL || entry->state != ENTRY_OPEN) {
        move_end(move);
        return;
    }
    if (move->log == NULL)
        e = begin(move, entry, &report);
    if (e == E_OK)
        e = copy_slice(move, entry->partition->log, &bytes);
    move->unsynced_bytes += bytes;
    if (e != E_OK) {
        move_fail(move, entry, e, report.text);
    } else if (move->unsynced_bytes >= SYNC_BYTES) {
        work(move);
    } else if (bytes > 0) {
        step_later(m, pause_ms(m, bytes));
    } else if (entry->partition->is_syncing || entry->partition->compact != NULL ||
               replica_scrub_has(m->scrub, move->id)) {
        step_later(m, RETRY_MS);
    } else {
        e = caught_up(move, entry);
        if (e != E_OK)
            move_fail(move, entry, e, "");
    }
}

void replica_move_drop(struct replica_manager *m, struct partition_id id)
{
    struct replica_move *move = move_of(m, id);

    if (move != NULL && move->is_working)
        move->is_unwanted = true; /* it ends when the pool is done */
    else if (move != NULL)
        move_end(move);
}

enum err replica_move(struct replica_manager *m, struct partition_id id, size_t root)
{
    const struct replica_entry *entry = entry_of(m, id);
    struct replica_move *move = move_of(m, id);

    assert(root < replica_roots_count(m->options.roots));
    if (entry == NULL || (entry->state != ENTRY_OPEN && entry->state != ENTRY_OFFLINE))
        return E_NOT_FOUND;
    if (entry->state == ENTRY_OFFLINE ||
        log_root_is_broken(replica_roots_at(m->options.roots, root)))
        return E_BROKEN;
    if (move != NULL && move->root == root)
        return E_OK;
    replica_move_drop(m, id);
    if (entry->root == root)
        return E_OK;
    move = mem_alloc_zero(sizeof(*move));
    if (move == NULL)
        return E_NOMEM;
    move->manager = m;
    move->id = id;
    move->root = root;
    list_push_back(&m->moves, &move->node);
    if (!m->move_timer.is_started)
        step_later(m, PAUSE_MS);
    return E_OK;
}

bool replica_is_moving(const struct replica_manager *m, struct partition_id id,
                       struct replica_moving *moving_out)
{
    const struct replica_move *move = move_of(m, id);
    const struct replica_entry *entry = entry_of(m, id);

    if (move == NULL || entry == NULL || entry->state != ENTRY_OPEN)
        return false;
    *moving_out = (struct replica_moving){
        .root = replica_roots_at(m->options.roots, move->root),
        .size_bytes = move->log == NULL ? 0 : log_size_bytes(move->log),
        .lag = log_end_offset(entry->partition->log) -
               (move->log == NULL ? log_start_offset(entry->partition->log)
                                  : log_end_offset(move->log)),
    };
    return true;
}

void replica_moves_init(struct replica_manager *m)
{
    list_init(&m->moves);
    m->move_timer.fire = on_step;
}

void replica_moves_stop(struct replica_manager *m)
{
    struct list_node *node;

    loop_timer_stop(m->loop, &m->move_timer);
    while ((node = list_pop_front(&m->moves)) != NULL) {
        struct replica_move *move = LIST_ENTRY(node, struct replica_move, node);

        if (move->is_working) { /* loop and pool have stopped before the result was taken */
            enum err e = move->is_done ? E_OK : log_sync_finish(&move->sync);

            (void)e;
            m->options.shard->sync_count--;
        }
        step_back(move);
        log_close(move->log); /* the next start removes its directory */
        mem_free(move);
    }
}
