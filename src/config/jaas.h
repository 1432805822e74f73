#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/slice.h"

/*
 * Config_jaas: one login module in Java's JAAS syntax.
 *
 *     CLASS required name="value" other = 'value' third=word;
 *
 * A backslash in quotes takes the next character as it is.
 */
struct config_jaas_option {
    struct slice name;
    struct slice value; /* without its quotes, and with its backslashes */
};

/*
 * The option at `*pos`, which starts at 0.
 *
 *   E_NOT_FOUND  there are no more
 *   E_INVAL      the text is not of that form
 */
NODISCARD enum err config_jaas_next(const char *text, size_t *pos,
                                    struct config_jaas_option *option_out);

/* The value of the option `name` as a C string; false: there is none, or it does not fit. */
bool config_jaas_find(const char *text, const char *name, char *value_out, size_t size);
