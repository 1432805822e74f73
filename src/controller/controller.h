#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/err.h"
#include "base/list.h"
#include "base/report.h"
#include "base/slice.h"
#include "base/uuid.h"
#include "meta/control.h"
#include "meta/follow.h"
#include "meta/image.h"
#include "net/conn.h"
#include "net/loop.h"
#include "wire/add_raft_voter.h"
#include "wire/allocate_producer_ids.h"
#include "wire/alter_partition.h"
#include "wire/alter_partition_reassignments.h"
#include "wire/alter_user_scram_credentials.h"
#include "wire/assign_replicas_to_dirs.h"
#include "wire/broker_heartbeat.h"
#include "wire/broker_registration.h"
#include "wire/controller_registration.h"
#include "wire/create_acls.h"
#include "wire/delete_acls.h"
#include "wire/describe_quorum.h"
#include "wire/elect_leaders.h"
#include "wire/error.h"
#include "wire/remove_raft_voter.h"
#include "wire/unregister_broker.h"
#include "wire/update_features.h"
#include "wire/update_raft_voter.h"

struct config;
struct os_pool;
struct replica_roots;
struct quorum;
struct tls_guards;
struct trace;

/*
 * Controller: decides with meta/control.h what becomes of the cluster, appends that to the metadata
 * log (quorum/), and hands what is committed to its observers. When another node leads the log, it
 * asks that one. And it is this broker's voice: registration, heartbeats, retiring.
 *
 * Thread:   lives on the controller's loop. controller_open and controller_close there,
 *           or before that loop runs and after it has stopped. controller_submit and
 *           controller_observe from any loop; the constant facts from any thread.
 *
 * Invariants
 *   (1) observers see committed records only, each once, in the order of offsets
 *   (2) an op's done() runs after the observers of its loop that have caught up
 *       saw the op's records
 *   (3) after a failed write nothing is committed any more; every op ends with
 *       KAFKA_STORAGE_ERROR
 *
 * Format: docs/metadata.md
 */
struct controller;

struct controller_options {
    struct loop *loop;           /* the controller's */
    struct os_pool *pool;        /* may be NULL */
    struct trace *trace;         /* told the node's id; may be NULL */
    struct replica_roots *roots; /* meta.properties in each; the log in the first, or where it is */
    int32_t node_id;             /* as configured; -1: the one of meta.properties, or 1 */
    struct slice cluster_id;     /* as configured; NULL: the one of meta.properties, or a new one */
    const struct meta_endpoint *endpoints; /* advertised listeners; copied */
    int32_t endpoint_count;
    struct slice rack; /* NULL: none */
    int32_t default_partitions;
    int16_t default_replication;
    const struct config *config; /* borrowed while open; NULL: the defaults */
    struct tls_guards *guards;   /* for connections to other nodes; NULL: all are plain */
    bool is_new; /* node_id was proposed by controller_meet(): see controller_join() */
};

/*
 * Before controller_open, for a node that is to join a cluster and knows neither its cluster's id
 * nor its own: ask the nodes of controller.quorum.bootstrap.servers. Runs the loop, for a second a
 * node at most. E_AGAIN: none of them answers, the report says where we looked
 */
struct controller_meeting {
    char cluster_id[128]; /* "": there is nothing to ask for */
    int32_t next_id;      /* that no node has; -1: as above */
};

NODISCARD enum err controller_meet(const struct controller_options *options,
                                   struct controller_meeting *meeting_out, struct report *report);

/*
 * Read (or make) meta.properties, replay the log, start an epoch of our own and
 * register this broker. What that appends is committed once the loop turns.
 *
 *   E_INVAL  meta.properties says another node id or cluster; the report which
 *   E_UNSUPPORTED, E_CORRUPT  a metadata record that we cannot honour
 *   errors of log_open
 */
NODISCARD enum err controller_open(const struct controller_options *options,
                                   struct controller **controller_out, struct report *report);

/*
 * After controller_open with is_new, before anything else: have the cluster accept this node under
 * its id, and only then keep the id in meta.properties; nodes that start at once are proposed the
 * same. Runs the loop, for a moment.
 *
 *   E_AGAIN   no answer yet: call it again
 *   E_EXISTS  another node was faster: close, and meet the cluster again
 *   E_DENIED  the cluster does not want this node; the report says why
 *   errors of writing meta.properties
 */
NODISCARD enum err controller_join(struct controller *ctl, struct report *report);

/* Every op must be done, every observer removed or its loop stopped. */
void controller_close(struct controller *ctl);

/* The host of the metadata log, for what other nodes ask of it (quorum/serve.h). */
struct quorum *controller_quorum(const struct controller *ctl);

/* Constant after open. */
int32_t controller_node_id(const struct controller *ctl);
const char *controller_cluster_id(const struct controller *ctl);

/* Of this broker's registration, -1 before the first; in a cluster of several it may get another.
 */
int64_t controller_broker_epoch(const struct controller *ctl);

/*
 * How old this broker's session with the active controller is at least: when that is as long as a
 * session lasts, others may lead what it leads. 0: the node is alone. Any thread.
 */
int64_t controller_silence_ms(const struct controller *ctl);

/*
 * Retirement: this broker wants to stop. The controller has others lead what it leads; done() runs
 * on `loop` when they do and know it, at the latest after timeout_ms, and at once when there are no
 * others. Until then the broker must go on serving: its followers may have to catch up.
 *
 * Owner: the caller, until done(). From any loop, once.
 */
struct controller_retirement {
    struct loop *loop;
    void (*done)(struct controller_retirement *retirement);
    int64_t timeout_ms;
    struct controller *controller; /* from here on: private */
    struct loop_task task;
};

void controller_retire(struct controller *ctl, struct controller_retirement *retirement);

/*
 * Opening: this broker has opened what it has and wants clients. done() runs on `loop` when the
 * cluster counts on it; alone, at once.
 *
 * Owner: the caller, until done(), which may never come. From any loop, once.
 */
struct controller_opening {
    struct loop *loop;
    void (*done)(struct controller_opening *opening);
    struct controller *controller; /* from here on: private */
    struct loop_task task;
};

void controller_unfence(struct controller *ctl, struct controller_opening *opening);

/*
 * The connection is gone over which that broker sent its heartbeats: most likely the broker, too.
 * It is fenced soon, unless it is heard again. Controller's loop.
 */
void controller_doubt(struct controller *ctl, int32_t broker_id);

/* Are there other nodes in the cluster, as of some time in the last second? Any thread. */
bool controller_has_others(const struct controller *ctl);

/* Nobody has led the cluster for seconds: nothing can be changed, and who starts now waits. Any
 * thread. */
bool controller_is_waiting(const struct controller *ctl);

/*
 * Op: a change somebody asks for. The caller owns it, and everything it points
 * to, until done(), which runs once on `loop`. In between only the controller
 * touches it and the arena.
 */
enum controller_op_kind {
    CONTROLLER_CREATE_TOPICS,
    CONTROLLER_DELETE_TOPICS,
    CONTROLLER_CREATE_PARTITIONS,
    CONTROLLER_ALTER_CONFIGS,
    CONTROLLER_ALTER_QUOTAS,
    CONTROLLER_CREATE_ACLS,
    CONTROLLER_DELETE_ACLS,
    CONTROLLER_ALTER_USERS,
    CONTROLLER_PRODUCER_IDS,
    CONTROLLER_ALTER_PARTITION,
    CONTROLLER_REGISTER_BROKER,
    CONTROLLER_HEARTBEAT,
    CONTROLLER_UNREGISTER_BROKER,
    CONTROLLER_REGISTER_CONTROLLER,
    CONTROLLER_ELECT_LEADERS,
    CONTROLLER_REASSIGN,
    CONTROLLER_ASSIGN_DIRECTORIES,
    CONTROLLER_UPDATE_FEATURES,
    CONTROLLER_DESCRIBE, /* changes nothing: only who leads the metadata log knows the answer */
    CONTROLLER_ADD_VOTER,
    CONTROLLER_REMOVE_VOTER,
    CONTROLLER_UPDATE_VOTER,
    CONTROLLER_WATCH, /* the active controller's own: nobody else sends it, and it is sent to nobody
                       */
};

struct controller_op {
    enum controller_op_kind kind;
    struct loop *loop;
    void (*done)(struct controller_op *op);
    void *ctx;
    struct arena *arena; /* results go there */
    bool is_own;         /* of controller/ itself: others on its loop came from other nodes, and are
                          * not sent on */
    int32_t timeout_ms;  /* while no controller answers: REQUEST_TIMED_OUT then; 0: some seconds */
    union {              /* by kind */
        const struct wire_create_topics_request *create_topics;
        const struct wire_delete_topics_request *delete_topics;
        const struct wire_create_partitions_request *create_partitions;
        struct meta_alter_configs alter_configs;
        const struct wire_alter_partition_request *alter_partition;
        const struct wire_alter_client_quotas_request *alter_quotas;
        const struct wire_create_acls_request *create_acls;
        const struct wire_delete_acls_request *delete_acls;
        const struct wire_alter_user_scram_credentials_request *alter_user_scram_credentials;
        const struct wire_allocate_producer_ids_request *producer_ids; /* NULL: this broker's */
        const struct wire_broker_registration_request *register_broker;
        const struct wire_broker_heartbeat_request *heartbeat;
        const struct wire_unregister_broker_request *unregister_broker;
        const struct wire_controller_registration_request *register_controller;
        const struct wire_elect_leaders_request *elect_leaders;
        const struct wire_alter_partition_reassignments_request *reassign;
        const struct wire_assign_replicas_to_dirs_request *assign_directories;
        const struct wire_update_features_request *update_features;
        const struct wire_add_raft_voter_request *add_voter;
        const struct wire_remove_raft_voter_request *remove_voter;
        const struct wire_update_raft_voter_request *update_voter;
        const struct wire_describe_quorum_request *describe;
    } request;

    enum wire_error error; /* from here on: results; of the op as a whole */
    union {                /* only with error 0 */
        struct meta_topic_result *topics;
        struct meta_result *resources;
        int64_t first_producer_id; /* of META_PRODUCER_ID_BLOCK */
        struct wire_create_acls_response create_acls;
        struct wire_delete_acls_response delete_acls;
        struct wire_alter_user_scram_credentials_response alter_user_scram_credentials;
        struct wire_alter_partition_response alter_partition;
        struct wire_broker_registration_response register_broker;
        struct wire_broker_heartbeat_response heartbeat;
        struct wire_unregister_broker_response unregister_broker;
        struct wire_controller_registration_response register_controller;
        struct wire_elect_leaders_response elect_leaders;
        struct wire_alter_partition_reassignments_response reassign;
        struct wire_assign_replicas_to_dirs_response assign_directories;
        struct wire_update_features_response update_features;
        struct wire_add_raft_voter_response add_voter;
        struct wire_remove_raft_voter_response remove_voter;
        struct wire_update_raft_voter_response update_voter;
        struct wire_describe_quorum_response describe;
        bool has_more; /* of the watch: it found something, and looks again at once */
    } result;

    struct loop_task task; /* from here on: private */
    struct list_node node;
    struct controller *controller;
};

/* Not after controller_close has begun. */
void controller_submit(struct controller *ctl, struct controller_op *op);

/*
 * Observer: sees all that is committed, on its own loop: a snapshot, if there is one, and the
 * records behind it. One that is far behind may get another snapshot later (meta/follow.h). Owned
 * by the caller and valid until controller_unobserve's `gone` has run.
 */
struct controller_observer {
    struct loop *loop;
    void *ctx;
    void (*on_records)(void *ctx, const struct meta_batch *batch);

    /* Once: everything that was committed when the node started has been seen. */
    void (*on_caught_up)(void *ctx);

    /* After controller_unobserve(): no call will follow. */
    void (*on_gone)(void *ctx);

    struct controller *controller; /* from here on: private to the observer's loop */
    bool is_leaving;
    struct loop_task task; /* handed to and fro */
    struct loop_task leave_task;
    struct list_node node; /* from here on: private to the controller's loop */
    int64_t next_offset;
    bool is_live;
    bool is_fed; /* has a chunk that it has not seen yet */
    bool is_caught_up;
};

void controller_observe(struct controller *ctl, struct controller_observer *observer);

/* On the observer's loop. */
void controller_unobserve(struct controller_observer *observer);

/* For metrics; controller's loop. */
struct controller_stats {
    bool is_active;         /* decides for the cluster */
    size_t changes_waiting; /* decided here, and not committed */
    int32_t leader_id;      /* -1: not known */
    int32_t epoch;
    int32_t voter_count;
    int64_t high_watermark; /* -1: not known */
    int64_t end_offset;
};

struct controller_stats controller_stats(const struct controller *ctl);

/* How far this node's wall clock is ahead of the others', or of its own past. Any thread. */
int64_t controller_clock_skew_ms(const struct controller *ctl);

/*
 * Settings were read again: from now on those that are dynamic count, such as
 * unclean.leader.election.enable. Any thread. E_NOMEM: nothing changes.
 */
NODISCARD enum err controller_reload(struct controller *ctl, const struct config *config);
