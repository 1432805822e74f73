#pragma once

#include <stdbool.h>
#include <stdint.h>

/*
 * Search: binary search for the first item that does not come before a key. The caller looks at the
 * items, so they may be of any type, or in a file whose reads can fail.
 *
 *     struct search s = search_init(count);
 *
 *     while (search_next(&s))
 *         search_tell(&s, items[s.at] < key);
 *
 * After the loop `s.at` is that item, or `count` when all items come before the key.
 */
struct search {
    int64_t at;
    int64_t low;  /* the items below it come before the key */
    int64_t high; /* those from here on do not */
};

static inline struct search search_init(int64_t count)
{
    return (struct search){.high = count};
}

/* True: look at item `s->at`, and tell. */
static inline bool search_next(struct search *s)
{
    s->at = s->low + (s->high - s->low) / 2;
    return s->low < s->high;
}

static inline void search_tell(struct search *s, bool is_before)
{
    if (is_before)
        s->low = s->at + 1;
    else
        s->high = s->at;
}
