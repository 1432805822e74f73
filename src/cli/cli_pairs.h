#pragma once

#include <stddef.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/report.h"
#include "base/vec.h"

/*
 * Pairs: the names and values of a .properties file that dlog keeps, in the order of the file. A
 * name occurs once. Comments are not kept.
 *
 * Texts stay valid until cli_pairs_release(), also those that were replaced or removed. The error
 * of a change is sticky: cli_pairs_print() and cli_pairs_write() return it.
 */
struct cli_pair {
    const char *name;
    const char *value;
};

struct cli_pairs {
    struct vec at; /* struct cli_pair */
    struct arena texts;
    enum err err;
};

void cli_pairs_init(struct cli_pairs *p);
void cli_pairs_release(struct cli_pairs *p);

/*
 * Adds those of a text, in any encoding that config/encoding.h knows.
 *
 *   E_CORRUPT  the report says where
 *   E_TOO_BIG, E_NOMEM
 */
NODISCARD enum err cli_pairs_parse(struct cli_pairs *p, struct slice text, struct report *report);

/* The same from a file; also the errors of cli_file_read(). */
NODISCARD enum err cli_pairs_read(struct cli_pairs *p, const char *path, struct report *report);

/* Appends the lines that cli_pairs_parse() reads as the same pairs. E_TOO_BIG, E_NOMEM */
NODISCARD enum err cli_pairs_print(const struct cli_pairs *p, struct buf *out);

/* Writes `comment`, which has its own # and line ends, and the pairs, as a secret (cli_file.h). */
NODISCARD enum err cli_pairs_write(const struct cli_pairs *p, const char *comment, const char *path,
                                   struct report *report);

const struct cli_pair *cli_pairs_at(const struct cli_pairs *p,
                                    size_t index);                      /* NULL: past the end */
const char *cli_pairs_get(const struct cli_pairs *p, const char *name); /* NULL: none */

/* Copies both. A NULL value removes the pair. */
void cli_pairs_set(struct cli_pairs *p, const char *name, const char *value);

/* A text that lives as long as the pairs; "" after an error. */
const char *cli_pairs_text(struct cli_pairs *p, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
