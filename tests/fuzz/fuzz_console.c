/* The console's parsers. First byte: how much of the rest is a path; the rest is JSON, and a form.
 */
#include "console/filter.h"
#include "console/form.h"

#include "fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct slice path, text, found;
    struct arena arena;

    if (size == 0)
        return 0;
    path = slice_of(bytes + 1, bytes[0] < size ? bytes[0] : size - 1);
    text = slice_of(path.at + path.size, size - 1 - path.size);
    found = console_json_find(text, path);
    FUZZ_CHECK(found.at == NULL || (found.at >= text.at && found.at + found.size <= bytes + size));
    arena_init(&arena, 1 << 24);
    if (console_form_find(text, "a", &arena, &found) == E_OK)
        FUZZ_CHECK(found.size <= text.size);
    arena_release(&arena);
    return 0;
}
