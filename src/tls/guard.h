#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "config/listener.h"

struct config;
struct config_login;
struct os;
struct trace;

/*
 * Tls_guard: what stands between the socket and the protocol at one listener: TLS, or nothing, and
 * in any case someone who notices a client that speaks the other of the two.
 *
 * The protocols know nothing of it: whoever opens a connection puts the guard of its listener into
 * `struct conn_options`, and net/ does the rest.
 *
 * Thread:   any; what changes is behind a lock, or atomic.
 * Lifetime: that of its tls_guards, which outlives all connections.
 */
struct tls_guard;
struct tls_guards;

enum { TLS_GUARDS_MAX = 64 };

/*
 * One for each name in `listeners`, http.listeners and grpc.listeners, and for those
 * that this node only connects to: controller.listener.names and inter.broker.listener.name.
 *
 *   E_INVAL  they cannot be used; the report says why, and what to do
 *   E_NOMEM, and errors of reading files
 */
NODISCARD enum err tls_guards_open(struct os *os, const struct config *config, struct trace *trace,
                                   struct tls_guards **guards_out, struct report *report);
void tls_guards_close(struct tls_guards *guards);

/* NULL: there is none of that name, or `guards` is NULL; then a connection is plain. */
struct tls_guard *tls_guards_find(struct tls_guards *guards, const char *listener);

/*
 * For a connection to another broker's listener of that name and protocol. One that this node does
 * not know by name gets the first guard of that protocol. NULL: plain, or there is none.
 */
struct tls_guard *tls_guards_find_to(struct tls_guards *guards, const char *listener,
                                     enum config_protocol protocol);

/* For a connection to another controller: that of the first of controller.listener.names. */
struct tls_guard *tls_guards_controllers(struct tls_guards *guards);

/*
 * Take new certificates into service: look whether files have changed that the settings name. Reads
 * files, so it belongs on a pool; one thread at a time. What cannot be used is refused, with a line
 * in the log, and the old ones stay. Connections that are there stay as they are.
 */
enum { TLS_LOOK_MS = 2000 }; /* a good time between two looks; a change counts at the second */
void tls_guards_look(struct tls_guards *guards);

/* Other settings count from the next look on. Any thread. E_NOMEM */
NODISCARD enum err tls_guards_change(struct tls_guards *guards, const struct config *config);

/* Does any listener speak TLS? False also for NULL. */
bool tls_guards_are_on(const struct tls_guards *guards);

/* Of the guards with TLS, by number from 0 on, for metrics; any thread. False: there are no more.
 */
struct tls_guard_stats {
    const char *listener;
    int64_t expires_s; /* when its certificate does, since 1970; 0: it has none */
    uint64_t handshakes;
    uint64_t failures;
};
bool tls_guards_stats(struct tls_guards *guards, size_t index, struct tls_guard_stats *stats_out);

/* Does it speak TLS? False also for NULL. */
bool tls_guard_is_on(const struct tls_guard *guard);

/*
 * May a connection that comes, or one that this node opens, do without TLS? Always where the guard
 * is not on. Controllers know each other by one address only, so while a cluster turns TLS on their
 * listener serves both (controller.quorum.ssl.mode).
 */
bool tls_guard_accepts_plain(const struct tls_guard *guard);
bool tls_guard_connects_plain(const struct tls_guard *guard);

/* Does every client show a certificate there, or log in? False also for NULL. */
bool tls_guard_knows_all(const struct tls_guard *guard);

/* Does the listener ask for a login? That is the protocol's to do. False also for NULL. */
bool tls_guard_wants_login(const struct tls_guard *guard);

/* With which this node logs in at that listener of others, as the start found it. */
const struct config_login *tls_guard_login(const struct tls_guard *guard);
const char *tls_guard_listener(const struct tls_guard *guard);

/*
 * A connection came to nothing: one line in the log, of a limited number. `why` is for people.
 */
void tls_guard_refuse(struct tls_guard *guard, const char *peer, const char *why);
