#include "storage/care/log_tail.h"

#include <stdio.h>

#include "base/mem.h"
#include "os/dir.h"
#include "os/file.h"
#include "segment/frame.h"
#include "storage/care/log_tail_priv.h"
#include "storage/log_create_priv.h"

enum { TRIES_MAX = 100 };

/* The tries of one call. */
struct tries {
    int count;
    bool has_failed; /* one ended in an error that may have been the view's fault */
};

static void drop_cursor(struct log_tail *t)
{
    os_file_unref(t->cursor.file);
    t->cursor.file = NULL;
}

static enum err begin_try(struct log_tail *t, const struct tries *tries, struct report *report)
{
    if (tries->count == 0)
        t->is_view_new = false;
    return log_tail_look(t, report);
}

/* Is another try worth it after this result? Then it will have a new view. */
static bool tries_again(struct log_tail *t, struct tries *tries, enum err e)
{
    bool is_doubtful = e == E_CORRUPT || e == E_OUT_OF_RANGE || e == E_FENCED;

    if (is_doubtful) {
        drop_cursor(t);
        if (tries->has_failed && log_tail_is_current(t))
            return false;
        tries->has_failed = true;
    }
    if ((!is_doubtful && e != E_AGAIN) || ++tries->count == TRIES_MAX)
        return false;
    log_tail_drop_view(t);
    return true;
}

static enum err look(struct log_tail *t, struct report *report)
{
    struct tries tries = {0};
    enum err e;

    do
        e = begin_try(t, &tries, report);
    while (tries_again(t, &tries, e));
    return e;
}

/* The root says whether a broker replicates the log. Others do without it. */
static enum err open_root(struct log_tail *t, struct os *os, const struct log_tail_open *open,
                          struct report *report)
{
    int64_t size;
    enum err e = os_dir_open(os, open->root_path, false, &t->root);

    if (e == E_OK)
        return open->name[0] == 0 ? E_OK : os_file_open(t->root, t->name, OS_FILE_READ, &t->self);
    if (e == E_DENIED &&
        (t->sees_written || os_dir_file_size(t->dir, LOG_METADATA_NAME, &size) == E_NOT_FOUND))
        return E_OK;
    report_set(report, "read the directory above it, %s: %s", open->root_path, err_text(e));
    return e;
}

enum err log_tail_open(struct os *os, const struct log_tail_open *open, struct log_tail **tail_out,
                       struct report *report)
{
    struct log_tail *t = mem_alloc_zero(sizeof(*t));
    enum err e;

    if (t == NULL)
        return E_NOMEM;
    t->sees_written = open->sees_written;
    snprintf(t->name, sizeof(t->name), "%s", open->name);
    e = os_dir_open(os, open->path, false, &t->dir);
    if (e == E_OK)
        e = open_root(t, os, open, report);
    if (e == E_OK)
        e = look(t, report);
    if (e != E_OK) {
        log_tail_close(t);
        return e;
    }
    *tail_out = t;
    return E_OK;
}

void log_tail_close(struct log_tail *t)
{
    if (t == NULL)
        return;
    log_tail_forget(t);
    drop_cursor(t);
    log_tail_drop_view(t);
    os_file_unref(t->synced_file);
    os_file_unref(t->committed_file);
    os_file_unref(t->claim);
    os_file_unref(t->self);
    os_dir_close(t->root);
    os_dir_close(t->dir);
    mem_free(t);
}

static enum err try_bounds(struct log_tail *t, struct log_tail_bounds *b)
{
    int64_t pos;
    enum err e =
        t->sees_written ? log_tail_find_end(t, &b->end_offset) : log_tail_limit(t, &b->end_offset);

    if (e != E_OK)
        return e;
    b->start_offset = t->view.start_offset;
    b->is_unknown = b->end_offset < 0;
    b->is_awaited =
        t->claim != NULL && !t->committed.is_live &&
        os_file_find_claim(t->claim, LOG_CLAIM_OF_BROKER, LOG_CLAIM_OF_BROKER + 1, &pos) == E_OK;
    if (b->end_offset < b->start_offset)
        b->end_offset = b->start_offset;
    return E_OK;
}

enum err log_tail_bounds(struct log_tail *t, struct log_tail_bounds *bounds_out)
{
    struct log_tail_bounds bounds;
    struct tries tries = {0};
    enum err e;

    do {
        e = begin_try(t, &tries, NULL);
        if (e == E_OK)
            e = try_bounds(t, &bounds);
    } while (tries_again(t, &tries, e));
    if (e == E_OK)
        *bounds_out = bounds;
    return e;
}

enum err log_tail_start(struct log_tail *t, int64_t *offset_out)
{
    enum err e = look(t, NULL);

    if (e == E_OK)
        *offset_out = t->view.start_offset;
    return e;
}

enum err log_tail_written_end(struct log_tail *t, int64_t *offset_out)
{
    struct tries tries = {0};
    enum err e;

    do {
        e = begin_try(t, &tries, NULL);
        if (e == E_OK)
            e = log_tail_find_end(t, offset_out);
    } while (tries_again(t, &tries, e));
    return e;
}

enum err log_tail_read(struct log_tail *t, int64_t offset, size_t size_max, struct buf *bytes,
                       struct log_tail_frames *frames_out)
{
    struct tries tries = {0};
    enum err e;

    do {
        e = begin_try(t, &tries, NULL);
        if (e == E_OK)
            e = log_tail_try_read(t, offset, size_max, bytes, frames_out);
    } while (tries_again(t, &tries, e));
    return e;
}

static enum err try_time(struct log_tail *t, int64_t timestamp_ms, int64_t *offset_out)
{
    struct log_tail_bounds bounds;
    struct frame_query query = {.timestamp = timestamp_ms, .found_offset = -1};
    enum err e = try_bounds(t, &bounds);

    if (e != E_OK)
        return e;
    query.from_offset = bounds.start_offset;
    query.limit_offset = bounds.end_offset;
    e = log_tail_search(t, &query);
    if (e == E_OK)
        *offset_out = query.found_offset < 0 ? bounds.end_offset : query.found_offset;
    return e;
}

enum err log_tail_find_time(struct log_tail *t, int64_t timestamp_ms, int64_t *offset_out)
{
    struct tries tries = {0};
    enum err e;

    do {
        e = begin_try(t, &tries, NULL);
        if (e == E_OK)
            e = try_time(t, timestamp_ms, offset_out);
    } while (tries_again(t, &tries, e));
    return e;
}
