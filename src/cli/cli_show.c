#include "cli/cli_show.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/jsonw.h"
#include "base/utf8.h"
#include "cli/cli.h"

enum { NOTE_SIZE = 4096, ESCAPE_SIZE = 4 };

/* How many bytes from `at` on can be shown as they are; 0: the one there cannot. */
static size_t harmless(struct slice text, size_t at, bool has_lines)
{
    size_t start = at;

    while (at < text.size) {
        uint8_t c = text.at[at];
        size_t size = 1;

        if (c < 0x20 ? !has_lines || (c != '\n' && c != '\t') : c == 0x7f)
            break;
        if (c >= 0x80)
            size = slice_utf8_size(slice_of(text.at + at, text.size - at));
        if (size == 0 || (c == 0xc2 && text.at[at + 1] < 0xa0)) /* C1: 0x9b begins a sequence */
            break;
        at += size;
    }
    return at - start;
}

enum err cli_show_append(struct slice text, bool has_lines, struct buf *out)
{
    enum err e = E_OK;

    for (size_t at = 0; e == E_OK && at < text.size;) {
        size_t size = harmless(text, at, has_lines);

        if (size > 0)
            e = buf_append(out, text.at + at, size);
        else
            e = buf_printf(out, "\\x%02x", text.at[at]);
        at += size > 0 ? size : 1;
    }
    return e;
}

const char *cli_show(struct slice text, char text_out[CLI_SHOW_SIZE])
{
    size_t used = 0;

    for (size_t at = 0; at < text.size && used + ESCAPE_SIZE < CLI_SHOW_SIZE;) {
        size_t size = harmless(text, at, false), room = CLI_SHOW_SIZE - 1 - used;

        if (size == 0) {
            used += (size_t)snprintf(text_out + used, room, "\\x%02x", text.at[at++]);
            continue;
        }
        size = size < room ? size : room;
        memcpy(text_out + used, text.at + at, size);
        used += size;
        at += size;
    }
    text_out[used] = 0;
    return text_out;
}

enum err cli_show_printf(struct buf *out, const char *format, ...)
{
    char text[NOTE_SIZE];
    va_list list;

    va_start(list, format);
    (void)vsnprintf(text, sizeof(text), format, list);
    va_end(list);
    return cli_show_append(slice_of_text(text), true, out);
}

void cli_note(const struct cli *cli, const char *format, ...)
{
    char text[NOTE_SIZE];
    struct buf shown;
    va_list list;

    va_start(list, format);
    (void)vsnprintf(text, sizeof(text), format, list);
    va_end(list);
    buf_init(&shown, ESCAPE_SIZE * sizeof(text));
    if (cli_show_append(slice_of_text(text), false, &shown) == E_OK)
        fprintf(cli->err, "dlog: %.*s\n", (int)shown.size, (const char *)shown.at);
    buf_release(&shown);
}
