#include "broker/advertise_priv.h"

#include <string.h>

#include "broker/broker_priv.h"
#include "broker/session_priv.h"
#include "config/config.h"
#include "net/origin.h"
#include "trace/trace.h"

static const char *const ORIGINS[] = {
    [NET_FROM_SELF] = "self",
    [NET_FROM_GATEWAY] = "gateway",
    [NET_FROM_SUBNET] = "subnet",
    [NET_FROM_AFAR] = "afar",
};

static bool has_other_voters(const struct config *config)
{
    return strchr(config_text(config, CONFIG_QUORUM_VOTERS), ',') != NULL ||
           (config_choice(config, CONFIG_PROCESS_ROLES) & CONFIG_ROLE_CONTROLLER) == 0;
}

/* `fixed`: what the listener tells when nothing is known of the client. */
static const char *host_for(const struct net_arrival *arrival, const char *fixed)
{
    if (!config_host_is_loopback(fixed))
        return arrival->origin == NET_FROM_GATEWAY && arrival->is_contained ? "localhost" : fixed;
    if (arrival->origin == NET_FROM_SUBNET ||
        (arrival->origin == NET_FROM_AFAR && !arrival->is_contained))
        return arrival->dialled;
    return fixed;
}

/* Once for each origin: the choice is a guess, and a client that it fails says little. */
static void choice_trace(const struct session *s, enum net_origin origin)
{
    struct broker *b = s->shard->broker;
    unsigned bit = 1U << origin;

    if (origin == NET_FROM_SELF ||
        (atomic_fetch_or_explicit(&b->origins_traced, bit, memory_order_relaxed) & bit) != 0)
        return;
    trace_event(b->trace, TRACE_INFO, TRACE_BROKER, "advertised_chosen",
                TRACE_FIELDS(trace_text("listener", s->listener->at.name),
                             trace_text("client", session_peer(s)),
                             trace_text("origin", ORIGINS[origin]),
                             trace_text("host", session_host(s)),
                             trace_text("text", "if clients from there cannot connect to this "
                                                "host, set advertised.listeners")));
}

void broker_advertise(struct session *s)
{
    const struct broker_listener *listener = s->listener;
    struct net_arrival arrival;
    const char *host;

    if (listener->is_door || listener->is_advertised || !config_host_is_any(listener->at.host) ||
        has_other_voters(s->shard->broker->config) || meta_image_broker_count(s->shard->image) > 1)
        return;
    conn_arrival(s->conn, &arrival);
    host = host_for(&arrival, listener->advertised.host);
    if (host != listener->advertised.host)
        slice_to_text(slice_of_text(host), s->host, sizeof(s->host));
    choice_trace(s, arrival.origin);
}

const char *session_host(const struct session *s)
{
    return s->host[0] != '\0' ? s->host : s->listener->advertised.host;
}

bool broker_expects_others(const struct config *config)
{
    return has_other_voters(config) || config_text(config, CONFIG_QUORUM_BOOTSTRAP)[0] != '\0';
}
