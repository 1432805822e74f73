#include "group/assignor_priv.h"

#include <assert.h>

#include "base/heap.h"
#include "base/list.h"
#include "base/search.h"
#include "base/sort.h"

/* ---- range ---- */

struct ranked {
    const struct assignor_member *member;
    int32_t index;
};

static int compare_ranked(const void *a, const void *b)
{
    const struct assignor_member *x = ((const struct ranked *)a)->member;
    const struct assignor_member *y = ((const struct ranked *)b)->member;

    if ((x->instance_id.at == NULL) != (y->instance_id.at == NULL))
        return x->instance_id.at == NULL ? 1 : -1;
    return x->instance_id.at == NULL ? slice_compare(x->id, y->id)
                                     : slice_compare(x->instance_id, y->instance_id);
}

static bool class_has(const struct assignor_class *c, int32_t topic)
{
    struct search s = search_init(c->topic_count);

    while (search_next(&s))
        search_tell(&s, c->topics[s.at] < topic);
    return s.at < c->topic_count && c->topics[s.at] == topic;
}

static const struct assignor_class *class_of(const struct assignor *a, int32_t member)
{
    return &a->classes[a->members[member].class_index];
}

static void cut_topic(struct assignor *a, const struct ranked *ranked, int32_t topic)
{
    const struct assignor_topic *t = &a->topics[topic];
    int32_t subscribers = 0;
    int32_t next = t->first;
    int32_t extra;

    for (int32_t i = 0; i < a->member_count; i++)
        subscribers += class_has(class_of(a, ranked[i].index), topic);
    if (subscribers == 0)
        return;
    extra = t->partition_count % subscribers;
    for (int32_t i = 0; i < a->member_count; i++) {
        int32_t quota = t->partition_count / subscribers;

        if (!class_has(class_of(a, ranked[i].index), topic))
            continue;
        if (extra > 0) {
            quota++;
            extra--;
        }
        for (; quota > 0; quota--)
            a->owners[next++] = ranked[i].index;
    }
}

enum err assignor_range(struct assignor *a)
{
    struct ranked *ranked =
        arena_alloc_array(a->arena, (size_t)a->member_count + 1, sizeof(*ranked));

    if (ranked == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < a->member_count; i++)
        ranked[i] = (struct ranked){&a->members[i], i};
    sort_array(ranked, (size_t)a->member_count, sizeof(*ranked), compare_ranked);
    for (int32_t t = 0; t < a->topic_count; t++)
        cut_topic(a, ranked, t);
    return E_OK;
}

/* ---- uniform, when all have the same subscription ---- */

/* The most that each may have: the remainder goes to those who have more than the others now. */
static int32_t *quotas_of(const struct assignor *a)
{
    int32_t *quotas = arena_alloc_array(a->arena, (size_t)a->member_count, sizeof(*quotas));
    int32_t *counts = arena_alloc_array(a->arena, (size_t)a->member_count, sizeof(*counts));
    int32_t least = a->partition_count / a->member_count;
    int32_t extra = a->partition_count % a->member_count;

    if (quotas == NULL || counts == NULL)
        return NULL;
    for (int32_t p = 0; p < a->partition_count; p++) {
        if (a->owners[p] != ASSIGNOR_NOBODY)
            counts[a->owners[p]]++;
    }
    for (int32_t i = 0; i < a->member_count; i++) {
        quotas[i] = least + (counts[i] > least && extra > 0);
        extra -= quotas[i] - least;
    }
    for (int32_t i = 0; i < a->member_count && extra > 0; i++) {
        extra -= quotas[i] == least;
        quotas[i] = least + 1;
    }
    return quotas;
}

static enum err assign_equals(struct assignor *a)
{
    int32_t *quotas = quotas_of(a);
    int32_t to = 0;

    if (quotas == NULL)
        return E_NOMEM;
    for (int32_t p = 0; p < a->partition_count; p++) {
        int32_t owner = a->owners[p];

        if (owner != ASSIGNOR_NOBODY && quotas[owner]-- <= 0) {
            quotas[owner] = 0;
            a->owners[p] = ASSIGNOR_NOBODY;
        }
    }
    for (int32_t p = 0; p < a->partition_count; p++) {
        if (a->owners[p] != ASSIGNOR_NOBODY)
            continue;
        while (quotas[to] == 0)
            to++;
        quotas[to]--;
        a->owners[p] = to;
    }
    return E_OK;
}

/* ---- uniform, when subscriptions differ ---- */

enum { ROUNDS_MAX = 16 }; /* each about halves what is out of balance */

struct bearer { /* of partitions of the topic at hand */
    struct heap_node lightest;
    struct heap_node heaviest; /* in it while it has partitions of the topic */
    struct list_node held;
    int32_t load; /* over all topics */
    int32_t index;
};

struct balance {
    struct assignor *a;
    struct bearer *bearers;  /* of all members */
    struct list_node *parts; /* of all partitions; in `held` of their owners */
    struct heap by_lightest;
    struct heap by_heaviest;
};

static void weigh(struct balance *b, struct bearer *bearer, int32_t change)
{
    bearer->load += change;
    heap_remove(&b->by_lightest, &bearer->lightest);
    heap_remove(&b->by_heaviest, &bearer->heaviest);
    heap_insert(&b->by_lightest, &bearer->lightest, bearer->load);
    if (!list_is_empty(&bearer->held))
        heap_insert(&b->by_heaviest, &bearer->heaviest, -(int64_t)bearer->load);
}

static void give(struct balance *b, struct list_node *part, struct bearer *to)
{
    assert(part != NULL); /* who is among the heaviest has one of the topic */
    b->a->owners[part - b->parts] = to->index;
    list_push_back(&to->held, part);
    weigh(b, to, 1);
}

static struct bearer *lightest_of(const struct balance *b)
{
    return LIST_ENTRY(heap_peek(&b->by_lightest), struct bearer, lightest);
}

/* Who is subscribed to the topic, with what they have of it. False: nobody is. */
static bool gather(struct balance *b, int32_t topic)
{
    const struct assignor_topic *t = &b->a->topics[topic];

    heap_init(&b->by_lightest);
    heap_init(&b->by_heaviest);
    for (int32_t i = 0; i < b->a->member_count; i++)
        list_init(&b->bearers[i].held);
    for (int32_t p = t->first; p < t->first + t->partition_count; p++) {
        if (b->a->owners[p] != ASSIGNOR_NOBODY)
            list_push_back(&b->bearers[b->a->owners[p]].held, &b->parts[p]);
    }
    for (int32_t i = 0; i < b->a->member_count; i++) {
        struct bearer *bearer = &b->bearers[i];

        bearer->lightest = bearer->heaviest = (struct heap_node){0};
        if (class_has(class_of(b->a, i), topic))
            weigh(b, bearer, 0);
    }
    return b->by_lightest.count > 0;
}

/* From the heaviest that has something of the topic to the lightest, while that helps. */
static bool balance_topic(struct balance *b, int32_t topic)
{
    const struct assignor_topic *t = &b->a->topics[topic];
    bool has_changed = false;

    if (!gather(b, topic))
        return false;
    for (int32_t p = t->first; p < t->first + t->partition_count; p++) {
        if (b->a->owners[p] == ASSIGNOR_NOBODY)
            give(b, &b->parts[p], lightest_of(b));
    }
    while (b->by_heaviest.count > 0) {
        struct bearer *from = LIST_ENTRY(heap_peek(&b->by_heaviest), struct bearer, heaviest);
        struct bearer *to = lightest_of(b);

        if (from->load <= to->load + 1)
            break;
        give(b, list_pop_front(&from->held), to);
        weigh(b, from, -1);
        has_changed = true;
    }
    return has_changed;
}

struct scarce {
    int32_t topic;
    int32_t subscribers;
    int32_t partitions;
};

/* The most partitions a subscriber first: later topics even out what these leave. */
static int compare_scarce(const void *a, const void *b)
{
    const struct scarce *x = a;
    const struct scarce *y = b;
    int64_t x_share = (int64_t)x->partitions * y->subscribers;
    int64_t y_share = (int64_t)y->partitions * x->subscribers;

    if (x_share != y_share)
        return x_share > y_share ? -1 : 1;
    if (x->subscribers != y->subscribers)
        return x->subscribers < y->subscribers ? -1 : 1;
    return (x->topic > y->topic) - (x->topic < y->topic);
}

static struct scarce *order_topics(const struct assignor *a)
{
    struct scarce *order = arena_alloc_array(a->arena, (size_t)a->topic_count + 1, sizeof(*order));

    if (order == NULL)
        return NULL;
    for (int32_t t = 0; t < a->topic_count; t++)
        order[t] = (struct scarce){.topic = t, .partitions = a->topics[t].partition_count};
    for (int32_t i = 0; i < a->member_count; i++) {
        const struct assignor_class *c = class_of(a, i);

        for (int32_t t = 0; t < c->topic_count; t++)
            order[c->topics[t]].subscribers++;
    }
    sort_array(order, (size_t)a->topic_count, sizeof(*order), compare_scarce);
    return order;
}

static enum err assign_different(struct assignor *a)
{
    struct balance b = {.a = a};
    struct scarce *order = order_topics(a);
    bool has_changed = true;

    b.bearers = arena_alloc_array(a->arena, (size_t)a->member_count, sizeof(*b.bearers));
    b.parts = arena_alloc_array(a->arena, (size_t)a->partition_count + 1, sizeof(*b.parts));
    if (order == NULL || b.bearers == NULL || b.parts == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < a->member_count; i++)
        b.bearers[i].index = i;
    for (int32_t p = 0; p < a->partition_count; p++) {
        if (a->owners[p] != ASSIGNOR_NOBODY)
            b.bearers[a->owners[p]].load++;
    }
    for (int round = 0; round < ROUNDS_MAX && has_changed; round++) {
        has_changed = false;
        for (int32_t t = 0; t < a->topic_count; t++)
            has_changed |= balance_topic(&b, order[t].topic);
    }
    return E_OK;
}

enum err assignor_uniform(struct assignor *a)
{
    if (a->member_count == 0 || a->partition_count == 0)
        return E_OK;
    return a->class_count == 1 ? assign_equals(a) : assign_different(a);
}
