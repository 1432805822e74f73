#include "embed/embed_priv.h"
#include "os/dir.h"
#include "storage/care/log_copy.h"
#include "storage/care/log_verify.h"

/* Damage that is marked is mended, range by range. With the lock. */
static enum err mend(struct dlog *log, struct log_copy *copy, struct dlog_repaired *r)
{
    struct log_repair_source source = log_copy_source(copy);
    struct log_verify_range range;
    struct log_pack pack = embed_pack_options(log);
    int64_t offset = 0;
    enum err e = E_OK;

    if (pack.batch_bytes > 0)
        source.pack = &pack;
    while (e == E_OK && log_find_damage(log->engine, offset, &range) == E_OK) {
        struct log_repaired repaired;
        struct report why = {{0}};

        e = log_repair(log->engine, range.offset, &source, &repaired, &why);
        if (e == E_OK) {
            r->repaired_ranges++;
        } else {
            r->left_ranges++;
            embed_trace(log->env, DLOG_LEVEL_WARN, "log %s: repair of offsets %lld to %lld: %s",
                        log->name, (long long)range.offset, (long long)range.offset_end - 1,
                        why.text[0] != 0 ? why.text : err_text(e));
        }
        if (e == E_NOT_FOUND || e == E_CORRUPT || e == E_OUT_OF_RANGE || e == E_TOO_BIG)
            e = E_OK; /* this copy is of no use for that range */
        offset = range.offset_end;
    }
    return e;
}

static enum err repair_from(struct dlog *log, const struct log_view *view, struct dlog_repaired *r)
{
    struct log_verify_result found;
    struct log_copy copy;
    int marked;
    enum err e;

    if (view->format != log->format)
        return E_UNSUPPORTED;
    e = embed_verify(log, &found);
    if (e != E_OK)
        return e;
    e = log_mark_damage(log->engine, &found, &marked);
    log_verify_release(&found);
    log_copy_init(&copy, view);
    if (e == E_OK)
        e = mend(log, &copy, r);
    log_copy_release(&copy);
    return e;
}

/* With the lock: the copy is let go before a close can end. */
static enum err repair(struct dlog *log, const char *path, struct dlog_repaired *r)
{
    struct log_view view;
    struct os_dir *dir;
    enum err e;

    embed_begin_long(log);
    e = os_dir_open(log->env->os, path, false, &dir);
    if (e == E_OK) {
        e = log_view_open(dir, &view, NULL);
        if (e != E_OK)
            os_dir_close(dir);
    }
    embed_end_long(log);
    if (e != E_OK)
        return e;
    e = repair_from(log, &view, r);
    log_view_release(&view);
    os_dir_close(dir);
    return e;
}

int dlog_repair(struct dlog *log, const char *copy, struct dlog_repaired *repaired_out)
{
    struct dlog_repaired r = {0};
    enum err e;
    int entered;

    if (copy == NULL || (repaired_out != NULL && !embed_is_size(repaired_out->size)))
        return DLOG_E_INVAL;
    entered = embed_enter(log);
    if (entered != DLOG_OK)
        return entered;
    e = repair(log, copy, &r);
    embed_schedule(log);
    embed_leave(log);
    if (e != E_OK)
        return e == E_CANCELLED ? DLOG_E_CLOSED : embed_err(e);
    if (repaired_out != NULL)
        embed_give(repaired_out, repaired_out->size, &r, sizeof(r));
    return DLOG_OK;
}
