#include "embed/embed_priv.h"
#include "os/os.h"
#include "storage/care/log_compact.h"

/*
 * Packing (storage/care/log_pack.h) on the flusher, in short steps between its other work. It
 * begins only while the writer is slow, and gives way to every call that takes long.
 *
 * A program that opens a log, appends a few records and ends is gone before the flusher looks. Its
 * close packs instead.
 */
enum { SLOW_BYTES_PER_MS = 64, BRIEF_BYTES_MAX = 128 * 1024 };

static int64_t written_bytes(const struct dlog *log)
{
    return log->appended_bytes + log->written_batches * BATCH_HEADER_SIZE;
}

void embed_pack_look(struct dlog *log, int64_t now_ms)
{
    struct embed_packer *p = &log->packer;
    int64_t bytes = written_bytes(log);

    if (bytes - p->looked_bytes <= (now_ms - p->looked_ms) * SLOW_BYTES_PER_MS)
        p->due_ms = now_ms;
    p->looked_ms = now_ms;
    p->looked_bytes = bytes;
}

struct log_pack embed_pack_options(const struct dlog *log)
{
    return (struct log_pack){.offset = log->packer.place.offset,
                             .batch_bytes = (size_t)log->options.pack_bytes,
                             .codec = (int)log->options.compression,
                             .level = log->options.compression_level};
}

/* A broker's log is left alone: its replicas must have the same batches. */
static bool may_pack(const struct dlog *log)
{
    return log->options.pack_bytes > 0 && log->long_calls == 0 &&
           uuid_is_zero(log_topic_id(log->engine)) &&
           log_root_disk(log->env->root).level < LOG_DISK_THROTTLE;
}

static enum err begin(struct dlog *log)
{
    struct embed_packer *p = &log->packer;

    if (!may_pack(log))
        return E_NOT_FOUND;
    p->place = embed_pack_options(log);
    return log_pack_begin(log->engine, &p->place, os_wall_ms(log->env->os), &p->job);
}

static enum err finish(struct dlog *log)
{
    struct log_compact_result result;
    enum err e = log_compact_finish(log->packer.job, &result);

    log->packer.job = NULL;
    if (e == E_OK)
        embed_trace(log->env, DLOG_LEVEL_INFO, "log %s: packed %lld bytes into %lld", log->name,
                    (long long)result.bytes_before, (long long)result.bytes_after);
    if (e == E_CANCELLED) /* that segment gets another turn */
        log->packer.place.offset = 0;
    return e;
}

static enum err run(struct dlog *log)
{
    struct embed_packer *p = &log->packer;
    bool has_more;

    p->is_running = true;
    os_mutex_unlock(&log->lock);
    has_more = log_compact_run(p->job);
    os_mutex_lock(&log->lock);
    p->is_running = false;
    os_cond_broadcast(&log->idle);
    return has_more ? E_OK : finish(log);
}

static void tell_failure(const struct dlog *log, enum err e)
{
    if (e != E_NOT_FOUND && e != E_CANCELLED && e != E_BROKEN)
        embed_trace(log->env, log_is_broken(log->engine) ? DLOG_LEVEL_ERROR : DLOG_LEVEL_WARN,
                    "log %s: packing: %s", log->name, err_text(e));
}

void embed_pack_step(struct dlog *log)
{
    struct embed_packer *p = &log->packer;
    enum err e = E_NOT_FOUND;

    if (p->job != NULL)
        e = run(log);
    else if (!embed_is_closed(log))
        e = begin(log);
    if (log->waiting_readers > 0) /* it may have synced */
        os_cond_broadcast(&log->readable);
    p->due_ms = e == E_OK || e == E_AGAIN ? os_mono_ms(log->env->os) : INT64_MAX;
    if (p->due_ms == INT64_MAX)
        tell_failure(log, e);
}

void embed_pack_closed(struct dlog *log)
{
    struct embed_packer *p = &log->packer;
    int64_t last_before = log->next_offset - log->appended_records - 1;
    enum err e;

    if (log->written_batches == 0 || written_bytes(log) > BRIEF_BYTES_MAX)
        return;
    if (p->place.offset < last_before) /* earlier closes have looked at the rest */
        p->place.offset = last_before;
    do {
        e = begin(log);
        while (e == E_OK && log_compact_run(p->job))
            continue;
        if (e == E_OK)
            e = finish(log);
    } while (e == E_OK || e == E_AGAIN);
    tell_failure(log, e);
}

void embed_pack_stop(struct dlog *log)
{
    struct embed_packer *p = &log->packer;

    log->waiting_threads++;
    while (p->is_running) {
        log_compact_stop(p->job);
        os_cond_wait(&log->idle, &log->lock);
    }
    if (--log->waiting_threads == 0 && embed_is_closed(log))
        os_cond_broadcast(&log->idle);
    if (p->job != NULL) {
        enum err e = finish(log);

        (void)e; /* it was not run to its end, so nothing has changed */
    }
    p->due_ms = INT64_MAX;
}
