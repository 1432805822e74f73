#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"

struct cli;

/*
 * Socket: the bytes of one connection to a broker, plain or in TLS. Blocking, with a time-out.
 *
 * Thread: one.
 */
struct cli_socket;

/*
 * Connects. No wait of this socket takes longer than `patience_ms`.
 *
 *   E_NOT_FOUND  the host name does not resolve
 *   E_TIMEOUT    nobody answers there
 */
NODISCARD enum err cli_socket_open(const char *host, const char *port, int patience_ms,
                                   struct cli_socket **socket_out);
void cli_socket_close(struct cli_socket *s); /* NULL is fine */

void cli_socket_set_patience(struct cli_socket *s, int patience_ms);

/*
 * Starts TLS, with the `ssl.` properties of librdkafka that `cli` has. The certificate of the
 * broker must name `host`.
 *
 *   E_INVAL    a property has no such value, or a file cannot be used
 *   E_DENIED   the handshake failed; the report says why, and what to do
 *   E_TIMEOUT, E_NOMEM
 */
NODISCARD enum err cli_socket_secure(struct cli_socket *s, const struct cli *cli, const char *host,
                                     struct report *report);

/* All of it, or E_CLOSED, E_TIMEOUT. */
NODISCARD enum err cli_socket_send(struct cli_socket *s, const uint8_t *at, size_t size);
NODISCARD enum err cli_socket_receive(struct cli_socket *s, uint8_t *at, size_t size);
