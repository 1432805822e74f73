#pragma once

#include "storage/log_priv.h"

/* With doubts_times: does a batch with this largest timestamp begin a new segment? */
bool log_age_must_roll(struct log *log, int64_t max_timestamp);

/* Give the current time to segments that have no usable time of their own. */
void log_age_stamp(struct log *log);

/* Is segment `i` older than retention_ms? */
bool log_age_is_expired(const struct log *log, size_t i);
