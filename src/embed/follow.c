#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "embed/reader_priv.h"
#include "os/dir.h"
#include "os/fork.h"
#include "os/os.h"
#include "os/watch.h"
#include "storage/care/log_tail.h"

/*
 * A reader of a directory: it asks its tail, and sleeps until the directory changes. The system
 * wakes it when the writer writes a segment or a mark, so the writer does nothing for that.
 */
enum {
    WATCHED_MS = 1000, /* it looks all the same: a network file system reports no changes */
    UNWATCHED_MS = 2,
    ANSWER_MS = 5000 /* for a broker, which looks for new readers once a second */
};

static const char METADATA_LOG[] = "__cluster_metadata-0";

/* `path` becomes the directory above; returns the name in it. */
static const char *split(char *path, const char **above_out)
{
    size_t size = strlen(path);
    char *slash;

    while (size > 1 && path[size - 1] == '/')
        path[--size] = 0;
    slash = strrchr(path, '/');
    *above_out = slash == NULL ? "." : slash == path ? "/" : path;
    if (slash == NULL)
        return path;
    *slash = 0;
    return slash + 1;
}

static bool is_root(struct os *os, const char *path)
{
    struct os_dir *dir;
    int64_t size;
    bool has_lock;

    if (os_dir_open(os, path, false, &dir) != E_OK)
        return false;
    has_lock = os_dir_file_size(dir, ".lock", &size) == E_OK;
    os_dir_close(dir);
    return has_lock;
}

/* A symbolic link may lead into a root, or out of one: the root is whichever has a lock file. */
static enum err open_tail(struct dlog_reader *r, const char *dir, bool sees_written,
                          struct report *report)
{
    struct log_tail_open open = {.path = r->follow->path, .sees_written = sees_written};
    char path[OS_PATH_SIZE];

    snprintf(path, sizeof(path), "%s", dir);
    open.name = split(path, &open.root_path);
    if (open.name[0] == '.' || !is_root(r->os, open.root_path)) {
        snprintf(path, sizeof(path), "%s", r->follow->path);
        open.name = split(path, &open.root_path);
    }
    if (!sees_written && strcmp(open.name, METADATA_LOG) == 0) {
        report_set(report, "how far a cluster's metadata is committed is not published");
        return E_UNSUPPORTED;
    }
    return log_tail_open(r->os, &open, &r->follow->tail, report);
}

/* Sleep until something may have changed. */
static void await_change(struct dlog_reader *r, int64_t until_ms)
{
    struct embed_follow *f = r->follow;
    int64_t now_ms = os_mono_ms(r->os);
    int64_t most_ms = f->is_watching ? WATCHED_MS : UNWATCHED_MS;

    if (!f->is_watching && now_ms >= f->watch_ms) {
        f->watch_ms = now_ms + WATCHED_MS;
        f->is_watching = os_watch_dir(f->watch, f->path);
        return; /* it may have changed just before */
    }
    if (until_ms > now_ms)
        os_watch_wait(f->watch, (int)(until_ms - now_ms < most_ms ? until_ms - now_ms : most_ms));
}

/* Until a running broker has said how far the log is committed, it would look shorter. */
static enum err await_broker(struct dlog_reader *r)
{
    int64_t until_ms = os_mono_ms(r->os) + ANSWER_MS;
    struct log_tail_bounds bounds;
    enum err e;

    while ((e = log_tail_bounds(r->follow->tail, &bounds)) == E_OK && bounds.is_awaited &&
           os_mono_ms(r->os) < until_ms)
        await_change(r, until_ms);
    return e;
}

static enum err follow_new(struct dlog_reader *r, const char *dir)
{
    char path[OS_PATH_SIZE];
    struct embed_follow *f;
    enum err e = os_path_resolve(dir, path);

    if (e != E_OK)
        return e;
    f = mem_alloc_zero(sizeof(*f) + strlen(path) + 1);
    if (f == NULL)
        return E_NOMEM;
    memcpy(f->path, path, strlen(path) + 1);
    r->follow = f;
    e = os_fork_mark_open(&f->mark);
    r->mark = f->mark;
    r->is_closed = &f->is_closed;
    r->os = r->own_os;
    return e == E_OK ? os_watch_open(&f->watch) : e;
}

enum err embed_follow_open(struct dlog_reader *r, const char *dir, bool sees_written,
                           struct report *report)
{
    enum err e = follow_new(r, dir);

    if (e == E_OK)
        e = open_tail(r, dir, sees_written, report);
    if (e == E_OK && !sees_written)
        e = await_broker(r);
    if (e == E_OK) {
        *report = (struct report){0}; /* of a try that was repeated */
        return E_OK;
    }
    if (report->text[0] == 0)
        report_set(report, "%s", err_text(e));
    report_prefix(report, "log %s", dir);
    return e;
}

void embed_follow_close(struct embed_follow *f)
{
    if (f == NULL)
        return;
    log_tail_close(f->tail);
    os_watch_close(f->watch);
    os_fork_mark_close(f->mark);
    mem_free(f);
}

enum err embed_follow_resolve(struct embed_follow *f, int64_t from, int64_t *offset_out)
{
    struct log_tail_bounds b;
    enum err e;

    if (from == DLOG_FROM_START)
        return log_tail_start(f->tail, offset_out);
    e = log_tail_bounds(f->tail, &b);
    if (e == E_OK && (from == DLOG_FROM_END ? b.is_unknown : from > b.end_offset))
        e = log_tail_written_end(f->tail, &b.end_offset);
    if (e != E_OK)
        return e;
    if (from == DLOG_FROM_END)
        from = b.end_offset;
    if (from < b.start_offset || from > b.end_offset)
        return E_OUT_OF_RANGE;
    *offset_out = from;
    return E_OK;
}

enum err embed_follow_fetch(struct dlog_reader *r, int64_t until_ms)
{
    struct log_tail_frames frames;

    for (;;) {
        enum err e =
            atomic_exchange(&r->is_woken, false)
                ? E_CANCELLED
                : log_tail_read(r->follow->tail, r->offset, r->buffer_bytes, &r->bytes, &frames);

        if (e != E_OK)
            return e;
        if (r->bytes.size > 0)
            break;
        if (until_ms < 0 || os_mono_ms(r->os) >= until_ms)
            return E_TIMEOUT;
        await_change(r, until_ms);
    }
    r->format = frames.format;
    r->frame_offset = frames.base_offset;
    return E_OK;
}
