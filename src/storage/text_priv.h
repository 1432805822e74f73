#pragma once

#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/crc32c.h"
#include "base/parse.h"
#include "base/slice.h"

/* Small text files, taken apart from the front. */

/* The bytes before `end`, which is dropped with them. */
static inline struct slice text_until(struct slice *text, int end)
{
    const uint8_t *at = text->size == 0 ? NULL : memchr(text->at, end, text->size);
    size_t size = at == NULL ? text->size : (size_t)(at - text->at);
    struct slice part = slice_of(text->at, size);

    if (at != NULL)
        size++;
    *text = slice_of(text->size == 0 ? text->at : text->at + size, text->size - size);
    return part;
}

static inline struct slice text_line(struct slice *text)
{
    return text_until(text, '\n');
}

static inline struct slice text_word(struct slice *line)
{
    return text_until(line, ' ');
}

/* A line "word number"; false: it is something else. */
static inline bool text_number(struct slice *text, const char *word, int64_t *number_out)
{
    struct slice line = text_line(text);

    return slice_equal_text(text_word(&line), word) && parse_i64(line, number_out) == E_OK;
}

/* The last line is the checksum of those before it. */
NODISCARD static inline enum err text_add_crc(struct buf *text)
{
    return buf_printf(text, "crc32c %08x\n", (unsigned)crc32c_of(text->at, text->size));
}

/* Is there such a line, right or not? */
static inline bool text_has_crc(struct slice text)
{
    const size_t size = sizeof("crc32c 01234567\n") - 1;

    return text.size >= size && memcmp(text.at + text.size - size, "crc32c ", 7) == 0;
}

/* Drop that line; false: it is not right. */
static inline bool text_check_crc(struct slice *text)
{
    char line[sizeof("crc32c 01234567\n")];
    const size_t size = sizeof(line) - 1;

    if (text->size < size)
        return false;
    text->size -= size;
    snprintf(line, sizeof(line), "crc32c %08x\n", (unsigned)crc32c_of(text->at, text->size));
    return memcmp(text->at + text->size, line, size) == 0;
}
