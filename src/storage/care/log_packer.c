#include "storage/care/log_packer.h"

#include "record/record.h"

enum { SMALL_BATCH_BYTES = 2048 };

void log_packer_init(struct log_packer *p, const struct log_pack *pack)
{
    struct batch_options options = batch_options_init(0);

    p->keeps_codec = pack->codec < 0;
    if (!p->keeps_codec) {
        options.codec = (enum codec_id)pack->codec;
        options.level = pack->level;
    }
    options.size_max = pack->batch_bytes;
    batch_builder_init(&p->builder, &options);
    vec_init(&p->headers, sizeof(struct record_header), INT32_MAX);
    buf_init(&p->unpack, UNPACK_BYTES_MAX);
}

void log_packer_release(struct log_packer *p)
{
    if (p == NULL)
        return;
    batch_builder_release(&p->builder);
    vec_release(&p->headers);
    buf_release(&p->unpack);
}

bool log_packer_can_merge(const struct batch_header *h)
{
    return batch_total_size(h) <= SMALL_BATCH_BYTES && !batch_has_producer(h) &&
           (h->attributes & ~BATCH_CODEC_MASK) == 0 && h->record_count - 1 == h->last_offset_delta;
}

static enum err add_record(struct log_packer *p, const struct record_view *view)
{
    struct record_headers it = record_headers_init(view);
    struct record_header header;
    enum err e = E_OK;

    vec_clear(&p->headers);
    while (e == E_OK && record_headers_next(&it, &header))
        e = vec_push(&p->headers, &header);
    if (e != E_OK)
        return e;
    e = batch_builder_add(&p->builder, &(struct record_draft){.timestamp_ms = view->timestamp_ms,
                                                              .key = view->key,
                                                              .value = view->value,
                                                              .headers = p->headers.at,
                                                              .header_count = view->header_count});
    return e == E_TOO_BIG || e == E_INVAL ? E_AGAIN : e; /* full, or the times are too far apart */
}

/* All its records or none. E_AGAIN: they do not continue what is there, or do not fit. */
static enum err merge(struct log_packer *p, const struct batch_header *h, struct slice batch)
{
    struct batch_builder *b = &p->builder;
    struct batch_builder before;
    struct record_view view;
    struct record_iter it;
    enum err e;

    if (b->record_count == 0) {
        b->options.base_offset = h->base_offset;
        b->options.leader_epoch = h->leader_epoch;
        if (p->keeps_codec)
            b->options.codec = (enum codec_id)batch_codec(h);
    }
    if (!log_packer_can_merge(h) || h->leader_epoch != b->options.leader_epoch ||
        h->base_offset != b->options.base_offset + b->record_count)
        return E_AGAIN;
    before = *b;
    buf_clear(&p->unpack);
    e = record_iter_init(&it, batch, &p->unpack);
    while (e == E_OK && record_iter_next(&it, &view))
        e = add_record(p, &view);
    if (e == E_OK)
        e = record_iter_done(&it);
    if (e != E_OK)
        batch_builder_rewind(b, &before);
    return e;
}

/* The batch joins those before it, or begins the next large one, or stays as it is. */
enum err log_packer_add(struct log_packer *p, const struct batch_header *h, struct slice batch,
                        struct buf *out)
{
    enum err e = merge(p, h, batch);

    if (e != E_AGAIN)
        return e;
    e = log_packer_flush(p, out);
    if (e == E_OK)
        e = merge(p, h, batch);
    return e == E_AGAIN ? buf_append(out, batch.at, batch.size) : e;
}

enum err log_packer_flush(struct log_packer *p, struct buf *out)
{
    return p->builder.record_count == 0 ? E_OK : batch_builder_finish(&p->builder, out);
}
