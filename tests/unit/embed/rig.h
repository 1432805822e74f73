#pragma once

/* A root in a folder of its own, a log in it, and short ways to append and to look. */
#include <stdbool.h>
#include <stdint.h>

#include "dlog.h"

struct rig {
    char path[256];
    char dir[300]; /* of log "t" */
    struct dlog_env *env;
    struct dlog *log;
    struct dlog_options options;
    struct dlog_env_options env_options;
    char report[512];
    char trace[2048]; /* all lines */
};

#define RIG_NOW INT64_C(1700000000000)

/* The folder and its environment; no log yet. */
void rig_init(struct rig *r);

/* The same with background work every few milliseconds. */
void rig_init_eager(struct rig *r);

/* Log "t" in segments of 4 KiB and batches of a few records, which nobody syncs. */
void rig_open_small(struct rig *r);

/* And log "t" with r->options. */
void rig_open(struct rig *r);

/* dlog_close and dlog_open. */
void rig_reopen(struct rig *r);

/* Everything closed and removed. */
void rig_close(struct rig *r);

/* A record whose value is `text` and whose time is RIG_NOW. */
struct dlog_record rig_record(const char *text);

/* Append `count` records whose values are their offsets, in letters, up to `count` more. */
void rig_fill(struct rig *r, int count);

/* Read all from the start and check that offsets continue; how many. */
int64_t rig_count(struct rig *r);

/* A reader of the directory of log "t", as another process has one. */
struct dlog_reader *rig_follow(struct rig *r, int64_t from, bool sees_written);

/* The reader gives what rig_fill() appended in [from, end), and then no more. */
void rig_expect(struct dlog_reader *reader, int64_t from, int64_t end);

/* Is there a file in the folder of the log? */
bool rig_has_file(const struct rig *r, const char *name);

/* Turn the bits of a byte of a file of log "t". */
void rig_flip(const struct rig *r, const char *name, long pos);

void rig_sleep_ms(int ms);

/* Wait until `condition` holds, for a minute at most. */
#define RIG_AWAIT(condition)                       \
    for (int waited = 0; !(condition); waited++) { \
        assert_true(waited < 60 * 1000);           \
        rig_sleep_ms(1);                           \
    }

struct dlog_stats rig_stats(struct rig *r);
