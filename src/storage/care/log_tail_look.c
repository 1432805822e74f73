#include "storage/care/log_tail_priv.h"

#include "os/dir.h"
#include "os/file.h"
#include "storage/log_checkpoint_priv.h"
#include "storage/log_synced_priv.h"

/* What the small files say: which segments there are, and how far they may be read. */
enum {
    MARK_BYTES_MAX = 512,
    MARK_TRIES = 3 /* a mark is written in place, so a read may get half of each of two */
};

static bool is_there(struct os_dir *dir, const char *name)
{
    int64_t size;

    return os_dir_file_size(dir, name, &size) != E_NOT_FOUND;
}

bool log_tail_is_current(struct log_tail *t)
{
    return t->checkpoint == NULL ? !is_there(t->dir, LOG_CHECKPOINT_NAME)
                                 : os_file_is_named(t->checkpoint, t->dir, LOG_CHECKPOINT_NAME);
}

void log_tail_drop_view(struct log_tail *t)
{
    if (t->has_view)
        log_view_release(&t->view);
    t->has_view = false;
    os_file_unref(t->checkpoint);
    t->checkpoint = NULL;
    segment_free(t->segment);
    t->segment = NULL;
}

/* Until a log has its first record, its small files are written in place. */
static bool is_lasting(const struct log_view *view)
{
    return !view->is_checkpoint_wrong &&
           (view->segments.count > 1 || log_view_segment_at(view, 0)->size > 0);
}

enum err log_tail_look(struct log_tail *t, struct report *report)
{
    enum err e;

    if (t->has_view && (t->is_view_new || is_lasting(&t->view)) && log_tail_is_current(t))
        return E_OK;
    log_tail_drop_view(t);
    e = os_file_open(t->dir, LOG_CHECKPOINT_NAME, OS_FILE_READ, &t->checkpoint);
    if (e == E_OK || e == E_NOT_FOUND)
        e = log_view_open(t->dir, &t->view, report);
    t->has_view = t->is_view_new = e == E_OK;
    t->is_replica = t->root != NULL && is_there(t->root, LOG_READERS_NAME);
    if (e == E_OK && t->view.segments.count == 0)
        e = E_NOT_FOUND;
    /* The files of a log that is deleted go one by one: what is left of it is not the log. */
    if (t->self != NULL && !os_file_is_named(t->self, t->root, t->name)) {
        log_tail_drop_view(t);
        return E_NOT_FOUND;
    }
    if (e != E_NOT_FOUND)
        return e;
    log_tail_drop_view(t);
    return is_there(t->dir, LOG_CHECKPOINT_NAME) ? E_AGAIN : E_NOT_FOUND;
}

struct mark {
    uint8_t bytes[MARK_BYTES_MAX];
    size_t size; /* 0: there is no such file */
};

/* The file stays open for the next time. */
static enum err read_mark(struct log_tail *t, const char *name, struct os_file **file,
                          struct mark *mark_out)
{
    enum err e = E_OK;

    mark_out->size = 0;
    if (*file != NULL && !os_file_is_named(*file, t->dir, name)) {
        os_file_unref(*file);
        *file = NULL;
    }
    if (*file == NULL)
        e = os_file_open(t->dir, name, OS_FILE_READ, file);
    if (e == E_OK)
        e = os_file_read(*file, 0, mark_out->bytes, sizeof(mark_out->bytes), &mark_out->size);
    return e == E_NOT_FOUND ? E_OK : e;
}

enum err log_tail_look_synced(struct log_tail *t)
{
    t->synced_offset = t->view.recovery_offset;
    for (int i = 0; i < MARK_TRIES; i++) {
        struct log_point point;
        struct mark mark;
        int64_t recovery;
        enum err e = read_mark(t, LOG_SYNCED_NAME, &t->synced_file, &mark);

        if (e != E_OK || mark.size == 0)
            return e;
        if (!log_synced_decode(slice_of(mark.bytes, mark.size), &recovery, &point))
            continue;
        if (recovery != t->view.recovery_offset) /* an old mark, or an old view */
            return log_tail_is_current(t) ? E_OK : E_AGAIN;
        if (point.offset > t->synced_offset)
            t->synced_offset = point.offset;
        break;
    }
    return E_OK;
}

static enum err look_committed(struct log_tail *t)
{
    t->committed = (struct log_committed_mark){.offset = -1};
    for (int i = 0; i < MARK_TRIES; i++) {
        struct mark mark;
        enum err e = read_mark(t, LOG_COMMITTED_NAME, &t->committed_file, &mark);

        if (e != E_OK || mark.size == 0 ||
            log_committed_decode(slice_of(mark.bytes, mark.size), &t->committed))
            return e;
    }
    return E_OK;
}

/* A lone broker may begin to replicate at any time. */
static enum err look_root(struct log_tail *t)
{
    enum err e;

    if (t->root == NULL || t->claim != NULL || !is_there(t->root, LOG_READERS_NAME))
        return E_OK;
    e = os_file_open(t->root, LOG_READERS_NAME, OS_FILE_READ, &t->claim);
    if (e == E_OK)
        e = os_file_claim(t->claim, log_claim_of(t->name));
    if (e != E_OK) {
        os_file_unref(t->claim);
        t->claim = NULL;
    }
    return e;
}

enum err log_tail_limit(struct log_tail *t, int64_t *limit_out)
{
    enum err e = E_OK;

    *limit_out = INT64_MAX;
    if (t->sees_written)
        return E_OK;
    /* In this order: what was synced before the root began to replicate is committed. */
    if (t->claim == NULL)
        e = log_tail_look_synced(t);
    if (e == E_OK)
        e = look_root(t);
    if (e == E_OK && t->claim != NULL)
        e = look_committed(t);
    *limit_out = t->claim == NULL ? t->synced_offset : t->committed.offset;
    return e;
}

bool log_tail_has_file(struct log_tail *t, struct os_file *file, int64_t segment, size_t *i_out)
{
    char name[SEGMENT_NAME_SIZE];
    size_t i = log_view_find(&t->view, segment);

    log_view_segment_name(log_view_segment_at(&t->view, i), name);
    *i_out = i;
    return os_file_is_named(file, t->dir, name);
}

enum err log_tail_open_segment(struct log_tail *t, size_t i, struct os_file **file_out)
{
    char name[SEGMENT_NAME_SIZE];
    enum err e;

    log_view_segment_name(log_view_segment_at(&t->view, i), name);
    e = os_file_open(t->dir, name, OS_FILE_READ, file_out);
    return e == E_NOT_FOUND ? E_AGAIN : e;
}

bool log_tail_has_rolled(struct log_tail *t, int64_t offset)
{
    char name[SEGMENT_NAME_SIZE];
    int64_t size;

    if (offset <= log_view_segment_at(&t->view, t->view.segments.count - 1)->base_offset)
        return false;
    segment_name(offset, ".log", name);
    return os_dir_file_size(t->dir, name, &size) == E_OK;
}

/* A follower copies the gaps of its leader before its own checkpoint says that it may have some. */
bool log_tail_has_gaps(const struct log_tail *t)
{
    return t->view.has_gaps || t->is_replica;
}
