#include "embed/embed_priv.h"
#include "os/dir.h"
#include "os/os.h"
#include "storage/log_position.h"

/* Retention: when it runs, what named readers keep from it, and what the trace hears of it. */

enum { RETRY_SHARE = 16 }; /* a log that stays too large is tried again when it has grown by this */

static enum err list_positions(struct dlog *log, log_position_fn *each, void *ctx)
{
    struct os_dir *dir;
    enum err e = os_dir_open_in(log_root_dir(log->env->root), log->name, false, &dir);

    if (e != E_OK)
        return e;
    e = log_positions_list(dir, each, ctx);
    os_dir_close(dir);
    return e;
}

static bool note_least(void *ctx, const char *name, int64_t offset)
{
    int64_t *least = ctx;

    if (offset < *least)
        *least = offset;
    return true;
}

static bool is_disk_full(const struct dlog *log)
{
    return log_root_disk(log->env->root).level == LOG_DISK_FULL;
}

/* Retention may drop what lies below this. A position that cannot be read keeps everything. */
static int64_t find_limit(struct dlog *log)
{
    int64_t keep_bytes = log->options.keep_unread_bytes;
    int64_t limit = log_end_offset(log->engine);
    int64_t least = keep_bytes < 0 ? 0 : log_start_within(log->engine, keep_bytes);

    if (keep_bytes == 0 || is_disk_full(log))
        return limit;
    if (list_positions(log, note_least, &limit) != E_OK)
        return least;
    return limit > least ? limit : least;
}

struct loss {
    struct dlog *log;
    int64_t start_before;
};

static bool tell_loss(void *ctx, const char *name, int64_t offset)
{
    const struct loss *loss = ctx;
    struct dlog *log = loss->log;
    int64_t start = log_start_offset(log->engine);

    if (offset < start)
        embed_trace(log->env, DLOG_LEVEL_WARN,
                    "log %s: retention dropped offsets %lld to %lld, which reader %s has not read: "
                    "%s",
                    log->name,
                    (long long)(offset > loss->start_before ? offset : loss->start_before),
                    (long long)start - 1, name,
                    is_disk_full(log) ? "the disk is full" : "keep_unread_bytes is reached");
    return true;
}

enum err embed_retain(struct dlog *log)
{
    struct log *engine = log->engine;
    int64_t start = log_start_offset(engine);
    enum err e = log_maintain(engine, find_limit(log), os_wall_ms(log->env->os));
    int64_t size = log_size_bytes(engine);

    log->retain_bytes = log_is_over_size(engine) ? size + size / RETRY_SHARE : 0;
    if (e == E_OK && log_start_offset(engine) > start && log->options.keep_unread_bytes != 0)
        e = list_positions(log, tell_loss, &(struct loss){log, start});
    if (e != E_OK && e != E_BROKEN)
        embed_trace(log->env, DLOG_LEVEL_WARN, "log %s: retention: %s", log->name, err_text(e));
    if (log_start_offset(engine) > start)
        embed_trace(log->env, DLOG_LEVEL_INFO, "log %s: retention: it begins at offset %lld now",
                    log->name, (long long)log_start_offset(engine));
    if (log->waiting_readers > 0) /* it may have synced */
        os_cond_broadcast(&log->readable);
    return e;
}

bool embed_retain_makes_room(struct dlog *log)
{
    int64_t size = log_size_bytes(log->engine);

    if (log->options.keep_unread_bytes == 0 || log->is_full || !is_disk_full(log) ||
        embed_retain(log) != E_OK || log_size_bytes(log->engine) == size)
        return false;
    return log_root_look(log->env->root, os_wall_ms(log->env->os)).level != LOG_DISK_FULL;
}

void embed_retain_written(struct dlog *log, int64_t max_timestamp)
{
    if (log->options.retention_ms >= 0 && !log_time_is_plausible(max_timestamp) &&
        !log->has_told_time) {
        log->has_told_time = true;
        embed_trace(log->env, DLOG_LEVEL_WARN,
                    "log %s: timestamp %lld is not in milliseconds since 1970, or the clock is not "
                    "set: retention counts the age of such records from their arrival",
                    log->name, (long long)max_timestamp);
    }
    /* Not left to the flusher: a fast writer fills a small disk before that comes. */
    if (log_is_over_size(log->engine) && log_size_bytes(log->engine) >= log->retain_bytes) {
        enum err e = embed_retain(log);

        (void)e; /* traced; the records are written all the same */
    }
}
