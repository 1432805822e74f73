#pragma once

#include "storage/log_priv.h"

/* How large the active segment may get, unless one append alone is larger. */
static inline int64_t log_roll_bytes(const struct log *log)
{
    return log->options.roll_bytes > 0 ? log->options.roll_bytes : log->options.segment_bytes;
}

/* How old the first record of the active segment may get. */
static inline int64_t log_segment_age_max(const struct log *log)
{
    int64_t most = log->options.segment_jitter_ms;

    if (most > log->options.segment_ms)
        most = log->options.segment_ms;
    return log->options.segment_ms - (int64_t)((double)most * log->jitter / UINT32_MAX);
}

/* Draw lots for that anew. */
void log_draw_jitter(struct log *log);

/* Seal the active segment and begin one at the log end. */
NODISCARD enum err log_roll(struct log *log);

/* An empty log of one segment begins at `offset`, durably. */
NODISCARD enum err log_begin_at(struct log *log, int64_t offset);

/* Create an empty segment file at `base_offset`, durably unless fresh, and make it the last. */
NODISCARD enum err log_add_segment(struct log *log, struct os_dir *dir, int64_t base_offset);
