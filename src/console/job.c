#include "console/job_priv.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "console/ask_priv.h"
#include "os/os.h"
#include "tls/guard.h"
#include "wire/error.h"

enum {
    ARENA_BYTES_MAX = 256 * 1024 * 1024,
    BODY_BYTES_MAX = 64 * 1024 * 1024,
    UNREAD_BYTES_MAX = 1024 * 1024, /* of a stream; with more it waits for its viewer, */
    UNREAD_MS_MAX = 10 * 1000,      /* and ends after this long */
    UNREAD_LOOK_MS = 50,
};

/* ---- waiting ---- */

static void step_run(struct loop_task *task)
{
    struct console_job *job = LIST_ENTRY(task, struct console_job, task);

    job->step(job, job->step_ctx);
}

static enum err wait_until(struct console_job *job, int64_t mono_ms)
{
    struct console *c = job->console;
    enum err e;

    os_mutex_lock(&c->mutex);
    while (!job->is_woken && !c->is_closing && os_cond_wait_until(&job->cond, &c->mutex, mono_ms))
        continue;
    e = c->is_closing ? E_CLOSED : E_OK;
    job->is_woken = false;
    os_mutex_unlock(&c->mutex);
    return e;
}

/* A task that was posted to a loop that has stopped stays there: it cannot be posted again. */
static bool post(struct console_job *job, struct loop *loop, void (*run)(struct loop_task *task))
{
    struct console *c = job->console;
    bool is_open;

    os_mutex_lock(&c->mutex);
    is_open = !c->is_closing;
    os_mutex_unlock(&c->mutex);
    if (is_open) {
        job->task.run = run;
        loop_post(loop, &job->task);
    }
    return is_open;
}

enum err console_wait(struct console_job *job, struct loop *loop,
                      void (*step)(struct console_job *job, void *ctx), void *ctx)
{
    job->step = step;
    job->step_ctx = ctx;
    return post(job, loop, step_run) ? wait_until(job, INT64_MAX) : E_CLOSED;
}

void console_wake(struct console_job *job)
{
    struct os_mutex *mutex = &job->console->mutex;

    os_mutex_lock(mutex);
    job->is_woken = true;
    os_cond_signal(&job->cond);
    os_mutex_unlock(mutex);
}

int64_t console_now_ms(const struct console_job *job)
{
    return os_mono_ms(loop_os(job->console->loop));
}

enum err console_sleep(struct console_job *job, int64_t ms)
{
    return wait_until(job, console_now_ms(job) + ms);
}

/* ---- failures ---- */

enum err console_fail(struct console_job *job, enum http_status status, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(job->report.text, sizeof(job->report.text), format, arguments);
    va_end(arguments);
    job->status = status;
    return E_INVAL;
}

static enum http_status status_of(int16_t code)
{
    switch (code) {
    case WIRE_ERROR_TOPIC_AUTHORIZATION_FAILED:
    case WIRE_ERROR_GROUP_AUTHORIZATION_FAILED:
    case WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED:
    case WIRE_ERROR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED:
        return HTTP_FORBIDDEN;
    case WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION:
    case WIRE_ERROR_GROUP_ID_NOT_FOUND:
        return HTTP_NOT_FOUND;
    case WIRE_ERROR_LEADER_NOT_AVAILABLE:
    case WIRE_ERROR_NOT_LEADER_OR_FOLLOWER:
    case WIRE_ERROR_REQUEST_TIMED_OUT:
    case WIRE_ERROR_COORDINATOR_LOAD_IN_PROGRESS:
    case WIRE_ERROR_COORDINATOR_NOT_AVAILABLE:
    case WIRE_ERROR_NOT_COORDINATOR:
    case WIRE_ERROR_NOT_ENOUGH_REPLICAS:
    case WIRE_ERROR_KAFKA_STORAGE_ERROR:
        return HTTP_UNAVAILABLE;
    default:
        return HTTP_BAD_REQUEST;
    }
}

enum err console_check(struct console_job *job, int16_t code, struct slice text)
{
    if (code == WIRE_ERROR_NONE)
        return E_OK;
    if (text.size == 0)
        text = slice_of_text(wire_error_text(code));
    return console_fail(job, status_of(code), "%.*s (%s)", (int)text.size, (const char *)text.at,
                        wire_error_name(code));
}

void *console_items(struct console_job *job, size_t count, size_t size)
{
    return arena_alloc_array(&job->arena, count + 1, size);
}

static void error_write(struct jsonw *j, const char *text)
{
    jsonw_open(j, '{');
    jsonw_put_text(j, "error", text);
    jsonw_close(j, '}');
}

void console_reply_error(struct http_reply *reply, enum http_status status, const char *text)
{
    struct buf body;
    struct jsonw j = jsonw_init(&body);

    buf_init(&body, BODY_BYTES_MAX);
    error_write(&j, text);
    http_reply_send(reply, status, "application/json", &body);
}

/* ---- events ---- */

void console_event_begin(struct console_job *job, const char *name, const char *id)
{
    enum err e = job->json.err;

    if (e == E_OK && id != NULL)
        e = buf_printf(&job->body, "id: %s\n", id);
    if (e == E_OK)
        e = buf_printf(&job->body, "event: %s\ndata: ", name);
    job->json = jsonw_init(&job->body);
    job->json.err = e;
}

void console_event_end(struct console_job *job)
{
    if (job->json.err == E_OK)
        job->json.err = buf_append(&job->body, "\n\n", 2);
}

/* `ctx` gets E_AGAIN while the viewer has too much to read. */
static void events_write(struct console_job *job, void *ctx)
{
    enum err *e = ctx;

    if (!job->is_streaming)
        http_reply_begin(job->reply, HTTP_OK, "text/event-stream");
    job->is_streaming = true;
    http_reply_write(job->reply, buf_slice(&job->body));
    buf_clear(&job->body);
    if (!http_reply_is_open(job->reply))
        *e = E_CLOSED;
    else
        *e = http_reply_queued_bytes(job->reply) > UNREAD_BYTES_MAX ? E_AGAIN : E_OK;
    console_wake(job);
}

enum err console_events_send(struct console_job *job)
{
    int64_t until_ms = console_now_ms(job) + UNREAD_MS_MAX;
    enum err written = E_AGAIN;
    enum err e = job->json.err;

    while (e == E_OK &&
           (e = console_wait(job, job->console->loop, events_write, &written)) == E_OK &&
           written == E_AGAIN)
        e = console_now_ms(job) > until_ms ? E_CLOSED : console_sleep(job, UNREAD_LOOK_MS);
    return e == E_OK ? written : e;
}

/* ---- life ---- */

static void on_verdict(struct broker_login *login, bool is_in)
{
    struct console_job *job = LIST_ENTRY(login, struct console_job, login);

    job->principal = is_in ? login->principal : NULL;
    console_wake(job);
}

static void log_in(struct console_job *job, void *ctx)
{
    broker_login_check(&job->login, job->login_parsed);
}

static void work_run(struct os_job *work)
{
    struct console_job *job = LIST_ENTRY(work, struct console_job, work);
    enum err e = E_OK;

    if (job->principal == NULL)
        e = console_wait(job, console_shard_loop(job), log_in, NULL);
    if (e == E_OK && job->principal == NULL)
        e = console_fail(job, HTTP_UNAUTHORIZED, "wrong user name or password");
    if (e == E_OK)
        e = job->route->page(job);
    if (e == E_OK)
        e = job->json.err;
    if (e != E_OK && job->status == HTTP_OK)
        e = console_fail(job, HTTP_UNAVAILABLE, "%s",
                         e == E_CLOSED ? "the node stops" : err_text(e));
    if (e != E_OK && job->is_streaming) {
        buf_clear(&job->body);
        job->json.err = E_OK;
        console_event_begin(job, "failed", NULL);
        error_write(&job->json, job->report.text);
        console_event_end(job);
    }
}

static void finish(struct console_job *job)
{
    if (job->is_streaming) {
        http_reply_write(job->reply, buf_slice(&job->body));
        http_reply_end(job->reply);
    } else if (job->status == HTTP_OK) {
        http_reply_send(job->reply, HTTP_OK, "application/json", &job->body);
    } else {
        console_reply_error(job->reply, job->status, job->report.text);
    }
    list_remove(&job->node);
    os_cond_release(&job->cond);
    buf_release(&job->body);
    arena_release(&job->arena);
    arena_release(&job->kept);
    mem_free(job);
}

static void on_home(struct loop_task *task)
{
    finish(LIST_ENTRY(task, struct console_job, task));
}

static void on_shard(struct loop_task *task)
{
    struct console_job *job = LIST_ENTRY(task, struct console_job, task);

    broker_guest_free(job->guest);
    job->guest = NULL;
    post(job, job->console->loop, on_home);
}

static void work_done(struct os_job *work)
{
    struct console_job *job = LIST_ENTRY(work, struct console_job, work);

    post(job, console_shard_loop(job), on_shard);
}

void console_job_abandon(struct console_job *job)
{
    list_remove(&job->task.node);
    broker_login_cancel(&job->login);
    for (size_t i = 0; i < job->ask_count; i++)
        broker_ask_cancel(&job->asks[i].ask);
    broker_guest_free(job->guest);
    finish(job);
}

/* A part of the request that outlives it; a failure to keep it shows as one to write. */
static struct slice keep(struct console_job *job, struct slice s)
{
    struct slice copy = s.at == NULL ? s : arena_copy(&job->kept, s);

    if (copy.at == NULL && s.at != NULL)
        job->json.err = E_NOMEM;
    return copy;
}

void console_job_start(struct console *console, const struct console_route *route,
                       const struct http_request *request, struct http_reply *reply)
{
    struct console_job *job = mem_must_alloc(sizeof(*job));

    job->console = console;
    job->route = route;
    job->reply = reply;
    job->status = HTTP_OK;
    arena_init(&job->arena, ARENA_BYTES_MAX);
    arena_init(&job->kept, ARENA_BYTES_MAX);
    buf_init(&job->body, BODY_BYTES_MAX);
    os_cond_init(&job->cond);
    job->json = jsonw_init(&job->body);
    job->form = keep(job, strcmp(route->method, "POST") == 0 ? request->body : request->query);
    job->resume_id = keep(job, http_request_field(request, "last-event-id"));
    snprintf(job->peer, sizeof(job->peer), "%s", http_reply_peer(reply));
    job->login = (struct broker_login){.broker = console->broker,
                                       .shard = CONSOLE_SHARD,
                                       .guard = http_reply_guard(reply),
                                       .mechanism = "Basic",
                                       .peer = job->peer,
                                       .is_repeated = true,
                                       .done = on_verdict};
    if (tls_guard_wants_login(job->login.guard))
        job->login_parsed =
            sasl_password_of_basic(http_request_field(request, "authorization"), &job->login.given);
    else
        job->principal = (const char *)keep(job, slice_of_text(http_reply_principal(reply))).at;
    list_push_back(&console->jobs, &job->node);
    if (job->json.err != E_OK) {
        job->status = HTTP_UNAVAILABLE;
        report_set(&job->report, "%s", err_text(job->json.err));
        finish(job);
        return;
    }
    job->work = (struct os_job){.run = work_run, .done = work_done};
    os_pool_submit(console->pool, &job->work);
}
