#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "grpc/status.h"

struct loop;
struct net_socket;
struct tls_guard;

/*
 * Grpc_server: gRPC over HTTP/2, on one loop. Knows no service: a table of methods
 * says what is served. HTTP/2 itself is libnghttp2; a message is bytes here.
 *
 * Owner:  whoever opened it; all of it on the loop's thread.
 * Bounds: docs/grpc.md has them in one table, server_priv.h the numbers.
 */
struct grpc_server;

/*
 * Call: one RPC. The method's functions get it; they answer at once or later.
 *
 *     on_start     headers are there; may be NULL
 *     on_message   a message of the client; its bytes are gone when this returns. Of a method whose
 *                  client does not stream it is called once, when the client has said all.
 *     on_end       a streaming client has said all; it is NULL for the others
 *     on_writable  all that was sent has left for the peer: more may be sent. Only a method whose
 *                  answers stream needs it; it may be NULL
 *     on_cancel    nobody waits for the answer any more: the call is gone when this returns
 *     on_stop      the server stops: finish soon. NULL: a call that streams is cancelled, another
 *                  is given time
 *
 * Lifetime: until on_cancel, or grpc_call_finish(), after which it must not be touched.
 */
struct grpc_call;

enum { GRPC_PATH_SIZE = 96 };

struct grpc_method {
    char path[GRPC_PATH_SIZE]; /* "/distributedlog.v1.Log/Fetch" */
    bool client_streams;
    bool server_streams;
    bool is_open; /* needs no login */
    void (*on_start)(struct grpc_call *call);
    void (*on_message)(struct grpc_call *call, struct slice message);
    void (*on_end)(struct grpc_call *call);
    void (*on_writable)(struct grpc_call *call);
    void (*on_cancel)(struct grpc_call *call);
    void (*on_stop)(struct grpc_call *call);
};

struct grpc_options {
    const struct grpc_method *methods; /* borrowed until grpc_server_close */
    size_t method_count;
    void *ctx; /* grpc_call_ctx() */

    /* A client connects: what the service has for it, grpc_call_client(). NULL: it is sent away. */
    void *(*on_connect)(void *ctx, const char *peer);
    void (*on_disconnect)(void *ctx, void *client);

    /*
     * Where a connection needs a login, calls go to this method first, paused: it has on_start and
     * on_cancel, and finishes a call or lets it pass. A call with the `authorization` of the last
     * one that passed on its connection goes straight to its own method. May be NULL.
     */
    const struct grpc_method *gate;
    bool (*needs_login)(const struct tls_guard *guard);

    size_t message_bytes_max; /* of one message, without compression */
    size_t held_bytes_max;    /* of what clients send and is not handed over yet, all together */
    int connections_max;
    int64_t idle_timeout_ms; /* of a connection without calls */
};

/* Allocates next to nothing before the first connection. E_NOMEM. */
NODISCARD enum err grpc_server_open(struct loop *loop, const struct grpc_options *options,
                                    struct grpc_server **server_out);

/*
 * Take a connection; it is closed when there are too many or memory is out. `guard`: of its
 * listener, borrowed until the server is closed; NULL: plain.
 */
void grpc_server_accept(struct grpc_server *server, struct net_socket *socket,
                        struct tls_guard *guard);

/*
 * Stop in order: GOAWAY, calls finish, connections close; then on_stopped(), at most
 * GRPC_STOP_MS later, perhaps from inside.
 */
enum { GRPC_STOP_MS = 3000 };
void grpc_server_stop(struct grpc_server *server, void (*on_stopped)(void *ctx), void *ctx);

/* After on_stopped, or with no loop turning: then calls are cancelled. NULL is fine. */
void grpc_server_close(struct grpc_server *server);

/* ---- calls ---- */

void *grpc_call_ctx(const struct grpc_call *call);

/* Memory that lives as long as the call; its maximum bounds what a request makes us allocate. */
struct arena *grpc_call_arena(struct grpc_call *call);

/* The method's own state, in the arena. */
void grpc_call_set_state(struct grpc_call *call, void *state);
void *grpc_call_state(const struct grpc_call *call);

/* What on_connect gave. */
void *grpc_call_client(const struct grpc_call *call);

/*
 * Of the gate: the call goes on to its own method, and its connection is that of `principal`, which
 * is copied. False: the connection is another user's, and the call stays at the gate.
 */
bool grpc_call_pass(struct grpc_call *call, const char *principal);

/* Who logged in, or who the client's certificate says it is: "User:CN=ann", "User:ANONYMOUS". */
const char *grpc_call_principal(const struct grpc_call *call);

/* "127.0.0.1:53412", and the guard of the listener that it came to. */
const char *grpc_call_peer(const struct grpc_call *call);
const struct tls_guard *grpc_call_guard(const struct grpc_call *call);

/* Metadata `authorization` and `client-id`, as the client sent them; null: none. */
struct slice grpc_call_authorization(const struct grpc_call *call);
struct slice grpc_call_client_id(const struct grpc_call *call);

/* Milliseconds until the client's deadline, at most `most_ms`. */
int64_t grpc_call_left_ms(const struct grpc_call *call, int64_t most_ms);

/*
 * A message for the client: append its bytes to the buf, which may hold others already, then end
 * it. With an error instead it is taken back, and the error returned.
 *
 *   E_TOO_BIG, E_NOMEM  there is no room for it
 */
struct buf *grpc_call_message_begin(struct grpc_call *call);
NODISCARD enum err grpc_call_message_end(struct grpc_call *call, enum err e);

/* Bytes that were sent and have not left for the peer. */
size_t grpc_call_queued_bytes(const struct grpc_call *call);

/* The same of all calls of the client's connection. */
size_t grpc_call_client_bytes(const struct grpc_call *call);

/* Take no messages for now, and again. While paused the client is slowed down. */
void grpc_call_pause(struct grpc_call *call);
void grpc_call_resume(struct grpc_call *call);

/*
 * The end. `message` (may be NULL) is copied; `details` (may be empty) is a serialized
 * google.rpc.Status.
 */
void grpc_call_finish(struct grpc_call *call, enum grpc_status status, const char *message,
                      struct slice details);
