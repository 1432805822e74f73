#pragma once

#include "console/filter.h"
#include "console/page/pages_priv.h"
#include "wire/fetch.h"

/* Records: reading partitions for a viewer. Only committed records are shown. */

enum {
    CONSOLE_LANES_MAX = 500,        /* partitions of one view: their offsets have to fit a URL */
    CONSOLE_SHOWN_BYTES_MAX = 8192, /* of a key, a value or all headers, in a list */
    CONSOLE_FETCH_VERSION = 12,
};

/* One partition of a view. */
struct console_lane {
    int32_t partition;
    int32_t node_id;
    int64_t start; /* of the log, when the view began */
    int64_t end;
    int64_t next;    /* where reading goes on: upwards from it, or below it */
    int64_t seen_ms; /* the time of the record that was read last; -1: none was */
};

/* What the parameters topic, partition, text, key, value, header and path ask for. */
struct console_view {
    struct console_job *job;
    struct slice topic;
    struct console_filter filter;
    struct console_lane *lanes;
    size_t lane_count;
    int32_t left_out; /* partitions past CONSOLE_LANES_MAX, and those without a leader */
    struct buf unpack;
};

/* All in job->kept, so that job->arena may be cleared. Release it also after a failure. */
NODISCARD enum err console_view_open(struct console_job *job, struct console_view *view);
void console_view_release(struct console_view *view);

/* Set `next` of each lane to the first offset at that time or later, else to its end. */
NODISCARD enum err console_view_seek(struct console_view *view, int64_t time_ms);

/* Where all lanes are, as text: "0-17.2-4". In job->arena; NULL: that is full. */
const char *console_view_cursor(struct console_view *view);
NODISCARD enum err console_view_resume(struct console_view *view, struct slice cursor);

/* A request for committed records of the view's topic, with room for `count` partitions. */
struct wire_fetch_request *console_fetch_new(struct console_view *view, size_t count);
void console_fetch_add(struct wire_fetch_request *request, int32_t partition, int64_t offset,
                       int32_t bytes);

/* Walk: the records of a fetched partition from `next` to before `end`. */
struct console_walk {
    struct console_view *view;
    int64_t next; /* moves on */
    int64_t end;
    bool (*take)(struct console_walk *walk, const struct record_view *record); /* false: stop */
    bool is_stopped;
};
NODISCARD enum err console_walk_answer(struct console_walk *walk,
                                       struct wire_fetch_response_partition_data *data);

/* Fetch and walk until the end, or until it stops. Clears job->arena. */
NODISCARD enum err console_walk_lane(struct console_walk *walk, const struct console_lane *lane);

/* As dlog consume --json. Past `bytes_max` the parts are cut, and "cut" is true. */
void console_record_write(struct jsonw *j, const struct console_view *view, int32_t partition,
                          const struct record_view *record, size_t bytes_max);
