#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"

/*
 * Config_listener: one item of listeners, advertised.listeners, http.listeners.
 *
 *     PLAINTEXT://127.0.0.1:9092    name PLAINTEXT
 *     [::1]:9644                    name "", host ::1
 *     PLAINTEXT://:9092             host "": all addresses
 */
struct config;

enum { CONFIG_LISTENER_NAME_SIZE = 64, CONFIG_LISTENER_HOST_SIZE = 256, CONFIG_LISTENERS_MAX = 32 };

struct config_listener {
    char name[CONFIG_LISTENER_NAME_SIZE];
    char host[CONFIG_LISTENER_HOST_SIZE]; /* without brackets */
    uint16_t port;                        /* 0: the system picks one */
};

/* E_INVAL: not of that form; the report says why. */
NODISCARD enum err config_listener_parse(struct slice item, struct config_listener *listener_out,
                                         struct report *report);

/*
 * A comma-separated list into `listeners_out`, which has room for CONFIG_LISTENERS_MAX.
 * `text` may be NULL or empty. A name may occur for several addresses.
 *
 *   E_INVAL    an item is not of the form, or occurs twice
 *   E_TOO_BIG  more than CONFIG_LISTENERS_MAX
 */
NODISCARD enum err config_listeners_parse(const char *text, struct config_listener *listeners_out,
                                          size_t *count_out, struct report *report);

/*
 * What a listener speaks: as listener.security.protocol.map has it, else as it is called, where
 * HTTPS is SSL, too; any other name is PLAINTEXT. As in Kafka, case does not count. Kafka's
 * numbers.
 */
enum config_protocol {
    CONFIG_PLAINTEXT,
    CONFIG_SSL,
    CONFIG_SASL_PLAINTEXT,
    CONFIG_SASL_SSL,
    CONFIG_PROTOCOL_COUNT,
};
enum config_protocol config_listener_protocol(const struct config *config, const char *name);

static inline bool config_protocol_has_tls(enum config_protocol protocol)
{
    return protocol == CONFIG_SSL || protocol == CONFIG_SASL_SSL;
}

static inline bool config_protocol_has_login(enum config_protocol protocol)
{
    return protocol == CONFIG_SASL_PLAINTEXT || protocol == CONFIG_SASL_SSL;
}

/* CONFIG_CLIENT_AUTH_...; with SASL only the listener's own ssl.client.auth counts (KIP-684). */
unsigned config_listener_client_auth(const struct config *config, const char *name);

/* Every address of the machine, to which nobody can connect? "", "0.0.0.0" or "::". */
bool config_host_is_any(const char *host);

/* "localhost", or an address that only this machine reaches? */
bool config_host_is_loopback(const char *host);

/*
 * The host that others are told of a listener on every address: this node's in
 * controller.quorum.voters, or else localhost, which is right on this machine only.
 */
void config_own_host(const struct config *config, char host_out[CONFIG_LISTENER_HOST_SIZE]);

/* Why a program cannot listen somewhere, and what to do: a static text for people. */
const char *config_listener_fault(enum err e);
