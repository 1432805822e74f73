#pragma once

#include <nghttp2/nghttp2.h>

#include "base/list.h"
#include "grpc/frame_priv.h"
#include "grpc/pool_priv.h"
#include "grpc/server.h"
#include "net/conn.h"
#include "net/loop.h"

/*
 *                  server.c  the server: its connections, time, the end
 *                  peer.c    a connection: bytes to nghttp2 and back
 *                  stream.c  what nghttp2 says about streams, as events of calls
 *                  call.c    a call: messages in and out, its status
 *
 * nghttp2 is entered in two places only, peer_receive and peer_flush. What a service does to a call
 * is queued and leaves in the flush at the end of the turn, so no function of a service is ever
 * called from inside one that it called itself.
 */
enum {
    GRPC_STREAMS_MAX = 1000,       /* at once, of a connection */
    GRPC_HEADERS_SIZE_MAX = 16384, /* of one request, as RFC 9113 counts */
    GRPC_CONTINUATIONS_MAX = 4,
    GRPC_SETTINGS_MAX = 32, /* entries of a SETTINGS frame */
    GRPC_ACKS_MAX = 100,    /* of PING and SETTINGS, waiting to be sent */
    GRPC_RESETS_BURST = 2000,
    GRPC_RESETS_PER_S = 200,
    GRPC_PING_STRIKES_MAX = 20, /* pings closer than this, with nothing else between them */
    GRPC_PING_INTERVAL_MS = 1000,
    GRPC_WINDOW_SIZE = 65535, /* of a stream; a busy one gets more */
    GRPC_WINDOW_SIZE_BUSY = 1 << 20,
    GRPC_WINDOW_SIZE_CONN = 16 << 20,
    GRPC_OUT_BYTES_MAX = 1 << 20, /* unsent, of a connection; more waits in the calls */
    GRPC_ARENA_BYTES_MAX = 64 << 20,
    GRPC_ANSWER_BYTES_MAX = 128 << 20,
    GRPC_CALLS_KEPT_MAX = 256,
    GRPC_BYTES_KEPT = 16 << 10, /* of a buffer of a call that is kept */
    GRPC_SCRATCH_KEPT = 4 << 20,
    GRPC_KEEPALIVE_MS = 60 * 1000,
    GRPC_KEEPALIVE_TIMEOUT_MS = 20 * 1000,
    GRPC_CHECK_MS = 5 * 1000,
    GRPC_PATIENCE_MS = 500, /* a slow sender has this long while others wait for memory */
    GRPC_TEXT_SIZE = 1024,  /* of a status message, encoded */
};

struct grpc_server {
    struct loop *loop;
    struct grpc_options options;
    nghttp2_session_callbacks *callbacks; /* made for the first connection */
    nghttp2_option *http2;
    struct grpc_pool pool; /* of the sessions */
    struct list_node peers;
    int peer_count;
    struct list_node dirty;      /* peers that have something to send */
    struct list_node free_calls; /* kept with their memory */
    int free_call_count;
    size_t held_bytes;          /* in the calls' frames */
    struct list_node stalled;   /* calls whose client is kept waiting for memory, oldest first */
    struct grpc_call *favoured; /* that may pass the limit, so that somebody always finishes */
    struct buf scratch;         /* a message without its compression */
    struct loop_hook hook;
    struct loop_timer check;
    struct loop_timer patience; /* runs while calls are stalled */
    bool is_stopping;
    int64_t stop_until_ms;
    void (*on_stopped)(void *ctx);
    void *on_stopped_ctx;
};

/* A connection. */
struct grpc_peer {
    struct list_node node;
    struct list_node dirty;
    struct grpc_server *server;
    struct conn *conn;
    nghttp2_session *session;
    const struct tls_guard *guard;
    char *principal;          /* who logged in; NULL: nobody */
    struct buf authorization; /* of the last call that passed the gate */
    void *client;             /* the service's */
    struct list_node calls;
    struct list_node attend; /* calls to be looked at in the flush */
    int call_count;
    size_t unsent; /* bytes in the calls' answers */
    int64_t received_ms;
    int64_t used_ms; /* when it last had a call */
    int64_t pinged_ms;
    int ping_strikes;
    bool has_pinged; /* we did, and nothing came since */
    bool is_ending;
};

struct grpc_call {
    struct list_node node;    /* in its peer, or among the free ones */
    struct list_node stalled; /* in its server */
    struct list_node attend;  /* in its peer */
    struct grpc_peer *peer;
    const struct grpc_method *method; /* NULL: none is to be called any more */
    int32_t stream_id;
    struct arena arena;
    void *state;

    char path[GRPC_PATH_SIZE];
    size_t header_bytes;
    struct slice authorization; /* in the arena */
    struct slice client_id;
    int64_t timeout_ms; /* -1: none */
    int64_t deadline_ms;
    struct loop_timer timer;
    bool is_grpc; /* its content type says so */
    bool is_post;
    bool takes_gzip;
    bool gave_gzip;  /* it compresses itself */
    bool gives_gzip; /* and so do we */
    bool has_bad_encoding;
    bool has_bad_timeout;

    struct grpc_frames in;
    size_t unconsumed; /* bytes that the client's window was not given back */
    size_t received_bytes;
    size_t looked_bytes; /* received_bytes when slow senders were last looked for */
    bool is_busy;        /* has the large window */
    bool is_paused;
    bool is_resumed; /* what waits is to be handed over in the flush */
    bool has_ended;  /* the client has said all */
    bool is_end_told;
    bool has_message; /* one came */

    struct buf out;
    size_t out_pos;   /* sent up to here */
    size_t out_frame; /* where the message begins that is being written */
    enum err out_err; /* there was no room for its beginning */
    bool has_left;    /* all of it has, and the service is to be told in the flush */
    bool is_answered; /* the response's headers are submitted */
    bool is_deferred; /* nghttp2 waits for us to have data */
    bool is_finished;
    enum grpc_status status;
    char status_text[4];
    char *message; /* in the arena, as the trailer wants it */
    char *details;
};

/* call.c */
struct grpc_call *grpc_call_new(struct grpc_peer *peer, int32_t stream_id);
void grpc_call_free(struct grpc_call *call);

/* The memory of one that is not in use. */
void grpc_call_release(struct grpc_call *call);

/* The headers are complete. */
void grpc_call_start(struct grpc_call *call);
void grpc_call_receive(struct grpc_call *call, struct slice bytes);
void grpc_call_end(struct grpc_call *call);

/* After a pause. */
void grpc_call_redeliver(struct grpc_call *call);

/* Whoever serves it is told that nobody waits. */
void grpc_call_cancel(struct grpc_call *call);
void grpc_call_fail(struct grpc_call *call, enum grpc_status status, const char *message);
void grpc_call_stop(struct grpc_call *call);

/* Give stalled calls what memory there is now. */
void grpc_call_unstall(struct grpc_server *server);

/* Calls have waited for memory for a while: end those that hold some and do not get on. */
void grpc_call_look(struct grpc_server *server);

/* stream.c */
NODISCARD enum err grpc_stream_callbacks(nghttp2_session_callbacks **callbacks_out);

/* There is more to send, or the end. */
void grpc_stream_answer(struct grpc_call *call);

/* peer.c */
void grpc_peer_open(struct grpc_server *server, struct net_socket *socket, struct tls_guard *guard);
void grpc_peer_dirty(struct grpc_peer *peer);

/* Look at the call in the flush: it may go on, in one direction or the other. */
void grpc_peer_attend(struct grpc_call *call);

/* Send what there is; true if a service was called and may have more. */
bool grpc_peer_flush(struct grpc_peer *peer);

/* GOAWAY; it closes when its calls are done. */
void grpc_peer_end(struct grpc_peer *peer, uint32_t error_code);

/* server.c */
void grpc_server_peer_gone(struct grpc_server *server);
