#include "embed/cache_priv.h"

#include <string.h>

#include "base/mem.h"
#include "base/search.h"
#include "record/take.h"

/*
 * Batches by offset, found by halving. Of each it is remembered where every eighth record begins,
 * 1 % of its size. When there is no room the clock goes round: a batch that was used since
 * the hand passed it stays for another round.
 */
enum { STEP = 8, BATCHES_MAX = 1 << 20 };

struct batch {
    struct record_iter begin;
    struct buf bytes;
    size_t size; /* of all its memory */
    bool was_used;
    uint32_t steps[]; /* from the first record to every eighth */
};

struct place {
    int64_t offset;
    struct batch *batch;
};

void embed_cache_init(struct embed_cache *c, size_t size_max)
{
    *c = (struct embed_cache){.size_max = size_max};
    vec_init(&c->batches, sizeof(struct place), BATCHES_MAX);
}

static struct place *place_at(const struct embed_cache *c, size_t i)
{
    return vec_at(&c->batches, i);
}

static void drop(struct embed_cache *c, size_t i)
{
    struct batch *b = place_at(c, i)->batch;

    c->size -= b->size;
    buf_release(&b->bytes);
    mem_free(b);
    vec_remove(&c->batches, i);
}

void embed_cache_clear(struct embed_cache *c)
{
    while (c->batches.count > 0)
        drop(c, c->batches.count - 1);
}

void embed_cache_release(struct embed_cache *c)
{
    embed_cache_clear(c);
    vec_release(&c->batches);
}

/* The number of batches that begin at or before `offset`. */
static size_t count_up_to(const struct embed_cache *c, int64_t offset)
{
    const struct place *places = c->batches.at;
    struct search s = search_init((int64_t)c->batches.count);

    while (search_next(&s))
        search_tell(&s, places[s.at].offset <= offset);
    return (size_t)s.at;
}

bool embed_cache_find(struct embed_cache *c, int64_t offset, struct record_iter *it_out)
{
    size_t i = count_up_to(c, offset);
    struct batch *b;
    int32_t count;

    if (i == 0)
        return false;
    b = place_at(c, i - 1)->batch;
    if (offset - b->begin.base_offset >= b->begin.left)
        return false;
    count = (int32_t)(offset - b->begin.base_offset);
    b->was_used = true;
    *it_out = record_iter_jump(&b->begin, b->steps[count / STEP], count / STEP * STEP);
    record_iter_skip(it_out, count % STEP);
    return true;
}

/* Note where the records are, of which none is missing. False: they are damaged. */
static bool survey(const struct record_iter *begin, uint32_t *steps)
{
    struct record_plain plain[STEP];
    struct record_iter it = *begin;
    struct record_view view;

    while (it.left > 0) {
        int32_t i = begin->left - it.left;

        if (i % STEP == 0)
            steps[i / STEP] = (uint32_t)(it.at - begin->at);
        if (record_iter_take(&it, plain, (size_t)(STEP - i % STEP)) == 0 &&
            !record_iter_next(&it, &view))
            return false;
    }
    return !record_iter_next(&it, &view) && record_iter_done(&it) == E_OK;
}

/* Let batches go until there is room for `size` bytes more. */
static void make_room(struct embed_cache *c, size_t size)
{
    while (c->batches.count > 0 && c->size > c->size_max - size) {
        struct batch *b;

        c->hand = c->hand < c->batches.count ? c->hand : 0;
        b = place_at(c, c->hand)->batch;
        if (b->was_used) {
            b->was_used = false;
            c->hand++;
        } else {
            drop(c, c->hand);
        }
    }
}

/* A batch of its own, that does not own `bytes` yet; NULL: none is to be kept. */
static struct batch *batch_new(const struct record_iter *begin, const struct buf *bytes)
{
    bool has_all = begin->left == (int64_t)begin->last_offset_delta + 1 &&
                   begin->left <= begin->end - begin->at; /* a record has a byte at least */
    size_t size = sizeof(struct batch) + ((size_t)begin->left / STEP + 1) * sizeof(uint32_t);
    struct batch *b = has_all ? mem_alloc(size) : NULL;

    if (b == NULL)
        return NULL;
    *b = (struct batch){.begin = *begin, .size = size + bytes->capacity, .was_used = true};
    if (!survey(begin, b->steps)) {
        mem_free(b);
        return NULL;
    }
    return b;
}

void embed_cache_add(struct embed_cache *c, const struct record_iter *begin, struct buf *bytes)
{
    struct place place = {.offset = begin->base_offset};
    size_t i;

    if (bytes->capacity > c->size_max)
        return;
    place.batch = batch_new(begin, bytes);
    if (place.batch == NULL)
        return;
    if (place.batch->size <= c->size_max)
        make_room(c, place.batch->size);
    i = count_up_to(c, place.offset);
    if (place.batch->size > c->size_max || vec_push(&c->batches, &place) != E_OK) {
        mem_free(place.batch);
        return;
    }
    memmove(place_at(c, i) + 1, place_at(c, i), (c->batches.count - 1 - i) * sizeof(place));
    *place_at(c, i) = place;
    place.batch->bytes = *bytes;
    c->size += place.batch->size;
    buf_init(bytes, bytes->max);
}
