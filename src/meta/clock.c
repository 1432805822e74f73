#include "meta/clock.h"

enum {
    DRIFT_SHARE = 1000
}; /* a wall clock that runs 0.1 % faster than the monotonic one is fine */

static const int64_t WAIT_MS_MAX = (int64_t)24 * 3600 * 1000;

void meta_clock_init(struct meta_clock *clock, const struct meta_clock_past *past, int64_t mono_ms)
{
    *clock = (struct meta_clock){.earliest_ms = past->earliest_ms,
                                 .waited_ms = past->waited_ms,
                                 .mono_ms = mono_ms,
                                 .late_ms = past->latest_ms,
                                 .others_mono_ms = mono_ms};
}

void meta_clock_hear(struct meta_clock *clock, int64_t others_ms, int64_t late_ms, int64_t mono_ms)
{
    clock->others_ms = others_ms;
    clock->late_ms = late_ms > others_ms ? late_ms : others_ms;
    clock->others_mono_ms = mono_ms;
}

int64_t meta_clock_others(const struct meta_clock *clock, int64_t mono_ms)
{
    int64_t age_ms = mono_ms - clock->others_mono_ms;

    return clock->others_ms == 0 || age_ms > META_CLOCK_FRESH_MS ? 0 : clock->others_ms + age_ms;
}

static bool is_near(int64_t a, int64_t b)
{
    return a - b <= META_CLOCK_SLACK_MS && b - a <= META_CLOCK_SLACK_MS;
}

/*
 * After a start nobody knows how long the node was off. Then a clock that has run evenly since, and
 * agrees with the others, is right. One that jumps while the node runs has to wait even if all
 * agree: they may have asked the same time server.
 */
static bool is_confirmed(const struct meta_clock *clock, int64_t wall_ms, int64_t others_ms)
{
    return others_ms != 0 && is_near(wall_ms, others_ms) &&
           is_near(wall_ms - clock->mono_ms, clock->offset_ms);
}

void meta_clock_step(struct meta_clock *clock, int64_t wall_ms, int64_t mono_ms)
{
    int64_t passed_ms = mono_ms - clock->mono_ms;
    int64_t others_ms = meta_clock_others(clock, mono_ms);
    int64_t now_ms = others_ms != 0 && others_ms < wall_ms ? others_ms : wall_ms;
    int64_t ahead_ms, wait_ms;

    clock->mono_ms = mono_ms;
    clock->earliest_ms += passed_ms + passed_ms / DRIFT_SHARE;
    if (clock->offset_ms == 0)
        clock->offset_ms = wall_ms - mono_ms;
    ahead_ms = now_ms - clock->earliest_ms;
    if (ahead_ms > META_CLOCK_SLACK_MS && !is_confirmed(clock, wall_ms, others_ms)) {
        wait_ms = ahead_ms / META_CLOCK_SHARE;
        clock->waited_ms += passed_ms;
        if (clock->waited_ms < (wait_ms < WAIT_MS_MAX ? wait_ms : WAIT_MS_MAX))
            return;
    }
    clock->earliest_ms = now_ms;
    clock->offset_ms = now_ms - mono_ms; /* not of a wall clock that the others contradict */
    clock->waited_ms = 0;
}

bool meta_clock_awaits_others(const struct meta_clock *clock)
{
    return clock->others_ms == 0 && clock->mono_ms - clock->others_mono_ms <= META_CLOCK_FRESH_MS;
}

int64_t meta_clock_latest(const struct meta_clock *clock)
{
    int64_t age_ms = clock->mono_ms - clock->others_mono_ms;

    if (age_ms > META_CLOCK_FRESH_MS || clock->late_ms + age_ms < clock->earliest_ms)
        return clock->earliest_ms;
    return clock->late_ms + age_ms;
}

int64_t meta_clock_skew(const struct meta_clock *clock, int64_t wall_ms, int64_t mono_ms)
{
    int64_t others_ms = meta_clock_others(clock, mono_ms);

    return wall_ms - (others_ms != 0 ? others_ms : clock->earliest_ms + mono_ms - clock->mono_ms);
}
