#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

struct cli;

/*
 * Show: text of others, such as names of topics and groups, keys and headers, where a person reads
 * it. It must not act on the terminal: control characters (C0, DEL, C1) and bytes that are not
 * UTF-8 are written as \xHH. With --json they are data; see base/jsonw.h.
 */
enum { CLI_SHOW_SIZE = 1024 };

/* For one printf; what does not fit is cut off. Returns `text_out`. */
const char *cli_show(struct slice text, char text_out[CLI_SHOW_SIZE]);

/* All of it to the end of `out`. With `has_lines`, \n and \t stay. E_TOO_BIG, E_NOMEM */
NODISCARD enum err cli_show_append(struct slice text, bool has_lines, struct buf *out);

/* buf_printf with the whole shown like that. */
NODISCARD enum err cli_show_printf(struct buf *out, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* "dlog: TEXT" as a line of standard error. */
void cli_note(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
