#pragma once

#include "base/arena.h"
#include "base/jsonw.h"
#include "base/report.h"
#include "broker/ask.h"
#include "broker/login.h"
#include "console/console_priv.h"
#include "http/server.h"
#include "os/thread.h"

/*
 * Job: one request of the API. It runs on a thread of the console and may take its time there:
 * sorting ten thousand names or searching a topic holds up no client. For what only a loop may
 * touch it sends a step there and waits, so a page reads from top to bottom, without callbacks.
 *
 *     HTTP's loop    console_job_start ------------------------------> the answer, and the end
 *     its thread         log in -> the page: ask, ask, write JSON --/
 *     the shard            \-/               \-/  \-/
 *
 * Whatever waits returns E_CLOSED when the node stops, and the page then only returns.
 */
struct console_job;

struct console_route {
    const char *method;
    const char *path;
    enum err (*page)(struct console_job *job); /* writes `json`, or sends events */
    bool is_stream;
    bool changes; /* refused by console.read.only */
};

enum { CONSOLE_PAGE_SIZE = 50 }; /* rows of a list */

struct console_job {
    struct console *console;
    struct arena arena;     /* of the page */
    struct arena kept;      /* the same, for a stream that clears the other */
    struct slice form;      /* the parameters: a=1&b=2 */
    struct slice resume_id; /* Last-Event-ID */
    const char *principal;
    char peer[NET_HOST_SIZE];
    struct buf body;
    struct jsonw json; /* into `body` */

    struct list_node node; /* from here on: of job.c and ask.c */
    const struct console_route *route;
    struct http_reply *reply;
    enum http_status status;
    struct report report;
    bool is_streaming;
    struct broker_login login;
    enum err login_parsed;
    struct broker_guest *guest;
    struct console_ask *asks; /* under way */
    size_t ask_count;
    size_t asks_left;
    struct os_job work;
    struct loop_task task;
    void (*step)(struct console_job *job, void *ctx);
    void *step_ctx;
    struct os_cond cond;
    bool is_woken; /* guarded by the console's mutex */
};

/* On the console's loop. The reply is the job's from now on. */
void console_job_start(struct console *console, const struct console_route *route,
                       const struct http_request *request, struct http_reply *reply);

/* Where no loop and no thread runs any more. */
void console_job_abandon(struct console_job *job);

/* The answer {"error": text}. */
void console_reply_error(struct http_reply *reply, enum http_status status, const char *text);

/* ---- for pages ---- */

/* Run `step` on that loop, and wait until it, or what it started, calls console_wake(). */
NODISCARD enum err console_wait(struct console_job *job, struct loop *loop,
                                void (*step)(struct console_job *job, void *ctx), void *ctx);
void console_wake(struct console_job *job);
NODISCARD enum err console_sleep(struct console_job *job, int64_t ms);

static inline struct loop *console_shard_loop(const struct console_job *job)
{
    return broker_loop(job->console->broker, CONSOLE_SHARD);
}

int64_t console_now_ms(const struct console_job *job);

/* Say what the viewer is told; the page returns the result, which is never E_OK. */
NODISCARD enum err console_fail(struct console_job *job, enum http_status status,
                                const char *format, ...) __attribute__((format(printf, 3, 4)));

/* The same for an error code of Kafka's, with the broker's `text` if there is one; E_OK for 0. */
NODISCARD enum err console_check(struct console_job *job, int16_t code, struct slice text);

/* `count` zeroed items in the arena, and room for none is no failure. NULL: the arena is full. */
void *console_items(struct console_job *job, size_t count, size_t size);

/* Server-sent events: begin one, write one value to `json`, end it. `id` may be NULL. */
void console_event_begin(struct console_job *job, const char *name, const char *id);
void console_event_end(struct console_job *job);

/* Send those that were written. E_CLOSED also when the viewer has gone, or does not read. */
NODISCARD enum err console_events_send(struct console_job *job);
