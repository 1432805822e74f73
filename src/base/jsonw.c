#include "base/jsonw.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/utf8.h"

enum { NUMBER_TEXT_MAX = 24 };

struct jsonw jsonw_init(struct buf *buf)
{
    return (struct jsonw){.buf = buf};
}

static void put(struct jsonw *j, const void *bytes, size_t size)
{
    if (j->err == E_OK)
        j->err = buf_append(j->buf, bytes, size);
}

static void put_text(struct jsonw *j, const char *text)
{
    put(j, text, strlen(text));
}

/* The comma before a value or key, unless it is the first or belongs to a key. */
static void separate(struct jsonw *j)
{
    uint32_t bit = (uint32_t)1 << j->depth;

    if (!j->after_key && j->depth > 0 && (j->some & bit) != 0)
        put(j, ",", 1);
    j->some |= bit;
    j->after_key = false;
}

void jsonw_open(struct jsonw *j, char bracket)
{
    assert(j->depth + 1 < JSONW_DEPTH_MAX);
    separate(j);
    put(j, &bracket, 1);
    j->depth++;
    j->some &= ~((uint32_t)1 << j->depth);
}

void jsonw_close(struct jsonw *j, char bracket)
{
    assert(j->depth > 0 && !j->after_key);
    put(j, &bracket, 1);
    j->depth--;
}

void jsonw_key(struct jsonw *j, const char *name)
{
    jsonw_text(j, name);
    put(j, ":", 1);
    j->after_key = true;
}

void jsonw_i64(struct jsonw *j, int64_t value)
{
    char text[NUMBER_TEXT_MAX];

    separate(j);
    snprintf(text, sizeof(text), "%lld", (long long)value);
    put_text(j, text);
}

void jsonw_bool(struct jsonw *j, bool value)
{
    separate(j);
    put_text(j, value ? "true" : "false");
}

void jsonw_null(struct jsonw *j)
{
    separate(j);
    put_text(j, "null");
}

static void put_escaped(struct jsonw *j, uint8_t byte)
{
    static const char NAMED[] = "\"\\\b\f\n\r\t";
    static const char LETTERS[] = "\"\\bfnrt";
    const char *named = memchr(NAMED, byte, sizeof(NAMED) - 1);
    char text[8];

    if (named != NULL)
        snprintf(text, sizeof(text), "\\%c", LETTERS[named - NAMED]);
    else
        snprintf(text, sizeof(text), "\\u%04x", byte);
    put_text(j, text);
}

void jsonw_string(struct jsonw *j, struct slice text)
{
    static const char REPLACEMENT[] = "\xef\xbf\xbd";
    size_t plain = 0; /* start of what goes out as it is */

    if (text.at == NULL) {
        jsonw_null(j);
        return;
    }
    separate(j);
    put(j, "\"", 1);
    for (size_t at = 0, size; at < text.size; at += size) {
        uint8_t byte = text.at[at];
        size_t valid = slice_utf8_size(slice_of(text.at + at, text.size - at));

        bool is_c1 = valid == 2 && byte == 0xc2 && text.at[at + 1] < 0xa0;

        size = valid != 0 ? valid : 1;
        if (valid != 0 && byte >= 0x20 && byte != '"' && byte != '\\' && !is_c1)
            continue;
        put(j, text.at + plain, at - plain);
        plain = at + size;
        if (valid == 0)
            put_text(j, REPLACEMENT);
        else
            put_escaped(j, is_c1 ? text.at[at + 1] : byte);
    }
    put(j, text.at + plain, text.size - plain);
    put(j, "\"", 1);
}

void jsonw_text(struct jsonw *j, const char *text)
{
    jsonw_string(j, slice_of_text(text));
}

void jsonw_raw(struct jsonw *j, struct slice value)
{
    separate(j);
    put(j, value.at, value.size);
}

void jsonw_put_i64(struct jsonw *j, const char *key, int64_t value)
{
    jsonw_key(j, key);
    jsonw_i64(j, value);
}

void jsonw_put_bool(struct jsonw *j, const char *key, bool value)
{
    jsonw_key(j, key);
    jsonw_bool(j, value);
}

void jsonw_put_string(struct jsonw *j, const char *key, struct slice text)
{
    jsonw_key(j, key);
    jsonw_string(j, text);
}

void jsonw_put_text(struct jsonw *j, const char *key, const char *text)
{
    jsonw_key(j, key);
    jsonw_text(j, text);
}

void jsonw_put_open(struct jsonw *j, const char *key, char bracket)
{
    jsonw_key(j, key);
    jsonw_open(j, bracket);
}

void jsonw_numbers(struct jsonw *j, const struct jsonw_number *at, size_t count)
{
    for (size_t i = 0; i < count; i++)
        jsonw_put_i64(j, at[i].key, at[i].value);
}

void jsonw_base64(struct jsonw *j, struct slice bytes)
{
    enum { CHUNK_SIZE = 3 * 256 }; /* only the last one gets padding */
    char text[BASE64_SIZE(CHUNK_SIZE)];

    separate(j);
    put(j, "\"", 1);
    for (size_t at = 0; at < bytes.size; at += CHUNK_SIZE) {
        size_t size = bytes.size - at < CHUNK_SIZE ? bytes.size - at : CHUNK_SIZE;

        put(j, text, base64_encode(slice_of(bytes.at + at, size), text));
    }
    put(j, "\"", 1);
}

void jsonw_bytes(struct jsonw *j, const char *name, struct slice bytes)
{
    char key[64];

    if (bytes.at == NULL || slice_is_utf8(bytes)) {
        jsonw_key(j, name);
        jsonw_string(j, bytes);
        return;
    }
    snprintf(key, sizeof(key), "%s_base64", name);
    jsonw_key(j, key);
    jsonw_base64(j, bytes);
}

enum err jsonw_done(const struct jsonw *j)
{
    assert(j->depth == 0 && !j->after_key);
    return j->err;
}
