#include "storage/log_steps.h"

#include <string.h>

#include "base/search.h"
#include "record/take.h"

enum {
    BATCHES_MAX = 1 << 16,
    SHARE = 4, /* of the room that one batch may take */
    TOGETHER = 32
};

struct step {
    uint32_t after_ms; /* since the first step of the batch */
    uint32_t number;   /* since its first offset */
};

struct steps_batch {
    int64_t from_ms;
    int64_t first_ms; /* the time of the first step */
    int64_t last_ms;  /* of the last */
    int64_t base_offset;
    uint32_t begin; /* where its steps are */
    uint32_t end;
};

void log_steps_init(struct log_steps *s, size_t count_max)
{
    *s = (struct log_steps){0};
    vec_init(&s->batches, sizeof(struct steps_batch), BATCHES_MAX);
    vec_init(&s->steps, sizeof(struct step), count_max);
}

void log_steps_clear(struct log_steps *s)
{
    vec_release(&s->batches);
    vec_release(&s->steps);
}

/* The first batch whose last step is at or after a time. */
static size_t find_batch(const struct log_steps *s, int64_t timestamp_ms)
{
    const struct steps_batch *batches = s->batches.at;
    struct search search = search_init((int64_t)s->batches.count);

    while (search_next(&search))
        search_tell(&search, batches[search.at].last_ms < timestamp_ms);
    return (size_t)search.at;
}

/* The first step at or after a time; there is one. */
static const struct step *find_step(const struct log_steps *s, const struct steps_batch *b,
                                    int64_t timestamp_ms)
{
    const struct step *steps = s->steps.at;
    uint32_t after_ms = timestamp_ms <= b->first_ms ? 0 : (uint32_t)(timestamp_ms - b->first_ms);
    struct search search = search_init(b->end - b->begin);

    while (search_next(&search))
        search_tell(&search, steps[b->begin + search.at].after_ms < after_ms);
    return &steps[b->begin + search.at];
}

bool log_steps_find(struct log_steps *s, struct frame_query *q)
{
    size_t i = find_batch(s, q->timestamp);
    const struct steps_batch *b;
    const struct step *step;

    if (i == s->batches.count)
        return false;
    b = vec_at(&s->batches, i);
    if (q->timestamp < b->from_ms || b->base_offset < q->from_offset)
        return false;
    s->was_used = true;
    step = find_step(s, b, q->timestamp);
    if (b->base_offset + step->number < q->limit_offset) {
        q->found_offset = b->base_offset + step->number;
        q->found_timestamp = b->first_ms + step->after_ms;
    }
    return true;
}

/* A record of a batch comes by: is it a step? */
static void note(struct step *steps, struct steps_batch *b, int64_t offset, int64_t timestamp_ms)
{
    bool is_first = b->end == b->begin;

    if (is_first ? timestamp_ms < b->from_ms : timestamp_ms <= b->last_ms)
        return;
    if (is_first)
        b->first_ms = timestamp_ms;
    b->last_ms = timestamp_ms;
    steps[b->end++] =
        (struct step){.after_ms = (uint32_t)((uint64_t)timestamp_ms - (uint64_t)b->first_ms),
                      .number = (uint32_t)(offset - b->base_offset)};
}

/* Put the steps of a batch behind the others, for which there is room. False: they do not fit. */
static bool collect(struct log_steps *s, struct record_iter *it, struct steps_batch *b)
{
    struct record_plain plain[TOGETHER];
    struct record_view view;
    size_t count;

    for (;;) {
        count = record_iter_take(it, plain, TOGETHER);
        for (size_t i = 0; i < count; i++)
            note(s->steps.at, b, plain[i].offset, plain[i].timestamp_ms);
        if (count > 0)
            continue;
        if (!record_iter_next(it, &view))
            break;
        note(s->steps.at, b, view.offset, view.timestamp_ms);
    }
    return record_iter_done(it) == E_OK && b->end > b->begin &&
           (uint64_t)b->last_ms - (uint64_t)b->first_ms <= UINT32_MAX;
}

/* Put a batch where its times belong. False: they contradict those of others. */
static bool insert(struct log_steps *s, const struct steps_batch *b)
{
    size_t i = find_batch(s, b->from_ms);
    struct steps_batch *at;

    if (i < s->batches.count) {
        at = vec_at(&s->batches, i);
        if (at->from_ms <= b->last_ms)
            return false;
    }
    if (vec_push(&s->batches, b) != E_OK)
        return false;
    at = vec_at(&s->batches, i);
    memmove(at + 1, at, (s->batches.count - 1 - i) * sizeof(*at));
    *at = *b;
    return true;
}

void log_steps_add(struct log_steps *s, struct slice batch, int64_t from_ms)
{
    struct record_iter it;
    struct buf unpack;

    buf_init(&unpack, UNPACK_BYTES_MAX);
    if (batch_check_crc(batch) == E_OK && record_iter_init(&it, batch, &unpack) == E_OK &&
        it.left <= it.end - it.at && (size_t)it.left <= s->steps.max / SHARE) {
        struct steps_batch b = {.from_ms = from_ms, .base_offset = it.base_offset};

        if ((size_t)it.left > s->steps.max - s->steps.count || s->batches.count == BATCHES_MAX)
            log_steps_clear(s);
        b.begin = b.end = (uint32_t)s->steps.count;
        if (vec_reserve(&s->steps, (size_t)it.left) == E_OK && collect(s, &it, &b) && insert(s, &b))
            s->steps.count = b.end;
    }
    buf_release(&unpack);
}
