#include "storage/producer_refusals.h"

struct refused {
    struct producer_refusal first;
    int16_t behind_left; /* that may still be refused behind it */
    int64_t seen_ms;     /* when producer_refusals_age first saw it; INT64_MAX: not yet */
};

void producer_refusals_init(struct producer_refusals *rs)
{
    vec_init(&rs->at, sizeof(struct refused), PRODUCER_REFUSALS_MAX);
}

void producer_refusals_release(struct producer_refusals *rs)
{
    vec_release(&rs->at);
}

const struct producer_refusal *producer_refusals_at(const struct producer_refusals *rs, size_t i)
{
    const struct refused *r = vec_at(&rs->at, i);

    return &r->first;
}

static struct refused *find(const struct producer_refusals *rs, int64_t id)
{
    for (size_t i = 0; i < rs->at.count; i++) {
        struct refused *r = vec_at(&rs->at, i);

        if (r->first.id == id)
            return r;
    }
    return NULL;
}

static void drop(struct producer_refusals *rs, const struct refused *r)
{
    vec_remove(&rs->at, (size_t)(r - (const struct refused *)rs->at.at));
}

/* Does sequence `b` come after `a`? They wrap. */
static bool is_after(int32_t a, int32_t b)
{
    uint32_t distance = ((uint32_t)b - (uint32_t)a) & INT32_MAX;

    return distance > 0 && distance <= INT32_MAX / 2;
}

void producer_refusals_add(struct producer_refusals *rs, const struct producer_refusal *r)
{
    const struct refused fresh = {
        .first = *r, .behind_left = PRODUCER_REFUSALS_BEHIND, .seen_ms = INT64_MAX};
    struct refused *before = find(rs, r->id);
    enum err e;

    if (r->id < 0 || r->base_sequence < 0 || (before != NULL && r->epoch < before->first.epoch))
        return;
    if (before != NULL) {
        if (r->epoch > before->first.epoch ||
            !is_after(before->first.base_sequence, r->base_sequence))
            *before = fresh;
        else if (before->behind_left > 0)
            before->behind_left--;
        return;
    }
    if (rs->at.count == PRODUCER_REFUSALS_MAX)
        vec_remove(&rs->at, 0);
    e = vec_push(&rs->at, &fresh);
    (void)e; /* without memory there are other worries */
}

void producer_refusals_pass(struct producer_refusals *rs, int64_t id, int16_t epoch,
                            int32_t last_sequence)
{
    const struct refused *r = find(rs, id);

    if (r != NULL && (epoch > r->first.epoch || (epoch == r->first.epoch &&
                                                 !is_after(last_sequence, r->first.base_sequence))))
        drop(rs, r);
}

void producer_refusals_age(struct producer_refusals *rs, int64_t wall_ms)
{
    for (size_t i = rs->at.count; i-- > 0;) {
        struct refused *r = vec_at(&rs->at, i);

        if (wall_ms < r->seen_ms) /* also when the clock went back */
            r->seen_ms = wall_ms;
        else if (wall_ms - r->seen_ms >= PRODUCER_REFUSALS_KEEP_MS)
            vec_remove(&rs->at, i);
    }
}

bool producer_refusals_admit(const struct producer_refusals *rs, const struct producer_refusal *r)
{
    const struct refused *before = find(rs, r->id);

    return before == NULL || before->first.epoch != r->epoch ||
           before->first.base_sequence == r->base_sequence;
}

bool producer_refusals_is_behind(const struct producer_refusals *rs,
                                 const struct producer_refusal *r)
{
    const struct refused *before = find(rs, r->id);

    return before != NULL && before->first.epoch == r->epoch && before->behind_left > 0 &&
           is_after(before->first.base_sequence, r->base_sequence);
}
