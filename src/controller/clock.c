#include <inttypes.h>
#include <stdio.h>

#include "controller/controller_priv.h"
#include "os/dir.h"
#include "os/os.h"
#include "storage/log.h"
#include "trace/trace.h"

/*
 * The host of meta/clock.h: it is told of the other nodes' clocks by the answers to heartbeats
 * (life.c), tells the os within which bounds the time is, and keeps what it knows in a file, so
 * that a machine that starts with a wrong clock does not believe it.
 *
 * dlog.clock, beside the metadata log: "0\n", the earliest time, how long a jump has waited, and
 * the latest time, which older versions did not write.
 */
enum { KEEP_MS = 10 * 60 * 1000, TEXT_MAX = 100 };

static const char file_name[] = "dlog.clock";

static struct os *os_of(const struct controller *ctl)
{
    return loop_os(ctl->loop);
}

/*
 * Without a file, the newest record of the metadata log tells when this node wrote last. False:
 * there was none.
 */
static bool read_past(const struct controller *ctl, struct meta_clock_past *past_out)
{
    long long earliest = 0, waited = 0, latest = 0;
    bool is_kept = true;
    int64_t newest;
    struct buf text;

    buf_init(&text, TEXT_MAX);
    if (os_dir_read_file(log_root_dir(quorum_root(ctl->quorum)), file_name, &text) != E_OK ||
        buf_append(&text, "", 1) != E_OK ||
        sscanf((const char *)text.at, "0 %lld %lld %lld", &earliest, &waited, &latest) < 2 ||
        earliest <= 0 || waited < 0) {
        newest = quorum_newest_ms(ctl->quorum);
        earliest = newest > 0 ? newest : os_wall_ms(os_of(ctl));
        waited = latest = 0;
        is_kept = false;
    }
    buf_release(&text);
    if (latest > 0 && latest < earliest) /* one of them is damaged: the earlier deletes less */
        earliest = latest;
    *past_out = (struct meta_clock_past){.earliest_ms = earliest,
                                         .waited_ms = waited,
                                         .latest_ms = latest > earliest ? latest : earliest};
    return is_kept;
}

static void keep(struct controller *ctl)
{
    struct buf text;
    enum err e;

    buf_init(&text, TEXT_MAX);
    e = buf_printf(&text, "0\n%" PRId64 "\n%" PRId64 "\n%" PRId64 "\n", ctl->clock.earliest_ms,
                   ctl->clock.waited_ms, meta_clock_latest(&ctl->clock));
    if (e == E_OK)
        e = os_dir_replace_file(log_root_dir(quorum_root(ctl->quorum)), file_name,
                                buf_slice(&text));
    (void)e; /* the one before does, too: it is only earlier */
    buf_release(&text);
    ctl->clock_kept_ms = ctl->clock.mono_ms;
}

static void tell(struct controller *ctl, int64_t skew_ms)
{
    bool is_off = skew_ms > META_CLOCK_SLACK_MS || skew_ms < -META_CLOCK_SLACK_MS;

    if (is_off && !ctl->is_clock_off)
        trace_event(ctl->trace, TRACE_WARN, TRACE_QUORUM, "clock_differs",
                    TRACE_FIELDS(trace_i64("ms", skew_ms),
                                 trace_text("text", "the wall clock is off by this much from the "
                                                    "other nodes', or from its own past: nothing "
                                                    "is deleted on its word alone")));
    else if (!is_off && ctl->is_clock_off)
        trace_event(ctl->trace, TRACE_INFO, TRACE_QUORUM, "clock_agrees", TRACE_NO_FIELDS);
    ctl->is_clock_off = is_off;
}

/* After a start the clock may be years behind, and the other brokers will say so in a moment. */
static int64_t latest_offset_ms(const struct controller *ctl)
{
    if (ctl->is_opened && !controller_is_alone(ctl) && meta_image_broker_count(ctl->image) != 1 &&
        meta_clock_awaits_others(&ctl->clock))
        return OS_TIME_UNKNOWN;
    return meta_clock_latest(&ctl->clock) - ctl->clock.mono_ms;
}

void controller_clock_look(struct controller *ctl)
{
    int64_t wall_ms = os_wall_ms(os_of(ctl));
    int64_t mono_ms = os_mono_ms(os_of(ctl));
    int64_t skew_ms;

    meta_clock_step(&ctl->clock, wall_ms, mono_ms);
    os_set_time_bounds(os_of(ctl), ctl->clock.earliest_ms - mono_ms, latest_offset_ms(ctl));
    skew_ms = meta_clock_skew(&ctl->clock, wall_ms, mono_ms);
    atomic_store_explicit(&ctl->clock_skew_ms, skew_ms, memory_order_relaxed);
    tell(ctl, skew_ms);
    if (mono_ms - ctl->clock_kept_ms >= KEEP_MS && !quorum_is_suspended(ctl->quorum) &&
        !quorum_is_broken(ctl->quorum))
        keep(ctl);
}

void controller_clock_hear(struct controller *ctl, int64_t others_ms, int64_t late_ms)
{
    if (others_ms <= 0)
        return;
    meta_clock_hear(&ctl->clock, others_ms, late_ms, os_mono_ms(os_of(ctl)));
    controller_clock_look(ctl); /* the same answer may let this broker lead */
}

void controller_clock_init(struct controller *ctl)
{
    struct meta_clock_past past;
    bool is_kept = read_past(ctl, &past);

    meta_clock_init(&ctl->clock, &past, os_mono_ms(os_of(ctl)));
    ctl->clock_kept_ms = ctl->clock.mono_ms;
    controller_clock_look(ctl);
    /* The first time at once: records may be written by a clock that is as wrong as ours then. */
    if (!is_kept)
        ctl->clock_kept_ms -= KEEP_MS;
}

void controller_clock_release(struct controller *ctl)
{
    /* Data that could not be opened, as a newer version wrote them, stay untouched. */
    if (ctl->is_opened && ctl->clock.mono_ms != 0 && !quorum_is_broken(ctl->quorum) &&
        !quorum_is_suspended(ctl->quorum))
        keep(ctl);
}

int64_t controller_clock_skew_ms(const struct controller *ctl)
{
    return atomic_load_explicit(&ctl->clock_skew_ms, memory_order_relaxed);
}
