#include "broker/session_priv.h"

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/mem.h"
#include "base/reader.h"
#include "broker/advertise_priv.h"
#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/dispatch_priv.h"
#include "broker/request_priv.h"
#include "broker/shard_priv.h"
#include "config/config.h"
#include "controller/controller.h"
#include "net/conn.h"
#include "net/loop.h"
#include "os/file.h"
#include "os/os.h"
#include "tls/guard.h"
#include "trace/trace.h"

enum {
    FRAME_PREFIX_SIZE = 4,
    RECEIVE_BYTES_IDLE = 0,
    FRAME_TIMEOUT_MS = 60 * 1000,
};

/* So much of what it was answered is in memory still; files are not. */
static void unsent_set(struct session *s, size_t bytes)
{
    s->shard->unsent_bytes += bytes - s->unsent_bytes;
    s->unsent_bytes = bytes;
}

static void request_send(struct session *s, struct request *req)
{
    size_t pos = 0;

    unsent_set(s, s->unsent_bytes + req->answer.size);

    s->answered_ms = loop_now_ms(s->shard->loop);
    if (req->cut_count == 0) {
        conn_send(s->conn, &req->answer);
        return;
    }
    for (size_t i = 0; i < req->cut_count; i++) {
        const struct writer_cut *cut = &req->cuts[i];
        const struct log_range *range = &req->ranges[cut->ref];

        conn_send_copy(s->conn, slice_of(req->answer.at + pos, cut->pos - pos));
        conn_send_file(s->conn, range->file, range->pos, cut->size);
        pos = cut->pos;
    }
    if (pos < req->answer.size)
        conn_send_copy(s->conn, slice_of(req->answer.at + pos, req->answer.size - pos));
}

/*
 * Too much of its answers waits to be read: by itself, or when all clients of the shard together
 * leave more than requests may take.
 */
static bool has_unsent(struct session *s)
{
    size_t queued = conn_queued_bytes(s->conn);

    if (s->unsent_bytes > queued)
        unsent_set(s, queued);
    return queued > SESSION_QUEUED_BYTES_MAX ||
           (s->unsent_bytes > SESSION_UNSENT_BYTES_SMALL &&
            s->shard->unsent_bytes > s->shard->budget.limit_bytes);
}

/* Read from this client only while it lets us answer. */
static void flow_update(struct session *s)
{
    bool is_full;

    if (s->guest != NULL)
        return; /* its own door sees to that */
    is_full = has_unsent(s) || s->request_count >= SESSION_REQUESTS_MAX ||
              s->held_bytes > SESSION_HELD_BYTES_MAX || s->mute_timer.is_started || s->is_held;

    if (is_full == s->is_paused || s->is_closing)
        return;
    s->is_paused = is_full;
    if (is_full)
        conn_pause(s->conn);
    else
        conn_resume(s->conn);
}

static void mute_over(struct loop_timer *timer)
{
    flow_update(LIST_ENTRY(timer, struct session, mute_timer));
}

void session_mute(struct session *s, int32_t ms)
{
    int64_t until_ms = loop_now_ms(s->shard->loop) + ms;

    if (s->is_closing || (s->mute_timer.is_started && until_ms <= s->muted_until_ms))
        return;
    counter_add(&s->shard->meter.quota_ms,
                (uint64_t)(ms - (s->mute_timer.is_started ? session_muted_ms(s) : 0)));
    s->muted_until_ms = until_ms;
    s->mute_timer.fire = mute_over;
    loop_timer_start(s->shard->loop, &s->mute_timer, until_ms);
    flow_update(s);
}

int32_t session_muted_ms(const struct session *s)
{
    int64_t left_ms;

    if (s == NULL || !s->mute_timer.is_started)
        return 0;
    left_ms = s->muted_until_ms - loop_now_ms(s->shard->loop);
    return left_ms > 0 ? (int32_t)left_ms : 0;
}

static void session_flush(struct session *s)
{
    if (s->is_flushing)
        return;
    s->is_flushing = true;
    for (;;) {
        struct list_node *node = list_first(&s->requests);
        struct request *req;

        if (node == NULL)
            break;
        req = LIST_ENTRY(node, struct request, node);
        if (!req->is_answered)
            break;
        if (!req->is_silent)
            request_send(s, req);
        shard_request_done(s->shard, req, conn_peer(s->conn));
        s->request_count--;
        s->held_bytes -= req->held_bytes;
        request_free(req);
    }
    s->is_flushing = false;
    if (s->is_closing && s->request_count == 0)
        conn_close_when_sent(s->conn);
    else
        flow_update(s);
}

/* Count `bytes` as what `req` holds. */
static void request_hold(struct session *s, struct request *req, size_t bytes)
{
    s->held_bytes -= req->held_bytes;
    req->held_bytes = bytes;
    s->held_bytes += bytes;
}

/* ---- before the login ---- */

static void login_refuse(struct session *s, const char *reason)
{
    audit_login(s->shard, &(struct audit_login){.peer = conn_peer(s->conn),
                                                .listener = s->listener->at.name,
                                                .refusal = reason});
    s->is_closing = true;
    conn_close(s->conn);
}

static void login_late(struct loop_timer *timer)
{
    login_refuse(LIST_ENTRY(timer, struct session_login, timer)->session,
                 "the client did not log in within a minute");
}

static void login_begin(struct session *s)
{
    struct loop *loop = s->shard->loop;

    s->login = mem_must_alloc(sizeof(*s->login));
    s->login->session = s;
    s->login->mechanism = SASL_MECHANISMS;
    s->login->timer.fire = login_late;
    sasl_server_init(&s->login->scram);
    loop_timer_start(loop, &s->login->timer, loop_now_ms(loop) + SESSION_LOGIN_MS);
}

static void login_end(struct session *s)
{
    if (s->login == NULL)
        return;
    loop_timer_stop(s->shard->loop, &s->login->timer);
    sasl_server_release(&s->login->scram);
    mem_free(s->login);
    s->login = NULL;
}

void session_logged_in(struct session *s, const char *principal)
{
    size_t size = strlen(principal) + 1;

    s->principal = memcpy(mem_must_alloc(size), principal, size);
    s->quota_limits.is_known = false; /* those were of nobody */
    login_end(s);
}

/* Is it the turn of that request? If not, the connection ends. */
static bool login_admits(struct session *s, const struct wire_request_header *header)
{
    const struct wire_api *api = wire_api_find(header->api_key);
    int16_t key = header->api_key;
    char reason[160];

    if (++s->login->request_count <= SESSION_LOGIN_REQUESTS_MAX &&
        (s->login->mechanism == SASL_MECHANISMS
             ? key == WIRE_API_API_VERSIONS || key == WIRE_API_SASL_HANDSHAKE
             : key == WIRE_API_SASL_AUTHENTICATE))
        return true;
    snprintf(reason, sizeof(reason), "%s before the login: set security.protocol=%s in the client",
             api == NULL ? "a request" : api->name,
             tls_guard_is_on(s->listener->guard) ? "SASL_SSL" : "SASL_PLAINTEXT");
    login_refuse(s, reason);
    return false;
}

/* ---- order ---- */

/* Would the request that begins at `at` see too little? Then it waits where it is. */
static bool must_wait(const struct session *s, const uint8_t *at, size_t size)
{
    bool is_batch = size >= 2 && bytes_u16(at) == WIRE_API_PRODUCE;

    return s->change_count > 0 && !(is_batch && s->are_batches);
}

static void change_begin(struct session *s, struct request *req)
{
    /*
     * Each step of a login is a change. Later, nodes of the cluster send side by side what has
     * nothing to do with each other.
     */
    if (s->login == NULL && (req->handler == NULL || (req->handler->facts & CHANGES) == 0 ||
                             s->shard->serves == WIRE_ON_CONTROLLER))
        return;
    req->is_change = true;
    s->change_count++;
    s->are_batches = req->header.api_key == WIRE_API_PRODUCE;
}

static void change_end(struct session *s, struct request *req)
{
    if (!req->is_change)
        return;
    req->is_change = false;
    if (--s->change_count == 0)
        s->is_held = false;
}

/*
 * A node without a controller says of itself what was true once. Its clients ask it all the same,
 * because it is the one that they spoke to last: without its connection they ask another.
 */
static bool must_part(struct session *s, const struct request *req)
{
    const struct broker *broker = s->shard->broker;
    int16_t key = req->header.api_key;

    if (req->error_code == WIRE_ERROR_NOT_LEADER_OR_FOLLOWER ||
        req->error_code == WIRE_ERROR_NOT_COORDINATOR ||
        req->error_code == WIRE_ERROR_COORDINATOR_NOT_AVAILABLE)
        s->is_astray = true;
    return s->is_astray && !s->is_closing &&
           (key == WIRE_API_METADATA || key == WIRE_API_FIND_COORDINATOR) &&
           controller_silence_ms(broker->controller) >
               config_i64(broker->config, CONFIG_BROKER_SESSION_MS);
}

void session_answered(struct session *s, struct request *req)
{
    bool parts = must_part(s, req);

    change_end(s, req);
    request_hold(s, req, req->arena.total + req->answer.size);
    req->answered_ns = loop_now_ns(s->shard->loop);
    session_flush(s);
    if (parts)
        session_drain(s);
}

void session_close(struct session *s, const char *reason)
{
    if (s->conn == NULL)
        return;
    counter_add(&s->shard->meter.connections_dropped, 1);
    shard_trace_session(s->shard, s, reason);
    s->is_closing = true;
    conn_close(s->conn);
}

void session_drain(struct session *s)
{
    struct list_node *node = s->requests.next;

    s->is_closing = true;
    conn_pause(s->conn);
    s->is_flushing = true; /* an answer must not free the line while we walk it */
    while (node != &s->requests) {
        struct request *req = LIST_ENTRY(node, struct request, node);

        node = node->next;
        if (req->hurry != NULL && !req->is_answered)
            req->hurry(req); /* a long poll answers with what it has */
    }
    s->is_flushing = false;
    session_flush(s);
}

void session_dispatch(struct session *s, struct request *req)
{
    struct os *os = s->shard->broker->os;
    int64_t start_ns;

    broker_quota_look(req);
    if (broker_quota_most(s, BROKER_QUOTA_REQUEST) == INT64_MAX) {
        dispatch(req);
        return;
    }
    start_ns = os_mono_ns(os);
    dispatch(req); /* req may be gone */
    broker_quota_use(s, BROKER_QUOTA_REQUEST, (double)(os_mono_ns(os) - start_ns));
}

/* Decode the header and start the handler. Returns false when the session is closing. */
static bool request_start(struct session *s, uint8_t *at, size_t size)
{
    struct wire_request_header header = {.api_key = WIRE_API_SASL_AUTHENTICATE};
    struct reader r = reader_init(at, size);
    struct request *req;

    if (s->login != NULL && s->login->is_raw) {
        /* With its size in front, the frame is the body of that request's version 0. */
        r = reader_init(at - FRAME_PREFIX_SIZE, FRAME_PREFIX_SIZE + size);
    } else if (wire_request_header_decode(&r, &header) != E_OK) {
        session_close(s, "not a Kafka request");
        return false;
    }
    if (s->login != NULL && !login_admits(s, &header))
        return false;
    req = request_new(s->shard);
    if (req == NULL) {
        session_close(s, "out of memory");
        return false;
    }
    req->header = header;
    req->arena.max = REQUEST_ARENA_BYTES_MAX;
    req->api = wire_api_find(req->header.api_key);
    req->handler = dispatch_find(s->shard, req->api);
    req->session = s;
    req->arrived_ns = loop_now_ns(s->shard->loop);
    req->body = at + (r.at - at);
    req->body_size = reader_left(&r);
    req->header.client_id = arena_copy(&req->arena, req->header.client_id);
    list_push_back(&s->requests, &req->node);
    s->request_count++;
    /* While it is worked on its arena may be another thread's: its frame stands for it. */
    request_hold(s, req, size);
    change_begin(s, req);
    session_dispatch(s, req);
    return !s->is_closing;
}

static size_t on_data(struct conn *conn, void *ctx, uint8_t *at, size_t size)
{
    struct session *s = ctx;
    size_t done = 0;

    while (!s->is_closing && !s->is_paused) {
        struct reader r = reader_init(at + done, size - done);
        int32_t frame_size = reader_i32(&r);

        if (reader_done(&r) == E_TRUNCATED)
            break;
        if (frame_size < 0 || frame_size > s->shard->frame_bytes_max) {
            session_close(s, "frame size out of range");
            return size;
        }
        if (s->login != NULL && s->change_count > 0) { /* it may be in by the next frame */
            s->is_held = true;
            flow_update(s);
            break;
        }
        if (s->login != NULL && frame_size > SESSION_LOGIN_FRAME_BYTES_MAX) {
            login_refuse(s, "a request of more than 8 KiB before the login");
            return size;
        }
        if (reader_left(&r) < (size_t)frame_size) {
            conn_expect(conn, FRAME_PREFIX_SIZE + (size_t)frame_size);
            return done;
        }
        if (must_wait(s, r.at, (size_t)frame_size)) {
            s->is_held = true;
            flow_update(s);
            break;
        }
        done += FRAME_PREFIX_SIZE + (size_t)frame_size;
        if (!request_start(s, at + done - (size_t)frame_size, (size_t)frame_size))
            return size;
        flow_update(s);
    }
    conn_expect(conn, FRAME_PREFIX_SIZE);
    return s->is_closing ? size : done;
}

static void on_drained(struct conn *conn, void *ctx)
{
    flow_update(ctx);
}

static void on_close(struct conn *conn, void *ctx, enum err why)
{
    struct session *s = ctx;
    struct list_node *node;

    if (why == E_TOO_SLOW) {
        counter_add(&s->shard->meter.connections_dropped, 1);
        counter_add(&s->shard->meter.connections_slow, 1);
        shard_trace_session(s->shard, s, "sends a request too slowly while others wait for memory");
    }
    unsent_set(s, 0);
    loop_timer_stop(s->shard->loop, &s->mute_timer);
    s->conn = NULL;
    s->is_closing = true;
    while ((node = list_pop_front(&s->requests)) != NULL) {
        struct request *req = LIST_ENTRY(node, struct request, node);

        req->session = NULL;
        if (req->is_answered)
            request_free(req);
        else if (req->hurry != NULL)
            req->hurry(req);
    }
    if (s->broker_id >= 0)
        controller_doubt(s->shard->broker->controller, s->broker_id);
    shard_remove_session(s->shard, s);
    replica_early_release(&s->early);
    login_end(s);
    mem_free(s->principal);
    mem_free(s->software);
    mem_free(s);
}

static const struct conn_events SESSION_EVENTS = {
    .on_data = on_data,
    .on_drained = on_drained,
    .on_close = on_close,
};

void session_open(const struct accepted *accepted)
{
    struct broker_shard *shard = accepted->shard;
    struct session *s = mem_alloc_zero(sizeof(*s));
    struct conn_options options = {
        .receive_bytes_max = FRAME_PREFIX_SIZE + (size_t)shard->frame_bytes_max,
        .receive_bytes_idle = RECEIVE_BYTES_IDLE,
        .idle_timeout_ms = shard->idle_timeout_ms,
        .frame_timeout_ms = FRAME_TIMEOUT_MS,
        .budget = &shard->budget,
        .guard = accepted->listener->guard,
    };

    if (s == NULL) {
        net_socket_close(accepted->socket);
        shard_session_refused(shard, accepted->peer);
        return;
    }
    s->shard = shard;
    s->listener = accepted->listener;
    s->peer = accepted->peer;
    s->broker_id = -1;
    list_init(&s->requests);
    replica_early_init(&s->early);
    if (conn_open(shard->loop, accepted->socket, &options,
                  (struct conn_handler){&SESSION_EVENTS, s}, &s->conn) != E_OK) {
        mem_free(s);
        shard_session_refused(shard, accepted->peer);
        return;
    }
    broker_advertise(s);
    conn_expect(s->conn, FRAME_PREFIX_SIZE);
    if (tls_guard_wants_login(options.guard))
        login_begin(s);
    shard_add_session(shard, s);
}
