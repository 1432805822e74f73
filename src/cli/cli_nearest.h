#pragma once

#include <stddef.h>

#include "base/distance.h"
#include "base/report.h"
#include "base/slice.h"

/*
 * Nearest: of names that exist, the one that was perhaps meant by one that does not.
 *
 *     struct cli_nearest n = cli_nearest_init(slice_of_text("ordres"));
 *     for each: cli_nearest_try(&n, known);
 *     cli_nearest_tell(&n, &report);            adds " (did you mean 'orders'?)" if there is one
 */
enum { CLI_NEAREST_SIZE = SLICE_DISTANCE_MAX + 1 };

struct cli_nearest {
    struct slice name; /* borrowed */
    size_t distance;   /* of the best one, or more than is near */
    char best[CLI_NEAREST_SIZE];
};

struct cli_nearest cli_nearest_init(struct slice name);
void cli_nearest_try(struct cli_nearest *n, struct slice known);
void cli_nearest_tell(const struct cli_nearest *n, struct report *report);
