#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/jsonw.h"
#include "base/report.h"
#include "cli/cli.h"
#include "record/record.h"
#include "storage/care/log_view.h"

struct os;
struct os_dir;

/*
 * Log: what the commands on a log directory share. They work without a broker, on files. A log is
 * a partition's directory, DATA/TOPIC-PARTITION.
 *
 * Looking changes nothing on disk and takes no lock.
 */
struct cli_log {
    const char *path; /* borrowed */
    struct os *os;
    struct os_dir *dir;
    struct log_view view;
};

/* Look at the log in directory `path`. Errors of log_view_open; the report says what to do. */
NODISCARD enum err cli_log_open(const char *path, struct cli_log *log_out, struct report *report);
void cli_log_close(struct cli_log *log);

/*
 * DATA/orders-0 is the log orders-0 in the root DATA; so is orders-0/ seen from DATA. Free
 * `root_out` with mem_free(); `name_out` points into it.
 *
 *   E_INVAL  such as "." or "/": not a directory's name in another directory
 *   E_NOMEM
 */
NODISCARD enum err cli_log_split(const char *path, char **root_out, const char **name_out,
                                 struct report *report);

/* A process has the data directory of `log` open, so that its end may move while we look. */
bool cli_log_is_live(const struct cli_log *log);

/* `item` is the tail that somebody is writing at this moment: not torn. */
bool cli_log_is_moving(const struct cli_log *log, const struct log_walk_item *item);

/*
 * What is wrong with `item` is that somebody deleted or replaced its segment since we looked: then
 * `log` is opened anew, and the walk over its old view is to be begun again, at the item's offset.
 */
bool cli_log_renew(struct cli_log *log, const struct log_walk_item *item);

/* Since `log` was opened the segment at `base_offset` was deleted or replaced, as `now` has it. */
bool cli_log_has_changed(const struct cli_log *log, const struct cli_log *now, int64_t base_offset);

/* "damage", "lost", "torn", "unreadable"; "batch" for what is right. */
const char *cli_log_kind_text(enum log_walk_kind kind);

/* The members of a record's object: offset, timestamp, key, value, headers. */
void cli_log_record_json(struct jsonw *j, const struct record_view *record);

/* The record in a line for people; what a terminal would obey is written as \xHH. */
NODISCARD enum err cli_log_record_text(const struct record_view *record, struct buf *out);

/* Print what is in `text` and clear it. E_CLOSED, E_IO as cli_out_flush. */
NODISCARD enum err cli_log_print(const struct cli *cli, struct buf *text, struct report *report);

/*
 * How far long work is, on standard error. On a terminal a few times a second, in one line that the
 * next one replaces; else, as in the log of a job, in lines of their own: the first after a second,
 * then less and less often.
 */
struct cli_progress {
    const struct cli *cli; /* borrowed */
    struct os *os;         /* borrowed */
    const char *what;      /* borrowed: "data/orders-0" */
    int64_t told_ms;
    int64_t pause_ms; /* until it is told again; 0: it has just begun */
    bool is_shown;
};

/* In bytes. Where the total is not known it is 0. */
void cli_progress_tell(struct cli_progress *p, int64_t done, int64_t total);

/* For a command that prints what it walks over, unless somebody watches that: `item` is done. */
void cli_progress_walk(struct cli_progress *p, const struct log_view *view,
                       const struct log_walk_item *item);
void cli_progress_end(struct cli_progress *p);
