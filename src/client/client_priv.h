#pragma once

#include "base/arena.h"
#include "base/reader.h"
#include "client/client.h"
#include "os/thread.h"
#include "trace/trace.h"

/*
 * client.c holds the calls: in line, sent, timed out. path.c has the connection they travel on:
 *
 *     IDLE --a call--> LOOKUP --addresses--> CONNECTING --up--> GREETING --ApiVersions--> READY
 *      ^                  |                      |                 |                        |
 *      |                  +----------------------+-----------------+--> PAUSED              |
 *      +--------------------------------- time is over ------------------+                  |
 *      +---------------------------------- lost --------------------------------------------+
 *
 * Where the listener asks for a login, that is a part of GREETING, after ApiVersions.
 */
enum client_state {
    CLIENT_IDLE,
    CLIENT_LOOKUP,
    CLIENT_CONNECTING,
    CLIENT_GREETING,
    CLIENT_READY,
    CLIENT_PAUSED,
};

enum { CLIENT_ADDRESSES_MAX = 4, CLIENT_APIS_MAX = 128 };

/* A request on its way. */
struct client_sent {
    struct client_call *call; /* NULL: cancelled, or our own ApiVersions */
    int16_t key;
    int32_t correlation_id;
    int16_t version;
    size_t size;
};

struct client_versions {
    int16_t min;
    int16_t max; /* below min: not served */
};

struct client_lookup {
    struct os_job job;
    struct loop_task task;
    struct client *client; /* holds a reference */
    struct net_endpoint name;
    struct net_endpoint addresses[CLIENT_ADDRESSES_MAX];
    size_t count;
};

struct client {
    struct client_options options;
    struct client_meter *meter; /* of the options, or own_meter */
    struct client_meter own_meter;
    struct net_endpoint to;
    enum client_state state;
    int references; /* the owner, connections not closed yet, a lookup, callbacks that run */
    bool is_closed;

    struct conn *conn; /* NULL: none that counts */
    struct net_endpoint addresses[CLIENT_ADDRESSES_MAX];
    size_t address_count;
    size_t address_next;
    int pause_ms; /* after the next failure */
    struct loop_timer timer;
    struct client_versions versions[CLIENT_APIS_MAX];
    struct client_login *login; /* NULL: none is under way */
    bool is_refusal_told;       /* since the last login that worked */

    struct list_node waiting; /* calls in line */
    struct list_node refused; /* calls that end with the err they have, soon */
    struct client_sent sent[CLIENT_SENT_MAX];
    uint32_t sent_first;
    uint32_t sent_count;
    size_t sent_bytes;
    int32_t correlation_id;
    struct arena arena; /* of one answer */
};

/* client.c */

void client_ref(struct client *client);
void client_unref(struct client *client);

/* Send what is in line as far as the limits allow. */
void client_pump(struct client *client);

/* End all that was sent, with E_CLOSED; false: the client was closed meanwhile. */
bool client_lose_sent(struct client *client);

/* End all that waits in line, with E_CLOSED. */
void client_fail_waiting(struct client *client, bool is_refused);

/* An answer has come; false: it cannot be read. */
bool client_take_answer(struct client *client, struct slice frame);

/* Queue a request; its struct client_sent is the newest. Errors of the codec; nothing is sent then.
 */
NODISCARD enum err client_queue(struct client *client, int16_t key, int16_t version,
                                const void *request);

/* path.c */

/* Have client_path_on_timer() run soon, if nothing else will. */
void client_path_wake_later(struct client *client);

/* The client's timer: a pause is over, an attempt takes too long, or there is something to do. */
void client_path_on_timer(struct client *client);

/* No connection from now on. */
void client_path_close(struct client *client);

/* Drop the connection; calls that were sent end with E_CLOSED. */
void client_path_drop(struct client *client);

/* An answer during the greeting. E_DENIED: the login failed. */
NODISCARD enum err client_path_greeted(struct client *client, int16_t key, struct reader *r);

/*
 * login.c: the start of a login, and each answer to a request of it.
 *
 *   E_AGAIN   `next_out` is to be sent; it is valid until the next call
 *   E_OK      logged in
 *   E_DENIED  refused, and the trace says why
 */
enum { CLIENT_LOGIN_VERSION = 1 }; /* of both APIs; every Kafka since 2.2 knows it */

struct client_greeting {
    int16_t key;
    const void *request;
};

NODISCARD enum err client_login_begin(struct client *client, struct client_greeting *next_out);
NODISCARD enum err client_login_take(struct client *client, int16_t key, struct reader *r,
                                     struct client_greeting *next_out);
void client_login_end(struct client *client);

/* lookup.c */

/* client_path_found() follows, now or later. */
void client_lookup_start(struct client *client);
void client_path_found(struct client *client, const struct net_endpoint *addresses, size_t count);
