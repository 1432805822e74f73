#include "storage/log_committed.h"

#include <stdlib.h>

#include "os/dir.h"
#include "os/file.h"
#include "storage/log_committed_priv.h"
#include "storage/log_files_priv.h"
#include "storage/text_priv.h"

/* Written in place and never synced: an older mark is true, too, and each open removes the file. */
static const char FORMAT[] = LOG_COMMITTED_NAME " 1\noffset %020lld\nlive %d\n";
static const int64_t CLAIMS_END = (int64_t)UINT32_MAX + 2;

enum { MARK_BYTES_MAX = 512 };

int64_t log_claim_of(const char *name)
{
    return 1 + (int64_t)crc32c_of(name, strlen(name));
}

bool log_committed_decode(struct slice text, struct log_committed_mark *mark_out)
{
    int64_t version, offset, live;

    if (!text_check_crc(&text) || !text_number(&text, LOG_COMMITTED_NAME, &version) ||
        version != 1 || !text_number(&text, "offset", &offset) ||
        !text_number(&text, "live", &live) || text.size > 0 || offset < 0)
        return false;
    *mark_out = (struct log_committed_mark){.offset = offset, .is_live = live != 0};
    return true;
}

/* The root */

/* Shards may come at the same time: one of them leaves its file in the root. */
static enum err open_readers(struct log_root *root, enum os_file_mode mode)
{
    struct os_file *file = NULL, *none = NULL;
    enum err e = os_file_open(root->dir, LOG_READERS_NAME, mode, &file);

    if (e == E_OK && mode == OS_FILE_CREATE)
        e = log_root_sync(root);
    if (e == E_OK && atomic_compare_exchange_strong(&root->readers, &none, file)) {
        e = os_file_claim(file, LOG_CLAIM_OF_BROKER);
        (void)e; /* new readers do not wait for the first answer then */
        return E_OK;
    }
    os_file_unref(file);
    return e;
}

void log_root_replicate(struct log_root *root)
{
    if (atomic_load(&root->is_marked))
        return;
    atomic_store(&root->is_replicating, true);
    if (open_readers(root, OS_FILE_CREATE) == E_OK)
        atomic_store(&root->is_marked, true);
}

/* The system names any claim of a range: look below it, until it is the lowest. */
static bool find_lowest(struct os_file *file, int64_t from, int64_t *pos_out)
{
    int64_t end = CLAIMS_END;

    while (os_file_find_claim(file, from, end, pos_out) == E_OK)
        end = *pos_out;
    return end < CLAIMS_END;
}

static int by_value(const void *a, const void *b)
{
    const int64_t *x = a, *y = b;

    return (*x > *y) - (*x < *y);
}

void log_root_find_readers(struct log_root *root, struct vec *claims)
{
    struct os_file *file;
    int64_t pos = LOG_CLAIM_OF_BROKER;

    if (atomic_load(&root->is_replicating)) {
        log_root_replicate(root);
    } else if (!atomic_load(&root->is_searched)) { /* an earlier run may have replicated */
        enum err e = open_readers(root, OS_FILE_READ);

        atomic_store(&root->is_searched, e == E_OK || e == E_NOT_FOUND);
    }
    file = atomic_load(&root->readers);
    while (file != NULL && find_lowest(file, pos + 1, &pos) && vec_push(claims, &pos) == E_OK)
        continue;
    if (claims->count > 1)
        qsort(claims->at, claims->count, sizeof(pos), by_value);
}

/* A log */

static enum err open_mark(struct log *log)
{
    struct os_dir *dir;
    enum err e;

    if (log->committed.file != NULL)
        return E_OK;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    e = os_file_open(dir, LOG_COMMITTED_NAME, OS_FILE_CREATE, &log->committed.file);
    os_dir_close(dir);
    log_files_note(log);
    return e;
}

static void publish(struct log *log, int64_t offset)
{
    struct log_committed *c = &log->committed;
    struct buf text;
    enum err e;

    buf_init(&text, MARK_BYTES_MAX);
    e = buf_printf(&text, FORMAT, (long long)offset, (int)c->has_readers);
    if (e == E_OK)
        e = text_add_crc(&text);
    if (e == E_OK)
        e = open_mark(log);
    if (e == E_OK)
        e = os_file_write(c->file, 0, text.at, text.size);
    if (offset > c->highest) /* also after an error: any part may have been written */
        c->highest = offset;
    c->told = e == E_OK ? offset : -1;
    buf_release(&text);
}

static void close_mark(struct log *log)
{
    os_file_unref(log->committed.file);
    log->committed.file = NULL;
    log_files_note(log);
}

void log_serve_readers(struct log *log, const struct vec *claims, int64_t committed_offset)
{
    struct log_committed *c = &log->committed;
    int64_t claim = log_claim_of(log->name);
    bool had_readers = c->has_readers;

    c->has_readers = claims->count > 0 &&
                     bsearch(&claim, claims->at, claims->count, sizeof(claim), by_value) != NULL;
    if (c->has_readers != had_readers || (c->has_readers && c->told != committed_offset))
        publish(log, committed_offset);
    if (had_readers && !c->has_readers)
        close_mark(log);
}

void log_note_committed(struct log *log, int64_t committed_offset)
{
    if (log->committed.has_readers)
        publish(log, committed_offset);
}

enum err log_committed_forget(struct log *log, struct os_dir *dir)
{
    enum err e = os_dir_remove_file(dir, LOG_COMMITTED_NAME);

    close_mark(log);
    log->committed.told = -1;
    log->committed.highest = 0;
    if (e == E_NOT_FOUND)
        return E_OK;
    return e == E_OK ? os_dir_sync(dir) : e;
}
