#include "storage/log.h"

#include <string.h>

#include "base/mem.h"
#include "os/dir.h"
#include "os/file.h"
#include "segment/frame.h"
#include "storage/log_checkpoint_priv.h"
#include "storage/log_create_priv.h"
#include "storage/log_epochs_priv.h"
#include "storage/log_files_priv.h"
#include "storage/log_read_priv.h"
#include "storage/log_roll_priv.h"
#include "storage/log_synced_priv.h"
#include "storage/recover_priv.h"

struct log_options log_options_default(void)
{
    return (struct log_options){.durability = LOG_DURABILITY_ALWAYS,
                                .flush_messages = INT64_MAX,
                                .flush_ms = INT64_MAX,
                                .segment_bytes = 1024 * 1024 * 1024,
                                .segment_ms = 7 * 24 * 3600 * 1000ll,
                                .segment_index_bytes = 10 * 1024 * 1024,
                                .index_interval_bytes = 4096,
                                .retention_ms = 7 * 24 * 3600 * 1000ll,
                                .retention_bytes = -1,
                                .file_delete_delay_ms = 60 * 1000,
                                .producer_id_expiration_ms = 24 * 3600 * 1000ll,
                                .scrub_interval_ms = 7 * 24 * 3600 * 1000ll,
                                .is_deleted = true};
}

enum log_format log_format(const struct log *log)
{
    return log->format;
}

void log_free(struct log *log)
{
    log_files_leave(log);
    log_end_fresh(log);
    for (size_t i = 0; i < log_segment_count(log); i++)
        segment_free(log_segment_at(log, i));
    vec_release(&log->segments);
    vec_release(&log->snapshots);
    vec_release(&log->deletions);
    log_steps_clear(&log->steps);
    log_snapshot_release(&log->begun_snapshot);
    epoch_release(&log->epochs);
    producer_release(&log->producers);
    os_lock_release(log->lock);
    log_synced_close(log);
    os_file_unref(log->committed.file);
    mem_free(log->name);
    mem_free(log);
}

static struct log *log_new(const struct log_open *open)
{
    size_t name_size = strlen(open->name) + 1;
    struct log *log = mem_alloc_zero(sizeof(*log));

    if (log == NULL)
        return NULL;
    vec_init(&log->segments, sizeof(struct segment *), LOG_SEGMENTS_MAX);
    vec_init(&log->snapshots, sizeof(int64_t), 2 * LOG_SEGMENTS_MAX);
    vec_init(&log->deletions, sizeof(struct log_deletion), LOG_SEGMENTS_MAX);
    log_steps_init(&log->steps, LOG_STEPS_MAX);
    log_snapshot_init(&log->begun_snapshot);
    epoch_init(&log->epochs);
    producer_init(&log->producers);
    log_memo_clear(log);
    log->root = open->root;
    log->options = *open->options;
    log_tell_time(log, open->wall_ms);
    log->begun.offset = -1;
    log->recoded_codec = -1;
    log->compacting.bad_offset = -1;
    log->max_timestamp = -1;
    log->max_timestamp_offset = -1;
    log->name = mem_alloc(name_size);
    if (log->name == NULL) {
        log_free(log);
        return NULL;
    }
    memcpy(log->name, open->name, name_size);
    return log;
}

/*
 * A log that was a root by itself, "." in it, has the lock file of one: somebody may have it open
 * in this way.
 */
static enum err lock_log(struct log *log, struct os_dir *dir, struct report *report)
{
    struct os_file *file;
    enum err e;

    if (strcmp(log->name, ".") == 0)
        return E_OK; /* the root's lock is this one */
    e = os_file_open(dir, LOG_LOCK_NAME, OS_FILE_READ, &file);
    if (e == E_NOT_FOUND)
        return E_OK;
    if (e == E_OK) {
        os_file_unref(file);
        e = os_dir_lock(dir, LOG_LOCK_NAME, &log->lock);
    }
    if (e == E_BUSY)
        report_set(report, "another process has this log alone open and holds its %s: end that one",
                   LOG_LOCK_NAME);
    else if (e != E_OK)
        report_set(report, "%s: %s", LOG_LOCK_NAME, err_text(e));
    return e;
}

/* The first round of a log that has no sealed segment is due at some time of the interval. */
static void init_scrub(struct log *log)
{
    const int bits = 32;
    int64_t interval_ms = log->options.scrub_interval_ms;

    log->scrub.next = -1;
    if (interval_ms > 0) /* they need not all be read at once */
        log->scrub.round_ms =
            log->wall_ms - (int64_t)((double)interval_ms * log->jitter / (double)(1ll << bits));
}

enum err log_open(const struct log_open *open, struct log **log_out,
                  struct log_recovery *recovery_out, struct report *report)
{
    struct log_recovery recovery = {.was_clean = true};
    struct os_dir *dir = NULL;
    struct log *log = log_new(open);
    enum err e = log == NULL ? E_NOMEM : os_dir_open_in(open->root->dir, open->name, false, &dir);

    if (e == E_NOT_FOUND)
        e = os_dir_open_in(open->root->dir, open->name, true, &dir);
    if (e != E_OK)
        report_set(report, "%s", err_text(e));
    else
        e = lock_log(log, dir, report);
    if (e == E_OK)
        log->is_elsewhere = !os_dir_is_beside(open->root->dir, dir);
    if (e == E_OK)
        e = recover_log(log, dir, &recovery, report);
    os_dir_close(dir);
    if (e != E_OK) {
        if (report != NULL && report->text[0] == '\0')
            report_set(report, "%s", err_text(e));
        report_prefix(report, "log %s/%s", open->root->path, open->name);
        if (log != NULL)
            log_free(log);
        return e;
    }
    producer_expire(&log->producers, open->wall_ms, open->options->producer_id_expiration_ms);
    for (size_t i = 0; i < log_segment_count(log); i++)
        log->size_bytes += log_segment_at(log, i)->size;
    log_refresh_max_timestamp(log);
    log_draw_jitter(log);
    init_scrub(log);
    log->warm.offset = log->warm.next_offset = log->end_offset;
    *log_out = log;
    if (recovery_out != NULL)
        *recovery_out = recovery;
    return E_OK;
}

enum err log_delete(struct log *log)
{
    enum err e = log_root_delete(log->root, log->name);

    if (e != E_OK)
        return log_break(log, e);
    log_free(log);
    return E_OK;
}

enum err log_delete_soon(struct log *log, struct list_node *removals)
{
    enum err e = log_root_delete_soon(log->root, log->name, removals);

    if (e == E_OK)
        log_free(log);
    return e;
}

static void gaps_set(struct log *log, bool has_gaps)
{
    log->has_gaps |= has_gaps;
    for (size_t i = 0; i < log_segment_count(log); i++)
        log_segment_at(log, i)->allows_gaps = log->has_gaps;
}

enum err log_set_options(struct log *log, const struct log_options *options)
{
    if (options->is_compacted && !frame_has_offset(log->format))
        return E_UNSUPPORTED;
    log->options = *options;
    gaps_set(log, options->is_compacted);
    return E_OK;
}

enum err log_allow_gaps(struct log *log)
{
    struct os_dir *dir;
    enum err e;

    if (log->has_gaps)
        return E_OK;
    if (log_refuses(log))
        return E_BROKEN;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    gaps_set(log, true);
    e = log_checkpoint_rewrite(log, dir);
    os_dir_close(dir);
    return e == E_OK ? e : log_break(log, e);
}

int64_t log_start_offset(const struct log *log)
{
    return log->start_offset;
}

int64_t log_synced_offset(const struct log *log)
{
    return log->synced_offset;
}

int64_t log_end_offset(const struct log *log)
{
    return log->end_offset;
}

int64_t log_version(const struct log *log)
{
    return (int64_t)log->generation + log->replaced_count; /* neither ever falls */
}

int64_t log_size_bytes(const struct log *log)
{
    return log->size_bytes;
}

bool log_is_broken(const struct log *log)
{
    return log_refuses(log);
}

void log_max_timestamp(const struct log *log, int64_t *timestamp_out, int64_t *offset_out)
{
    *timestamp_out = log->max_timestamp;
    *offset_out = log->max_timestamp_offset;
}

int32_t log_latest_epoch(const struct log *log)
{
    return epoch_latest(&log->epochs);
}

/* Who leads is in the latest epoch there is. Asked once: batches may be of another cluster. */
static enum err lower_epochs(struct log *log, int32_t epoch)
{
    struct os_dir *dir;
    enum err e;

    if (epoch >= epoch_latest(&log->epochs) || log->has_asked_epochs)
        return E_OK;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    e = log_lower_epochs(log, dir, epoch);
    os_dir_close(dir);
    log->has_asked_epochs = e == E_OK;
    return e == E_IO ? log_break(log, e) : e;
}

enum err log_begin_epoch(struct log *log, int32_t epoch)
{
    int32_t before;
    enum err e;

    if (log_refuses(log))
        return E_BROKEN;
    if (!frame_has_offset(log->format))
        return E_UNSUPPORTED;
    e = lower_epochs(log, epoch);
    if (e != E_OK || epoch <= epoch_latest(&log->epochs))
        return e;
    before = epoch_latest(&log->epochs);
    e = log_sync(log); /* so that the epoch never begins past what a crash leaves */
    if (e == E_OK)
        e = epoch_begin(&log->epochs, epoch, log->end_offset);
    return e == E_OK ? log_save_epochs(log, before, log->end_offset) : e;
}

enum err log_drop_epochs(struct log *log)
{
    struct os_dir *dir;
    enum err e;

    if (epoch_latest(&log->epochs) == log_last_epoch(log))
        return E_OK;
    if (log_refuses(log))
        return E_BROKEN;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    epoch_truncate(&log->epochs, log->end_offset);
    e = log_write_epochs(log, dir);
    os_dir_close(dir);
    return e == E_OK ? e : log_break(log, e); /* what is in memory is not what is on disk */
}

int32_t log_last_epoch(const struct log *log)
{
    return log->end_offset > log->start_offset ? epoch_at(&log->epochs, log->end_offset - 1) : -1;
}

void log_epoch_end(const struct log *log, int32_t epoch, int32_t *epoch_out, int64_t *end_out)
{
    epoch_end(&log->epochs, epoch, log->end_offset, epoch_out, end_out);
}

int32_t log_epoch_at(const struct log *log, int64_t offset)
{
    return offset >= log->end_offset ? -1 : epoch_at(&log->epochs, offset);
}
