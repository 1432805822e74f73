#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/*
 * Os: the machine as one node sees it: its clocks, randomness and disks.
 *
 * With net/ this is the seam: every file, clock, thread and random number of
 * the program goes through these headers. src/os implements them with system
 * calls, tests/sim/os with a seeded clock and a disk that forgets; which one is
 * chosen at link time. A process may hold many (a simulation holds one a node).
 *
 * Thread:   every function may be called from any thread.
 * Lifetime: os_open() .. os_close(), after everything opened through it: files,
 *           directories, locks, threads and pools are counted, and one left open
 *           is a mistake of ours that os_close asserts.
 */
struct os;

/* The real machine. A simulated node gets its `os` from the simulator instead. */
NODISCARD enum err os_open(struct os **os_out);
void os_close(struct os *os);

/* Wall clock, ms since 1970; may jump. For timestamps of records only. */
int64_t os_wall_ms(struct os *os);

/* Monotonic clock; never goes back. For everything that measures or waits. */
int64_t os_mono_ms(struct os *os);
int64_t os_mono_ns(struct os *os);

/*
 * A wall clock may be wrong. Whoever can compare it (controller/clock.c) sets bounds, as
 * differences to os_mono_ms(): what cannot be undone, such as deleting what is old, goes by the
 * earliest time that it can be; the latest is for accepting what others say of theirs. Without
 * bounds both are the wall clock.
 */
#define OS_TIME_UNKNOWN (INT64_MAX / 4) /* a latest time: nobody can tell yet */

void os_set_time_bounds(struct os *os, int64_t earliest_ms, int64_t latest_ms);
int64_t os_earliest_ms(struct os *os); /* never later than the wall clock */
int64_t os_latest_ms(struct os *os);   /* never earlier than it */

/*
 * The time to store with something: `wall_ms`, unless that is far behind the latest time. Another
 * node would delete what has a stamp that is too old.
 */
static inline int64_t os_stamp_ms(struct os *os, int64_t wall_ms)
{
    enum { BEHIND_MS_MAX = 60000 };
    int64_t latest_ms = os_latest_ms(os);

    return latest_ms < OS_TIME_UNKNOWN && latest_ms - wall_ms > BEHIND_MS_MAX ? latest_ms : wall_ms;
}

/* How many files and connections this process may have open, after asking for as many as it may. */
int64_t os_files_max(struct os *os);

/* The same without asking: for a library, which leaves the limits of its process alone. */
int64_t os_files_allowed(struct os *os);

/*
 * The memory that this process may use: the machine's, or what its control groups (v1 or v2) allow
 * if that is less. 0: it cannot be told.
 */
int64_t os_memory_bytes(struct os *os);

/* What this process uses; 0 where the system does not say, and in a simulation. */
struct os_usage {
    int64_t resident_bytes;
    int64_t heap_bytes;    /* in use, of the allocator */
    int64_t cpu_us;        /* user and system */
    int64_t files;         /* open descriptors */
    int64_t start_wall_ms; /* never another one in a process */
};

void os_usage(struct os *os, struct os_usage *usage_out);

/* Unpredictable bytes in the real world, seeded ones in a simulation. */
void os_random(struct os *os, void *bytes_out, size_t size);
