#pragma once

#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"
#include "base/uuid.h"
#include "cli/cli_link.h"
#include "diagnosis/quorum.h"

/* The nodes that vote who writes the metadata, and those that only follow it. */

/*
 * The metadata log as its leader sees it. Errors of a link; E_IO: nobody leads it, and all that is
 * known is the voters' addresses, answer->nodes.
 */
NODISCARD enum err cli_quorum_ask(struct cli_link *link, struct diagnosis_quorum *out,
                                  struct report *report);

/*
 * KIP-853: a voter is a node with its disk, which the directory's id stands for. Returns when that
 * is committed. Errors of a link; E_IO: the controller refuses, the report says why
 */
struct cli_voter {
    int32_t id;
    struct uuid directory;
    struct slice host; /* where its controller listens; to add it */
    uint16_t port;
};
NODISCARD enum err cli_quorum_add(struct cli_link *link, const struct cli_voter *voter,
                                  struct report *report);
NODISCARD enum err cli_quorum_remove(struct cli_link *link, const struct cli_voter *voter,
                                     struct report *report);
