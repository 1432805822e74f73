#include "embed/embed_priv.h"
#include "os/os.h"

/* Retention: when it runs, and what the trace hears of it. */

enum { RETRY_SHARE = 16 }; /* a log that stays too large is tried again when it has grown by this */

enum err embed_retain(struct dlog *log)
{
    struct log *engine = log->engine;
    int64_t start = log_start_offset(engine);
    enum err e = log_maintain(engine, log_end_offset(engine), os_wall_ms(log->env->os));
    int64_t size = log_size_bytes(engine);

    log->retain_bytes = log_is_over_size(engine) ? size + size / RETRY_SHARE : 0;
    if (e != E_OK && e != E_BROKEN)
        embed_trace(log->env, DLOG_LEVEL_WARN, "log %s: retention: %s", log->name, err_text(e));
    if (log_start_offset(engine) > start)
        embed_trace(log->env, DLOG_LEVEL_INFO, "log %s: retention: it begins at offset %lld now",
                    log->name, (long long)log_start_offset(engine));
    if (log->waiting_readers > 0) /* it may have synced */
        os_cond_broadcast(&log->readable);
    return e;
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
