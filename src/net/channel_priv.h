#pragma once

#include <sys/types.h>
#include <sys/uio.h>

#include "tls/session.h"

struct conn;

/*
 * Channel: what is between a connection and its socket: nothing, or TLS. Reads and writes are as
 * those of the system, with errno: EAGAIN, and EPROTO when TLS is broken.
 */

/* 0: the peer has ended it. */
ssize_t channel_receive(struct conn *conn, const struct iovec *parts, int count);

/* With TLS only. */
ssize_t channel_send(struct conn *conn, const void *at, size_t size);

/* Is there something to receive of which epoll says nothing? */
bool channel_has_more(const struct conn *conn);

/*
 * Look at the first bytes of a client. TLS_DONE: it has a session now, or may do without one.
 * TLS_FAILED may set `*why_out`, for the log.
 */
enum tls_result channel_greet(struct conn *conn, const char **why_out);

/* A client that speaks TLS, on a listener that does not? `first`: the bytes it begins with. */
bool channel_is_mixed_up(const struct conn *conn, const void *first, size_t size);

/* End TLS and let go of it; the socket stays. */
void channel_close(struct conn *conn);
