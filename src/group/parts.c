#include "group/parts_priv.h"

#include <string.h>

#include "base/mem.h"
#include "base/search.h"
#include "base/sort.h"

/* ---- partitions ---- */

int group_part_compare(const void *a, const void *b)
{
    const struct group_part *x = a;
    const struct group_part *y = b;
    int order = memcmp(x->topic.bytes, y->topic.bytes, sizeof(x->topic.bytes));

    if (order != 0)
        return order;
    return (x->partition > y->partition) - (x->partition < y->partition);
}

/* Into order, and each once. */
static void sort(struct group_parts *parts)
{
    int32_t count = 0;

    sort_array(parts->at, (size_t)parts->count, sizeof(*parts->at), group_part_compare);
    for (int32_t i = 0; i < parts->count; i++) {
        if (count == 0 || group_part_compare(&parts->at[count - 1], &parts->at[i]) != 0)
            parts->at[count++] = parts->at[i];
    }
    parts->count = count;
}

bool group_parts_have(const struct group_parts *parts, struct group_part part)
{
    struct search s = search_init(parts->count);

    while (search_next(&s))
        search_tell(&s, group_part_compare(&parts->at[s.at], &part) < 0);
    return s.at < parts->count && group_part_compare(&parts->at[s.at], &part) == 0;
}

bool group_parts_equal(const struct group_parts *a, const struct group_parts *b)
{
    return a->count == b->count &&
           (a->count == 0 || memcmp(a->at, b->at, (size_t)a->count * sizeof(*a->at)) == 0);
}

bool group_parts_meet(const struct group_parts *a, const struct group_parts *b)
{
    for (int32_t i = 0; i < a->count; i++) {
        if (group_parts_have(b, a->at[i]))
            return true;
    }
    return false;
}

bool group_parts_within(const struct group_parts *a, const struct group_parts *b)
{
    for (int32_t i = 0; i < a->count; i++) {
        if (!group_parts_have(b, a->at[i]))
            return false;
    }
    return true;
}

enum err group_parts_begin(struct arena *arena, size_t count, struct group_parts *out)
{
    struct group_part *at = arena_alloc_array(arena, count + 1, sizeof(*at));

    if (at == NULL)
        return E_NOMEM;
    *out = (struct group_parts){.at = at};
    return E_OK;
}

enum err group_runs_begin(struct arena *arena, int32_t count, struct group_runs *out)
{
    struct group_run *at = arena_alloc_array(arena, (size_t)count + 1, sizeof(*at));

    if (at == NULL)
        return E_NOMEM;
    *out = (struct group_runs){.at = at};
    return E_OK;
}

enum err group_parts_of(const struct group_runs *runs, struct arena *arena, struct group_parts *out)
{
    struct group_parts parts;
    size_t count = 0;
    enum err e;

    for (int32_t i = 0; i < runs->count; i++)
        count += (size_t)runs->at[i].count;
    e = group_parts_begin(arena, count, &parts);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < runs->count; i++) {
        for (int32_t k = 0; k < runs->at[i].count; k++)
            parts.at[parts.count++] =
                (struct group_part){runs->at[i].topic, runs->at[i].partitions[k]};
    }
    sort(&parts);
    *out = parts;
    return E_OK;
}

enum err group_parts_split(const struct group_parts *of, const struct group_parts *by,
                           struct arena *arena, struct group_parts *in_out,
                           struct group_parts *rest_out)
{
    struct group_parts in;
    struct group_parts rest;
    enum err e = group_parts_begin(arena, (size_t)of->count, &in);

    if (e == E_OK)
        e = group_parts_begin(arena, (size_t)of->count, &rest);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < of->count; i++) {
        struct group_parts *to = group_parts_have(by, of->at[i]) ? &in : &rest;

        to->at[to->count++] = of->at[i];
    }
    *in_out = in;
    *rest_out = rest;
    return E_OK;
}

enum err group_parts_merge(const struct group_parts *a, const struct group_parts *b,
                           struct arena *arena, struct group_parts *out)
{
    struct group_parts both;
    enum err e = group_parts_begin(arena, (size_t)a->count + (size_t)b->count, &both);

    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < a->count; i++)
        both.at[both.count++] = a->at[i];
    for (int32_t i = 0; i < b->count; i++)
        both.at[both.count++] = b->at[i];
    sort(&both);
    *out = both;
    return E_OK;
}

enum err group_parts_copy(const struct group_parts *from, struct group_parts *copy_out)
{
    struct group_parts copy = {.count = from->count};

    if (from->count > 0) {
        copy.at = mem_alloc((size_t)from->count * sizeof(*copy.at));
        if (copy.at == NULL)
            return E_NOMEM;
        memcpy(copy.at, from->at, (size_t)from->count * sizeof(*copy.at));
    }
    *copy_out = copy;
    return E_OK;
}

void group_parts_free(struct group_parts *parts)
{
    mem_free(parts->at);
    *parts = (struct group_parts){0};
}

enum err group_parts_runs(const struct group_parts *parts, struct arena *arena,
                          struct group_runs *out)
{
    int32_t *numbers = arena_alloc_array(arena, (size_t)parts->count + 1, sizeof(*numbers));
    struct group_runs runs = {0};
    int32_t topics = 0;

    for (int32_t i = 0; i < parts->count; i++)
        topics += i == 0 || !uuid_equal(parts->at[i - 1].topic, parts->at[i].topic);
    runs.at = arena_alloc_array(arena, (size_t)topics + 1, sizeof(*runs.at));
    if (numbers == NULL || runs.at == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < parts->count; i++) {
        numbers[i] = parts->at[i].partition;
        if (i == 0 || !uuid_equal(parts->at[i - 1].topic, parts->at[i].topic))
            runs.at[runs.count++] = (struct group_run){parts->at[i].topic, &numbers[i], 0};
        runs.at[runs.count - 1].count++;
    }
    *out = runs;
    return E_OK;
}

/* ---- names ---- */

static int compare_names(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

enum err group_names_of(const struct slice *from, int32_t count, struct arena *arena,
                        struct group_names *out)
{
    struct slice *at;
    int32_t kept = 0;

    if (count < 0)
        count = 0;
    at = arena_alloc_array(arena, (size_t)count + 1, sizeof(*at));
    if (at == NULL)
        return E_NOMEM;
    if (count > 0)
        memcpy(at, from, (size_t)count * sizeof(*at));
    sort_array(at, (size_t)count, sizeof(*at), compare_names);
    for (int32_t i = 0; i < count; i++) {
        if (kept == 0 || !slice_equal(at[kept - 1], at[i]))
            at[kept++] = at[i];
    }
    *out = (struct group_names){.at = at, .count = kept};
    return E_OK;
}

bool group_names_have(const struct group_names *names, struct slice name)
{
    struct search s = search_init(names->count);

    while (search_next(&s))
        search_tell(&s, slice_compare(names->at[s.at], name) < 0);
    return s.at < names->count && slice_compare(names->at[s.at], name) == 0;
}

bool group_names_equal(const struct group_names *a, const struct group_names *b)
{
    if (a->count != b->count)
        return false;
    for (int32_t i = 0; i < a->count; i++) {
        if (!slice_equal(a->at[i], b->at[i]))
            return false;
    }
    return true;
}

/* One block: the slices, and behind them the bytes that they show. */
enum err group_names_copy(const struct group_names *from, struct group_names *copy_out)
{
    size_t size = (size_t)from->count * sizeof(struct slice);
    struct slice *at;
    uint8_t *bytes;

    if (from->count == 0) {
        *copy_out = (struct group_names){0};
        return E_OK;
    }
    for (int32_t i = 0; i < from->count; i++)
        size += from->at[i].size;
    at = mem_alloc(size + 1);
    if (at == NULL)
        return E_NOMEM;
    bytes = (uint8_t *)(at + from->count);
    for (int32_t i = 0; i < from->count; i++) {
        if (from->at[i].size > 0)
            memcpy(bytes, from->at[i].at, from->at[i].size);
        at[i] = slice_of(bytes, from->at[i].size);
        bytes += from->at[i].size;
    }
    *copy_out = (struct group_names){.at = at, .count = from->count};
    return E_OK;
}

void group_names_free(struct group_names *names)
{
    union {
        const struct slice *shared;
        struct slice *owned;
    } at = {.shared = names->at};

    mem_free(at.owned);
    *names = (struct group_names){0};
}
