#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "cli/cli_place.h"

/* Which records `dlog consume` is to print, from a broker or from a directory. */
struct cli_consume_wish {
    struct cli_place from;
    struct cli_place until;
    int32_t partition; /* or -1 */
    int64_t count_max; /* or -1 */
    bool follow;
};

/* E_INVAL: an option makes no sense, or two exclude each other. */
NODISCARD enum err cli_consume_read_wish(const struct cli *cli, struct cli_consume_wish *wish_out,
                                         struct report *report);
