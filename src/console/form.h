#pragma once

#include "base/arena.h"
#include "base/err.h"
#include "base/slice.h"

/*
 * The value of `name` in a query or a form (application/x-www-form-urlencoded), decoded into the
 * arena: "a=1&b=x%20y". The null slice: it is not there. Pure.
 *
 *   E_INVAL  a % without two hexadecimal digits
 *   E_NOMEM
 */
NODISCARD enum err console_form_find(struct slice form, const char *name, struct arena *arena,
                                     struct slice *value_out);
