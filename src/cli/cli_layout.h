#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "cli/cli_pairs.h"

struct cli;

/*
 * Layout: the nodes of a secure cluster, where each listens, and the settings that say so.
 *
 *     listener     who connects                  port of a new node    of a node that runs
 *     SASL_SSL     clients, with a password      PORT, 9092            that of its open listener +
 * 4 CONTROLLER   nodes, with a certificate     PORT + 1              as it is NODES        nodes,
 * with a certificate     PORT + 2              that of its open listener + 2 SASL_SSL     gRPC,
 * HTTP, with a password   PORT + 3, PORT + 552  as they are
 *
 * All nodes have the same subject in their certificates, and that is a super user: a new node
 * changes nothing on the others.
 */
#define CLI_LAYOUT_NODE_NAME "dlog-node"

enum { CLI_LAYOUT_NODES_MAX = 256 };

/* Items of `listeners`, and of advertised.listeners. */
struct cli_listeners {
    const char *bound;
    const char *advertised;
};

/* Texts are never NULL, and "" for what the node does not have. */
struct cli_node {
    int32_t id;
    const char *hosts;      /* for its certificate, with commas */
    const char *clients_at; /* host:port */
    const char *controller_at;

    /* Only of a node that was added in this run: */
    struct cli_listeners secure; /* all that it has in the end */
    struct cli_listeners open;   /* those that it has now and gives up */
    const char *open_name;       /* of the one on which brokers copy from each other now */
    const char *http;
    const char *grpc;
};

struct cli_layout {
    struct cli_pairs kept;       /* what cli_layout_keep() makes; owns all texts */
    const char *controller_name; /* of the listener */
    struct cli_node nodes[CLI_LAYOUT_NODES_MAX];
    size_t count;
    size_t old_count; /* the first so many nodes are from an earlier run */
};

void cli_layout_init(struct cli_layout *l);
void cli_layout_release(struct cli_layout *l);

/* Takes the nodes of an earlier run from l->kept. E_CORRUPT */
NODISCARD enum err cli_layout_recall(struct cli_layout *l, struct report *report);

/* Puts all nodes into l->kept. */
void cli_layout_keep(struct cli_layout *l);

/* A new node, [ID=]HOST[:PORT]. E_INVAL; E_EXISTS: another has that id, or one of these ports. */
NODISCARD enum err cli_layout_add(struct cli_layout *l, const char *word, struct report *report);

/*
 * All nodes of the open cluster at cli->broker.
 *
 *   E_UNSUPPORTED  it is not open
 *   E_EXISTS       it has users
 *   E_BUSY         a port that a node needs is taken
 *   errors of a link
 */
NODISCARD enum err cli_layout_ask(struct cli_layout *l, const struct cli *cli,
                                  struct report *report);

/* host:port of all brokers, with commas. */
const char *cli_layout_bootstrap(struct cli_layout *l);

/* Do all nodes listen on loopback only? */
bool cli_layout_is_local(const struct cli_layout *l);

/*
 * A running cluster goes through the three steps one node at a time; nodes of neighbouring steps
 * understand each other.
 */
enum cli_step {
    CLI_STEP_NEW,    /* all settings of a new node */
    CLI_STEP_OFFER,  /* it has the secure listeners, too */
    CLI_STEP_SWITCH, /* it uses those of the others */
    CLI_STEP_CLOSE   /* it has no others */
};

struct cli_node_settings {
    enum cli_step step;
    const char *folder;      /* of node.pem and ca.pem, on the machine of the node */
    const char *admin;       /* the name of a user */
    const char *first_users; /* the setting; NULL: the cluster has users already */
};

/* Sets them in `out`. */
void cli_layout_settings(struct cli_layout *l, const struct cli_node *node,
                         const struct cli_node_settings *wanted, struct cli_pairs *out);
