#pragma once

#include <stdbool.h>

struct config;
struct session;

/*
 * Advertise: the host that a single broker names to one client, when a listener is on every address
 * and advertised.listeners gives it no host. The port is always the listener's.
 *
 *     the client is                 it is told
 *     on this machine               localhost
 *     the default gateway           localhost: it came through a published port
 *     in a subnet of this machine   the address that it connected to
 *     anywhere else                 the same; in a container localhost, because NAT has changed
 *                                   that address (Docker Desktop's published ports look like this)
 *
 * A host that controller.quorum.voters names for this node is told to everybody except the gateway
 * of a container. In a cluster every client is told the same, as other brokers tell it, too.
 *
 * Thread: the session's shard.
 */

/* Fills `session->host`, once its conn is open. */
void broker_advertise(struct session *session);

/* The host of this broker, as the client of `session` is told it. */
const char *session_host(const struct session *session);

/* Do the settings speak of other nodes? */
bool broker_expects_others(const struct config *config);
