#include "storage/log_use_priv.h"

#include "os/dir.h"
#include "os/file.h"
#include "storage/log_files_priv.h"
#include "storage/log_synced_priv.h"

/* Files are opened when a segment is used, and others closed for them, also those of other logs. */

void log_close_surplus(struct log *log)
{
    struct segment *oldest = NULL;

    if (log->open_sealed_count <= LOG_OPEN_SEALED_MAX)
        return;

    for (size_t i = 0; i + 1 < log_segment_count(log); i++) {
        struct segment *s = log_segment_at(log, i);

        if (s->file != NULL && s != log->sealed_unsynced &&
            (oldest == NULL || s->used_tick < oldest->used_tick))
            oldest = s;
    }
    if (oldest != NULL) {
        segment_close_files(oldest);
        log->open_sealed_count--;
    }
}

bool log_close_files(struct log *log)
{
    if (!log_is_synced(log) && (log_sync(log) != E_OK || !log_is_synced(log)))
        return false;
    for (size_t i = 0; i < log_segment_count(log); i++) {
        struct segment *s = log_segment_at(log, i);

        if (s == log_active(log)) { /* its indexes stay in memory */
            os_file_unref(s->file);
            s->file = NULL;
        } else {
            segment_close_files(s);
        }
    }
    log->open_sealed_count = 0;
    log_synced_close(log);
    os_file_unref(log->committed.file);
    log->committed.file = NULL;
    log_files_note(log);
    return true;
}

/* `log` lets its files go, so that another may have some; false: it is NULL. */
static bool give_up(struct log *log)
{
    if (log != NULL && !log_close_files(log))
        list_remove(&log->filed.node); /* broken: it is of no use to ask again */
    return log != NULL;
}

enum err log_use_segment(struct log *log, struct segment *s)
{
    struct os_dir *dir;
    enum err e;

    s->used_tick = ++log->tick;
    while (give_up(log_files_use(log, s->file == NULL ? LOG_FILES_MORE : 0)))
        ;
    if (s->file != NULL)
        return E_OK;
    do {
        e = log_dir_open(log, &dir);
        if (e == E_OK) {
            e = segment_open_file(s, dir);
            os_dir_close(dir);
        }
    } while (e == E_TOO_MANY_FILES && give_up(log_files_victim(log)));
    if (e == E_NOT_FOUND)
        e = E_CORRUPT; /* somebody took it away: its offsets are not just absent */
    if (e == E_OK && s != log_active(log)) {
        log->open_sealed_count++;
        log_close_surplus(log);
    }
    log_files_note(log);
    return e;
}

enum err log_use_indexes(struct log *log, struct segment *s)
{
    struct os_dir *dir;
    enum err e = log_use_segment(log, s);

    if (e != E_OK)
        return e;
    if ((s->offsets.is_loaded && s->times.is_loaded) ||
        (s->offsets.file != NULL && s->times.file != NULL))
        return E_OK;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    e = s == log_active(log) ? segment_load_indexes(s, dir) : segment_open_indexes(s, dir);
    os_dir_close(dir);
    return e;
}
