#pragma once

#include "client.h"
#include "operator.h"
#include "sim_broker_world.h"
#include "sim_file_reader.h"

/* A world of sim-cluster: sim_cluster_world.c has its machines and phases, sim_cluster_faults.c its
 * faults. */
enum {
    SERVERS = 3,
    CLIENTS_MAX = 3,
    SETTINGS_MAX = 24,
    SETTING_SIZE = 96,
};

struct server {
    struct cluster_world *world;
    struct sim_node *node;
    int32_t id;
    struct node *running;
    struct file_reader reader; /* without a check: there is none */
    bool is_stopped;
    int64_t start_at_ns; /* 0: nothing planned */
    int64_t heal_at_ns;  /* 0: it reaches everybody */
    int64_t calm_at_ns;
};

struct machine {
    struct cluster_world *world;
    struct client_world clients; /* its own, because an auditor has its own broker */
    struct sim_node *node;
    bool is_auditor;
    struct producer_client *producer;
    struct consumer_client *consumer;
    struct txn_client *txn; /* and no producer or consumer */
    struct txn_reader *txn_reader;
    int number; /* of the transactional client, or of the reader */
    int topic;  /* CLIENT_TXN_TOPIC: the two above */
};

struct cluster_world {
    struct sim_world *world;
    struct sim_operator *op;
    struct rng rng;        /* for what is drawn beside the world's events */
    struct rng beside;     /* for faults of some worlds: those without them do not change */
    struct server *wrong;  /* whose clock is; NULL: nobody's */
    int64_t clock_off_ms;  /* by so much */
    int64_t clock_next_ns; /* then it is another time */
    bool has_cuts;         /* most faults are cuts of all nodes */
    bool is_verbose;
    bool is_ending;
    struct check *check;
    char settings[SETTINGS_MAX][SETTING_SIZE];
    int setting_count;
    int topic_count;
    struct txn_check *txns; /* NULL: a world without */
    int64_t txns_over_ns;   /* readers have to ask again after that */
    int64_t txns_end;       /* where those at each replica have to come to */
    struct server servers[SERVERS];
    struct server *victim; /* the one whose disk is damaged, or gets old; NULL: none */
    struct sim_disk_image *image;
    bool has_flipped_log;        /* never both: without its checkpoint a log may have gaps, */
    bool has_flipped_checkpoint; /* and a flipped offset passes for one */
    int64_t still_until_ns;      /* no new faults: what was done needs all others to be there */
    struct machine machines[CLIENTS_MAX + TXN_CLIENTS + SERVERS * (CHECK_TOPICS + 1)];
    int machine_count;
    size_t memory_peak;
};

/* Begin its next life. */
void server_start(struct server *s);

/* Its disk is fast again; it reaches the others again. */
void server_calm(struct server *s);
void server_heal(struct server *s);

/* Do one thing to one node, or to all. */
void fault_draw(struct cluster_world *w);

/* What time brings: ends of faults, next lives, and jumps of the wrong clock. */
void fault_time_passes(struct cluster_world *w);

/* Somebody pulls the plug or the disk of the first topic's leader: producers must get on without
 * it. */
void fault_pull_one(struct cluster_world *w);

/*
 * One node is off for a while, then the power of the others fails. The victim comes back with an
 * old image of its partitions, and the only node that has everything comes last.
 */
void fault_one_copy_left(struct cluster_world *w);
