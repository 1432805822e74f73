#include "console/page/records_priv.h"

#include <stdio.h>

#include "base/parse.h"
#include "record/batch.h"
#include "wire/aborted.h"
#include "wire/error.h"
#include "wire/metadata.h"

enum { FETCH_BYTES_MIN = 32 * 1024, FETCH_BYTES_MAX = 1024 * 1024, UNPACKED_BYTES_MAX = 64 << 20 };

/* ---- views ---- */

static enum err filter_read(struct console_job *job, struct console_filter *f)
{
    const struct {
        const char *name;
        struct slice *out;
    } parts[] = {{"text", &f->text},
                 {"key", &f->key},
                 {"value", &f->value},
                 {"header", &f->header},
                 {"path", &f->path}};
    enum err e = E_OK;

    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]) && e == E_OK; i++)
        e = console_text(job, parts[i].name, parts[i].out);
    return e;
}

/* The lanes of `count` partitions that begin at `places`. */
static enum err lanes_fill(struct console_view *v, struct console_place *places, size_t count)
{
    enum err e = console_offsets(v->job, places, count, CONSOLE_START);

    v->lanes = arena_alloc_array(&v->job->kept, count + 1, sizeof(*v->lanes));
    if (v->lanes == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count; i++)
        v->lanes[i].start = places[i].offset;
    if (e == E_OK)
        e = console_offsets(v->job, places, count, CONSOLE_END);
    for (size_t i = 0; i < count && e == E_OK; i++) {
        const struct console_lane lane = {.partition = places[i].partition,
                                          .node_id = places[i].node_id,
                                          .start = v->lanes[i].start,
                                          .end = places[i].offset,
                                          .next = places[i].offset,
                                          .seen_ms = -1};

        if (lane.start >= 0 && lane.end >= 0)
            v->lanes[v->lane_count++] = lane;
        else
            v->left_out++;
    }
    if (e == E_OK && v->lane_count == 0)
        e = console_check(v->job, WIRE_ERROR_LEADER_NOT_AVAILABLE, slice_of(NULL, 0));
    return e;
}

enum err console_view_open(struct console_job *job, struct console_view *v)
{
    const struct wire_metadata_response_metadata_response_topic *topic;
    struct console_place *places;
    int64_t only = -1;
    enum err e;

    *v = (struct console_view){.job = job};
    buf_init(&v->unpack, UNPACKED_BYTES_MAX);
    e = console_named_topic(job, &topic);
    if (e == E_OK)
        e = console_text(job, "topic", &v->topic);
    if (e == E_OK)
        e = console_number(job, "partition", topic->partitions_count - 1, &only);
    if (e == E_OK)
        e = filter_read(job, &v->filter);
    if (e != E_OK)
        return e;
    places = console_partitions(job, topic);
    if (places == NULL)
        return E_NOMEM;
    if (only >= 0)
        return lanes_fill(v, places + only, 1);
    if (topic->partitions_count > CONSOLE_LANES_MAX)
        v->left_out = topic->partitions_count - CONSOLE_LANES_MAX;
    return lanes_fill(v, places, (size_t)(topic->partitions_count - v->left_out));
}

void console_view_release(struct console_view *v)
{
    buf_release(&v->unpack);
}

enum err console_view_seek(struct console_view *v, int64_t time_ms)
{
    struct console_place *places = console_items(v->job, v->lane_count, sizeof(*places));
    enum err e;

    if (places == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < v->lane_count; i++)
        places[i] = (struct console_place){.name = v->topic, .partition = v->lanes[i].partition};
    e = console_offsets(v->job, places, v->lane_count, time_ms);
    for (size_t i = 0; i < v->lane_count && e == E_OK; i++)
        v->lanes[i].next = places[i].offset < 0 ? v->lanes[i].end : places[i].offset;
    return e;
}

const char *console_view_cursor(struct console_view *v)
{
    enum { ITEM_SIZE = sizeof(".2147483647-9223372036854775807") };
    char *text = console_items(v->job, v->lane_count, ITEM_SIZE);

    for (size_t i = 0, size = 0; text != NULL && i < v->lane_count; i++)
        size += (size_t)snprintf(text + size, ITEM_SIZE, "%s%d-%lld", i > 0 ? "." : "",
                                 (int)v->lanes[i].partition, (long long)v->lanes[i].next);
    return text;
}

/* The number up to `end`, or to the end of the text. */
static bool number_take(struct slice text, size_t *pos, char end, int64_t *number_out)
{
    size_t from = *pos;

    while (*pos < text.size && text.at[*pos] != (uint8_t)end)
        ++*pos;
    return from < text.size &&
           parse_i64(slice_of(text.at + from, (*pos)++ - from), number_out) == E_OK;
}

enum err console_view_resume(struct console_view *v, struct slice cursor)
{
    struct console_lane *lane = v->lanes;
    int64_t partition, offset;

    for (size_t pos = 0; pos < cursor.size;) {
        if (!number_take(cursor, &pos, '-', &partition) || !number_take(cursor, &pos, '.', &offset))
            return console_fail(v->job, HTTP_BAD_REQUEST, "that is no cursor of this view");
        while (lane + 1 < v->lanes + v->lane_count && lane->partition < partition)
            lane++;
        if (lane->partition == partition)
            lane->next = offset < lane->start ? lane->start
                         : offset > lane->end ? lane->end
                                              : offset;
    }
    return E_OK;
}

/* ---- reading ---- */

struct wire_fetch_request *console_fetch_new(struct console_view *v, size_t count)
{
    enum { READ_COMMITTED = 1 };
    struct wire_fetch_request *request = console_items(v->job, 0, sizeof(*request));
    struct wire_fetch_request_fetch_topic *topic = console_items(v->job, 0, sizeof(*topic));

    if (request == NULL || topic == NULL)
        return NULL;
    wire_fetch_request_init(request);
    request->min_bytes = 1;
    request->max_bytes = FETCH_BYTES_MAX;
    request->isolation_level = READ_COMMITTED;
    request->topics = topic;
    request->topics_count = 1;
    topic->topic = v->topic;
    topic->partitions = console_items(v->job, count, sizeof(*topic->partitions));
    return topic->partitions == NULL ? NULL : request;
}

void console_fetch_add(struct wire_fetch_request *request, int32_t partition, int64_t offset,
                       int32_t bytes)
{
    struct wire_fetch_request_fetch_partition *p =
        &request->topics->partitions[request->topics->partitions_count++];

    wire_fetch_request_fetch_partition_init(p);
    p->partition = partition;
    p->fetch_offset = offset;
    p->partition_max_bytes = bytes;
}

static enum err batch_walk(struct console_walk *w, struct slice batch)
{
    struct record_view record;
    struct record_iter it;
    enum err e = record_iter_init(&it, batch, &w->view->unpack);

    while (e == E_OK && record_iter_next(&it, &record)) {
        if (record.offset < w->next)
            continue;
        if (record.offset >= w->end)
            return E_OK;
        w->next = record.offset + 1;
        w->is_stopped = !w->take(w, &record);
        if (w->is_stopped)
            return E_OK;
    }
    return e == E_OK ? record_iter_done(&it) : e;
}

enum err console_walk_answer(struct console_walk *w,
                             struct wire_fetch_response_partition_data *data)
{
    struct batch_iter it = batch_iter_init(
        slice_of(data->records.at, data->records.size > 0 ? (size_t)data->records.size : 0));
    struct batch_view batch;
    enum err e = E_OK;

    while (e == E_OK && !w->is_stopped && w->next < w->end && batch_iter_next(&it, &batch)) {
        const struct batch_header *h = &batch.header;

        if (batch_is_control(h))
            wire_aborted_end(data, h->producer_id, h->base_offset);
        else if (!batch_is_transactional(h) ||
                 !wire_is_aborted(data, h->producer_id, batch_last_offset(h)))
            e = batch_walk(w, batch.bytes);
        if (!w->is_stopped && batch_next_offset(h) > w->next)
            w->next = batch_next_offset(h) < w->end ? batch_next_offset(h) : w->end;
    }
    if (e != E_OK)
        return console_fail(w->view->job, HTTP_INTERNAL_ERROR,
                            "the batch at offset %lld of partition %d cannot be read: %s",
                            (long long)batch.header.base_offset, (int)data->partition_index,
                            err_text(e));
    return E_OK;
}

enum err console_walk_lane(struct console_walk *w, const struct console_lane *lane)
{
    struct console_job *job = w->view->job;
    int32_t bytes = FETCH_BYTES_MIN; /* most walks want a few records */
    enum err e = E_OK;

    while (e == E_OK && !w->is_stopped && w->next < w->end) {
        struct console_call call = CONSOLE_CALL(FETCH, CONSOLE_FETCH_VERSION, NULL);
        struct wire_fetch_response_partition_data *data;
        struct wire_fetch_request *request;
        struct wire_fetch_response out;
        int64_t from = w->next;

        arena_clear(&job->arena);
        request = console_fetch_new(w->view, 1);
        if (request == NULL)
            return E_NOMEM;
        console_fetch_add(request, lane->partition, from, bytes);
        bytes = bytes < FETCH_BYTES_MAX / 8 ? 8 * bytes : FETCH_BYTES_MAX;
        call.node_id = lane->node_id;
        call.request = request;
        e = console_ask(job, call, &out);
        if (e == E_OK && out.throttle_time_ms > 0) { /* the viewer's quota: it got nothing */
            e = console_sleep(job, out.throttle_time_ms);
            if (out.responses_count == 0)
                continue;
        }
        if (e != E_OK || out.responses_count != 1 || out.responses[0].partitions_count != 1)
            return e != E_OK ? e : E_CORRUPT;
        data = &out.responses[0].partitions[0];
        if (data->error_code != WIRE_ERROR_OFFSET_OUT_OF_RANGE) /* else retention was quicker */
            e = console_check(job, data->error_code, slice_of(NULL, 0));
        if (e == E_OK)
            e = console_walk_answer(w, data);
        if (w->next == from) /* an open transaction holds back the rest */
            w->next = w->end;
    }
    return e;
}

/* ---- writing ---- */

/* At most `max` bytes, and no half of a character. */
static struct slice shown(struct slice bytes, size_t max, bool *is_cut)
{
    if (bytes.size <= max)
        return bytes;
    *is_cut = true;
    bytes.size = max;
    for (int i = 0; i < 3 && bytes.size > 0 && (bytes.at[bytes.size] & 0xc0) == 0x80; i++)
        bytes.size--;
    return bytes;
}

void console_record_write(struct jsonw *j, const struct console_view *view, int32_t partition,
                          const struct record_view *record, size_t bytes_max)
{
    struct record_headers it = record_headers_init(record);
    struct record_header h;
    bool is_cut = record->headers.size > bytes_max;
    bool has_headers = !is_cut;

    jsonw_open(j, '{');
    jsonw_put_string(j, "topic", view->topic);
    jsonw_put_i64(j, "partition", partition);
    jsonw_put_i64(j, "offset", record->offset);
    jsonw_put_i64(j, "timestamp", record->timestamp_ms);
    jsonw_bytes(j, "key", shown(record->key, bytes_max, &is_cut));
    jsonw_bytes(j, "value", shown(record->value, bytes_max, &is_cut));
    jsonw_put_open(j, "headers", '[');
    while (has_headers && record_headers_next(&it, &h)) {
        jsonw_open(j, '{');
        jsonw_bytes(j, "name", h.key);
        jsonw_bytes(j, "value", h.value);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    if (is_cut)
        jsonw_put_bool(j, "cut", true);
    jsonw_close(j, '}');
}
