#include "api/batches_priv.h"

#include "api/records_priv.h"
#include "base/hash.h"
#include "base/sort.h"
#include "os/os.h"
#include "proto/walk.h"
#include "record/batch.h"
#include "record/put.h"

enum { HEADERS_INLINE = 16, RECORDS = 3 /* field number */ };

/* What is at work. */
struct making {
    struct api_shard *shard;
    struct batch_builder *builder;
    struct arena *arena;
    const struct proto_produce_request *in;
    int64_t now_ms;
};

/* ---- records in ---- */

static bool header_read(struct slice bytes, struct record_header *out)
{
    struct proto_walk w = proto_walk_init(bytes);
    struct proto_item item;

    *out = (struct record_header){.key = slice_of("", 0)};
    while (proto_next(&w, &item)) {
        if (item.tag == PROTO_TAG(HEADER_KEY, PROTO_LENGTH))
            out->key = item.bytes;
        else if (item.tag == PROTO_TAG(HEADER_VALUE, PROTO_LENGTH))
            out->value = item.bytes;
    }
    return w.err == E_OK;
}

/* A record with `count` headers: `fields` begins with the first, and was walked before. */
static enum err record_add_headed(const struct making *m, struct record_draft draft,
                                  struct slice fields, int32_t count)
{
    struct proto_walk w = proto_walk_init(fields);
    struct record_header few[HEADERS_INLINE];
    struct record_header *headers = few;
    struct proto_item item;

    if (count > HEADERS_INLINE)
        headers = arena_alloc_array(m->arena, (size_t)count, sizeof(*headers));
    if (headers == NULL)
        return E_NOMEM;
    draft.headers = headers;
    while (draft.header_count < count && proto_next(&w, &item)) {
        if (item.tag == PROTO_TAG(RECORD_HEADERS, PROTO_LENGTH) &&
            !header_read(item.bytes, &headers[draft.header_count++]))
            return E_CORRUPT;
    }
    return batch_builder_add(m->builder, &draft);
}

static enum err record_add(const struct making *m, struct slice bytes)
{
    struct record_draft draft = {.timestamp_ms = m->now_ms};
    struct proto_walk w = proto_walk_init(bytes);
    const uint8_t *first = NULL; /* header */
    const uint8_t *from = w.at;
    struct proto_item item;
    int32_t header_count = 0;

    for (; proto_next(&w, &item); from = w.at) {
        switch (item.tag) {
        case PROTO_TAG(RECORD_KEY, PROTO_LENGTH):
            draft.key = item.bytes;
            break;
        case PROTO_TAG(RECORD_VALUE, PROTO_LENGTH):
            draft.value = item.bytes;
            break;
        case PROTO_TAG(RECORD_HEADERS, PROTO_LENGTH):
            if (header_count++ == 0)
                first = from;
            break;
        case PROTO_TAG(RECORD_TIMESTAMP, PROTO_VARINT):
            draft.timestamp_ms = (int64_t)item.value;
            break;
        default: /* of a later version */
            break;
        }
    }
    if (w.err != E_OK)
        return E_CORRUPT;
    if (header_count > 0)
        return record_add_headed(m, draft, slice_of(first, (size_t)(w.end - first)), header_count);
    return batch_builder_put(m->builder, draft);
}

enum err api_batches_add(struct batch_builder *builder, struct arena *arena,
                         const struct proto_produce_request *in, int64_t now_ms)
{
    const struct making m = {.builder = builder, .arena = arena, .in = in, .now_ms = now_ms};
    const struct batch_builder then = *builder;
    struct proto_walk w = proto_walk_init(in->records);
    struct proto_item item;
    enum err e = E_OK;

    while (e == E_OK && proto_next(&w, &item)) {
        if (item.number == RECORDS)
            e = record_add(&m, item.bytes);
    }
    if (e == E_OK && w.err != E_OK)
        e = E_CORRUPT;
    if (e != E_OK)
        batch_builder_rewind(builder, &then);
    return e;
}

/* ---- partitions ---- */

static struct slice key_of(struct slice record)
{
    struct proto_walk w = proto_walk_init(record);
    struct proto_item item;

    while (proto_next(&w, &item)) {
        if (item.tag == PROTO_TAG(RECORD_KEY, PROTO_LENGTH))
            return item.bytes;
    }
    return slice_of(NULL, 0);
}

static int32_t partition_of(const struct api_shard *shard, struct slice key, int32_t count)
{
    if (key.at != NULL)
        return (hash_murmur2(key) & INT32_MAX) % count;
    return (int32_t)(shard->next_partition % (uint32_t)count);
}

int32_t api_batches_partition(const struct api_shard *shard, const struct proto_produce_request *in,
                              int32_t partition_count)
{
    struct proto_walk w = proto_walk_init(in->records);
    struct proto_item item;
    int32_t found = -1;

    if (in->has_partition || partition_count == 1)
        return in->has_partition ? in->partition : 0;
    while (proto_next(&w, &item)) {
        int32_t partition;

        if (item.number != RECORDS)
            continue;
        partition = partition_of(shard, key_of(item.bytes), partition_count);
        if (found >= 0 && partition != found)
            return -1;
        found = partition;
    }
    return w.err == E_OK ? found : -1;
}

/* A record and where it goes. */
struct placed {
    struct slice bytes;
    int32_t partition;
    int32_t number; /* keeps the order */
};

static int placed_compare(const void *a, const void *b)
{
    const struct placed *x = a;
    const struct placed *y = b;

    if (x->partition != y->partition)
        return x->partition < y->partition ? -1 : 1;
    return x->number < y->number ? -1 : 1;
}

/* All records, in groups by partition. */
static enum err records_place(const struct making *m, int32_t partition_count,
                              struct placed **placed_out, int32_t *count_out)
{
    struct proto_walk w = proto_walk_init(m->in->records);
    struct placed *placed;
    struct proto_item item;
    int32_t count = 0;
    int32_t n = 0;
    bool is_mixed = false;

    while (proto_next(&w, &item))
        count += item.number == RECORDS;
    if (w.err != E_OK)
        return E_CORRUPT;
    placed = arena_alloc_array(m->arena, (size_t)count, sizeof(*placed));
    if (placed == NULL)
        return E_NOMEM;
    w = proto_walk_init(m->in->records);
    while (proto_next(&w, &item)) {
        if (item.number != RECORDS)
            continue;
        placed[n] = (struct placed){
            .bytes = item.bytes,
            .partition = partition_of(m->shard, key_of(item.bytes), partition_count),
            .number = n,
        };
        is_mixed = is_mixed || placed[n].partition != placed[0].partition;
        n++;
    }
    m->shard->next_partition++;
    if (is_mixed)
        sort_array(placed, (size_t)n, sizeof(*placed), placed_compare);
    *placed_out = placed;
    *count_out = n;
    return E_OK;
}

/* ---- batches ---- */

struct batch_options api_batches_options(const struct proto_produce_request *in)
{
    struct batch_options options = batch_options_init(0);

    options.codec = (enum codec_id)in->compression;
    options.size_max = API_BATCH_BYTES_MAX;
    if (in->producer != NULL) {
        options.producer_id = in->producer->id;
        options.producer_epoch = (int16_t)in->producer->epoch;
        options.base_sequence = in->producer->sequence;
        options.transactional = in->producer->transactional_id.size > 0;
    }
    return options;
}

static void batch_begin(const struct making *m)
{
    batch_builder_clear(m->builder);
    m->builder->options = api_batches_options(m->in);
}

/* Its bytes may still move: until all are made their address is not known. */
static enum err batch_end(const struct making *m, int32_t partition, struct api_batch *batch)
{
    size_t start = m->shard->batches.size;
    int32_t count = m->builder->record_count;
    enum err e = batch_builder_finish(m->builder, &m->shard->batches);

    *batch = (struct api_batch){
        .partition = partition,
        .record_count = count,
        .bytes.size = m->shard->batches.size - start,
    };
    return e;
}

/* Nothing has to be put in order. */
static enum err make_one(const struct making *m, int32_t partition, struct api_batches *out)
{
    struct api_batch *batch = arena_alloc(m->arena, sizeof(*batch));
    enum err e = E_NOMEM;

    batch_begin(m);
    if (batch != NULL)
        e = api_batches_add(m->builder, m->arena, m->in, m->now_ms);
    if (e == E_OK)
        e = batch_end(m, partition, batch);
    out->items = batch;
    out->count = 1;
    return e;
}

static enum err make_many(const struct making *m, struct api_batches *out)
{
    struct placed *placed = NULL;
    struct api_batch *batches;
    int32_t record_count;
    int32_t count = 0;
    enum err e = records_place(m, out->partition_count, &placed, &record_count);

    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < record_count; i++)
        count += i == 0 || placed[i].partition != placed[i - 1].partition;
    batches = arena_alloc_array(m->arena, (size_t)count, sizeof(*batches));
    if (batches == NULL)
        return E_NOMEM;
    out->items = batches;
    out->count = count;
    for (int32_t i = 0; e == E_OK && i < record_count; i++) {
        if (i == 0 || placed[i].partition != placed[i - 1].partition)
            batch_begin(m);
        e = record_add(m, placed[i].bytes);
        if (e == E_OK && (i + 1 == record_count || placed[i + 1].partition != placed[i].partition))
            e = batch_end(m, placed[i].partition, batches++);
    }
    return e;
}

enum err api_batches_make(struct api_shard *shard, struct arena *arena,
                          const struct proto_produce_request *in, struct api_batches *batches)
{
    const struct making m = {shard, &shard->builder, arena, in,
                             os_stamp_ms(loop_os(shard->loop), loop_wall_ms(shard->loop))};
    size_t pos = 0;
    enum err e;

    buf_clear(&shard->batches);
    if (in->has_partition || batches->partition_count == 1)
        e = make_one(&m, in->has_partition ? in->partition : 0, batches);
    else
        e = make_many(&m, batches);
    for (int32_t i = 0; e == E_OK && i < batches->count; i++) {
        batches->items[i].bytes.at = shard->batches.at + pos;
        pos += batches->items[i].bytes.size;
    }
    return e;
}

void api_batches_end(struct api_shard *shard)
{
    buf_clear(&shard->batches);
    buf_shrink(&shard->batches, API_BYTES_KEPT);
    batch_builder_clear(&shard->builder);
    buf_shrink(&shard->builder.bytes, API_BYTES_KEPT);
}
