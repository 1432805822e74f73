#include "storage/log_age_priv.h"

#include "storage/log_roll_priv.h"

/*
 * The age of a segment. As in Kafka it is that of its largest timestamp. A segment without any
 * counts from when it was first seen here, and may have taken records for segment_ms since.
 *
 * With doubts_times, one wrong timestamp neither deletes a log nor stops its retention:
 *
 *   (1) an implausible timestamp counts as none
 *   (2) a segment whose timestamp is implausible or far ahead also expires with the next segment
 *       that has a believable one, because that was written later
 *   (3) a record with an implausible timestamp does not join a segment that is about to expire
 */
enum { JOIN_SHARE = 8 }; /* of retention_ms: the most that rule 3 takes from a record's life */

static const int64_t AHEAD_MS_MAX = 365ll * 24 * 3600 * 1000;

static bool is_believed(const struct log *log, int64_t timestamp_ms)
{
    return log_time_is_plausible(timestamp_ms) && timestamp_ms - log->wall_ms <= AHEAD_MS_MAX;
}

static bool is_usable(const struct log *log, int64_t timestamp_ms)
{
    return log->options.doubts_times ? log_time_is_plausible(timestamp_ms) : timestamp_ms >= 0;
}

static void stamp(const struct log *log, struct segment *s)
{
    bool is_ahead = log->options.doubts_times && log_time_is_plausible(s->max_timestamp) &&
                    !is_believed(log, s->first_timestamp);

    if (s->size > 0 && is_usable(log, log->wall_ms) &&
        (is_ahead || !is_usable(log, s->first_timestamp)))
        s->first_timestamp = log->wall_ms;
}

bool log_age_must_roll(struct log *log, int64_t max_timestamp)
{
    struct segment *s = log_active(log);
    int64_t time_ms = is_believed(log, max_timestamp) ? max_timestamp : log->wall_ms;

    if (!log_time_is_plausible(max_timestamp) && log_time_is_plausible(s->max_timestamp) &&
        (!log_time_is_plausible(log->wall_ms) ||
         log->wall_ms - s->max_timestamp > log->options.retention_ms / JOIN_SHARE))
        return true;
    stamp(log, s);
    return s->first_timestamp >= 0 && time_ms - s->first_timestamp > log_segment_age_max(log);
}

void log_age_stamp(struct log *log)
{
    for (size_t i = 0; i < log_segment_count(log); i++)
        stamp(log, log_segment_at(log, i));
}

static bool is_expired(const struct log *log, const struct segment *s)
{
    const struct log_options *o = &log->options;

    if (is_usable(log, s->max_timestamp))
        return log->wall_ms - s->max_timestamp > o->retention_ms;
    return is_usable(log, s->first_timestamp) &&
           log->wall_ms - s->first_timestamp > o->retention_ms &&
           log->wall_ms - s->first_timestamp - o->retention_ms > o->segment_ms;
}

bool log_age_is_expired(const struct log *log, size_t i)
{
    if (log->options.retention_ms < 0)
        return false;
    for (; i < log_segment_count(log); i++) {
        const struct segment *s = log_segment_at(log, i);

        if (is_expired(log, s))
            return true;
        if (!log->options.doubts_times || is_believed(log, s->max_timestamp))
            break;
    }
    return false;
}

int64_t log_find_implausible_time(const struct log *log)
{
    if (!log->options.is_deleted || log->options.retention_ms < 0)
        return -1;
    for (size_t i = 0; i < log_segment_count(log); i++) {
        int64_t timestamp_ms = log_segment_at(log, i)->max_timestamp;

        if (timestamp_ms >= 0 && !log_time_is_plausible(timestamp_ms))
            return timestamp_ms;
    }
    return -1;
}
