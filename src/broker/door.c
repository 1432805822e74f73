#include "broker/door_priv.h"

#include <string.h>

#include "base/mem.h"
#include "broker/broker_priv.h"
#include "broker/fetch_session_priv.h"
#include "config/config.h"
#include "controller/controller.h"
#include "quorum/quorum.h"

/*
 * A shard without partitions, on the controller's loop: sessions, budgets and dispatch are those of
 * every shard; what is asked there is answered without a hop. Neither max.connections nor
 * max.connections.per.ip holds here: clients that use them up must not part the quorum.
 */

bool door_has_name(const struct broker *broker, const char *listener_name)
{
    return config_list_has(config_text(broker->config, CONFIG_CONTROLLER_LISTENERS),
                           slice_of_text(listener_name));
}

/* The other nodes look for us where the settings of the voters say. */
bool door_add_default(const struct broker *broker, struct config_listener *wanted, size_t *count)
{
    const struct net_endpoint *own = quorum_own_endpoint(controller_quorum(broker->controller));
    struct slice name = slice_of_text("CONTROLLER");
    size_t pos = 0;

    for (size_t i = 0; i < *count; i++) {
        if (door_has_name(broker, wanted[i].name))
            return true;
    }
    if (*count == CONFIG_LISTENERS_MAX || own->port == 0)
        return false;
    wanted[*count] = (struct config_listener){.port = own->port};
    config_list_next(config_text(broker->config, CONFIG_CONTROLLER_LISTENERS), &pos, &name);
    slice_to_text(name, wanted[*count].name, sizeof(wanted[*count].name)); /* and so its protocol */
    memcpy(wanted[*count].host, own->host, sizeof(wanted[*count].host));
    ++*count;
    return true;
}

static void on_records(void *ctx, const struct meta_batch *batch)
{
    struct broker_shard *door = ctx;

    shard_apply(door, batch);
    shard_settings_follow(door);
    meta_delta_clear(&door->delta);
}

static void on_caught_up(void *ctx)
{
    ((struct broker_shard *)ctx)->is_caught_up = true;
}

static void on_gone(void *ctx)
{
    broker_on_shard_stopped(((struct broker_shard *)ctx)->broker);
}

enum err door_open(struct broker *broker, struct loop *loop)
{
    struct broker_shard *door = &broker->shards[broker->shard_count];
    enum err e = shard_init(broker, broker->shard_count, loop);

    if (e != E_OK)
        return e;
    door->serves = WIRE_ON_CONTROLLER;
    door->observer = (struct controller_observer){
        .loop = loop,
        .ctx = door,
        .on_records = on_records,
        .on_caught_up = on_caught_up,
        .on_gone = on_gone,
    };
    broker->door = door;
    controller_observe(broker->controller, &door->observer);
    return E_OK;
}
