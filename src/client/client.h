#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/counter.h"
#include "base/err.h"
#include "base/list.h"
#include "net/conn.h"
#include "net/loop.h"

struct arena;
struct os_pool;
struct trace;

/*
 * Client: the way to one other node: a Kafka request goes out, its answer comes in.
 *
 *     struct vote { struct client_call call; struct wire_vote_request request; ... };
 *
 *     v->call = (struct client_call){
 *         .key = WIRE_VOTE_KEY, .request = &v->request, .timeout_ms = 1000, .done = on_vote};
 *     client_send(client, &v->call);
 *
 *     static void on_vote(struct client_call *call)
 *     {
 *         const struct wire_vote_response *answer = call->answer;   (NULL unless err is E_OK)
 *
 * Owner:    whoever talks to that node: the quorum, a fetcher, a coordinator. One connection each,
 *           so that a fetch that waits at the leader holds up nobody else.
 * Thread:   the loop's.
 * Lifetime: client_open .. client_close.
 *
 * The connection is made for the first call, and again for the next one after it was lost; between
 * failed attempts there is a pause that grows to CLIENT_PAUSE_MS_MAX. ApiVersions is asked first,
 * and a login follows where the listener asks for one. Each request goes in the highest version
 * that both sides know. Requests are pipelined and answered in order: one that is answered late
 * holds up those behind it.
 *
 * Invariants
 *   (1) every call ends once: done(), or client_cancel()
 *   (2) done() never runs inside client_send()
 *   (3) at most CLIENT_SENT_MAX requests and `send_bytes_max` bytes of them, plus one request, are
 *       on their way; further calls wait in line and cost nothing here
 */
struct client;

enum {
    CLIENT_SENT_MAX = 64,
    CLIENT_PAUSE_MS_MIN = 20,
    CLIENT_PAUSE_MS_MAX = 1000,
    CLIENT_SEND_BYTES_DEFAULT = 4 * 1024 * 1024,
    CLIENT_ANSWER_BYTES_DEFAULT = 128 * 1024 * 1024,
};

/* What all clients of one loop did; any thread may read it. Starts as {0}. */
struct client_meter {
    struct counter connections; /* that came up */
    struct counter failures;    /* attempts that did not */
    struct counter requests;    /* sent */
    struct counter answers;
    struct counter timeouts;
    struct counter lost; /* sent, and the connection ended */
    struct counter bytes_out;
    struct counter bytes_in;
};

struct client_options {
    struct loop *loop;
    struct os_pool *pool;       /* host names are looked up there; NULL: on the loop, blocking */
    struct trace *trace;        /* may be NULL */
    struct client_meter *meter; /* may be NULL; else borrowed until client_close */
    struct net_budget *budget;  /* of receive buffers; may be NULL */
    const char *client_id;      /* a constant */
    bool skips_login;           /* also where one is asked for: only ApiVersions is served then */
    size_t send_bytes_max;      /* 0: CLIENT_SEND_BYTES_DEFAULT */
    size_t answer_bytes_max; /* 0: CLIENT_ANSWER_BYTES_DEFAULT; a larger one ends the connection */
};

/* Connects to nobody yet. */
struct client *client_open(const struct client_options *options, const struct net_endpoint *to);

/*
 * Calls that are not done end with E_CANCELLED before this returns; no client_send() in their
 * done(). NULL is fine. May be called in a done().
 */
void client_close(struct client *client);

/*
 * Call: the caller's, with all that it points to, from client_send() to done(). A call may be sent
 * again from its own done().
 */
struct client_call {
    int16_t key;         /* enum wire_api_key */
    int16_t version_max; /* 0: the highest */
    int32_t timeout_ms;  /* from now to the answer, connecting included; above 0 */
    const void *request; /* its struct wire_..._request; encoded when it is sent */
    struct arena *arena; /* the answer is copied there and outlives done(); NULL: it does not */
    void (*done)(struct client_call *call);
    void *ctx;

    /*
     * How it ended:
     *
     *   E_OK           `answer` is there; its own error codes are the caller's to look at
     *   E_TIMEOUT      no answer in time; if it was sent, the connection was ended with it
     *   E_CLOSED       no connection, or it was lost
     *   E_UNSUPPORTED  that node does not serve this API, or no version that we know
     *   E_CORRUPT      the answer could not be read, and the connection was ended
     *   E_CANCELLED    client_close()
     *   E_TOO_BIG, E_NOMEM  the request could not be encoded
     */
    enum err err;
    bool is_sent;       /* not E_OK: it may have had its effect there all the same */
    bool is_refused;    /* E_CLOSED: that machine answers, and nobody listens there */
    int16_t version;    /* that was spoken */
    const void *answer; /* its struct wire_..._response; valid during done() without `arena` */

    struct client *client; /* from here on: private */
    struct loop_timer timer;
    struct list_node node;
};

void client_send(struct client *client, struct client_call *call);

/* done() will not be called; an answer that still comes is dropped. Nothing if it is done. */
void client_cancel(struct client_call *call);

/* Where to, as given. */
const struct net_endpoint *client_endpoint(const struct client *client);
