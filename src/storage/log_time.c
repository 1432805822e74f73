#include "storage/log_time_priv.h"

#include "base/mem.h"
#include "os/file.h"
#include "segment/frame.h"
#include "segment/segment_walk.h"
#include "segment/time_index.h"
#include "storage/log_use_priv.h"

/*
 * By time: segments are passed over by their largest timestamp, the time index
 * says where to begin in the right one, frames are passed over by theirs, and
 * the records of the first that could have it are walked. What is learned of its
 * times is kept for the next search, where the options permit it.
 */
struct search {
    struct log_steps *steps; /* NULL: nothing is kept */
    enum log_format format;
    struct frame_query q;
    int64_t from_ms; /* all that was passed over is older */
};

static void pass(struct search *search, int64_t max_timestamp)
{
    int64_t from_ms = max_timestamp < search->q.timestamp ? max_timestamp + 1 : search->q.timestamp;

    if (from_ms > search->from_ms)
        search->from_ms = from_ms;
}

static enum err search_bytes(struct search *search, struct slice frame,
                             const struct batch_header *h)
{
    struct log_steps *steps = search->steps;

    if (steps != NULL && frame_has_offset(search->format) &&
        h->base_offset >= search->q.from_offset) {
        log_steps_add(steps, frame, search->from_ms);
        if (log_steps_find(steps, &search->q))
            return E_OK;
    }
    return frame_find_timestamp(search->format, frame, h, &search->q);
}

static enum err search_frame(struct search *search, const struct segment *s, int64_t pos,
                             const struct batch_header *h)
{
    size_t size = batch_total_size(h), got;
    uint8_t *bytes = mem_alloc(size); /* at most what the file holds: the header was checked */
    enum err e;

    if (bytes == NULL)
        return E_NOMEM;
    e = os_file_read(s->file, pos, bytes, size, &got);
    if (e == E_OK)
        e = got == size ? search_bytes(search, slice_of(bytes, size), h) : E_CORRUPT;
    mem_free(bytes);
    return e;
}

/* The first frame that is to be looked at. What the time index says is checked there. E_NOT_FOUND
 */
static enum err find_begin(struct segment *s, const struct frame_query *q, int64_t *pos_out,
                           struct batch_header *header_out)
{
    int64_t from = q->from_offset > s->base_offset ? q->from_offset : s->base_offset;
    struct time_index_entry entry;
    enum err e = time_index_find(&s->times, s->base_offset, q->timestamp, &entry);

    if (e == E_OK && entry.offset > from) {
        e = segment_find(s, entry.offset, pos_out, header_out);
        if (e == E_OK && header_out->max_timestamp == entry.timestamp_ms)
            return E_OK;
    }
    return e == E_IO || e == E_NOMEM ? e : segment_find(s, from, pos_out, header_out);
}

static enum err search_segment(struct search *search, struct segment *s)
{
    struct frame_query *q = &search->q;
    struct segment_walk w;
    struct batch_header h;
    int64_t pos;
    enum err e = find_begin(s, q, &pos, &h);

    if (e != E_OK)
        return e == E_NOT_FOUND ? E_OK : e;
    segment_walk_init(&w, s, pos + (int64_t)batch_total_size(&h), batch_next_offset(&h));
    while (e == E_OK && h.base_offset < q->limit_offset) {
        if (h.max_timestamp >= q->timestamp)
            e = search_frame(search, s, pos, &h);
        if (e != E_OK || q->found_offset >= 0)
            break;
        pass(search, h.max_timestamp);
        e = segment_walk_next(&w, &h);
        pos = w.at;
    }
    if (segment_scan_is_wrong(e))
        return E_CORRUPT;
    return e == E_NOT_FOUND ? E_OK : e;
}

enum err log_time_search(struct segment *s, struct frame_query *query)
{
    struct search search = {.format = s->format, .q = *query};
    enum err e = search_segment(&search, s);

    *query = search.q;
    return e;
}

static enum err search_log(struct log *log, struct search *search)
{
    enum err e = E_OK;

    for (size_t i = log_segment_index(log, log->start_offset);
         i < log_segment_count(log) && e == E_OK && search->q.found_offset < 0; i++) {
        struct segment *s = log_segment_at(log, i);

        if (s->base_offset >= search->q.limit_offset)
            break;
        if (s->size > 0 && s->max_timestamp >= search->q.timestamp) {
            e = log_use_indexes(log, s);
            if (e == E_OK)
                e = search_segment(search, s);
            else if (e == E_NOT_FOUND) /* its file is lost */
                e = E_OK;
        }
        pass(search, s->max_timestamp);
    }
    return e;
}

enum err log_find_timestamp(struct log *log, int64_t timestamp_ms, int64_t limit_offset,
                            int64_t *offset_out, int64_t *timestamp_out)
{
    struct search search = {.steps = log->options.keeps_times ? &log->steps : NULL,
                            .format = log->format,
                            .q = {.timestamp = timestamp_ms,
                                  .from_offset = log->start_offset,
                                  .limit_offset = limit_offset,
                                  .found_offset = -1,
                                  .found_timestamp = -1},
                            .from_ms = INT64_MIN};
    enum err e = log_steps_find(&log->steps, &search.q) ? E_OK : search_log(log, &search);

    if (e != E_OK)
        return e;
    *offset_out = search.q.found_offset;
    *timestamp_out = search.q.found_timestamp;
    return E_OK;
}
