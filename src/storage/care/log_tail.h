#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/report.h"
#include "segment/log_format.h"

struct os;

/*
 * Tail: follows a log that another process writes. It only reads files, and the writer neither
 * knows of it nor waits for it. It goes on through rolls, retention, compaction, and the writer's
 * crash and restart. It never waits: the caller asks again when the directory has changed.
 *
 * How far it reads:
 *
 *   by default          up to what is synced: the recovery point, or dlog.synced
 *   a replicating root  up to the high watermark, which the broker publishes (log_committed.h)
 *   sees_written        every whole frame with a right checksum
 *
 * Owner:  any one thread at a time.
 * Format: docs/format/readers.md
 *
 * Invariants
 *   (1) every frame that is given is whole, has a right checksum and continues the one before it
 *   (2) no frame is passed over in silence: what is gone is E_OUT_OF_RANGE, damage is E_CORRUPT
 *   (3) when the writer cuts off a frame that was given, reads are E_FENCED until log_tail_forget()
 *
 * Errors of all functions, beside those of os/file.h:
 *
 *   E_NOT_FOUND    the log was deleted or moved
 *   E_AGAIN        its files changed under every one of many tries
 *   E_UNSUPPORTED  a later version wrote it
 */
struct log_tail;

/* All borrowed for the call. */
struct log_tail_open {
    const char *path;      /* of the log's directory */
    const char *root_path; /* of the directory above it */
    const char *name;      /* of the log there */
    bool sees_written;
};

/* E_DENIED also when a broker's root may not be read: that says whether the log is replicated. */
NODISCARD enum err log_tail_open(struct os *os, const struct log_tail_open *open,
                                 struct log_tail **tail_out, struct report *report);
void log_tail_close(struct log_tail *tail); /* NULL is fine */

struct log_tail_bounds {
    int64_t start_offset;
    int64_t end_offset; /* of what this tail may give now */
    bool is_unknown;    /* the high watermark is: the end is the start */
    bool is_awaited;    /* a broker runs, and will publish a current one within a second */
};

NODISCARD enum err log_tail_bounds(struct log_tail *tail, struct log_tail_bounds *bounds_out);

/* The start alone: to find the written end may take a scan from the recovery point on. */
NODISCARD enum err log_tail_start(struct log_tail *tail, int64_t *offset_out);

/* The end of all whole frames, whether this tail may give them or not. E_CORRUPT */
NODISCARD enum err log_tail_written_end(struct log_tail *tail, int64_t *offset_out);

struct log_tail_frames {
    enum log_format format;
    int64_t base_offset; /* of the first frame */
    int64_t end_offset;
};

/*
 * Fill `bytes` with frames, from the one that holds `offset` or the next there is: about `size_max`
 * bytes, and at most one frame more. `bytes` is empty when there is none yet.
 *
 *   E_OUT_OF_RANGE  below the start, or past the written end
 *   E_CORRUPT, E_FENCED
 */
NODISCARD enum err log_tail_read(struct log_tail *tail, int64_t offset, size_t size_max,
                                 struct buf *bytes, struct log_tail_frames *frames_out);

/* The next read need not continue what was given. */
void log_tail_forget(struct log_tail *tail);

/* The first record that is not older than `timestamp_ms`, or the end of the bounds. E_CORRUPT */
NODISCARD enum err log_tail_find_time(struct log_tail *tail, int64_t timestamp_ms,
                                      int64_t *offset_out);
