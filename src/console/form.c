#include "console/form.h"

#include <string.h>

static int digit_of(uint8_t c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'f' ? (c | 0x20) - 'a' + 10 : -1;
}

static enum err decode(struct slice text, struct arena *arena, struct slice *value_out)
{
    uint8_t *out = arena_alloc(arena, text.size + 1);
    size_t size = 0;

    if (out == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < text.size; i++) {
        if (text.at[i] != '%') {
            out[size++] = text.at[i] == '+' ? ' ' : text.at[i];
            continue;
        }
        if (text.size - i < 3 || digit_of(text.at[i + 1]) < 0 || digit_of(text.at[i + 2]) < 0)
            return E_INVAL;
        out[size++] = (uint8_t)(digit_of(text.at[i + 1]) * 16 + digit_of(text.at[i + 2]));
        i += 2;
    }
    *value_out = slice_of(out, size);
    return E_OK;
}

enum err console_form_find(struct slice form, const char *name, struct arena *arena,
                           struct slice *value_out)
{
    size_t size = strlen(name);

    for (size_t from = 0, end; from < form.size; from = end + 1) {
        const uint8_t *at = form.at + from;
        const uint8_t *next = memchr(at, '&', form.size - from);

        end = next == NULL ? form.size : (size_t)(next - form.at);
        if (end - from > size && at[size] == '=' && memcmp(at, name, size) == 0)
            return decode(slice_of(at + size + 1, end - from - size - 1), arena, value_out);
    }
    *value_out = slice_of(NULL, 0);
    return E_OK;
}
