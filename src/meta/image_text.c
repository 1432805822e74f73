#include <string.h>

#include "base/mem.h"
#include "meta/image_priv.h"

struct slice meta_text_copy(struct slice s)
{
    uint8_t *at = mem_alloc(s.size + 1);

    if (at == NULL)
        return slice_of(NULL, 0);
    if (s.size > 0)
        memcpy(at, s.at, s.size);
    at[s.size] = 0;
    return slice_of(at, s.size);
}

/* A slice that we own is ours to write and free. */
void meta_text_free(struct slice s)
{
    union {
        const uint8_t *borrowed;
        void *owned;
    } at = {.borrowed = s.at};

    mem_free(at.owned);
}
