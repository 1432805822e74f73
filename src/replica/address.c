#include "replica/address.h"

#include <string.h>

#include "config/listener.h"
#include "tls/guard.h"

/* Is it the listener that nodes use among themselves? */
static bool is_between(const struct meta_endpoint *e, const struct config *config)
{
    const char *name = config == NULL ? NULL : config_text(config, CONFIG_INTER_BROKER_LISTENER);

    if (name != NULL && name[0] != '\0')
        return slice_equal_text(e->name, name);
    return config == NULL || config_text(config, CONFIG_INTER_BROKER_PROTOCOL) == NULL ||
           e->security_protocol == (int16_t)config_choice(config, CONFIG_INTER_BROKER_PROTOCOL);
}

bool replica_address(const struct meta_broker *broker, const struct config *config,
                     struct tls_guards *guards, struct net_endpoint *out)
{
    for (int32_t i = 0; broker != NULL && i < broker->endpoint_count; i++) {
        const struct meta_endpoint *e = &broker->endpoints[i];
        char name[CONFIG_LISTENER_NAME_SIZE];

        if (!is_between(e, config) || e->host.size >= NET_HOST_SIZE || e->name.size >= sizeof(name))
            continue;
        slice_to_text(e->name, name, sizeof(name));
        *out = (struct net_endpoint){
            .port = e->port,
            .guard = tls_guards_find_to(guards, name, (enum config_protocol)e->security_protocol),
        };
        memcpy(out->host, e->host.at, e->host.size);
        return true;
    }
    return false;
}
