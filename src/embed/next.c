#include "embed/reader_priv.h"
#include "os/file.h"
#include "os/fork.h"
#include "os/os.h"

/* A reader reads, waits, and gives records; reader_priv.h has the picture. */

void embed_reader_forget(struct dlog_reader *r)
{
    buf_clear(&r->bytes);
    r->pos = 0;
    r->is_in_batch = false;
    r->next = r->ready_end = r->ready;
    if (r->bytes.capacity / 4 > r->buffer_bytes)
        buf_release(&r->bytes);
}

/* What there is for this reader now; a range of size 0 when nothing is. With the log's lock. */
static enum err take_range(struct dlog_reader *r, bool in_doubt, struct log_range *range_out)
{
    struct dlog *log = r->log;
    int64_t limit = INT64_MAX;
    size_t size = r->buffer_bytes;
    enum err e = E_OK;

    if (embed_is_closed(log))
        return E_CLOSED; /* it may have no engine any more */
    if (r->durable_only)
        limit = log_synced_offset(log->engine);
    if (atomic_exchange(&r->is_woken, false))
        return E_CANCELLED;
    if (!r->durable_only && r->offset >= log_end_offset(log->engine) &&
        embed_collected_count(log) > 0)
        e = embed_spill(log);
    if (e != E_OK)
        return e;
    if (r->offset >= limit) { /* appended, and not durable */
        *range_out = (struct log_range){0};
        return r->offset < log_start_offset(log->engine) ? E_OUT_OF_RANGE : E_OK;
    }
    embed_use(log);
    if (r->is_sought && size > SOUGHT_BYTES)
        size = SOUGHT_BYTES;
    if (in_doubt)
        return log_read_anew(log->engine, r->offset, limit, size, range_out);
    if (log->format == LOG_FORMAT_MESSAGE) /* a message does not say its offset */
        return log_read(log->engine, r->offset, limit, size, range_out);
    return log_read_unverified(log->engine, r->offset, limit, size, range_out);
}

/* The file of a range was let go: a close may wait for that. */
static void end_reading(struct dlog *log)
{
    if (atomic_fetch_sub(&log->reading, 1) > 1 || !atomic_load(&log->is_closed))
        return;
    os_mutex_lock(&log->lock);
    os_cond_broadcast(&log->idle);
    os_mutex_unlock(&log->lock);
}

/*
 * Wait for a range until `until_ms`. E_TIMEOUT, and what take_range says; after E_OK end_reading()
 * is due.
 */
static enum err wait_range(struct dlog_reader *r, int64_t until_ms, bool in_doubt,
                           struct log_range *range_out)
{
    struct dlog *log = r->log;
    bool is_late = until_ms < 0;
    enum err e;

    os_mutex_lock(&log->lock);
    for (;;) {
        e = take_range(r, in_doubt, range_out);
        if (e != E_OK || range_out->size > 0)
            break;
        if (is_late) {
            e = E_TIMEOUT;
            break;
        }
        log->waiting_readers++;
        is_late = !os_cond_wait_until(&log->readable, &log->lock, until_ms);
        log->waiting_readers--;
    }
    if (e == E_OK)
        atomic_fetch_add(&log->reading, 1);
    if (!embed_is_closed(log))
        embed_schedule(log);
    embed_leave(log);
    return e;
}

/* Fill the buffer with what follows. */
static enum err fetch_range(struct dlog_reader *r, int64_t until_ms, bool in_doubt)
{
    struct log_range range;
    size_t got = 0;
    enum err e;

    embed_reader_forget(r);
    if (r->follow != NULL)
        return embed_follow_fetch(r, until_ms);
    if (r->is_sought && embed_walk_cached(r))
        return E_OK;
    e = wait_range(r, until_ms, in_doubt, &range);
    if (e != E_OK)
        return e;
    e = buf_reserve(&r->bytes, range.size);
    if (r->is_sought)
        buf_shrink(&r->bytes, range.size); /* it may be kept */
    if (e == E_OK)
        e = os_file_read(range.file, range.pos, r->bytes.at, range.size, &got);
    if (e == E_OK && got < range.size)
        e = E_CORRUPT; /* somebody cut the file */
    if (e == E_OK) {
        r->bytes.size = got;
        r->frame_offset = range.base_offset;
        r->end_offset = range.end_offset;
        r->has_gaps = range.has_gaps;
        r->is_sought &= r->format == LOG_FORMAT_BATCH;
    }
    os_file_unref(range.file);
    end_reading(r->log);
    return e;
}

/*
 * In doubt, because something was not as it should be, the engine looks at the same first: it marks
 * what is damaged, and gives what is right before or behind that.
 */
static enum err fetch(struct dlog_reader *r, int64_t until_ms, bool *in_doubt)
{
    enum err e = fetch_range(r, until_ms, *in_doubt);

    if (!embed_is_wrong(e) || *in_doubt || r->follow != NULL)
        return e;
    *in_doubt = true;
    return fetch_range(r, until_ms, true);
}

static int64_t end_of_wait(const struct dlog_reader *r, int64_t timeout_ms)
{
    int64_t until_ms;

    if (timeout_ms < 0 || __builtin_add_overflow(os_mono_ms(r->os), timeout_ms, &until_ms))
        return INT64_MAX;
    return until_ms;
}

enum err embed_reader_walk(struct dlog_reader *r, int64_t timeout_ms,
                           struct dlog_record *records_out, size_t max, size_t *count_out)
{
    int64_t until_ms = -1;
    bool in_doubt = false;
    enum err e;

    while ((e = embed_walk(r, records_out, max, count_out)) != E_OK) {
        if (e != E_NOT_FOUND && (in_doubt || !embed_is_wrong(e)))
            break;
        in_doubt |= e != E_NOT_FOUND;
        if (timeout_ms != 0 && until_ms < 0)
            until_ms = end_of_wait(r, timeout_ms);
        e = fetch(r, until_ms, &in_doubt);
        if (e != E_OK)
            break;
    }
    if (e != E_OK)
        embed_reader_forget(r);
    return e;
}

static inline bool is_closed(const struct dlog_reader *r)
{
    return atomic_load_explicit(r->is_closed, memory_order_relaxed);
}

int embed_reader_check(const struct dlog_reader *r)
{
    if (r == NULL)
        return DLOG_E_INVAL;
    if (os_fork_mark_is_child(r->mark))
        return DLOG_E_FORKED;
    return is_closed(r) ? DLOG_E_CLOSED : DLOG_OK;
}

static int check(struct dlog_reader *r, int64_t timeout_ms, const void *out)
{
    int err = out == NULL || timeout_ms < -1 ? DLOG_E_INVAL : embed_reader_check(r);

    if (err != DLOG_OK)
        return err;
    return atomic_exchange(&r->is_woken, false) ? DLOG_E_WOKEN : DLOG_OK;
}

static inline void give_ready(struct dlog_reader *r, struct dlog_record *record_out)
{
    *record_out = *r->next++;
    r->offset = record_out->offset + 1;
}

/* dlog_reader_next() when something is unusual or no record is ready. */
__attribute__((noinline)) static int next_slowly(struct dlog_reader *reader, int64_t timeout_ms,
                                                 struct dlog_record *record_out)
{
    int err = check(reader, timeout_ms, record_out);
    size_t count;

    if (err == DLOG_OK && reader->next == reader->ready_end) {
        err = embed_err(
            embed_reader_walk(reader, timeout_ms, reader->ready, reader->ready_max, &count));
        if (err == DLOG_OK) {
            reader->next = reader->ready;
            reader->ready_end = reader->ready + count;
            reader->ready_max = READY_MAX;
        }
    }
    if (err == DLOG_OK)
        give_ready(reader, record_out);
    return err;
}

int dlog_reader_next(struct dlog_reader *reader, int64_t timeout_ms, struct dlog_record *record_out)
{
    if (reader == NULL || record_out == NULL || timeout_ms < -1 ||
        reader->next == reader->ready_end || is_closed(reader) ||
        atomic_load_explicit(&reader->is_woken, memory_order_relaxed) ||
        !os_fork_mark_is_own(reader->mark))
        return next_slowly(reader, timeout_ms, record_out);
    give_ready(reader, record_out);
    return DLOG_OK;
}

int dlog_reader_next_batch(struct dlog_reader *reader, int64_t timeout_ms,
                           struct dlog_record *records_out, size_t count_max, size_t *count_out)
{
    int err = check(reader, timeout_ms, records_out);
    size_t count = 0;

    if (err != DLOG_OK)
        return err;
    if (count_max == 0 || count_out == NULL)
        return DLOG_E_INVAL;
    while (count < count_max && reader->next < reader->ready_end)
        give_ready(reader, &records_out[count++]);
    if (count == 0) {
        err = embed_err(embed_reader_walk(reader, timeout_ms, records_out, count_max, &count));
        if (err != DLOG_OK)
            return err;
        reader->offset = records_out[count - 1].offset + 1;
    }
    *count_out = count;
    return DLOG_OK;
}
