#pragma once

#include <stdbool.h>
#include <stdint.h>

/*
 * Clock: within which bounds is the time, when any wall clock may be wrong? What cannot be undone,
 * such as deleting old records, goes by the earliest time that it can be.
 *
 *     earliest = min(wall clock, the other nodes' clocks, earliest before + monotonic time since)
 *
 * So a clock that jumps ahead deletes nothing. If the jump was right (the machine was off, or its
 * clock was behind), nobody can tell that at once: the earliest time follows after META_CLOCK_SHARE
 * of the jump, a day at most, in which neither the wall clock nor the others took it back. A clock
 * that goes back is followed at once, and so is one that the others confirm after a start.
 *
 * Timestamps of clients are accepted up to the latest time that it can be. Of two clocks nobody
 * knows which is right: the earlier one counts for deleting, the later one for accepting.
 *
 * Owner: the host of the quorum; its thread. Times in ms; `wall` since 1970, `mono` monotonic.
 */
enum {
    META_CLOCK_SHARE = 8,        /* a jump by 8 hours waits for 1 */
    META_CLOCK_SLACK_MS = 60000, /* less than this is no jump, and no skew worth a word */
    META_CLOCK_FRESH_MS = 60000, /* what the others said counts for this long */
};

struct meta_clock {
    int64_t earliest_ms; /* as of mono_ms */
    int64_t mono_ms;
    int64_t waited_ms; /* since a jump ahead, also before a restart */
    int64_t offset_ms; /* to mono, of the wall clock at the start or the time last believed */
    int64_t others_ms; /* as of others_mono_ms; 0: never heard */
    int64_t others_mono_ms;
    int64_t late_ms; /* by the others, or by the last run; as of others_mono_ms */
};

/* Of the last run, or whatever is known to be past. */
struct meta_clock_past {
    int64_t earliest_ms;
    int64_t waited_ms;
    int64_t latest_ms;
};

void meta_clock_init(struct meta_clock *clock, const struct meta_clock_past *past, int64_t mono_ms);

/* The controller says what time most nodes have (meta_liveness_time); `late_ms` 0: not told. */
void meta_clock_hear(struct meta_clock *clock, int64_t others_ms, int64_t late_ms, int64_t mono_ms);

/* The time now by the other nodes' clocks; 0: not known. */
int64_t meta_clock_others(const struct meta_clock *clock, int64_t mono_ms);

/* Now and then, at least once in some minutes: bring earliest_ms to now. */
void meta_clock_step(struct meta_clock *clock, int64_t wall_ms, int64_t mono_ms);

/* It has started a moment ago, and the others have not been heard since. */
bool meta_clock_awaits_others(const struct meta_clock *clock);

/* The latest time that it can be as of the last step, leaving the wall clock aside. */
int64_t meta_clock_latest(const struct meta_clock *clock);

/* How far the wall clock is ahead of the others', or, alone, of what it should be by its past. */
int64_t meta_clock_skew(const struct meta_clock *clock, int64_t wall_ms, int64_t mono_ms);
