#pragma once

#include <stdatomic.h>

#include "base/list.h"
#include "base/map.h"
#include "net/loop.h"
#include "os/thread.h"
#include "replica/alter_priv.h"
#include "replica/cleaner_priv.h"
#include "replica/early.h"
#include "replica/fetcher_priv.h"
#include "replica/manager.h"
#include "replica/scrub_priv.h"
#include "replica/surveyor_priv.h"
#include "storage/producer_refusals.h"
#include "trace/trace.h"

/* One directory that was there at start, named "<topic>-<index>". */
struct replica_found {
    char *name;
    size_t root; /* index */
};

struct replica_count {
    _Atomic int32_t value;
};

struct replica_roots {
    struct log_root **roots;
    struct replica_count *partition_counts; /* by root; a hint for placing, hence relaxed */
    size_t count;
    struct replica_found *found; /* by name; constant after open */
    size_t found_count;
    size_t found_capacity;
};

/*
 * Of several roots, the one in which a directory of that name is now that belongs to no topic yet;
 * false: none. With one root there is no choice, and nothing is looked at.
 */
bool replica_roots_look(const struct replica_roots *roots, const char *name, size_t *root_out);

/* Take the root with the fewest partitions, or this one; and give it back. */
size_t replica_roots_take(struct replica_roots *roots);
void replica_roots_count_in(struct replica_roots *roots, size_t root);
void replica_roots_count_out(struct replica_roots *roots, size_t root);

/*
 * queued -> open                   here, some in a turn: a new log, or there is no pool
 *        -> opening -> open        on the pool, some at once: one that may have to be recovered
 *        -> waits -> queued        its name is still somebody else's
 *   any of them -> offline         it could not be opened; queued again after some seconds
 */
enum entry_state { ENTRY_QUEUED, ENTRY_OPENING, ENTRY_WAITS, ENTRY_OPEN, ENTRY_OFFLINE };

enum { REPLICA_NAME_SIZE = 300 }; /* "<topic>-<index>" */

/* One partition that this shard should have. */
struct replica_entry {
    struct partition_id id;
    char *topic;
    enum entry_state state;
    bool is_doomed;              /* to be deleted as soon as it was opened */
    bool is_found;               /* at start, its directory was there */
    bool is_given_up;            /* it was told that this one is offline */
    bool has_told_time;          /* the trace has heard of an implausible timestamp */
    bool has_new_options;        /* since its opening began */
    bool is_unclean;             /* its leader may lack what was committed; until it was told so */
    bool is_jump;                /* the same of leaders that we never heard of */
    struct partition *partition; /* when open */
    struct producer_refusals refusals; /* while it is not */
    struct replica_follow *follow;     /* of that, when it has a leader; else NULL */
    struct replica_survey *survey;     /* of that, before it leads; else NULL */
    size_t root;
    struct log_options log_options;
    struct log_compact_options compact_options;
    struct list_node node;       /* in the manager's turns, or doomed */
    struct list_node queue_node; /* in its queue */
};

/* A thread of the pool that opens logs. */
struct opener {
    struct opening_batch *batch;
    struct os_job job;
    struct loop_task task; /* it has ended, because nothing is left in the batch */
};

enum { REPLICA_OPEN_AHEAD = 256 }; /* as many may come back in one turn */

/*
 * Logs that the pool opens. Its openers take one after the other; it is freed when the last of them
 * has ended, and no more begin once one has.
 */
struct opening_batch {
    struct replica_manager *manager;
    struct entry_opening *at[REPLICA_OPEN_AHEAD];
    size_t count;
    _Atomic size_t taken; /* by openers; may pass `count` */
    struct opener openers[OS_POOL_THREADS_MAX];
    int begun;
    int ended;
};

struct replica_manager {
    struct replica_manager_options options;
    struct loop *loop;
    const struct meta_image *image; /* as of the last replica_apply() */
    struct replica_alter *alter;    /* NULL: nobody to ask */
    struct list_node fetchers;      /* struct replica_fetcher */
    struct trace_limit follow_limit;
    struct trace_limit deleted_limit;
    struct map_slice entries;   /* by id */
    struct replica_early early; /* of partitions that are not among them */
    struct list_node turns;     /* all entries; the first is the next to be maintained */
    struct uuid known_topic_id;
    struct log_options known_options; /* of that topic, while the image stays as it is */
    struct log_compact_options known_compact_options;
    struct replica_scrub *scrub;
    struct replica_mend *mend;
    struct replica_surveyor *surveyor;
    struct replica_guard *guard;
    size_t offline_count;
    bool is_started;
    struct loop_timer maintain_timer;
    struct replica_cleaner cleaner;

    struct list_node queue;      /* entries to be opened */
    struct list_node doomed;     /* entries in opening that are not in the map any more */
    size_t opening_count;        /* with the pool */
    struct opening_batch *batch; /* of these, that more threads may help with; NULL: none */
    int opener_count;            /* threads of the pool that open logs */
    int opener_max;
    struct loop_timer open_timer;
    struct loop_timer retry_timer;
    struct loop_timer offline_timer;
    struct loop_timer started_timer;
    struct list_node moves; /* to other directories; the first is at work */
    struct loop_timer move_timer;
    void (*started)(void *ctx); /* NULL: told, or nobody asked */
    void *started_ctx;
};

/* ---- manager.c ---- */

struct replica_trouble {
    enum trace_level level;
    const char *event;
    enum err err;
    const char *text; /* NULL: none */
};

void replica_trace_entry(const struct replica_manager *m, const struct replica_entry *entry,
                         const struct replica_trouble *t);

/* A topic's own settings in the image; NULL, which means none, when memory is out. */
struct config_topic *replica_topic_config(const struct meta_image *image,
                                          const struct meta_topic *topic);

/* ---- standing.c ---- */

/* Do we lead it and nobody else has it? Then in which epoch. */
bool replica_entry_is_alone(const struct replica_manager *m, const struct replica_entry *entry,
                            int32_t *leader_epoch_out);

/* Its partition, which is open, becomes what the image says: leader or follower. */
void replica_entry_stand(struct replica_manager *m, struct replica_entry *entry);

/* ---- move.c ---- */

/* Behind "<topic>-<index>.<16 hex digits>": a copy that is not whole yet. Kafka has the same. */
#define REPLICA_FUTURE_SUFFIX "-future"

void replica_moves_init(struct replica_manager *m);

/* The partition stays where it is, or goes: no copy of it is wanted. */
void replica_move_drop(struct replica_manager *m, struct partition_id id);

/* Give up what is on its way; the pool has stopped, or nothing is on it. */
void replica_moves_stop(struct replica_manager *m);

/* ---- opening.c ---- */

void replica_opening_init(struct replica_manager *m);
void replica_opening_stop(struct replica_manager *m);

/* The name of its directory. */
void replica_entry_name(const struct replica_entry *entry, char name_out[REPLICA_NAME_SIZE]);

/* A new entry is to be opened. */
void replica_queue(struct replica_manager *m, struct replica_entry *entry);

/* Open what may be opened in this turn. */
void replica_open_some(struct replica_manager *m);

/* Open a queued entry here. */
void replica_open_now(struct replica_manager *m, struct replica_entry *entry);

/* Free an entry that is in no map and no list of entries. */
void replica_entry_release(struct replica_manager *m, struct replica_entry *entry);

/*
 * Delete its log, open or not, if the directory is this topic's. The entry is then only good for
 * replica_entry_release().
 */
void replica_entry_delete_log(struct replica_manager *m, struct replica_entry *entry);
