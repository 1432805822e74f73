#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

struct log;
struct log_compact;

/*
 * Packing: a slow writer makes a batch of each record, and pays 61 bytes of header for it. Packing
 * writes such a segment again with its small batches merged. It is a job of log_compact.h, with the
 * same steps and the same swap, so a crash leaves the old segment or the new one.
 *
 * Offsets, timestamps, keys, values and headers stay. Batches of idempotent producers and batches
 * that compaction has changed are copied as they are.
 *
 * Not for replicated logs: replicas must have the same batches.
 */
enum { LOG_PACK_BYTES_MIN = 4096, LOG_PACK_BYTES_DEFAULT = 16 * 1024 };

struct log_pack {
    int64_t offset;     /* segments that begin below it were looked at; start with 0 */
    size_t batch_bytes; /* of a merged batch before compression; LOG_PACK_BYTES_MIN or more */
    int codec;          /* enum codec_id of merged batches; -1: that of the first one merged */
    int level;
};

/*
 * Begin to pack the next segment that is worth it; pack->offset moves past it. The active segment
 * is sealed for that once it is a fair part of the log.
 *
 *   E_NOT_FOUND  there is none now
 *   E_AGAIN      none among the few that one call looks at: call again
 *   others       as log_compact_begin
 */
NODISCARD enum err log_pack_begin(struct log *log, struct log_pack *pack, int64_t wall_ms,
                                  struct log_compact **job_out);
