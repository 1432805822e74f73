#include "console/filter.h"

#include <string.h>

#include "base/parse.h"

bool console_contains(struct slice text, struct slice part)
{
    return part.size == 0 ||
           (text.size >= part.size && memmem(text.at, text.size, part.at, part.size) != NULL);
}

/* ---- JSON ---- */

struct cursor {
    struct slice text;
    size_t pos;
};

static bool is_among(uint8_t c, const char *all)
{
    return c != '\0' && strchr(all, c) != NULL;
}

/* The next character that is no blank; NUL at the end. */
static uint8_t peek(struct cursor *c)
{
    while (c->pos < c->text.size && is_among(c->text.at[c->pos], " \t\r\n"))
        c->pos++;
    return c->pos < c->text.size ? c->text.at[c->pos] : '\0';
}

static bool skip(struct cursor *c, uint8_t wanted)
{
    bool is_there = peek(c) == wanted;

    c->pos += is_there;
    return is_there;
}

/* A value of any kind, with all that is in it; a string without its quotes. */
static struct slice take_value(struct cursor *c)
{
    bool is_string = peek(c) == '"';
    bool in_string = false;
    size_t from = c->pos;
    size_t depth = 0;

    for (; c->pos < c->text.size; c->pos++) {
        uint8_t byte = c->text.at[c->pos];

        if (in_string && byte == '\\' && c->pos + 1 < c->text.size)
            c->pos++;
        else if (byte == '"')
            in_string = !in_string;
        else if (!in_string && depth == 0 && is_among(byte, ",:]} \t\r\n"))
            break;
        else if (!in_string)
            depth += (size_t)(is_among(byte, "[{") - is_among(byte, "]}"));
    }
    if (is_string && c->pos - from >= 2)
        return slice_of(c->text.at + from + 1, c->pos - from - 2);
    return c->pos == from ? slice_of(NULL, 0) : slice_of(c->text.at + from, c->pos - from);
}

/* Move to the value of the member `step` of an object, or to that element of an array. */
static bool enter(struct cursor *c, struct slice step)
{
    uint64_t index;

    if (skip(c, '{')) {
        do {
            bool is_wanted = slice_equal(take_value(c), step);

            if (!skip(c, ':'))
                return false;
            if (is_wanted)
                return true;
            take_value(c);
        } while (skip(c, ','));
        return false;
    }
    if (!skip(c, '[') || parse_u64(step, &index) != E_OK)
        return false;
    for (; index > 0; index--) {
        take_value(c);
        if (!skip(c, ','))
            return false;
    }
    return true;
}

struct slice console_json_find(struct slice json, struct slice path)
{
    struct cursor c = {.text = json};

    for (size_t from = 0, end; from < path.size; from = end + 1) {
        for (end = from; end < path.size && !is_among(path.at[end], ".[]");)
            end++;
        if (end > from && !enter(&c, slice_of(path.at + from, end - from)))
            return slice_of(NULL, 0);
    }
    return take_value(&c);
}

/* ---- records ---- */

/* "name=value" is cut to "name"; the value, or the null slice. */
static struct slice cut_value(struct slice *pair)
{
    const uint8_t *sign = memchr(pair->at, '=', pair->size);
    size_t size = pair->size;

    if (sign == NULL)
        return slice_of(NULL, 0);
    pair->size = (size_t)(sign - pair->at);
    return slice_of(sign + 1, size - pair->size - 1);
}

static bool path_fits(struct slice path, struct slice json)
{
    struct slice wanted = cut_value(&path);
    struct slice found = console_json_find(json, path);

    return found.at != NULL && (wanted.at == NULL || slice_equal(found, wanted));
}

/* Is there a header of that name, or of any if it is null, with `part` in it? */
static bool has_header(const struct record_view *record, struct slice name, struct slice part)
{
    struct record_headers it = record_headers_init(record);
    struct record_header h;

    while (record_headers_next(&it, &h)) {
        if (name.at == NULL ? console_contains(h.key, part) || console_contains(h.value, part)
                            : slice_equal(h.key, name) && console_contains(h.value, part))
            return true;
    }
    return false;
}

bool console_filter_is_empty(const struct console_filter *f)
{
    return f->text.size + f->key.size + f->value.size + f->header.size + f->path.size == 0;
}

bool console_filter_fits(const struct console_filter *f, const struct record_view *record)
{
    struct slice name = f->header;
    struct slice part = name.size == 0 ? name : cut_value(&name);

    return console_contains(record->key, f->key) && console_contains(record->value, f->value) &&
           (console_contains(record->key, f->text) || console_contains(record->value, f->text) ||
            has_header(record, slice_of(NULL, 0), f->text)) &&
           (f->header.size == 0 || has_header(record, name, part)) &&
           (f->path.size == 0 || path_fits(f->path, record->value));
}
