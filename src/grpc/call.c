#include <assert.h>
#include <string.h>

#include "base/base64.h"
#include "base/mem.h"
#include "codec/codec.h"
#include "grpc/server_priv.h"

/* How much of what clients send may wait in all, as a multiple of what they are slowed down at. */
enum { HELD_SHARE_MAX = 4 };

/* ---- life ---- */

struct grpc_call *grpc_call_new(struct grpc_peer *peer, int32_t stream_id)
{
    struct grpc_server *s = peer->server;
    struct list_node *node = list_pop_front(&s->free_calls);
    struct grpc_call *call;

    if (node != NULL) {
        call = LIST_ENTRY(node, struct grpc_call, node);
        s->free_call_count--;
    } else {
        call = mem_alloc_zero(sizeof(*call));
        if (call == NULL)
            return NULL;
        arena_init(&call->arena, GRPC_ARENA_BYTES_MAX);
        grpc_frames_init(&call->in, s->options.message_bytes_max);
        buf_init(&call->out, GRPC_ANSWER_BYTES_MAX);
    }
    call->peer = peer;
    call->stream_id = stream_id;
    call->timeout_ms = -1;
    list_push_back(&peer->calls, &call->node);
    peer->call_count++;
    return call;
}

static void held_update(struct grpc_call *call, size_t before)
{
    call->peer->server->held_bytes += grpc_frames_left(&call->in) - before;
}

void grpc_call_release(struct grpc_call *call)
{
    arena_release(&call->arena);
    grpc_frames_release(&call->in);
    buf_release(&call->out);
    mem_free(call);
}

void grpc_call_free(struct grpc_call *call)
{
    struct grpc_server *s = call->peer->server;
    struct arena arena;
    struct grpc_frames in;
    struct buf out;

    assert(call->method == NULL);
    loop_timer_stop(s->loop, &call->timer);
    s->held_bytes -= grpc_frames_left(&call->in);
    list_remove(&call->node);
    list_remove(&call->stalled);
    list_remove(&call->attend);
    call->peer->call_count--;
    call->peer->unsent -= grpc_call_queued_bytes(call);
    if (s->favoured == call)
        s->favoured = NULL;
    if (s->free_call_count >= GRPC_CALLS_KEPT_MAX || s->is_stopping) {
        grpc_call_release(call);
        grpc_call_unstall(s);
        return;
    }
    arena_clear(&call->arena);
    grpc_frames_clear(&call->in, GRPC_BYTES_KEPT);
    buf_clear(&call->out);
    buf_shrink(&call->out, GRPC_BYTES_KEPT);
    arena = call->arena;
    in = call->in;
    out = call->out;
    *call = (struct grpc_call){.arena = arena, .in = in, .out = out};
    list_push_front(&s->free_calls, &call->node);
    s->free_call_count++;
    grpc_call_unstall(s);
}

void grpc_call_cancel(struct grpc_call *call)
{
    const struct grpc_method *method = call->method;

    call->method = NULL;
    if (method != NULL && method->on_cancel != NULL)
        method->on_cancel(call);
}

static void deadline_fire(struct loop_timer *timer)
{
    struct grpc_call *call = LIST_ENTRY(timer, struct grpc_call, timer);

    grpc_call_cancel(call);
    grpc_call_fail(call, GRPC_DEADLINE_EXCEEDED, "the deadline has passed");
}

static const struct grpc_method *method_find(const struct grpc_server *s, const char *path)
{
    for (size_t i = 0; i < s->options.method_count; i++) {
        if (strcmp(s->options.methods[i].path, path) == 0)
            return &s->options.methods[i];
    }
    return NULL;
}

static bool is_admitted(const struct grpc_call *call)
{
    const struct grpc_peer *peer = call->peer;
    const struct grpc_options *options = &peer->server->options;

    return options->gate == NULL || !options->needs_login(peer->guard) ||
           (peer->authorization.size > 0 &&
            slice_equal(call->authorization, buf_slice(&peer->authorization)));
}

static void method_start(struct grpc_call *call, const struct grpc_method *method)
{
    call->method = method;
    if (method->on_start != NULL)
        method->on_start(call);
}

void grpc_call_start(struct grpc_call *call)
{
    struct grpc_server *s = call->peer->server;
    const struct grpc_method *method = method_find(s, call->path);

    if (!call->is_post || !call->is_grpc)
        grpc_call_fail(call, GRPC_UNKNOWN, "not a gRPC request");
    else if (method == NULL)
        grpc_call_fail(call, GRPC_UNIMPLEMENTED, "no such method");
    else if (call->has_bad_encoding)
        grpc_call_fail(call, GRPC_UNIMPLEMENTED, "grpc-encoding must be identity or gzip");
    else if (call->has_bad_timeout)
        grpc_call_fail(call, GRPC_INVALID_ARGUMENT, "grpc-timeout is no time, such as 100m or 5S");
    else if (s->is_stopping)
        grpc_call_fail(call, GRPC_UNAVAILABLE, "the node stops");
    if (call->is_finished || method == NULL)
        return;
    if (call->timeout_ms >= 0) {
        call->deadline_ms = loop_now_ms(s->loop) + call->timeout_ms;
        call->timer.fire = deadline_fire;
        loop_timer_start(s->loop, &call->timer, call->deadline_ms);
    }
    call->is_paused = !method->is_open && !is_admitted(call);
    method_start(call, call->is_paused ? s->options.gate : method);
}

bool grpc_call_pass(struct grpc_call *call, const char *principal)
{
    struct grpc_peer *peer = call->peer;
    size_t size = strlen(principal) + 1;
    enum err e;

    if (peer->principal == NULL)
        peer->principal = memcpy(mem_must_alloc(size), principal, size);
    if (strcmp(peer->principal, principal) != 0)
        return false;
    buf_clear(&peer->authorization);
    e = buf_append(&peer->authorization, call->authorization.at, call->authorization.size);
    (void)e; /* the next call comes to the gate again */
    call->state = NULL;
    grpc_call_resume(call);
    method_start(call, method_find(peer->server, call->path));
    return true;
}

void grpc_call_stop(struct grpc_call *call)
{
    const struct grpc_method *method = call->method;

    if (method == NULL)
        return;
    if (method->on_stop != NULL) {
        method->on_stop(call);
    } else if (method->client_streams || method->server_streams) {
        grpc_call_cancel(call);
        grpc_call_fail(call, GRPC_UNAVAILABLE, "the node stops");
    }
}

/* ---- messages in ---- */

/* Let the client send more, if there is memory for it. */
static void window_open(struct grpc_call *call)
{
    struct grpc_server *s = call->peer->server;

    if (call->unconsumed == 0 || (call->is_paused && call->method != NULL))
        return;
    if (s->held_bytes > s->options.held_bytes_max && s->favoured != call) {
        if (s->favoured != NULL) {
            if (!list_is_linked(&call->stalled))
                list_push_back(&s->stalled, &call->stalled);
            if (!s->patience.is_started)
                loop_timer_start(s->loop, &s->patience, loop_now_ms(s->loop) + GRPC_PATIENCE_MS);
            return;
        }
        s->favoured = call;
    }
    if (!call->is_busy && call->received_bytes > GRPC_WINDOW_SIZE) {
        call->is_busy = true;
        nghttp2_session_set_local_window_size(call->peer->session, NGHTTP2_FLAG_NONE,
                                              call->stream_id, GRPC_WINDOW_SIZE_BUSY);
    }
    nghttp2_session_consume_stream(call->peer->session, call->stream_id, call->unconsumed);
    call->unconsumed = 0;
}

void grpc_call_unstall(struct grpc_server *s)
{
    struct list_node *node;

    while ((s->held_bytes <= s->options.held_bytes_max || s->favoured == NULL) &&
           (node = list_pop_front(&s->stalled)) != NULL) {
        struct grpc_call *call = LIST_ENTRY(node, struct grpc_call, stalled);

        window_open(call);
        grpc_peer_dirty(call->peer);
    }
}

/* It ends, and what it held is free at once. */
static void give_up(struct grpc_call *call)
{
    size_t before = grpc_frames_left(&call->in);

    grpc_call_cancel(call);
    grpc_call_fail(call, GRPC_RESOURCE_EXHAUSTED,
                   "the message came too slowly while others waited for memory");
    grpc_frames_clear(&call->in, GRPC_BYTES_KEPT);
    held_update(call, before);
    list_remove(&call->stalled);
    if (call->peer->server->favoured == call)
        call->peer->server->favoured = NULL;
}

/* Of a connection: calls whose message is not complete, and got no byte since the last look. */
static void look_at(struct grpc_peer *peer, size_t held_max)
{
    for (struct list_node *n = peer->calls.next; n != &peer->calls; n = n->next) {
        struct grpc_call *call = LIST_ENTRY(n, struct grpc_call, node);
        bool is_silent = call->looked_bytes == call->received_bytes;

        call->looked_bytes = call->received_bytes;
        if (is_silent && call->method != NULL && !call->is_paused &&
            !list_is_linked(&call->stalled) && grpc_frames_left(&call->in) > 0 &&
            peer->server->held_bytes > held_max)
            give_up(call);
    }
}

void grpc_call_look(struct grpc_server *s)
{
    size_t held_max = s->options.held_bytes_max / 2;
    struct list_node *node;

    for (struct list_node *n = s->peers.next; n != &s->peers; n = n->next)
        look_at(LIST_ENTRY(n, struct grpc_peer, node), held_max);
    /* So many have begun a message that they keep each other waiting: the oldest give way. */
    while (s->held_bytes / 2 > s->options.held_bytes_max &&
           (node = list_pop_front(&s->stalled)) != NULL) {
        struct grpc_call *call = LIST_ENTRY(node, struct grpc_call, stalled);

        if (call->method != NULL)
            give_up(call);
    }
    grpc_call_unstall(s);
}

static void message_take(struct grpc_call *call, const struct grpc_frame *frame)
{
    struct buf *scratch = &call->peer->server->scratch;
    struct slice message = frame->bytes;
    enum err e = E_OK;

    if (!call->method->client_streams && call->has_message) {
        grpc_call_cancel(call);
        grpc_call_fail(call, GRPC_UNIMPLEMENTED, "one message is expected, not more");
        return;
    }
    call->has_message = true;
    if (frame->is_compressed) {
        buf_clear(scratch);
        e = codec_decompress(CODEC_GZIP, frame->bytes, scratch);
        message = buf_slice(scratch);
    }
    if (e == E_OK) {
        call->method->on_message(call, message);
    } else {
        grpc_call_cancel(call);
        grpc_call_fail(call, e == E_CORRUPT ? GRPC_INTERNAL : GRPC_RESOURCE_EXHAUSTED,
                       e == E_CORRUPT ? "the message does not decompress"
                                      : "the message is too large");
    }
    buf_clear(scratch);
    buf_shrink(scratch, GRPC_SCRATCH_KEPT);
}

/* Hand over what is complete. */
static void deliver(struct grpc_call *call)
{
    struct grpc_frame frame;

    while (call->method != NULL && !call->is_paused && grpc_frames_next(&call->in, &frame))
        message_take(call, &frame);
    if (call->method != NULL && call->in.err != E_OK) {
        grpc_call_cancel(call);
        grpc_call_fail(call, GRPC_RESOURCE_EXHAUSTED, "a message is larger than this node takes");
    }
    if (call->method == NULL || !call->has_ended || call->is_paused || call->is_end_told)
        return;
    call->is_end_told = true;
    if (grpc_frames_left(&call->in) > 0 || (!call->method->client_streams && !call->has_message)) {
        grpc_call_cancel(call);
        grpc_call_fail(call, GRPC_INTERNAL, "the request ends before its message does");
    } else if (call->method->on_end != NULL) {
        call->method->on_end(call);
    }
}

void grpc_call_receive(struct grpc_call *call, struct slice bytes)
{
    struct grpc_server *s = call->peer->server;
    size_t before = grpc_frames_left(&call->in);
    enum err e = E_OK;

    call->unconsumed += bytes.size;
    call->received_bytes += bytes.size;
    if (call->method != NULL) {
        grpc_frames_give(&call->in, bytes);
        deliver(call);
        e = grpc_frames_keep(&call->in);
        held_update(call, before);
    }
    if (call->method != NULL &&
        (e != E_OK || s->held_bytes / HELD_SHARE_MAX > s->options.held_bytes_max)) {
        grpc_call_cancel(call);
        grpc_call_fail(call, GRPC_RESOURCE_EXHAUSTED, "too many bytes of requests are under way");
    }
    window_open(call);
}

void grpc_call_end(struct grpc_call *call)
{
    call->has_ended = true;
    deliver(call);
}

void grpc_call_redeliver(struct grpc_call *call)
{
    size_t before = grpc_frames_left(&call->in);
    enum err e;

    deliver(call);
    e = grpc_frames_keep(&call->in);
    (void)e; /* nothing is copied here */
    held_update(call, before);
    window_open(call);
}

void grpc_call_pause(struct grpc_call *call)
{
    call->is_paused = true;
}

void grpc_call_resume(struct grpc_call *call)
{
    if (!call->is_paused)
        return;
    call->is_paused = false;
    call->is_resumed = true;
    grpc_peer_attend(call);
}

/* ---- messages out ---- */

struct buf *grpc_call_message_begin(struct grpc_call *call)
{
    static const uint8_t PREFIX[GRPC_PREFIX_SIZE] = {0};

    if (call->out_pos == call->out.size) {
        buf_clear(&call->out);
        call->out_pos = 0;
    }
    call->out_frame = call->out.size;
    call->out_err = buf_append(&call->out, PREFIX, sizeof(PREFIX));
    return &call->out;
}

/* As the client compresses what it sends and takes the same, so do we. */
static enum err message_compress(struct grpc_call *call, size_t from)
{
    struct buf *scratch = &call->peer->server->scratch;
    enum err e;

    buf_clear(scratch);
    e = codec_compress(CODEC_GZIP, CODEC_LEVEL_DEFAULT,
                       slice_of(call->out.at + from, call->out.size - from), scratch);
    if (e != E_OK || scratch->size >= call->out.size - from)
        return E_OK; /* it goes as it is */
    call->out.size = from;
    call->out.at[from - GRPC_PREFIX_SIZE] = 1;
    return buf_append(&call->out, scratch->at, scratch->size);
}

enum err grpc_call_message_end(struct grpc_call *call, enum err e)
{
    size_t from = call->out_frame + GRPC_PREFIX_SIZE;
    uint8_t *prefix;
    size_t size;

    if (e == E_OK)
        e = call->out_err;
    if (!call->is_answered)
        call->gives_gzip = call->takes_gzip && call->gave_gzip;
    if (e == E_OK && call->gives_gzip)
        e = message_compress(call, from);
    if (e != E_OK) {
        call->out.size = call->out_frame;
        return e;
    }
    call->peer->unsent += call->out.size - call->out_frame;
    size = call->out.size - from;
    prefix = call->out.at + call->out_frame;
    for (int i = 4; i > 0; i--, size >>= 8)
        prefix[i] = (uint8_t)size;
    if (call->method == NULL || call->method->server_streams)
        grpc_stream_answer(call); /* else it leaves with the status */
    return E_OK;
}

size_t grpc_call_queued_bytes(const struct grpc_call *call)
{
    return call->out.size - call->out_pos;
}

size_t grpc_call_client_bytes(const struct grpc_call *call)
{
    return call->peer->unsent;
}

/* Trailers are text: gRPC escapes all but printable ASCII by percent. */
static char *message_escape(struct grpc_call *call, const char *text)
{
    static const char HEX[] = "0123456789ABCDEF";
    size_t size = strnlen(text, GRPC_TEXT_SIZE);
    char *out = arena_alloc(&call->arena, 3 * size + 1);
    size_t at = 0;

    for (size_t i = 0; out != NULL && i < size; i++) {
        uint8_t c = (uint8_t)text[i];

        if (c >= ' ' && c <= '~' && c != '%') {
            out[at++] = (char)c;
            continue;
        }
        out[at++] = '%';
        out[at++] = HEX[c >> 4];
        out[at++] = HEX[c & 15];
    }
    return out;
}

/* Binary metadata is base64. */
static char *details_escape(struct grpc_call *call, struct slice in)
{
    char *out = arena_alloc(&call->arena, BASE64_SIZE(in.size) + 1);
    size_t size = out == NULL ? 0 : base64_encode(in, out);

    while (size > 0 && out[size - 1] == '=') /* gRPC asks senders to leave the padding out */
        out[--size] = '\0';
    return out;
}

static void finish(struct grpc_call *call, enum grpc_status status)
{
    assert(!call->is_finished);
    call->method = NULL;
    call->is_finished = true;
    call->status = status;
    call->status_text[0] = (char)('0' + status / 10);
    call->status_text[1] = (char)('0' + status % 10);
    loop_timer_stop(call->peer->server->loop, &call->timer);
    grpc_stream_answer(call);
}

void grpc_call_fail(struct grpc_call *call, enum grpc_status status, const char *message)
{
    call->message = message_escape(call, message);
    finish(call, status);
}

void grpc_call_finish(struct grpc_call *call, enum grpc_status status, const char *message,
                      struct slice details)
{
    if (message != NULL && message[0] != '\0')
        call->message = message_escape(call, message);
    if (details.size > 0)
        call->details = details_escape(call, details);
    finish(call, status);
}

/* ---- what is known of a call ---- */

void *grpc_call_ctx(const struct grpc_call *call)
{
    return call->peer->server->options.ctx;
}

struct arena *grpc_call_arena(struct grpc_call *call)
{
    return &call->arena;
}

void grpc_call_set_state(struct grpc_call *call, void *state)
{
    call->state = state;
}

void *grpc_call_state(const struct grpc_call *call)
{
    return call->state;
}

void *grpc_call_client(const struct grpc_call *call)
{
    return call->peer->client;
}

const char *grpc_call_principal(const struct grpc_call *call)
{
    return call->peer->principal != NULL ? call->peer->principal : conn_principal(call->peer->conn);
}

const char *grpc_call_peer(const struct grpc_call *call)
{
    return conn_peer(call->peer->conn);
}

const struct tls_guard *grpc_call_guard(const struct grpc_call *call)
{
    return call->peer->guard;
}

struct slice grpc_call_authorization(const struct grpc_call *call)
{
    return call->authorization;
}

struct slice grpc_call_client_id(const struct grpc_call *call)
{
    return call->client_id;
}

int64_t grpc_call_left_ms(const struct grpc_call *call, int64_t most_ms)
{
    int64_t left = call->deadline_ms - loop_now_ms(call->peer->server->loop);

    if (call->timeout_ms < 0 || left > most_ms)
        return most_ms;
    return left < 0 ? 0 : left;
}
