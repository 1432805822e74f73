#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/vec.h"

struct log;
struct log_root;

/*
 * Committed: how a broker tells readers in other processes (care/log_tail.h) its high watermarks.
 * A replicated log may be cut back to its high watermark, so what is synced is not safe to read.
 *
 *   reader                                    broker
 *   finds dlog.readers in the root            log_root_replicate(), before it replicates a log
 *   claims the byte of its log there    -->   log_root_find_readers(), once a second
 *                                             log_serve_readers(), for each log
 *   reads dlog.committed of the log     <--   log_note_committed(), when it has moved
 *
 * A log without readers has no such file, no descriptor for it, and costs no system call.
 *
 * Thread: those of a root any; those of a log its owner.
 * Format: docs/format/readers.md
 */

/* Logs of this root may be cut from now on. Durable on return; else the next search tries again. */
void log_root_replicate(struct log_root *root);

/* Add the claims of readers to `claims`, a vec of int64_t, up to its maximum; all are sorted. */
enum { LOG_CLAIMS_MAX = 4096 };
void log_root_find_readers(struct log_root *root, struct vec *claims);

/* Begin or stop to publish, as `claims` says. */
void log_serve_readers(struct log *log, const struct vec *claims, int64_t committed_offset);

/* Records below this offset will not be cut. */
void log_note_committed(struct log *log, int64_t committed_offset);
