#include "storage/care/log_tail_priv.h"

#include "os/file.h"
#include "segment/frame.h"

/* Reading on from the cursor. */
enum { WINDOW_MIN = 4096 };

/* Has the writer cut off the frame that was given last? `named` was just seen. E_FENCED */
static enum err check_given(struct log_tail *t, const struct os_file *named)
{
    const struct batch_header *h = &t->given.header;
    uint8_t bytes[BATCH_HEADER_SIZE];
    struct batch_header now;
    size_t i, size;
    int64_t end;
    enum err e;

    if (t->given.file == NULL || batch_next_offset(h) <= t->view.start_offset)
        return E_OK;
    if (t->given.file == named || log_tail_has_file(t, t->given.file, t->given.segment, &i)) {
        e = os_file_read(t->given.file, t->given.pos, bytes, sizeof(bytes), &size);
        if (e != E_OK)
            return e;
        e = frame_decode(t->view.format, slice_of(bytes, size), h->base_offset, &now);
        return e == E_OK && now.crc == h->crc && now.base_offset == h->base_offset &&
                       now.leader_epoch == h->leader_epoch
                   ? E_OK
                   : E_FENCED;
    }
    /* Its file was compacted, or cut off whole. Records that replace it have another epoch. */
    e = t->is_view_new ? log_tail_find_end(t, &end) : E_AGAIN;
    if (e != E_OK)
        return e;
    if (end < batch_next_offset(h) ||
        (t->view.epochs.entries.count > 0 &&
         epoch_at(&t->view.epochs, batch_last_offset(h)) != h->leader_epoch))
        return E_FENCED;
    log_tail_forget(t);
    return E_OK;
}

void log_tail_forget(struct log_tail *t)
{
    os_file_unref(t->given.file);
    t->given.file = NULL;
}

static enum err read_more(const struct log_tail_cursor *c, size_t size, struct buf *bytes)
{
    size_t got = 0;
    enum err e = buf_reserve(bytes, size);

    if (e == E_OK)
        e = os_file_read(c->file, c->pos + (int64_t)bytes->size, bytes->at + bytes->size, size,
                         &got);
    bytes->size += got;
    return e;
}

/* How many bytes the last frame lacks; 0 also when it is no frame, or cheap to read again. */
static size_t find_missing(const struct log_tail *t, struct slice bytes)
{
    struct batch_header h;

    for (size_t pos = 0;; pos += batch_total_size(&h)) {
        struct slice rest = slice_of(bytes.at + pos, bytes.size - pos);

        if (frame_decode(t->view.format, rest, t->cursor.offset, &h) != E_OK)
            return 0;
        if (batch_total_size(&h) > rest.size)
            return batch_total_size(&h) - rest.size;
        if (batch_total_size(&h) < WINDOW_MIN)
            return 0;
    }
}

/* A window of bytes at the cursor, and the rest of a frame that it cuts if the file has that. */
static enum err read_window(struct log_tail *t, size_t size_max, struct buf *bytes)
{
    struct log_tail_cursor *c = &t->cursor;
    size_t window = c->window < size_max ? c->window : size_max;
    int64_t file_size;
    size_t missing;
    enum err e;

    buf_clear(bytes);
    e = read_more(c, window > WINDOW_MIN ? window : WINDOW_MIN, bytes);
    missing = e == E_OK ? find_missing(t, buf_slice(bytes)) : 0;
    if (missing == 0)
        return e;
    e = os_file_size(c->file, &file_size); /* no length in a file alone makes us allocate */
    if (e != E_OK || (int64_t)(bytes->size + missing) > file_size - c->pos)
        return e;
    return read_more(c, missing, bytes);
}

/* What one window had. */
struct harvest {
    size_t size;     /* of the frames that may be given */
    size_t last_pos; /* of the last of them */
    struct batch_header last;
    int64_t base_offset;
    bool is_limited; /* a right frame follows, which passes the limit */
};

static struct harvest sift(const struct log_tail *t, size_t i, struct slice bytes, int64_t limit)
{
    int64_t segment_end = log_view_segment_at(&t->view, i)->end_offset;
    struct frame_iter it = frame_iter_init(t->view.format, bytes, t->cursor.offset);
    int64_t next = t->cursor.offset;
    struct harvest found = {0};
    struct batch_view frame;

    while (frame_iter_next(&it, &frame)) {
        const struct batch_header *h = &frame.header;

        if ((log_tail_has_gaps(t) ? h->base_offset < next : h->base_offset != next) ||
            batch_next_offset(h) > segment_end || frame_check(t->view.format, frame.bytes) != E_OK)
            break;
        next = batch_next_offset(h);
        found.is_limited = next > limit;
        if (found.is_limited)
            break;
        if (found.size == 0)
            found.base_offset = h->base_offset;
        found.last = *h;
        found.last_pos = frame.pos;
        found.size = frame.pos + frame.bytes.size;
    }
    return found;
}

static void give(struct log_tail *t, const struct harvest *found)
{
    struct log_tail_cursor *c = &t->cursor;

    log_tail_forget(t);
    t->given = (struct log_tail_given){.file = os_file_ref(c->file),
                                       .segment = c->segment,
                                       .pos = c->pos + (int64_t)found->last_pos,
                                       .header = found->last};
    c->pos += (int64_t)found->size;
    c->offset = c->wanted = batch_next_offset(&found->last);
    c->window = 4 * found->size;
}

/*
 * There is no right frame at the cursor, in segment `i`: go to the next one if this is its end.
 * E_NOT_FOUND: the frame is yet to come.
 */
static enum err step(struct log_tail *t, size_t i, bool is_at_file_end)
{
    const struct log_view_segment *s = log_view_segment_at(&t->view, i);
    const struct log_tail_cursor *c = &t->cursor;
    enum err e;

    if (i + 1 == t->view.segments.count) {
        if (log_tail_has_rolled(t, c->offset))
            return E_AGAIN;
    } else if (c->offset == s->end_offset) {
        return log_tail_enter(t, i + 1);
    } else if (t->view.has_gaps && is_at_file_end && c->pos >= s->settled) {
        /* A listing may miss a file that is made meanwhile, and its records would pass for a gap.
         */
        bool is_sure = t->is_view_new || s->end_offset <= t->view.recovery_offset;

        return is_sure && log_tail_is_current(t) ? log_tail_enter(t, i + 1) : E_AGAIN;
    }
    e = log_tail_look_synced(t);
    if (e != E_OK)
        return e;
    return c->offset < t->synced_offset ? E_CORRUPT : E_NOT_FOUND;
}

enum err log_tail_try_read(struct log_tail *t, int64_t offset, size_t size_max, struct buf *bytes,
                           struct log_tail_frames *frames_out)
{
    struct log_tail_cursor *c = &t->cursor;
    const struct os_file *named = NULL;
    struct harvest found = {0};
    int64_t limit;
    size_t i;
    enum err e = log_tail_limit(t, &limit);

    if (e == E_OK && offset < t->view.start_offset)
        e = E_OUT_OF_RANGE;
    if (e == E_OK && offset < limit &&
        (c->file == NULL || c->wanted != offset || !log_tail_has_file(t, c->file, c->segment, &i)))
        e = log_tail_locate(t, offset);
    while (e == E_OK && offset < limit) {
        named = c->file;
        i = log_view_find(&t->view, c->segment);
        e = read_window(t, size_max, bytes);
        if (e == E_OK)
            found = sift(t, i, buf_slice(bytes), limit);
        if (e != E_OK || found.size > 0 || found.is_limited)
            break;
        c->window = 0;
        e = step(t, i, bytes->size == 0);
    }
    /* After the read: frames that follow a cut may fit the old ones by chance. */
    if (e == E_OK || e == E_NOT_FOUND || e == E_OUT_OF_RANGE || e == E_CORRUPT) {
        enum err cut = check_given(t, named);

        e = cut != E_OK || e == E_NOT_FOUND ? cut : e;
    }
    bytes->size = e == E_OK ? found.size : 0;
    if (bytes->size > 0) {
        give(t, &found);
        *frames_out = (struct log_tail_frames){t->view.format, found.base_offset, c->offset};
    }
    return e;
}
