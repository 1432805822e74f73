#pragma once

#include "console/page/pages_priv.h"

/* Committed: the offsets of groups. */
struct console_committed {
    size_t row; /* whose they are */
    struct slice topic;
    int32_t partition;
    int64_t offset;
};

/*
 * Those of the groups that `rows` name and whose coordinators they have, in the order of the rows.
 * A group whose coordinator cannot tell has none; with one row that fails the page.
 */
NODISCARD enum err console_committed_ask(struct console_job *job, const struct console_row *rows,
                                         size_t count, struct console_committed **all_out,
                                         size_t *count_out);

/* The row of the group that the parameter `group` names. */
NODISCARD enum err console_named_group(struct console_job *job, struct console_row *row_out);
