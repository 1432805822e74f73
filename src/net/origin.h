#pragma once

#include <stdbool.h>

struct conn;

/*
 * Origin: where the peer of an accepted connection is, as this machine's routes tell. A server that
 * has to name its own address to a client needs that.
 */
enum net_origin {
    NET_FROM_SELF,    /* loopback, or the very address that it connected to */
    NET_FROM_GATEWAY, /* of the default route: in a container, that is a published port */
    NET_FROM_SUBNET,  /* reached without a gateway */
    NET_FROM_AFAR,
    NET_ORIGIN_COUNT,
};

enum { NET_ADDRESS_SIZE = 46 }; /* the longest address of IPv6 as text */

struct net_arrival {
    enum net_origin origin;
    bool is_contained; /* this process runs in a container of Docker or Podman; not set for SELF */
    char dialled[NET_ADDRESS_SIZE]; /* our end, without the port */
};

/*
 * On the conn's loop. Unless the peer is this machine, it reads the routes anew: a running
 * container can join a network. A connection that is gone already counts as NET_FROM_SELF.
 */
void conn_arrival(const struct conn *conn, struct net_arrival *arrival_out);
