#include "storage/log_synced_priv.h"

#include "os/dir.h"
#include "os/file.h"
#include "storage/log_files_priv.h"
#include "storage/text_priv.h"

/*
 * dlog.synced: how far the log was synced, so that recovery can tell damage from a torn tail.
 * Format: docs/format/segment.md.
 *
 * Written in place after each sync, without a sync of its own: the next sync of the log begins to
 * write it out before it flushes the disk. A crash leaves this mark or an earlier one, never half
 * of one, and each of them is true as long as nothing below it is cut. So the file is removed,
 * durably, before a truncation, and counts only together with the recovery point that it names.
 */
static const char FORMAT[] = LOG_SYNCED_NAME
    " 1\nrecovery_point %020lld\noffset %020lld\nsegment %020lld\nposition %020lld\n";

enum {
    MARK_BYTES_MAX = 512 /* a sector: what a disk writes whole */
};

static enum err encode(const struct log *log, struct buf *out)
{
    enum err e =
        buf_printf(out, FORMAT, (long long)log->recovery.offset, (long long)log->synced.offset,
                   (long long)log->synced.segment, (long long)log->synced.pos);

    return e == E_OK ? text_add_crc(out) : e;
}

bool log_synced_decode(struct slice text, int64_t *recovery_out, struct log_point *point_out)
{
    struct log_point p = {.max_timestamp = -1, .max_timestamp_offset = -1};
    int64_t version, recovery;

    if (!text_check_crc(&text) || !text_number(&text, LOG_SYNCED_NAME, &version) || version != 1 ||
        !text_number(&text, "recovery_point", &recovery) ||
        !text_number(&text, "offset", &p.offset) || !text_number(&text, "segment", &p.segment) ||
        !text_number(&text, "position", &p.pos) || text.size > 0 || recovery < 0 || p.offset < 0 ||
        p.segment < 0 || p.pos < 0)
        return false;
    *recovery_out = recovery;
    *point_out = p;
    return true;
}

static enum err open_file(struct log *log)
{
    struct os_dir *dir;
    enum err e;

    if (log->synced_file != NULL)
        return E_OK;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    e = os_file_open(dir, LOG_SYNCED_NAME, OS_FILE_CREATE, &log->synced_file);
    os_dir_close(dir);
    log_files_note(log);
    return e;
}

void log_synced_note(struct log *log)
{
    struct buf text;
    enum err e;

    if (log->synced.offset <= log->recovery.offset || (log->is_closing && log->synced_file == NULL))
        return; /* the checkpoint says it, or will */
    buf_init(&text, MARK_BYTES_MAX);
    e = encode(log, &text);
    if (e == E_OK)
        e = open_file(log);
    if (e == E_OK)
        e = os_file_write(log->synced_file, 0, text.at, text.size);
    (void)e; /* an earlier mark is true, too */
    buf_release(&text);
}

/* An idle log closes it between two syncs. */
struct os_file *log_synced_use(struct log *log)
{
    if (log->synced.offset <= log->recovery.offset || log->is_closing || open_file(log) != E_OK)
        return NULL;
    return os_file_ref(log->synced_file);
}

void log_synced_close(struct log *log)
{
    os_file_unref(log->synced_file);
    log->synced_file = NULL;
}

enum err log_synced_forget(struct log *log, struct os_dir *dir)
{
    enum err e;

    log_synced_close(log);
    e = os_dir_remove_file(dir, LOG_SYNCED_NAME);
    if (e == E_NOT_FOUND)
        return E_OK;
    return e == E_OK ? os_dir_sync(dir) : e;
}

enum err log_synced_read(struct os_dir *dir, int64_t recovery_offset, struct log_point *point_out)
{
    struct log_point point;
    int64_t recovery;
    struct buf text;
    enum err e;

    point_out->offset = -1;
    buf_init(&text, MARK_BYTES_MAX);
    e = os_dir_read_file(dir, LOG_SYNCED_NAME, &text);
    if (e == E_OK && log_synced_decode(buf_slice(&text), &recovery, &point) &&
        recovery == recovery_offset && point.offset > recovery)
        *point_out = point;
    buf_release(&text);
    return e == E_NOT_FOUND || e == E_TOO_BIG ? E_OK : e;
}
