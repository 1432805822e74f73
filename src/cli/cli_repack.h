#pragma once

#include <stdbool.h>

#include "cli/cli_frame.h"

/*
 * Repack: stored batches in a form of their codec that not every client reads, such as LZ4 with
 * linked blocks (codec_decompress_look). Earlier versions stored them as they came.
 */

/*
 * Read the batch of an item of kind LOG_WALK_BATCH into `f->bytes`, compressed again if it has to
 * be. Its header stays, but for size and checksum. Errors as of cli_frame_read.
 */
NODISCARD enum err cli_repack_read(struct cli_frame *f, struct log_walk *walk,
                                   const struct log_walk_item *item, bool *is_repacked_out);

/* Has a log of batches such a batch? Damage is passed over. E_IO, E_NOMEM */
NODISCARD enum err cli_repack_is_needed(struct cli_frame *f, const struct log_view *view,
                                        bool *is_needed_out);
