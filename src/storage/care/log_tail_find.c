#include "storage/care/log_tail_priv.h"

#include "base/mem.h"
#include "os/file.h"
#include "segment/time_index.h"
#include "storage/log_time_priv.h"

/*
 * Searching, with a segment of our own that is never written. The index files of the last one
 * reach only to the recovery point; what follows is indexed in memory as far as it is whole.
 */

static bool is_last(const struct log_tail *t, size_t i)
{
    return i + 1 == t->view.segments.count;
}

static enum err load(struct log_tail *t, size_t i, struct segment *s)
{
    const struct log_view_segment *vs = log_view_segment_at(&t->view, i);
    enum err e = log_tail_open_segment(t, i, &s->file);

    s->allows_gaps = log_tail_has_gaps(t);
    s->size = vs->size;
    s->end_offset = vs->end_offset;
    if (is_last(t, i)) {
        s->size = vs->recovered;
        s->end_offset = vs->recovered > 0 ? t->view.recovery_offset : vs->base_offset;
    }
    if (e != E_OK || s->size == 0) {
        segment_index_reset(&s->offsets);
        segment_index_reset(&s->times);
        return e;
    }
    s->max_timestamp = vs->max_timestamp;
    s->max_timestamp_offset = vs->max_timestamp_offset;
    e = segment_load_indexes(s, t->dir);
    if (e == E_OK)
        time_index_truncate(&s->times, s->base_offset, s->end_offset);
    return e;
}

/* Make t->segment segment `i`. */
static enum err use(struct log_tail *t, size_t i)
{
    int64_t base_offset = log_view_segment_at(&t->view, i)->base_offset;
    size_t at;
    enum err e;

    if (t->segment != NULL && t->segment->base_offset == base_offset &&
        log_tail_has_file(t, t->segment->file, base_offset, &at))
        return E_OK;
    segment_free(t->segment);
    t->segment = segment_new(base_offset, t->view.format);
    e = t->segment == NULL ? E_NOMEM : load(t, i, t->segment);
    if (e != E_OK) {
        segment_free(t->segment);
        t->segment = NULL;
    }
    return e;
}

/* Take in the right frames that follow what `s` has. */
static enum err take_frames(struct segment *s, uint8_t *window)
{
    struct segment_scan scan;
    struct batch_header h;
    int64_t size;
    enum err e = os_file_size(s->file, &size);

    if (e != E_OK)
        return e;
    segment_scan_init(&scan, s, size < SEGMENT_SIZE_MAX ? size : SEGMENT_SIZE_MAX, window,
                      SEGMENT_SCAN_HOP);
    while ((e = segment_scan_peek(&scan, s->size, s->end_offset, &h)) == E_OK) {
        if (s->allows_gaps ? h.base_offset < s->end_offset : h.base_offset != s->end_offset)
            return E_OK;
        scan.window_max = SEGMENT_SCAN_WINDOW;
        e = segment_scan_check(&scan, s->size, &h);
        if (e == E_OK)
            e = segment_note_batch(s, &h, s->size, SEGMENT_SCAN_HOP);
        if (e != E_OK)
            break;
        s->size += (int64_t)batch_total_size(&h);
        s->end_offset = batch_next_offset(&h);
    }
    return segment_scan_is_wrong(e) ? E_OK : e;
}

/* Is the last frame that `s` has indexed still there? A cut need not replace the checkpoint. */
static bool is_uncut(struct segment *s)
{
    struct batch_header h;
    int64_t pos;

    return s->size == 0 ||
           (segment_find(s, s->end_offset - 1, &pos, &h) == E_OK &&
            pos + (int64_t)batch_total_size(&h) == s->size && s->damaged.count == 0);
}

/* The last segment, up to its last whole frame. */
static enum err extend(struct log_tail *t)
{
    const struct log_view_segment *vs = log_view_segment_at(&t->view, t->view.segments.count - 1);
    struct segment *s = t->segment;
    uint8_t *window = mem_alloc(SEGMENT_SCAN_WINDOW);
    enum err e = window == NULL ? E_NOMEM : take_frames(s, window);

    if (e == E_OK && s->size < vs->settled) { /* damage in what was synced: go on behind it */
        s->size = vs->settled;
        s->end_offset = t->view.settled_end;
        e = t->is_view_new ? segment_survey(s, SEGMENT_SCAN_HOP) : E_AGAIN;
        if (e == E_OK)
            e = take_frames(s, window);
    }
    mem_free(window);
    if (e == E_OK && !t->is_view_new && !is_uncut(s))
        return E_AGAIN;
    return e == E_OK && log_tail_has_rolled(t, s->end_offset) ? E_AGAIN : e;
}

static void place(struct log_tail *t, struct os_file *file, int64_t segment)
{
    os_file_unref(t->cursor.file);
    t->cursor.file = file;
    t->cursor.segment = segment;
    t->cursor.pos = 0;
    t->cursor.offset = segment;
}

enum err log_tail_enter(struct log_tail *t, size_t i)
{
    struct os_file *file;
    enum err e = log_tail_open_segment(t, i, &file);

    if (e == E_OK)
        place(t, file, log_view_segment_at(&t->view, i)->base_offset);
    return e;
}

static enum err locate_inside(struct log_tail *t, size_t i, int64_t offset)
{
    struct batch_header h = {.base_offset = offset};
    int64_t pos;
    enum err e = use(t, i);

    if (e == E_OK && is_last(t, i) && offset >= t->segment->end_offset)
        e = extend(t);
    if (e != E_OK)
        return e;
    if (offset > t->segment->end_offset)
        return E_OUT_OF_RANGE;
    pos = t->segment->size;
    if (offset < t->segment->end_offset)
        e = segment_find(t->segment, offset, &pos, &h);
    if (e != E_OK && e != E_NOT_FOUND)
        return e;
    place(t, os_file_ref(t->segment->file), t->segment->base_offset);
    t->cursor.pos = pos;
    t->cursor.offset = h.base_offset;
    return E_OK;
}

enum err log_tail_locate(struct log_tail *t, int64_t offset)
{
    size_t i = log_view_find(&t->view, offset);
    int64_t base_offset = log_view_segment_at(&t->view, i)->base_offset;
    enum err e;

    if (offset < base_offset && !t->view.has_gaps)
        return E_CORRUPT; /* the first segment is lost */
    e = offset <= base_offset ? log_tail_enter(t, i) : locate_inside(t, i, offset);
    if (e == E_OK) {
        t->cursor.wanted = offset;
        t->cursor.window = 0;
    }
    return e;
}

enum err log_tail_find_end(struct log_tail *t, int64_t *offset_out)
{
    enum err e = use(t, t->view.segments.count - 1);

    if (e == E_OK)
        e = extend(t);
    if (e == E_OK)
        *offset_out = t->segment->end_offset;
    return e;
}

enum err log_tail_search(struct log_tail *t, struct frame_query *query)
{
    enum err e = E_OK;

    for (size_t i = log_view_find(&t->view, query->from_offset);
         i < t->view.segments.count && e == E_OK && query->found_offset < 0; i++) {
        const struct log_view_segment *vs = log_view_segment_at(&t->view, i);

        if (vs->base_offset >= query->limit_offset)
            break;
        if (!is_last(t, i) && vs->recovered == vs->size && vs->max_timestamp < query->timestamp)
            continue;
        e = use(t, i);
        if (e == E_OK && is_last(t, i))
            e = extend(t);
        if (e == E_OK && t->segment->size > 0)
            e = log_time_search(t->segment, query);
    }
    return e == E_OK && !log_tail_is_current(t) ? E_AGAIN : e;
}
