#include <string.h>

#include "codec/codec.h"
#include "embed/reader_priv.h"
#include "record/message.h"
#include "record/take.h"

/* The records in a reader's buffer; reader_priv.h has the picture. */

/* Records that a walk gives, and room for more. */
struct gift {
    struct dlog_record *at;
    size_t count;
    size_t max;
};

bool embed_walk_cached(struct dlog_reader *r)
{
    if (!embed_cache_find(&r->cache, r->offset, &r->it))
        return false;
    r->is_sought = false;
    r->is_in_batch = true;
    r->batch_end = r->it.base_offset + r->it.last_offset_delta + 1;
    return true;
}

/* After a seek: keep the batch that was begun, when it is all that was read. */
static void keep_sought(struct dlog_reader *r, const struct batch_header *h)
{
    if (!r->is_sought)
        return;
    r->is_sought = false;
    if (r->pos < r->bytes.size || batch_is_control(h))
        return;
    embed_cache_add(&r->cache, &r->it, batch_codec(h) == CODEC_NONE ? &r->bytes : &r->unpack);
    r->pos = r->bytes.size;
    (void)embed_walk_cached(r); /* else it walks there */
}

/* Another batch than the one that was there may have a right checksum, too. */
static bool is_next(const struct dlog_reader *r, const struct batch_header *h)
{
    int64_t next = r->pos == 0 ? r->frame_offset : r->batch_end;

    if (batch_next_offset(h) > r->end_offset)
        return false;
    return r->has_gaps ? h->base_offset >= next : h->base_offset == next;
}

/* Start at the next whole batch of the buffer. E_NOT_FOUND: there is none. */
static enum err begin_batch(struct dlog_reader *r)
{
    struct batch_header h;
    struct slice rest;
    enum err e;

    if (r->pos == r->bytes.size)
        return E_NOT_FOUND;
    rest = slice_of(r->bytes.at + r->pos, r->bytes.size - r->pos);
    e = batch_peek(rest, &h);
    if (e == E_TRUNCATED && r->pos > 0)
        e = E_NOT_FOUND; /* the range ended inside of it */
    if (e != E_OK)
        return e;
    rest.size = batch_total_size(&h);
    buf_clear(&r->unpack);
    if (r->follow == NULL) /* a tail has done that */
        e = is_next(r, &h) ? batch_check_crc(rest) : E_CORRUPT;
    if (e == E_OK && batch_is_control(&h)) {
        r->it = (struct record_iter){0}; /* no records for anybody */
    } else if (e == E_OK) {
        e = record_iter_init(&r->it, rest, &r->unpack);
    }
    if (e != E_OK)
        return e;
    r->batch_end = batch_next_offset(&h);
    r->is_in_batch = true;
    r->pos += rest.size;
    keep_sought(r, &h);
    return E_OK;
}

/* Their place is filled in by point_to_headers(): they move while more come. */
static enum err collect_headers(struct dlog_reader *r, const struct record_view *view)
{
    struct record_headers it = record_headers_init(view);
    struct record_header h;
    enum err e = vec_reserve(&r->headers, (size_t)view->header_count);

    while (e == E_OK && record_headers_next(&it, &h)) {
        struct dlog_header header = {.key = (const char *)h.key.at,
                                     .key_size = h.key.size,
                                     .value = h.value.at,
                                     .value_size = h.value.size};

        e = vec_push(&r->headers, &header);
    }
    return e;
}

static void point_to_headers(const struct dlog_reader *r, const struct gift *gift)
{
    const struct dlog_header *next = r->headers.at;

    if (r->headers.count == 0)
        return;
    for (size_t i = 0; i < gift->count; i++) {
        if (gift->at[i].header_count > 0)
            gift->at[i].headers = next;
        next += gift->at[i].header_count;
    }
}

/* Records are taken out of a batch right into the caller's array. */
#define SAME_PLACE(member)                                                                        \
    _Static_assert(offsetof(struct record_plain, member) == offsetof(struct dlog_record, member), \
                   #member)
SAME_PLACE(offset);
SAME_PLACE(timestamp_ms);
SAME_PLACE(key);
SAME_PLACE(key_size);
SAME_PLACE(value);
SAME_PLACE(value_size);
SAME_PLACE(headers);
SAME_PLACE(header_count);
SAME_PLACE(flags);
_Static_assert(sizeof(struct record_plain) == sizeof(struct dlog_record), "size");

/* Plain records, as long as they follow each other and there is room. */
static void give_plain(struct dlog_reader *r, struct gift *gift)
{
    struct dlog_record *out = gift->at + gift->count;
    size_t skipped = 0;
    size_t count = record_iter_take(&r->it, (struct record_plain *)out, gift->max - gift->count);

    while (skipped < count && out[skipped].offset < r->offset)
        skipped++; /* the reader may begin in the middle of a batch */
    count -= skipped;
    if (skipped > 0)
        memmove(out, out + skipped, count * sizeof(*out));
    gift->count += count;
}

/* One record of any kind. */
static enum err give(struct dlog_reader *r, const struct record_view *view, struct gift *gift)
{
    enum err e = view->header_count > 0 ? collect_headers(r, view) : E_OK;

    if (e != E_OK)
        return e;
    gift->at[gift->count++] = (struct dlog_record){.offset = view->offset,
                                                   .timestamp_ms = view->timestamp_ms,
                                                   .key = view->key.at,
                                                   .key_size = view->key.size,
                                                   .value = view->value.at,
                                                   .value_size = view->value.size,
                                                   .header_count = (size_t)view->header_count};
    return E_OK;
}

/* Records of the batch. E_NOT_FOUND: it has no more. */
static enum err walk_batch(struct dlog_reader *r, struct gift *gift)
{
    struct record_view view;
    enum err e = E_OK;

    for (;;) {
        give_plain(r, gift);
        if (gift->count == gift->max)
            return E_OK;
        if (!record_iter_next(&r->it, &view))
            break;
        if (view.offset >= r->offset)
            e = give(r, &view, gift);
        if (e != E_OK)
            return e;
    }
    e = record_iter_done(&r->it);
    if (e != E_OK)
        return e;
    r->is_in_batch = false;
    if (gift->count == 0 && r->batch_end > r->offset)
        r->offset = r->batch_end;
    return E_NOT_FOUND;
}

static enum err walk_batches(struct dlog_reader *r, struct gift *gift)
{
    enum err e;

    do {
        e = r->is_in_batch ? walk_batch(r, gift) : E_NOT_FOUND;
        if (e != E_NOT_FOUND)
            return e;
        if (gift->count > 0 && r->unpack.size > 0)
            return E_OK; /* the next batch may need the memory that they are in */
        e = begin_batch(r);
    } while (e == E_OK);
    return e;
}

static enum err walk_messages(struct dlog_reader *r, struct gift *gift)
{
    while (gift->count < gift->max && r->pos < r->bytes.size) {
        struct slice rest = slice_of(r->bytes.at + r->pos, r->bytes.size - r->pos);
        struct record_view view = {.offset = r->frame_offset};
        struct message message;
        size_t size;
        enum err e = message_decode(rest, &message, &size);

        if (e == E_TRUNCATED && r->pos > 0)
            return E_NOT_FOUND; /* the range ended inside of it */
        if (e == E_OK && message.codec != CODEC_NONE && gift->count > 0)
            return E_OK; /* one at a time is in `unpack` */
        if (e == E_OK && view.offset >= r->offset)
            e = message_unpack(&message, &r->unpack, &view.value);
        if (e != E_OK)
            return e;
        r->pos += size;
        r->frame_offset++;
        if (view.offset < r->offset)
            continue;
        view.timestamp_ms = message.timestamp_ms;
        view.key = message.key;
        (void)give(r, &view, gift); /* it has no headers */
    }
    return E_NOT_FOUND;
}

enum err embed_walk(struct dlog_reader *r, struct dlog_record *records_out, size_t max,
                    size_t *count_out)
{
    struct gift gift = {.at = records_out, .max = max};
    enum err e;

    vec_clear(&r->headers);
    e = r->format == LOG_FORMAT_MESSAGE ? walk_messages(r, &gift) : walk_batches(r, &gift);
    if (e == E_NOMEM) /* a record may be missing: again from r->offset */
        return e;
    point_to_headers(r, &gift);
    *count_out = gift.count;
    return gift.count > 0 ? E_OK : e; /* an error comes again */
}
