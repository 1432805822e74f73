#include "storage/care/log_compact_priv.h"

#include "record/record.h"

/* The records of small batches become one batch. */
enum { SMALL_BATCH_BYTES = 2048 };

bool log_pack_is_mergeable(const struct batch_header *h)
{
    return batch_total_size(h) <= SMALL_BATCH_BYTES && !batch_has_producer(h) &&
           (h->attributes & ~BATCH_CODEC_MASK) == 0 && h->record_count - 1 == h->last_offset_delta;
}

static enum err add_record(struct log_compact *job, const struct record_view *view)
{
    struct record_headers it = record_headers_init(view);
    struct record_header header;
    enum err e = E_OK;

    vec_clear(&job->headers);
    while (e == E_OK && record_headers_next(&it, &header))
        e = vec_push(&job->headers, &header);
    if (e != E_OK)
        return e;
    e = batch_builder_add(&job->packed, &(struct record_draft){.timestamp_ms = view->timestamp_ms,
                                                               .key = view->key,
                                                               .value = view->value,
                                                               .headers = job->headers.at,
                                                               .header_count = view->header_count});
    return e == E_TOO_BIG || e == E_INVAL ? E_AGAIN : e; /* full, or the times are too far apart */
}

enum err log_pack_merge(struct log_compact *job, const struct batch_header *h)
{
    struct batch_builder *b = &job->packed;
    struct batch_builder before;
    struct record_view view;
    struct record_iter it;
    enum err e;

    if (b->record_count == 0) {
        b->options.base_offset = h->base_offset;
        b->options.leader_epoch = h->leader_epoch;
    }
    if (!log_pack_is_mergeable(h) || h->leader_epoch != b->options.leader_epoch ||
        h->base_offset != b->options.base_offset + b->record_count)
        return E_AGAIN;
    before = *b;
    e = record_iter_init(&it, buf_slice(&job->batch), &job->unpack);
    while (e == E_OK && record_iter_next(&it, &view))
        e = add_record(job, &view);
    if (e == E_OK)
        e = record_iter_done(&it);
    if (e != E_OK)
        batch_builder_rewind(b, &before);
    return e;
}
