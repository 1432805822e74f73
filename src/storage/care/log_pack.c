#include "storage/care/log_pack.h"

#include "storage/care/log_compact_priv.h"
#include "storage/log_roll_priv.h"
#include "storage/log_use_priv.h"

/* Which segments are worth packing. Their first batches are taken as a sample of all. */
enum {
    SAMPLE_BYTES = 32 * 1024,
    SEGMENT_BYTES_MIN = 8 * 1024, /* less saves no block of the disk */
    SEGMENT_BYTES_MAX = 256 * 1024 * 1024,
    SAVING_SHARE = 4, /* a quarter of the sample has to be headers that would go */
    LOOK_MAX = 16,

    /* Sealing in proportion to the log keeps the number of segments small. */
    ACTIVE_SHARE = 4,
    ACTIVE_BYTES_MIN = 256 * 1024,
    ACTIVE_BYTES_MAX = 64 * 1024 * 1024
};

static enum err is_loose(struct log *log, struct segment *s, bool *is_loose_out)
{
    uint8_t window[SEGMENT_SCAN_HOP];
    struct segment_scan scan;
    struct batch_header h;
    int64_t pos = 0, saved = 0;
    bool follows_small = false;
    enum err e;

    *is_loose_out = false;
    if (s->size < SEGMENT_BYTES_MIN || s->size > SEGMENT_BYTES_MAX)
        return E_OK;
    e = log_use_segment(log, s);
    if (e != E_OK)
        return e;
    segment_scan_init(&scan, s, s->size, window, sizeof(window));
    for (; pos < s->size && pos < SAMPLE_BYTES; pos += (int64_t)batch_total_size(&h)) {
        e = segment_scan_peek(&scan, pos, s->base_offset, &h);
        if (e != E_OK)
            return segment_scan_is_wrong(e) ? E_OK : e;
        if (follows_small && log_packer_can_merge(&h))
            saved += BATCH_HEADER_SIZE;
        follows_small = log_packer_can_merge(&h);
    }
    *is_loose_out = saved >= pos / SAVING_SHARE;
    return E_OK;
}

static bool may_seal(const struct log *log)
{
    int64_t size = log_active(log)->size;

    return size >= ACTIVE_BYTES_MAX ||
           (size >= ACTIVE_BYTES_MIN && size >= log->size_bytes / ACTIVE_SHARE);
}

static enum err begin(struct log *log, const struct log_pack *pack, int64_t wall_ms,
                      struct log_compact **job_out)
{
    struct log_compact_options options = {.codec = -1, .pack = pack};

    return log_compact_begin(log, &options, INT64_MAX, wall_ms, job_out);
}

enum err log_pack_begin(struct log *log, struct log_pack *pack, int64_t wall_ms,
                        struct log_compact **job_out)
{
    if (log_refuses(log))
        return E_BROKEN;
    if (log->format != LOG_FORMAT_BATCH)
        return E_NOT_FOUND;
    for (int looked = 0; looked < LOOK_MAX; looked++) {
        size_t i = log_segment_index(log, pack->offset);
        bool is_active = i + 1 == log_segment_count(log);
        bool is_worth;
        enum err e;

        if (is_active && !may_seal(log))
            return E_NOT_FOUND;
        e = is_loose(log, log_segment_at(log, i), &is_worth);
        if (e == E_OK && is_active)
            e = is_worth ? log_roll(log) : E_NOT_FOUND;
        if (e == E_OK && is_worth)
            e = begin(log, pack, wall_ms, job_out);
        if (e != E_OK)
            return e;
        pack->offset = log_segment_end(log, i);
        if (is_worth)
            return E_OK;
    }
    return E_AGAIN;
}
