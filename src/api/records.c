#include "api/records_priv.h"

#include <string.h>

#include "api/api_priv.h"
#include "base/utf8.h"
#include "proto/walk.h"
#include "record/batch.h"
#include "record/control.h"
#include "record/record.h"
#include "wire/aborted.h"
#include "wire/fetch.h"

enum { VARINT_SIZE_MAX = 10, TAG_SIZE = 1 };

static size_t number_size(uint64_t value)
{
    return (size_t)(63 - __builtin_clzll(value | 1)) / 7 + 1;
}

static uint8_t *number_put(uint8_t *at, uint64_t value)
{
    while (value >= 0x80) {
        *at++ = (uint8_t)(value | 0x80);
        value >>= 7;
    }
    *at++ = (uint8_t)value;
    return at;
}

static uint8_t *tag_put(uint8_t *at, uint32_t number, enum proto_wire wire)
{
    *at++ = (uint8_t)(number << 3 | wire); /* all numbers here are below 16 */
    return at;
}

/* Of an optional field: null is absent, empty is there. */
static size_t bytes_size(struct slice s)
{
    return s.at == NULL ? 0 : TAG_SIZE + number_size(s.size) + s.size;
}

static uint8_t *bytes_put(uint8_t *at, uint32_t number, struct slice s)
{
    if (s.at == NULL)
        return at;
    at = number_put(tag_put(at, number, PROTO_LENGTH), s.size);
    memcpy(at, s.at, s.size);
    return at + s.size;
}

static size_t headers_size(const struct record_view *view, bool *is_text_out)
{
    struct record_headers it = record_headers_init(view);
    struct record_header header;
    size_t size = 0;

    while (record_headers_next(&it, &header)) {
        size_t one = bytes_size(header.key) + bytes_size(header.value);

        size += TAG_SIZE + number_size(one) + one;
        *is_text_out = *is_text_out && slice_is_utf8(header.key);
    }
    return size;
}

static uint8_t *headers_put(uint8_t *at, const struct record_view *view)
{
    struct record_headers it = record_headers_init(view);
    struct record_header header;

    while (record_headers_next(&it, &header)) {
        at = number_put(tag_put(at, RECORD_HEADERS, PROTO_LENGTH),
                        bytes_size(header.key) + bytes_size(header.value));
        at = bytes_put(at, HEADER_KEY, header.key);
        at = bytes_put(at, HEADER_VALUE, header.value);
    }
    return at;
}

/* A header whose name is no text: the codec repairs it. Rare, so slowly. */
static enum err record_repair(const struct record_view *view, uint32_t number, struct buf *out)
{
    struct record_headers it = record_headers_init(view);
    struct record_header header;
    struct proto_record record = {
        .key = view->key,
        .value = view->value,
        .timestamp_ms = view->timestamp_ms,
        .has_timestamp_ms = true,
        .offset = view->offset,
    };
    struct arena arena;
    struct buf bytes;
    uint8_t head[TAG_SIZE + VARINT_SIZE_MAX];
    enum err e = E_OK;

    arena_init(&arena, (size_t)view->header_count * sizeof(*record.headers) + (64 << 10));
    buf_init(&bytes, out->max);
    record.headers = arena_alloc_array(&arena, (size_t)view->header_count, sizeof(*record.headers));
    if (record.headers == NULL)
        e = E_NOMEM;
    while (e == E_OK && record_headers_next(&it, &header))
        record.headers[record.headers_count++] =
            (struct proto_header){.key = header.key, .value = header.value};
    if (e == E_OK)
        e = proto_record_encode(&record, &bytes);
    if (e == E_OK)
        e = buf_append(
            out, head,
            (size_t)(number_put(tag_put(head, number, PROTO_LENGTH), bytes.size) - head));
    if (e == E_OK)
        e = buf_append(out, bytes.at, bytes.size);
    buf_release(&bytes);
    arena_release(&arena);
    return e;
}

static enum err record_write(const struct record_view *view, uint32_t number, struct buf *out)
{
    uint64_t timestamp = (uint64_t)view->timestamp_ms;
    bool is_text = true;
    size_t size = bytes_size(view->key) + bytes_size(view->value);
    uint8_t *at;
    enum err e;

    if (view->header_count > 0)
        size += headers_size(view, &is_text);
    if (!is_text)
        return record_repair(view, number, out);
    size += TAG_SIZE + number_size(timestamp);
    if (view->offset != 0)
        size += TAG_SIZE + number_size((uint64_t)view->offset);
    e = buf_reserve(out, TAG_SIZE + VARINT_SIZE_MAX + size);
    if (e != E_OK)
        return e;
    at = number_put(tag_put(out->at + out->size, number, PROTO_LENGTH), size);
    at = bytes_put(at, RECORD_KEY, view->key);
    at = bytes_put(at, RECORD_VALUE, view->value);
    if (view->header_count > 0)
        at = headers_put(at, view);
    at = number_put(tag_put(at, RECORD_TIMESTAMP, PROTO_VARINT), timestamp);
    if (view->offset != 0)
        at = number_put(tag_put(at, RECORD_OFFSET, PROTO_VARINT), (uint64_t)view->offset);
    out->size = (size_t)(at - out->at);
    return E_OK;
}

/* ---- which records ---- */

void api_records_init(struct api_records *r, struct wire_fetch_response_partition_data *in,
                      int64_t from, size_t size_max)
{
    *r = (struct api_records){
        .in = in,
        .from = from,
        .size_max = size_max,
        .left = slice_of(in->records.at, in->records.size > 0 ? (size_t)in->records.size : 0),
        .next_offset = from,
    };
}

static bool is_aborted(const struct api_records *r, const struct batch_header *h)
{
    return batch_is_transactional(h) &&
           wire_is_aborted(r->in, h->producer_id, batch_last_offset(h));
}

/* E_AGAIN: enough was written, and there is more in this batch. */
static enum err batch_write(struct api_records *r, struct api_shard *shard, uint32_t number,
                            struct buf *out)
{
    size_t start = out->size;
    struct record_iter it;
    struct record_view view;
    enum err e = record_iter_init(&it, r->left, &shard->unpack);

    while (e == E_OK && record_iter_next(&it, &view)) {
        if (view.offset < r->from)
            continue;
        if (r->count > 0 && r->written + (out->size - start) >= r->size_max) {
            e = E_AGAIN;
            break;
        }
        e = record_write(&view, number, out);
        if (e != E_OK)
            break;
        r->count++;
        r->from = view.offset + 1;
        r->next_offset = r->from;
    }
    r->written += out->size - start;
    if (e == E_OK)
        e = record_iter_done(&it);
    buf_clear(&shard->unpack);
    buf_shrink(&shard->unpack, API_BYTES_KEPT);
    return e;
}

enum err api_records_write(struct api_records *r, struct api_shard *shard, uint32_t number,
                           struct buf *out)
{
    struct batch_header h;
    enum err e = E_OK;

    r->count = 0;
    r->written = 0;
    while (e == E_OK && r->left.size > 0) {
        e = batch_peek(r->left, &h);
        if (e != E_OK)
            break;
        if ((h.attributes & BATCH_CONTROL) != 0)
            wire_aborted_end(r->in, h.producer_id, h.base_offset);
        else if (batch_last_offset(&h) >= r->from && !is_aborted(r, &h))
            e = batch_write(r, shard, number, out);
        if (e != E_OK)
            break;
        if (batch_next_offset(&h) > r->next_offset)
            r->next_offset = batch_next_offset(&h);
        r->left = slice_of(r->left.at + batch_total_size(&h), r->left.size - batch_total_size(&h));
    }
    if (e == E_TRUNCATED) /* the rest of a batch: it comes whole with the next fetch */
        r->left.size = 0;
    return e == E_AGAIN || e == E_TRUNCATED ? E_OK : e;
}
