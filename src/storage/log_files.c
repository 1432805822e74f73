#include "storage/log_files_priv.h"

#include "base/mem.h"

/*
 * Logs with open files stand in a list, the one that was used last at the end. When one more file
 * would be too many the logs at the front let theirs go: those that have nothing to sync first,
 * since what a file could not write is only told to who has had it open.
 */
enum {
    SEALED_FILES = 3, /* the log and its two indexes */
    LOOK_MAX = 64,    /* logs that are looked at for one without unsynced bytes */
};

struct log_files {
    struct list_node logs;
    int count;
    int max;
};

enum err log_files_open(int files_max, struct log_files **files_out)
{
    struct log_files *files = mem_alloc_zero(sizeof(*files));

    if (files == NULL)
        return E_NOMEM;
    list_init(&files->logs);
    files->max = files_max;
    *files_out = files;
    return E_OK;
}

void log_files_close(struct log_files *files)
{
    mem_free(files);
}

int log_files_count(const struct log_files *files)
{
    return files->count;
}

int log_count_files(const struct log *log)
{
    bool is_active_open = log_segment_count(log) > 0 && log_active(log)->file != NULL;

    return SEALED_FILES * log->open_sealed_count + is_active_open + (log->synced_file != NULL) +
           (log->committed.file != NULL);
}

/* Count the log's files anew, and its place if it was used. */
static void count(struct log *log, bool is_used)
{
    struct log_files *files = log->filed.files;
    int now = log_count_files(log);

    files->count += now - log->filed.count;
    log->filed.count = now;
    if (is_used || now == 0)
        list_remove(&log->filed.node);
    if (now > 0 && !list_is_linked(&log->filed.node))
        list_push_back(&files->logs, &log->filed.node);
}

void log_files_note(struct log *log)
{
    if (log->filed.files != NULL)
        count(log, false);
}

void log_files_leave(struct log *log)
{
    if (log->filed.files == NULL)
        return;
    log->filed.files->count -= log->filed.count;
    log->filed.count = 0;
    list_remove(&log->filed.node);
    log->filed.files = NULL;
}

void log_set_files(struct log *log, struct log_files *files)
{
    log_files_leave(log);
    log->filed.files = files;
    log_files_note(log);
}

struct log *log_files_victim(const struct log *user)
{
    struct list_node *logs = user->filed.files == NULL ? NULL : &user->filed.files->logs;
    struct log *oldest = NULL;
    int looked = 0;

    for (struct list_node *n = logs == NULL ? NULL : logs->next; n != logs && looked < LOOK_MAX;
         n = n->next, looked++) {
        struct log *log = LIST_ENTRY(n, struct log, filed.node);

        if (log == user)
            continue;
        if (log_is_synced(log))
            return log;
        if (oldest == NULL)
            oldest = log;
    }
    return oldest;
}

struct log *log_files_use(struct log *log, int more)
{
    if (log->filed.files == NULL)
        return NULL;
    count(log, true);
    return log->filed.files->count + more > log->filed.files->max ? log_files_victim(log) : NULL;
}
