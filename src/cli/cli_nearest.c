#include "cli/cli_nearest.h"

struct cli_nearest cli_nearest_init(struct slice name)
{
    /* A wrong letter in three; two letters that changed places count as two. */
    size_t far = name.size < 4 ? 2 : name.size < 9 ? 3 : name.size / 3 + 1;

    return (struct cli_nearest){.name = name, .distance = far};
}

void cli_nearest_try(struct cli_nearest *n, struct slice known)
{
    size_t distance;

    if (known.size >= CLI_NEAREST_SIZE || n->name.size >= CLI_NEAREST_SIZE || known.size == 0)
        return;
    distance = slice_distance(n->name, known);
    if (distance >= n->distance || distance >= known.size)
        return;
    n->distance = distance;
    slice_to_text(known, n->best, sizeof(n->best));
}

void cli_nearest_tell(const struct cli_nearest *n, struct report *report)
{
    if (n->best[0] != 0)
        report_append(report, " (did you mean '%s'?)", n->best);
}
