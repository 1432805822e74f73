#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/list.h"
#include "broker/quota_priv.h"
#include "net/conn.h"
#include "net/loop.h"
#include "net/origin.h"
#include "replica/early.h"
#include "sasl/server.h"

struct accepted;
struct broker_listener;
struct broker_peer;
struct broker_shard;
struct request;

/*
 * Session: one client connection of the Kafka door. Cuts the byte stream into
 * frames, starts a request for each, and sends the answers in the order of the
 * requests, whichever finishes first. Each sees what those before it have changed:
 * a request waits in the receive buffer until the changes before it are answered.
 * Only batches need not wait for batches: a log takes them in their order.
 *
 * Owner:  its shard. Lives from session_open() until the conn's on_close.
 *
 * Bounds: a frame of socket.request.max.bytes; SESSION_REQUESTS_MAX requests in
 * the line, SESSION_HELD_BYTES_MAX of memory of those, and SESSION_QUEUED_BYTES_MAX of
 * unsent answers, past which nothing is read from this client.
 */
enum {
    SESSION_REQUESTS_MAX = 64,
    SESSION_HELD_BYTES_MAX = 16 * 1024 * 1024,
    SESSION_QUEUED_BYTES_MAX = 4 * 1024 * 1024,
    SESSION_UNSENT_BYTES_SMALL = 64 * 1024, /* may wait whatever others leave unread */
};

/*
 * Where the listener asks for a login, a session takes only what that needs, one small request at a
 * time and for a limited time:
 *
 *     ApiVersions, a few times -> SaslHandshake -> SaslAuthenticate, once or twice
 */
enum {
    SESSION_LOGIN_FRAME_BYTES_MAX = 8 * 1024,
    SESSION_LOGIN_REQUESTS_MAX = 8,
    SESSION_LOGIN_MS = 60 * 1000, /* a handshake of TLS included */
};

struct session_login {
    struct session *session;
    struct loop_timer timer;
    int request_count;
    enum sasl_mechanism mechanism; /* SASL_MECHANISMS: there was no handshake yet */
    bool is_raw;                   /* after its version 0, messages are frames without a header */
    bool is_challenged;            /* of SCRAM, like all that follows */
    bool is_unknown;               /* the user */
    struct sasl_server scram;
};

struct session {
    struct list_node node; /* in its shard */
    struct broker_shard *shard;
    struct conn *conn;                      /* NULL: closed, or of another door */
    const char *guest;                      /* of another door: its client's address */
    const char *guest_principal;            /* and who that is */
    struct session_login *login;            /* NULL: none is asked for, or it is done */
    char *principal;                        /* who logged in; NULL: nobody */
    const struct broker_listener *listener; /* that it came in through */
    struct broker_peer *peer;               /* by which it is counted; may be NULL */
    char *software; /* name and version of the client, a C string each; NULL: it did not say */
    struct list_node requests; /* in order of arrival */
    int request_count;
    size_t unsent_bytes; /* of answers, in memory, that the client has not read */
    size_t held_bytes;   /* of the requests in line, and of their answers */
    int change_count;    /* requests in line that change something and have no answer yet */
    bool are_batches;    /* all of those are Produce */
    bool is_held;        /* the next request waits for them */
    bool is_closing;     /* no new requests are started */
    bool is_flushing;    /* session_flush is at work further up the stack */
    bool is_paused;
    bool is_astray;             /* was told that who we take for the leader is none: us */
    int64_t answered_ms;        /* the last time; 0: never */
    int32_t broker_id;          /* of the broker whose heartbeats come here; -1: nobody's */
    struct replica_early early; /* producers that write to what is not known here yet */

    struct broker_quota_limits quota_limits;
    int64_t muted_until_ms; /* nothing is read from the client before that */
    struct loop_timer mute_timer;

    char host[NET_ADDRESS_SIZE]; /* ours, for this client (advertise_priv.h); "": the listener's */
};

/* Takes the socket, also when it fails; `accepted` stays the caller's. */
void session_open(const struct accepted *accepted);

/*
 * Read nothing from the client for `ms`; a shorter time than it has to wait already changes
 * nothing. What it is told: how many ms are left. NULL is fine for that: 0.
 */
void session_mute(struct session *session, int32_t ms);
int32_t session_muted_ms(const struct session *session);

/* "127.0.0.1:53412"; "" for NULL. */
static inline const char *session_peer(const struct session *session)
{
    if (session == NULL)
        return "";
    return session->guest != NULL ? session->guest : conn_peer(session->conn);
}

/* Who the client has proved to be: "User:CN=alice", or "User:ANONYMOUS". NULL is fine. */
static inline const char *session_principal(const struct session *session)
{
    if (session != NULL && session->conn != NULL)
        return session->principal != NULL ? session->principal : conn_principal(session->conn);
    return session == NULL || session->guest_principal == NULL ? "User:ANONYMOUS"
                                                               : session->guest_principal;
}

/* The login has succeeded: all requests are taken from now on. `principal` is copied. */
void session_logged_in(struct session *session, const char *principal);

/* Run the handler; how long it holds the thread counts where a quota limits that (KIP-124). */
void session_dispatch(struct session *session, struct request *req);

/* `req` has its answer: send every one whose turn has come. */
void session_answered(struct session *session, struct request *req);

/* End the connection now; `reason` is static text for the trace. */
void session_close(struct session *session, const char *reason);

/* Start nothing new; close once what is in line is answered and sent. */
void session_drain(struct session *session);
