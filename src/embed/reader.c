#include <stdio.h>

#include "base/mem.h"
#include "embed/reader_priv.h"
#include "os/dir.h"
#include "os/fork.h"
#include "os/os.h"
#include "os/watch.h"
#include "storage/care/log_tail.h"
#include "storage/log_position.h"

/* Where a reader begins, and where it is sent. */

static struct dlog_reader *reader_new(const struct dlog_reader_options *o)
{
    struct dlog_reader *r = mem_alloc_zero(sizeof(*r));

    if (r == NULL)
        return NULL;
    r->durable_only = o->durable_only;
    r->buffer_bytes = o->buffer_bytes;
    r->ready_max = READY_MAX;
    buf_init(&r->bytes, READ_BYTES_MAX);
    buf_init(&r->unpack, UNPACK_BYTES_MAX);
    embed_cache_init(&r->cache, o->cache_bytes);
    vec_init(&r->headers, sizeof(struct dlog_header), INT32_MAX);
    vec_init(&r->back.records, sizeof(struct dlog_record), INT32_MAX);
    arena_init(&r->back.bytes, SIZE_MAX / 2);
    return r;
}

static void reader_free(struct dlog_reader *r)
{
    if (r == NULL)
        return;
    if (r->log != NULL) {
        os_mutex_lock(&r->log->lock);
        r->log->readers--;
        os_mutex_unlock(&r->log->lock);
        embed_unref(r->log);
    }
    embed_follow_close(r->follow);
    log_position_close(r->position);
    os_dir_close(r->position_dir);
    os_close(r->own_os);
    buf_release(&r->bytes);
    buf_release(&r->unpack);
    embed_cache_release(&r->cache);
    vec_release(&r->headers);
    vec_release(&r->back.records);
    arena_release(&r->back.bytes);
    mem_free(r);
}

/* Questions to either source */

/* embed_enter() for a reader, which was checked for a fork. */
static enum err enter(struct dlog *log)
{
    return embed_enter(log) == DLOG_OK ? E_OK : E_CLOSED;
}

enum err embed_reader_bounds(struct dlog_reader *r, struct embed_bounds *bounds_out)
{
    struct log_tail_bounds b;
    enum err e = r->follow != NULL ? log_tail_bounds(r->follow->tail, &b) : enter(r->log);

    if (e != E_OK)
        return e;
    if (r->follow == NULL) {
        b.start_offset = log_start_offset(r->log->engine);
        b.end_offset = r->durable_only ? log_synced_offset(r->log->engine) : r->log->next_offset;
        embed_leave(r->log);
    }
    *bounds_out = (struct embed_bounds){b.start_offset, b.end_offset};
    return E_OK;
}

/* Where `from` is. What the cache has of a log that was compacted since is dropped. */
static enum err find_offset(struct dlog_reader *r, int64_t from, int64_t *offset_out)
{
    struct dlog *log = r->log;
    int64_t start, end, version;
    enum err e = log == NULL ? embed_follow_resolve(r->follow, from, offset_out) : enter(log);

    if (e != E_OK || log == NULL)
        return e;
    start = log_start_offset(log->engine);
    end = log->next_offset;
    version = log_version(log->engine);
    embed_leave(log);
    if (r->cache.version != version) {
        embed_reader_forget(r);
        embed_cache_clear(&r->cache);
        r->cache.version = version;
    }
    if (from == DLOG_FROM_START)
        from = start;
    else if (from == DLOG_FROM_END)
        from = end;
    if (from < start || from > end)
        return E_OUT_OF_RANGE;
    *offset_out = from;
    return E_OK;
}

/* The first offset at or after a time, with the log's lock. */
static enum err find_time_locked(struct dlog *log, int64_t timestamp_ms, int64_t *offset_out)
{
    int64_t offset, timestamp;
    enum err e = embed_spill(log);

    embed_use(log);
    embed_schedule(log);
    if (e == E_OK)
        e = log_find_timestamp(log->engine, timestamp_ms, INT64_MAX, &offset, &timestamp);
    if (e == E_OK)
        *offset_out = offset < 0 ? log->next_offset : offset;
    return e;
}

static enum err find_time(struct dlog_reader *r, int64_t timestamp_ms, int64_t *offset_out)
{
    enum err e;

    if (r->follow != NULL)
        return log_tail_find_time(r->follow->tail, timestamp_ms, offset_out);
    e = enter(r->log);
    if (e != E_OK)
        return e;
    e = find_time_locked(r->log, timestamp_ms, offset_out);
    embed_leave(r->log);
    return e;
}

int dlog_offset_for_time(struct dlog *log, int64_t timestamp_ms, int64_t *offset_out)
{
    enum err e;
    int entered;

    if (offset_out == NULL)
        return DLOG_E_INVAL;
    entered = embed_enter(log);
    if (entered != DLOG_OK)
        return entered;
    e = find_time_locked(log, timestamp_ms, offset_out);
    embed_leave(log);
    return embed_err(e);
}

int dlog_reader_range(struct dlog_reader *reader, int64_t *start_out, int64_t *end_out)
{
    struct embed_bounds bounds;
    int err = embed_reader_check(reader);

    if (err == DLOG_OK)
        err = embed_err(embed_reader_bounds(reader, &bounds));
    if (err == DLOG_OK && start_out != NULL)
        *start_out = bounds.start_offset;
    if (err == DLOG_OK && end_out != NULL)
        *end_out = bounds.end_offset;
    return err;
}

/* Opening */

/* What to read, and from where. */
struct opening {
    struct dlog *log; /* NULL: `dir` */
    const char *dir;
    enum err (*find)(struct dlog_reader *r, int64_t at, int64_t *offset_out);
    int64_t at;
};

static enum err attach(struct dlog_reader *r, struct dlog *log, const char *name,
                       struct report *report)
{
    char dir[OS_PATH_SIZE];
    int size;
    enum err e = enter(log);

    if (e != E_OK)
        return e;
    embed_ref(log);
    log->readers++;
    r->log = log;
    r->is_closed = &log->is_closed;
    r->mark = log->env->mark;
    r->os = log->env->os;
    r->format = log->format;
    size = name == NULL ? 0 : snprintf(dir, sizeof(dir), "%s/%s", log->env->path, log->name);
    embed_leave(log);
    if (name == NULL)
        return E_OK;
    return size < (int)sizeof(dir) ? embed_named_open(r, dir, name, report) : E_INVAL;
}

/*
 * A position below the start stays, so that the first read says that records were missed. One past
 * the end is of records that a crash took, if the writer has not been back to lower it.
 */
static enum err resume(struct dlog_reader *r)
{
    int64_t offset = log_position_offset(r->position);
    int64_t end = INT64_MAX;
    struct embed_bounds bounds;
    enum err e = embed_reader_bounds(r, &bounds);

    if (e == E_OK && offset > bounds.end_offset)
        e = r->follow != NULL ? log_tail_written_end(r->follow->tail, &end)
                              : find_offset(r, DLOG_FROM_END, &end);
    r->offset = offset < end ? offset : end;
    return e == E_OK && offset > end ? log_position_write(r->position, end, true) : e;
}

static enum err begin(struct dlog_reader *r, const struct opening *opening,
                      const struct dlog_reader_options *o, struct report *report)
{
    enum err e = opening->log == NULL || o->name != NULL ? os_open(&r->own_os) : E_OK;

    if (e == E_OK && opening->log != NULL)
        e = attach(r, opening->log, o->name, report);
    else if (e == E_OK)
        e = embed_follow_open(r, opening->dir, o->sees_written, report);
    if (e == E_OK && opening->log == NULL && o->name != NULL)
        e = embed_named_open(r, r->follow->path, o->name, report);
    if (e != E_OK)
        return e;
    if (r->position != NULL && log_position_offset(r->position) != LOG_POSITION_NONE)
        return resume(r);
    e = opening->find(r, opening->at, &r->offset);
    return e == E_OK && r->position != NULL ? log_position_write(r->position, r->offset, true) : e;
}

static int reader_open(const struct opening *opening, const struct dlog_reader_options *options,
                       struct dlog_reader **reader_out)
{
    struct report report = {0};
    struct dlog_reader_options o;
    struct dlog_reader *r = NULL;
    enum err e;

    if (reader_out == NULL || (opening->log == NULL && opening->dir == NULL))
        return DLOG_E_INVAL;
    if (opening->log != NULL && embed_is_forked(opening->log->env))
        return DLOG_E_FORKED;
    e = embed_reader_options(options, &o);
    if (e != E_OK)
        return embed_err(e);
    r = reader_new(&o);
    e = r == NULL ? E_NOMEM : begin(r, opening, &o, &report);
    if (e == E_OK)
        *reader_out = r;
    else
        reader_free(r);
    return embed_tell(o.report, o.report_size, e, &report);
}

int dlog_reader_open(struct dlog *log, int64_t from, const struct dlog_reader_options *options,
                     struct dlog_reader **reader_out)
{
    return reader_open(&(struct opening){log, NULL, find_offset, from}, options, reader_out);
}

int dlog_reader_open_at_time(struct dlog *log, int64_t timestamp_ms,
                             const struct dlog_reader_options *options,
                             struct dlog_reader **reader_out)
{
    return reader_open(&(struct opening){log, NULL, find_time, timestamp_ms}, options, reader_out);
}

int dlog_reader_open_dir(const char *dir, int64_t from, const struct dlog_reader_options *options,
                         struct dlog_reader **reader_out)
{
    return reader_open(&(struct opening){NULL, dir, find_offset, from}, options, reader_out);
}

void dlog_reader_close(struct dlog_reader *reader)
{
    if (reader != NULL && !os_fork_mark_is_child(reader->mark))
        reader_free(reader);
}

/* Moving */

enum err embed_reader_move(struct dlog_reader *r, int64_t to)
{
    enum err e = find_offset(r, to, &r->offset);

    if (e != E_OK)
        return e;
    embed_reader_forget(r);
    r->ready_max = 1; /* mostly the next call is another seek */
    r->is_sought = r->follow == NULL;
    if (r->follow != NULL)
        log_tail_forget(r->follow->tail);
    return E_OK;
}

int dlog_reader_seek(struct dlog_reader *reader, int64_t offset)
{
    int err = embed_reader_check(reader);

    if (err != DLOG_OK)
        return err;
    reader->back.end = reader->back.from;
    reader->back.span = 0;
    return embed_err(embed_reader_move(reader, offset));
}

int dlog_reader_seek_time(struct dlog_reader *reader, int64_t timestamp_ms)
{
    int64_t offset;
    int err = embed_reader_check(reader);

    if (err == DLOG_OK)
        err = embed_err(find_time(reader, timestamp_ms, &offset));
    return err == DLOG_OK ? dlog_reader_seek(reader, offset) : err;
}

int64_t dlog_reader_offset(const struct dlog_reader *reader)
{
    return reader == NULL ? -1 : reader->offset;
}

void dlog_reader_wake(struct dlog_reader *reader)
{
    if (reader == NULL || os_fork_mark_is_child(reader->mark))
        return;
    if (reader->follow != NULL) {
        reader->is_woken = true;
        os_watch_wake(reader->follow->watch);
        return;
    }
    os_mutex_lock(&reader->log->lock);
    reader->is_woken = true;
    os_cond_broadcast(&reader->log->readable);
    os_mutex_unlock(&reader->log->lock);
}
