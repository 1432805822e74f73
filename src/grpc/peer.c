#include "base/mem.h"
#include "grpc/server_priv.h"

/* A connection: bytes to nghttp2, and what it has to say back. */

enum { RECEIVE_BYTES_MAX = 256 * 1024 };

void grpc_peer_dirty(struct grpc_peer *peer)
{
    if (!list_is_linked(&peer->dirty))
        list_push_back(&peer->server->dirty, &peer->dirty);
}

void grpc_peer_attend(struct grpc_call *call)
{
    if (!list_is_linked(&call->attend))
        list_push_back(&call->peer->attend, &call->attend);
    grpc_peer_dirty(call->peer);
}

/* Calls that may go on: the client has room for more, or the service has. */
static bool attend_all(struct grpc_peer *peer)
{
    struct list_node *node;
    bool was_any = false;

    while ((node = list_pop_front(&peer->attend)) != NULL) {
        struct grpc_call *call = LIST_ENTRY(node, struct grpc_call, attend);
        bool has_left = call->has_left;

        was_any = true;
        call->has_left = false;
        if (call->is_resumed) {
            call->is_resumed = false;
            grpc_call_redeliver(call);
        }
        if (has_left && call->method != NULL && call->method->on_writable != NULL)
            call->method->on_writable(call);
    }
    return was_any;
}

bool grpc_peer_flush(struct grpc_peer *peer)
{
    if (nghttp2_session_send(peer->session) != 0) {
        conn_close(peer->conn);
        return false;
    }
    if (attend_all(peer)) {
        grpc_peer_dirty(peer); /* they may have put something in line */
        return true;
    }
    if ((peer->is_ending && peer->call_count == 0) ||
        (nghttp2_session_want_read(peer->session) == 0 &&
         nghttp2_session_want_write(peer->session) == 0))
        conn_close_when_sent(peer->conn);
    return false;
}

void grpc_peer_end(struct grpc_peer *peer, uint32_t error_code)
{
    int32_t last = nghttp2_session_get_last_proc_stream_id(peer->session);

    peer->is_ending = true;
    if (nghttp2_submit_goaway(peer->session, NGHTTP2_FLAG_NONE, last, error_code, NULL, 0) != 0)
        conn_close(peer->conn);
    grpc_peer_dirty(peer);
}

/* ---- events of the connection ---- */

static size_t on_data(struct conn *conn, void *ctx, uint8_t *at, size_t size)
{
    struct grpc_peer *peer = ctx;
    ssize_t done = nghttp2_session_mem_recv(peer->session, at, size);

    peer->received_ms = loop_now_ms(peer->server->loop);
    peer->has_pinged = false;
    if (peer->call_count > 0)
        peer->used_ms = peer->received_ms;
    grpc_peer_dirty(peer);
    if (done < 0)
        conn_close(conn); /* not HTTP/2, or an attack that it counts */
    return size;
}

static void on_drained(struct conn *conn, void *ctx)
{
    struct grpc_peer *peer = ctx;

    if (nghttp2_session_want_write(peer->session) == 0)
        return;
    grpc_peer_dirty(peer);
    loop_turn_again(peer->server->loop); /* this turn's flush is over */
}

static void on_close(struct conn *conn, void *ctx, enum err why)
{
    struct grpc_peer *peer = ctx;
    struct grpc_server *server = peer->server;
    struct list_node *node;

    while ((node = list_first(&peer->calls)) != NULL) {
        struct grpc_call *call = LIST_ENTRY(node, struct grpc_call, node);

        grpc_call_cancel(call);
        grpc_call_free(call);
    }
    if (peer->client != NULL)
        server->options.on_disconnect(server->options.ctx, peer->client);
    nghttp2_session_del(peer->session);
    list_remove(&peer->node);
    list_remove(&peer->dirty);
    buf_release(&peer->authorization);
    mem_free(peer->principal);
    mem_free(peer);
    server->peer_count--;
    grpc_server_peer_gone(server);
}

static const struct conn_events EVENTS = {
    .on_data = on_data,
    .on_drained = on_drained,
    .on_close = on_close,
};

static bool session_open(struct grpc_peer *peer)
{
    static const nghttp2_settings_entry SETTINGS[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, GRPC_STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, GRPC_WINDOW_SIZE},
        {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, GRPC_HEADERS_SIZE_MAX},
    };
    struct grpc_server *server = peer->server;

    if (nghttp2_session_server_new3(&peer->session, server->callbacks, peer, server->http2,
                                    &server->pool.mem) != 0)
        return false;
    if (nghttp2_submit_settings(peer->session, NGHTTP2_FLAG_NONE, SETTINGS,
                                sizeof(SETTINGS) / sizeof(SETTINGS[0])) == 0 &&
        nghttp2_session_set_local_window_size(peer->session, NGHTTP2_FLAG_NONE, 0,
                                              GRPC_WINDOW_SIZE_CONN) == 0)
        return true;
    nghttp2_session_del(peer->session);
    return false;
}

void grpc_peer_open(struct grpc_server *server, struct net_socket *socket, struct tls_guard *guard)
{
    const struct conn_options options = {
        .receive_bytes_max = RECEIVE_BYTES_MAX, .guard = guard, .alpn = "h2"};
    struct grpc_peer *peer = mem_alloc_zero(sizeof(*peer));

    if (peer == NULL) {
        net_socket_close(socket);
        return;
    }
    peer->server = server;
    peer->guard = guard;
    buf_init(&peer->authorization, GRPC_HEADERS_SIZE_MAX);
    list_init(&peer->calls);
    list_init(&peer->attend);
    if (!session_open(peer)) {
        net_socket_close(socket);
        mem_free(peer);
        return;
    }
    if (conn_open(server->loop, socket, &options, (struct conn_handler){&EVENTS, peer},
                  &peer->conn) != E_OK) {
        nghttp2_session_del(peer->session);
        mem_free(peer);
        return;
    }
    peer->client = server->options.on_connect(server->options.ctx, conn_peer(peer->conn));
    if (peer->client == NULL)
        conn_close(peer->conn);
    peer->received_ms = loop_now_ms(server->loop);
    peer->used_ms = peer->received_ms;
    list_push_back(&server->peers, &peer->node);
    server->peer_count++;
    grpc_peer_dirty(peer);
}
