#include "net/origin.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/address.h"
#include "net/conn_priv.h"

/*
 * Routes come from /proc, not from netlink, which the systemd unit forbids. A line each, in hex:
 *
 *     route       name  destination  gateway  flags  refs  use  metric  mask ...
 *                 addresses are the 32 bits as they lie in memory, printed as one number
 *     ipv6_route  destination  bits  source  bits  gateway ...
 */
enum { ROUTES_MAX = 256, LINE_SIZE = 256, V4_AT = 12, V4_SIZE = 4, V6_SIZE = 16, V6_BITS = 128 };

struct route {
    struct address_range to;
    struct address_range gateway;
    bool has_gateway;
    bool is_default;
};

static struct address_range address_of_v4(const void *bytes)
{
    struct address_range address = {.bytes = {[10] = 0xff, [11] = 0xff}, .bits = V6_BITS};

    memcpy(address.bytes + V4_AT, bytes, V4_SIZE);
    return address;
}

static struct address_range address_of(const struct sockaddr_storage *socket_address)
{
    const struct sockaddr_in *v4 = (const void *)socket_address;
    const struct sockaddr_in6 *v6 = (const void *)socket_address;
    struct address_range address = {.bits = V6_BITS};

    if (socket_address->ss_family == AF_INET)
        return address_of_v4(&v4->sin_addr);
    memcpy(address.bytes, &v6->sin6_addr, V6_SIZE);
    return address;
}

static bool is_v4(const struct address_range *address)
{
    struct address_range mapped = address_of_v4(address->bytes + V4_AT);

    return address_has(&mapped, address);
}

static bool is_loopback(const struct address_range *address)
{
    return is_v4(address) ? address->bytes[V4_AT] == IN_LOOPBACKNET
                          : memcmp(address->bytes, &in6addr_loopback, V6_SIZE) == 0;
}

static bool route_parse_v4(const char *line, struct route *route_out)
{
    uint32_t to, gateway, mask;

    if (sscanf(line, "%*s %8x %8x %*s %*s %*s %*s %8x", &to, &gateway, &mask) != 3)
        return false;
    *route_out = (struct route){.to = address_of_v4(&to),
                                .gateway = address_of_v4(&gateway),
                                .has_gateway = gateway != 0,
                                .is_default = mask == 0};
    route_out->to.bits = (uint8_t)(8 * V4_AT + __builtin_popcount(mask));
    return true;
}

static bool hex_parse(const char *text, struct address_range *address_out)
{
    address_out->bits = V6_BITS;
    for (size_t i = 0; i < V6_SIZE; i++) {
        if (sscanf(text + 2 * i, "%2hhx", &address_out->bytes[i]) != 1)
            return false;
    }
    return true;
}

static bool route_parse_v6(const char *line, struct route *route_out)
{
    char to[2 * V6_SIZE + 1] = "";
    char gateway[2 * V6_SIZE + 1] = "";
    uint8_t bits;

    if (sscanf(line, "%32s %2hhx %*s %*s %32s", to, &bits, gateway) != 3 || bits > V6_BITS ||
        !hex_parse(to, &route_out->to) || !hex_parse(gateway, &route_out->gateway))
        return false;
    route_out->to.bits = bits;
    route_out->has_gateway = memcmp(route_out->gateway.bytes, &in6addr_any, V6_SIZE) != 0;
    route_out->is_default = bits == 0;
    return true;
}

static enum net_origin origin_by_routes(const struct address_range *peer)
{
    FILE *file = fopen(is_v4(peer) ? "/proc/self/net/route" : "/proc/self/net/ipv6_route", "re");
    enum net_origin origin = NET_FROM_AFAR;
    char line[LINE_SIZE];

    if (file == NULL)
        return origin;
    for (int i = 0; i < ROUTES_MAX && fgets(line, sizeof(line), file) != NULL; i++) {
        struct route route;

        if (!(is_v4(peer) ? route_parse_v4(line, &route) : route_parse_v6(line, &route)))
            continue;
        if (route.is_default && address_has(&route.gateway, peer)) {
            origin = NET_FROM_GATEWAY;
            break;
        }
        if (!route.is_default && !route.has_gateway && address_has(&route.to, peer))
            origin = NET_FROM_SUBNET;
    }
    fclose(file);
    return origin;
}

void conn_arrival(const struct conn *conn, struct net_arrival *arrival_out)
{
    struct sockaddr_storage ours = {0};
    struct sockaddr_storage theirs = {0};
    socklen_t our_size = sizeof(ours);
    socklen_t their_size = sizeof(theirs);
    struct address_range own;
    struct address_range peer;

    *arrival_out = (struct net_arrival){.origin = NET_FROM_SELF};
    if (getsockname(conn->fd, (struct sockaddr *)&ours, &our_size) != 0 ||
        getpeername(conn->fd, (struct sockaddr *)&theirs, &their_size) != 0)
        return;
    own = address_of(&ours);
    peer = address_of(&theirs);
    inet_ntop(is_v4(&own) ? AF_INET : AF_INET6, own.bytes + (is_v4(&own) ? V4_AT : 0),
              arrival_out->dialled, sizeof(arrival_out->dialled));
    if (is_loopback(&peer) || address_has(&own, &peer))
        return;
    arrival_out->origin = origin_by_routes(&peer);
    arrival_out->is_contained =
        access("/.dockerenv", F_OK) == 0 || access("/run/.containerenv", F_OK) == 0;
}
