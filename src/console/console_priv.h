#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/list.h"
#include "console/console.h"
#include "net/loop.h"
#include "os/sync.h"

enum {
    CONSOLE_SHARD = 0, /* that is asked */
    CONSOLE_JOBS_MAX = 64,
    CONSOLE_STREAMS_MAX = 16,
    CONSOLE_VIEWER_JOBS_MAX = 16, /* of one address */
    CONSOLE_VIEWER_STREAMS_MAX = 6,
    CONSOLE_THREADS = CONSOLE_STREAMS_MAX + 4, /* a stream holds one */
    CONSOLE_SAMPLES = 361,                     /* an hour */
    CONSOLE_SAMPLE_MS = 10 * 1000,
};

/* What clients of this node had sent and been sent at a time. */
struct console_sample {
    int64_t wall_ms;
    uint64_t bytes_in;
    uint64_t bytes_out;
};

struct console {
    struct loop *loop;
    const struct config *config;
    struct broker *broker;
    struct os_pool *pool;

    struct list_node jobs; /* this and the samples: `loop` */
    struct console_sample samples[CONSOLE_SAMPLES];
    size_t sample_count; /* ever taken; the array is a ring */
    struct loop_timer sample_timer;

    struct os_mutex mutex;
    bool is_closing; /* guarded by mutex: no loop turns any more */
};
