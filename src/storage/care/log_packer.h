#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "base/vec.h"
#include "record/builder.h"
#include "storage/care/log_pack.h"

/*
 * Packer: batches in, the same records out, with small neighbours merged. It touches no file.
 *
 * The output depends only on the options and the batches. A packer that starts at the first offset
 * of any output batch makes the same bytes again: that is how a repair uses an unpacked copy.
 *
 * Owner: one thread. All zero may be released.
 */
struct log_packer {
    struct batch_builder builder; /* records that are not in the output yet */
    struct vec headers;           /* of record_header: of one of them */
    struct buf unpack;
    bool keeps_codec;
};

void log_packer_init(struct log_packer *packer, const struct log_pack *pack);
void log_packer_release(struct log_packer *packer);

/* May the batch be merged with its neighbours, and is it small enough for that to pay? */
bool log_packer_can_merge(const struct batch_header *h);

/*
 * Take the next batch, whose checksum was checked. Appends to `out` the batches that are complete
 * now: none, one or two. E_CORRUPT, E_TOO_BIG, E_NOMEM
 */
NODISCARD enum err log_packer_add(struct log_packer *packer, const struct batch_header *h,
                                  struct slice batch, struct buf *out);

/* Append the last batch, if records are left. E_TOO_BIG, E_NOMEM */
NODISCARD enum err log_packer_flush(struct log_packer *packer, struct buf *out);
