#pragma once

#include "storage/care/log_tail.h"
#include "storage/care/log_view.h"
#include "storage/log_committed_priv.h"

/*
 * The inside of a tail. Its knowledge of the files may be out of date at any moment. That is safe,
 * because frames prove themselves by checksum and offset. Whatever looks like an error is tried
 * again with a new view, and is believed only if the checkpoint stayed the same meanwhile.
 *
 *   log_tail.c       the calls, and trying again
 *   log_tail_read.c  frames at the cursor, the step to the next segment, noticing a cut
 *   log_tail_find.c  offsets and times in a segment, by its indexes
 *   log_tail_look.c  the view, and how far the log is synced and committed
 */
enum { LOG_TAIL_NAME_SIZE = 256 };

/* Where the next read begins. */
struct log_tail_cursor {
    struct os_file *file; /* NULL: nowhere */
    int64_t segment;      /* base offset */
    int64_t pos;
    int64_t offset; /* that comes next at `pos` */
    int64_t wanted; /* by the read that it is right for */
    size_t window;  /* bytes to read; few near the end, where zeroes may have been written ahead */
};

/* The last frame that was given. */
struct log_tail_given {
    struct os_file *file; /* NULL: none */
    int64_t segment;
    int64_t pos;
    struct batch_header header;
};

struct log_tail {
    struct os_dir *dir;
    struct os_dir *root;  /* NULL: it may not be read */
    struct os_file *self; /* the directory, to notice that it loses its name */
    char name[LOG_TAIL_NAME_SIZE];
    bool sees_written;

    struct log_view view;
    bool has_view;
    bool is_replica;  /* when the view was taken */
    bool is_view_new; /* taken during this call */

    /*
     * The view is current while this file has its name: retention, compaction and the recovery
     * point all replace it. NULL: there was none.
     */
    struct os_file *checkpoint;
    struct os_file *synced_file;
    struct os_file *committed_file;
    struct os_file *claim; /* dlog.readers; NULL: the root does not replicate */
    int64_t synced_offset;
    struct log_committed_mark committed; /* offset -1: there is none */

    struct log_tail_cursor cursor;
    struct log_tail_given given;
    struct segment *segment; /* the one whose indexes are in memory; NULL: none */
};

/* ---- log_tail_look.c ---- */

bool log_tail_is_current(struct log_tail *t);
void log_tail_drop_view(struct log_tail *t);

/* Take a new view unless that is current. E_AGAIN: files went away meanwhile */
NODISCARD enum err log_tail_look(struct log_tail *t, struct report *report);

/* Read the marks anew. */
NODISCARD enum err log_tail_look_synced(struct log_tail *t);

/* Up to where frames may be given; INT64_MAX with sees_written. */
NODISCARD enum err log_tail_limit(struct log_tail *t, int64_t *limit_out);

/* The place in the view of the segment that this file still is; false: it is none any more. */
bool log_tail_has_file(struct log_tail *t, struct os_file *file, int64_t segment, size_t *i_out);

/* E_AGAIN: it is not there any more. */
NODISCARD enum err log_tail_open_segment(struct log_tail *t, size_t i, struct os_file **file_out);

/* Has the writer begun a segment at `offset` that the view lacks? */
bool log_tail_has_rolled(struct log_tail *t, int64_t offset);

bool log_tail_has_gaps(const struct log_tail *t);

/* ---- log_tail_find.c ---- */

/* Put the cursor at the frame that holds `offset`, or the next one. E_OUT_OF_RANGE, E_CORRUPT */
NODISCARD enum err log_tail_locate(struct log_tail *t, int64_t offset);

/* Put it at the begin of segment `i`. */
NODISCARD enum err log_tail_enter(struct log_tail *t, size_t i);

NODISCARD enum err log_tail_find_end(struct log_tail *t, int64_t *offset_out);

struct frame_query;
NODISCARD enum err log_tail_search(struct log_tail *t, struct frame_query *query);

/* ---- log_tail_read.c ---- */

/* One try of log_tail_read(). */
NODISCARD enum err log_tail_try_read(struct log_tail *t, int64_t offset, size_t size_max,
                                     struct buf *bytes, struct log_tail_frames *frames_out);
