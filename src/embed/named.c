#include <string.h>

#include "embed/reader_priv.h"
#include "os/dir.h"
#include "os/os.h"
#include "storage/log_position.h"

/* Readers with a name, and their positions (storage/log_position.h). */

static bool is_reader_name(const char *name)
{
    return embed_is_name(name) && strlen(name) <= LOG_POSITION_NAME_MAX;
}

enum err embed_named_open(struct dlog_reader *r, const char *dir, const char *name,
                          struct report *report)
{
    enum err e;

    if (!is_reader_name(name)) {
        report_set(report, "no reader can be called \"%.300s\": see LIMITS in dlog.h", name);
        return E_INVAL;
    }
    e = os_dir_open(r->own_os, dir, false, &r->position_dir);
    if (e == E_OK)
        e = log_position_open(r->position_dir, name, &r->position);
    if (e == E_BUSY)
        report_set(report, "another reader of that name is open");
    else if (e == E_CORRUPT)
        report_set(report, "its position is damaged: delete it with dlog_position_delete()");
    else if (e == E_DENIED)
        report_set(report, "a reader with a name must be allowed to write to the log's directory");
    else if (e != E_OK)
        report_set(report, "%s", err_text(e));
    if (e != E_OK)
        report_prefix(report, "reader %s of %s", name, dir);
    return e;
}

int dlog_reader_commit(struct dlog_reader *reader, int64_t offset, unsigned flags)
{
    int err = embed_reader_check(reader);

    if (err != DLOG_OK && err != DLOG_E_CLOSED) /* what was read counts also then */
        return err;
    if (reader->position == NULL)
        return DLOG_E_INVAL;
    if ((flags & ~(unsigned)DLOG_COMMIT_SYNC) != 0)
        return DLOG_E_UNSUPPORTED;
    if (offset == DLOG_HERE)
        offset = reader->offset;
    if (offset < 0 || offset > reader->offset)
        return DLOG_E_OUT_OF_RANGE;
    if (flags == 0 && offset == log_position_offset(reader->position))
        return DLOG_OK;
    return embed_err(log_position_write(reader->position, offset, flags != 0));
}

/* A directory for one call. */
struct visit {
    struct os *os;
    struct os_dir *dir;
};

static enum err visit_open(struct visit *v, const char *path)
{
    enum err e = os_open(&v->os);

    return e == E_OK ? os_dir_open(v->os, path, false, &v->dir) : e;
}

static void visit_close(struct visit *v)
{
    os_dir_close(v->dir);
    os_close(v->os);
}

_Static_assert((int)LOG_POSITION_DAMAGED == (int)DLOG_POSITION_DAMAGED, "passed on as it is");

int dlog_position_list(const char *dir, dlog_position_fn *each, void *ctx)
{
    struct visit v = {0};
    enum err e = dir == NULL || each == NULL ? E_INVAL : visit_open(&v, dir);

    if (e == E_OK)
        e = log_positions_list(v.dir, each, ctx);
    visit_close(&v);
    return embed_err(e);
}

int dlog_position_delete(const char *dir, const char *name)
{
    struct visit v = {0};
    enum err e =
        dir == NULL || name == NULL || !is_reader_name(name) ? E_INVAL : visit_open(&v, dir);

    if (e == E_OK)
        e = log_position_delete(v.dir, name);
    visit_close(&v);
    return embed_err(e);
}
