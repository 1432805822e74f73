#pragma once

#include <stdbool.h>

#include "base/slice.h"
#include "record/record.h"

/*
 * Filter: which records a search finds. Each part that is not empty has to fit. Texts are looked
 * for as bytes, anywhere. Pure.
 */
struct console_filter {
    struct slice text; /* in the key, the value or a header */
    struct slice key;
    struct slice value;
    struct slice header; /* "trace": it has that header; "trace=abc": with that in its value */
    struct slice path; /* in a value of JSON: "user.tags[0]" is there; "user.id=42": and is that */
};

bool console_filter_is_empty(const struct console_filter *filter);
bool console_filter_fits(const struct console_filter *filter, const struct record_view *record);

/* Does `text` hold `part`? */
bool console_contains(struct slice text, struct slice part);

/*
 * The value at `path` in a JSON text, a string without its quotes; the null slice: there is none.
 * Names and strings are compared as they are written, escapes included. Takes one pass, and no
 * memory however deep the text is nested.
 */
struct slice console_json_find(struct slice json, struct slice path);
