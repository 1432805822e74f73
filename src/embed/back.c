#include <string.h>

#include "embed/reader_priv.h"

/*
 * Backwards. Frames can only be walked forward, so a window of offsets below the reader is read
 * forward and copied, and then given from its end. The window grows until it holds about
 * buffer_bytes, and also to get across gaps. It shrinks to leave damage out.
 */
enum { SPAN_FIRST = 16, OVERFLOW_SHARE = 4 };

static const int64_t SPAN_MAX = INT64_MAX / 4;

static void clear(struct embed_back *b, int64_t from)
{
    vec_clear(&b->records);
    arena_clear(&b->bytes);
    b->size = 0;
    b->at = 0;
    b->from = b->end = from;
}

/* Null stays null, and empty stays empty. */
static const void *copy(struct embed_back *b, const void *at, size_t size, enum err *e)
{
    void *to;

    if (at == NULL || size == 0)
        return at == NULL ? NULL : "";
    to = arena_alloc(&b->bytes, size);
    if (to == NULL) {
        *e = E_NOMEM;
        return NULL;
    }
    b->size += size;
    return memcpy(to, at, size);
}

static enum err keep(struct embed_back *b, const struct dlog_record *record)
{
    struct dlog_record kept = *record;
    struct dlog_header *headers = NULL;
    enum err e = E_OK;

    kept.key = copy(b, record->key, record->key_size, &e);
    kept.value = copy(b, record->value, record->value_size, &e);
    if (record->header_count > 0) {
        headers = arena_alloc_array(&b->bytes, record->header_count, sizeof(*headers));
        if (headers == NULL)
            return E_NOMEM;
    }
    for (size_t i = 0; i < record->header_count; i++) {
        headers[i] = record->headers[i];
        headers[i].key = copy(b, headers[i].key, headers[i].key_size, &e);
        headers[i].value = copy(b, headers[i].value, headers[i].value_size, &e);
    }
    kept.headers = headers;
    b->size += sizeof(kept) + record->header_count * sizeof(*headers);
    return e == E_OK ? vec_push(&b->records, &kept) : e;
}

/* Read [from, end); of too many records only the last ones are kept. Moves the reader. */
static enum err fill(struct dlog_reader *r, int64_t from, int64_t end)
{
    struct embed_back *b = &r->back;
    enum err e = embed_reader_move(r, from);

    clear(b, from);
    r->is_sought &= end - from <= SPAN_FIRST; /* else read much at once, and cache none of it */
    while (e == E_OK && r->offset < end) {
        size_t count = 0;

        e = embed_reader_walk(r, 0, r->ready, READY_MAX, &count);
        for (size_t i = 0; e == E_OK && i < count && r->ready[i].offset < end; i++) {
            if (b->size / OVERFLOW_SHARE > r->buffer_bytes)
                clear(b, r->ready[i].offset);
            e = keep(b, &r->ready[i]);
        }
        if (e == E_OK)
            r->offset = r->ready[count - 1].offset + 1;
    }
    if (e == E_TIMEOUT || (embed_is_wrong(e) && r->offset >= end))
        e = E_OK;
    if (e != E_OK)
        clear(b, from);
    else
        b->end = end;
    b->at = b->records.count;
    return e;
}

/* Make the window one that ends at *before, which is lowered to the end of the log. */
static enum err refill(struct dlog_reader *r, int64_t *before)
{
    struct embed_back *b = &r->back;
    int64_t tried_start = -1;

    for (;;) {
        struct embed_bounds bounds;
        int64_t from;
        enum err e = embed_reader_bounds(r, &bounds);

        if (e != E_OK)
            return e;
        if (*before > bounds.end_offset)
            *before = bounds.end_offset;
        if (*before <= bounds.start_offset)
            return E_TIMEOUT;
        if (b->span == 0)
            b->span = SPAN_FIRST;
        from = *before - bounds.start_offset > b->span ? *before - b->span : bounds.start_offset;
        e = fill(r, from, *before);
        if (embed_is_wrong(e) && *before - from > 1) {
            b->span = (*before - from) / 2;
        } else if (e == E_OUT_OF_RANGE && bounds.start_offset != tried_start) {
            tried_start = bounds.start_offset; /* retention came between */
        } else {
            if (e == E_OK && b->from > from)
                b->span = (b->span + 1) / 2;
            else if (e == E_OK && b->size < r->buffer_bytes && b->span < SPAN_MAX)
                b->span *= 2;
            return e;
        }
    }
}

/* The last record of the window below `before`; NULL: it has none. */
static const struct dlog_record *pick(struct embed_back *b, int64_t before)
{
    const struct dlog_record *records = b->records.at;

    while (b->at < b->records.count && records[b->at].offset < before)
        b->at++;
    while (b->at > 0 && records[b->at - 1].offset >= before)
        b->at--;
    return b->at == 0 ? NULL : &records[b->at - 1];
}

/* The last record below `before`. The reader is left anywhere. E_TIMEOUT: there is none. */
static enum err find(struct dlog_reader *r, int64_t before, const struct dlog_record **record_out)
{
    struct embed_back *b = &r->back;

    for (;;) {
        enum err e = b->from < before && before <= b->end ? E_OK : refill(r, &before);

        if (e != E_OK)
            return e;
        *record_out = pick(b, before);
        if (*record_out != NULL)
            return E_OK;
        before = b->from;
    }
}

int dlog_reader_previous(struct dlog_reader *reader, struct dlog_record *record_out)
{
    const struct dlog_record *record;
    int64_t offset;
    enum err e;
    int err = record_out == NULL ? DLOG_E_INVAL : embed_reader_check(reader);

    if (err != DLOG_OK)
        return err;
    offset = reader->offset;
    e = find(reader, offset, &record);
    embed_reader_forget(reader);
    reader->offset = e == E_OK ? record->offset : offset;
    if (e == E_OK)
        *record_out = *record;
    return embed_err(e);
}

int dlog_reader_seek_last(struct dlog_reader *reader, int64_t count)
{
    const struct dlog_record *record;
    struct embed_bounds bounds;
    int64_t offset, to;
    enum err e;
    int err = count < 0 ? DLOG_E_INVAL : embed_reader_check(reader);

    if (err == DLOG_OK)
        err = embed_err(embed_reader_bounds(reader, &bounds));
    if (err != DLOG_OK)
        return err;
    if (count >= bounds.end_offset - bounds.start_offset)
        return dlog_reader_seek(reader, DLOG_FROM_START);
    offset = reader->offset;
    to = bounds.end_offset;
    clear(&reader->back, 0);
    for (e = E_OK; count > 0 && (e = find(reader, to, &record)) == E_OK; count--)
        to = record->offset;
    embed_reader_forget(reader);
    reader->offset = offset;
    if (e != E_OK && e != E_TIMEOUT)
        return embed_err(e);
    return dlog_reader_seek(reader, e == E_OK ? to : DLOG_FROM_START);
}
