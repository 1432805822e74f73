#pragma once

#include <stdatomic.h>

#include "base/rng.h"
#include "client/client.h"
#include "config/config.h"
#include "controller/controller.h"
#include "meta/clock.h"
#include "meta/liveness.h"
#include "quorum/quorum.h"
#include "replica/hang.h"

enum {
    CONTROLLER_ARENA_MAX = QUORUM_ARENA_MAX,
    CONTROLLER_OP_MS = 15 * 1000, /* an op that says nothing else gives up then */
};

/*
 * Commit: an op that was decided, and waits until all that was appended up to then is committed.
 * In the order of their offsets, so that an answer that rests on an earlier change comes after it.
 *
 *     decided -> appended -> synced by a majority -> published to the observers -> answered
 */
struct controller_commit {
    struct list_node node;
    struct controller_op *op;
    int64_t end_offset; /* committed when the high watermark is here */
};

/*
 * Watch: what the active controller of several brokers does by itself. Nothing, and no timer, while
 * there is only one.
 */
struct controller_watch {
    bool is_on;
    bool is_busy; /* its op is under way */
    struct meta_liveness liveness;
    int64_t balance_ms;      /* when leaders are balanced next; 0: when somebody has to be */
    struct list_node knocks; /* knock.c */
    struct loop_timer timer;
    struct controller_op op;
    struct arena arena;
};

/*
 * Life: this broker in a cluster of several.
 *
 *     not registered --REGISTER_BROKER--> registered --HEARTBEAT...--> unfenced ...--> may stop
 *           ^---------- another epoch is registered ----'
 */
struct controller_life {
    bool is_registered;
    bool is_fenced;
    bool is_busy;            /* its op is under way */
    enum wire_error refused; /* of the last registration; told once */
    int64_t asked_ms;
    struct loop_timer timer;
    struct controller_op op;
    struct arena arena;
    struct wire_broker_heartbeat_request heartbeat;
    bool wants_clients;                       /* what this broker has is open */
    struct controller_opening *opening;       /* waits until it is unfenced; NULL: nobody does */
    struct controller_retirement *retirement; /* NULL: nobody wants to stop */
    struct loop_timer retire_timer;
    bool is_over; /* may stop: no heartbeat will follow */
};

/* Own: this node's place among the voters. */
struct controller_own {
    bool joins;       /* controller.quorum.auto.join.enable */
    bool takes_place; /* of the voter that it was with the disk before this one */
    bool is_busy;     /* its op is under way */
    struct loop_timer timer;
    struct controller_op op;
    struct arena arena;
};

struct controller {
    struct loop *loop;
    struct os_pool *pool;
    struct trace *trace;
    struct rng rng;
    struct replica_roots *roots; /* in the order of the identity's directories */
    struct quorum *quorum;       /* the metadata log; and of it: */
    const struct quorum_identity *identity;
    const struct raft_status *status;
    bool is_new;        /* the identity is not in meta.properties yet: meet.c */
    bool is_broker;     /* process.roles: has partitions and clients */
    bool is_controller; /* may vote and lead */
    bool is_opened;
    bool is_closing;
    enum err failure; /* why, when it happened while opening */
    struct report report;

    struct tls_guards *guards; /* for connections to other nodes; may be NULL */
    struct config *config;     /* a copy, which may be reloaded. NULL: the defaults */
    int32_t default_partitions;
    int16_t default_replication;
    struct meta_image *image; /* up to image_end */
    int64_t image_end;        /* what is committed; while we are active, all that is appended */
    bool is_active;           /* decides ops, */
    int32_t active_epoch;     /* in that epoch */
    int32_t known_id;         /* who led when we last looked, */
    int32_t known_epoch;      /* in that epoch */
    struct list_node commits;
    void (*take_op)(struct controller *ctl, struct controller_op *op); /* controller_take_op */

    struct list_node observers; /* observer.c */
    int64_t committed_offset;   /* exclusive end of what was published */
    int64_t ready_offset;       /* exclusive end of what this node's start wrote */

    struct list_node forwards; /* forward.c */
    struct list_node changes;  /* voter.c */
    struct controller_own own;
    struct controller_watch watch; /* watch.c */

    struct wire_broker_registration_request self; /* registration.c; lies in its arena */
    struct arena self_arena;
    struct controller_life life; /* life.c */
    _Atomic int64_t broker_epoch;
    _Atomic int64_t heard_ms; /* we have a session from then on; -1: and need none */
    int64_t edition;          /* edition.c: that our directories have; -1: none of this life */
    int64_t edition_due_ms;   /* when the next one is written, monotonic */

    struct replica_hang hang; /* hang.c */
    struct loop_timer hang_timer;
    bool has_hanging_disk;   /* any of them: others are to lead */
    _Atomic bool has_others; /* as of the last look */
    struct meta_clock clock; /* clock.c */
    int64_t clock_kept_ms;   /* when it was written last, monotonic */
    bool is_clock_off;       /* as it was told */
    _Atomic int64_t clock_skew_ms;
};

/* op.c */

/* The caller's from here on. An error other than 0 replaces that of the op. */
void controller_finish_op(struct controller_op *op, enum wire_error error);

/* active.c */

/* Decide it, or have it decided. */
void controller_take_op(struct controller *ctl, struct controller_op *op);

/* Something about the log may have changed: who leads, and what is committed. */
void controller_follow(struct controller *ctl);

/*
 * decide.c: what the active controller answers to an op: fills its result, and adds to the
 * control's records what makes it so. Errors as in meta/control.h.
 */
NODISCARD enum err controller_decide(struct controller *ctl, struct meta_control *control,
                                     struct controller_op *op);

/* users.c */

/* Decide AlterUserScramCredentials. */
NODISCARD enum err controller_alter_users(
    struct meta_control *control, const struct wire_alter_user_scram_credentials_request *in,
    struct wire_alter_user_scram_credentials_response *out);

/* Add the records of sasl.first.users, if the cluster has no user. */
NODISCARD enum err controller_first_users(struct controller *ctl, struct meta_control *control);

/* replay.c: bring the image from image_end to `end`, by the newest snapshot if that helps. */
NODISCARD enum err controller_replay(struct controller *ctl, int64_t end, struct report *report);

/* observer.c: all below `end_offset` is committed: tell the observers. */
void controller_publish(struct controller *ctl, int64_t end_offset);

/* forward.c: have the active controller decide an op; done comes by controller_finish_op(). */
void controller_forward(struct controller *ctl, struct controller_op *op);
void controller_forwards_end(struct controller *ctl);

/* Another leader: what the one before did not answer goes there. */
void controller_forwards_move(struct controller *ctl);

/* voter.c */

/* We lead: have raft decide an op about voters. */
void controller_change_voters(struct controller *ctl, struct controller_op *op);
void controller_changes_end(struct controller *ctl, enum wire_error error);

void controller_own_init(struct controller *ctl);
void controller_own_release(struct controller *ctl);

/* Is this node the voter that it should be? */
void controller_own_follow(struct controller *ctl);

/*
 * registration.c: ctl->self, this broker as it registers, with its endpoints, rack, directories and
 * features. Each process is a new incarnation. E_NOMEM.
 */
NODISCARD enum err controller_self_init(struct controller *ctl,
                                        const struct controller_options *options);
void controller_self_release(struct controller *ctl);

/* life.c */

void controller_life_init(struct controller *ctl);
void controller_life_release(struct controller *ctl);

/* Is this broker the only one, and its own controller? Then it needs neither. */
bool controller_is_alone(const struct controller *ctl);

/* The same as above: there may be somebody to register with. */
void controller_life_follow(struct controller *ctl);

/* Another node leads: it does not know yet that we live. */
void controller_life_hurry(struct controller *ctl);

/* edition.c: is a disk an old copy of itself? */

/* Has a directory that was registered an older edition than `self` says? */
bool controller_edition_is_old(const struct controller *ctl, const struct meta_broker *self);

/* For a heartbeat: what the directories have; written anew when it is time. -1: nothing to tell */
int64_t controller_edition_next(struct controller *ctl);

/* clock.c: before anything is appended, and once a second */

void controller_clock_init(struct controller *ctl);
void controller_clock_release(struct controller *ctl);
void controller_clock_look(struct controller *ctl);

/* Another node says what time most brokers have; 0: it does not. */
void controller_clock_hear(struct controller *ctl, int64_t others_ms, int64_t late_ms);

/* hang.c */

void controller_hang_init(struct controller *ctl);
void controller_hang_release(struct controller *ctl);

/* watch.c */

void controller_watch_init(struct controller *ctl);
void controller_watch_release(struct controller *ctl);

/* We may have become, or no longer be, the active controller of several brokers. */
void controller_watch_follow(struct controller *ctl);

/* CONTROLLER_WATCH: fence who is silent, else balance leaders. */
NODISCARD enum err controller_watch_decide(struct controller *ctl, struct meta_control *control,
                                           struct controller_op *op);

/* knock.c: is that broker's process alive? dead() runs if it is certainly not. */
void controller_knock(struct controller *ctl, int32_t broker_id,
                      void (*dead)(struct controller *ctl, int32_t broker_id, int64_t since_ms));
void controller_knocks_end(struct controller *ctl);
