#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/counter.h"
#include "base/err.h"
#include "base/hist.h"
#include "base/list.h"
#include "base/report.h"
#include "base/slice.h"
#include "base/uuid.h"
#include "meta/image.h"
#include "storage/log.h"

struct loop;
struct os;
struct os_pool;
struct trace;

/*
 * Partition: the commit seam. One log with a leader epoch, a high watermark and those who wait for
 * it: append, be called when committed. Produce, fetch and the coordinators use only this, so one
 * broker is a cluster of one and the same code. Alone, committed means synced; with followers it
 * means synced by every replica that is in sync (replica/isr.h).
 *
 * A partition leads or follows, as partition_apply() says. One that follows takes no
 * appends but those of its leader's records.
 *
 * Owner:  the replica_shard it was opened in; that loop's thread only.
 *
 * Invariants
 *   (1) log start <= high watermark <= log end; under durability `always` it is
 *       never past the synced offset, under `interval` and `os` a log counts as synced
 *       as far as it was appended
 *   (2) last stable offset <= high watermark
 *   (3) an append's done() is called exactly once, in the order of appends with the same
 *       acks; one whose time is up may end before others
 *   (4) the high watermark never falls while the log is open
 */
struct partition;

/*
 * All partitions of one loop. Its turn hook syncs every dirty log once a turn
 * (inline when there is one, on the pool when there are several), moves the high
 * watermarks and completes the appends that waited.
 */
struct replica_shard;

/* What was done since start; written by the shard's thread, read by any. */
struct replica_stats {
    struct counter scrubbed_bytes;
    struct counter damaged_ranges;  /* found by the scrubber */
    struct counter repaired_ranges; /* from another replica */

    struct counter unclean_elections; /* of us, who may lack what was committed */
    struct counter lost_records;      /* that we cut because such a leader lacks them */

    struct hist sync_ns;           /* of one log */
    struct counter synced_appends; /* that they made durable: group commit */
    struct counter sync_failures;

    struct counter opened_clean; /* logs, by what opening them found */
    struct counter opened_scanned;
    struct counter opened_torn;
    struct counter opened_damaged;
    struct counter opened_failed;
    struct counter recovered_bytes; /* read by recovery */
    struct counter torn_bytes;
    struct counter rebuilt_indexes;

    struct counter retention_bytes; /* deleted by age or size */
    struct counter compactions;
    struct counter compaction_failures;
    struct counter compacted_bytes_before;
    struct counter compacted_bytes_after;
    struct counter compaction_ms;

    struct counter isr_shrinks; /* that leaders asked for, in partitions */
    struct counter isr_expands;
};

/*
 * For the time a sync takes, and what it brought. With the meter of broker/ the part of counting
 * that is on the way of a request; bench/unmetered.c has the same without effect.
 */
int64_t replica_stats_now_ns(struct os *os);
void replica_stats_synced(struct replica_stats *stats, int64_t ns, size_t appends);

/* Add all of `from`, which any thread may be writing, to `sum`, which is ours. */
void replica_stats_add(struct replica_stats *sum, const struct replica_stats *from);

struct replica_options {
    struct loop *loop;
    struct os_pool *pool;        /* NULL: always sync inline */
    struct trace *trace;         /* may be NULL */
    struct replica_stats *stats; /* NULL: counted for nobody; outlives the shard */
    int files_max;               /* that its logs keep open; 0: no limit */
};

NODISCARD enum err replica_shard_open(const struct replica_options *options,
                                      struct replica_shard **shard_out);

/*
 * Get ready to close: from now on nothing goes to the pool, and once nothing is
 * there any more `stopped` is called, by a task of the loop.
 */
void replica_shard_stop(struct replica_shard *shard, void (*stopped)(void *ctx), void *ctx);

/*
 * Sync everything, complete what waits, close all logs cleanly. With a pool:
 * from stopped() or later, or after the loop and the pool have stopped.
 * NULL is fine.
 */
void replica_shard_close(struct replica_shard *shard);

struct loop *replica_shard_loop(const struct replica_shard *shard);

/* Nothing waits for a sync and none is running. */
bool replica_shard_is_idle(const struct replica_shard *shard);

struct partition_id {
    struct uuid topic_id;
    int32_t index;
};

/*
 * Open (or create) the log "<topic>-<index>" and lead it at `leader_epoch`.
 *
 *   E_EXISTS  open already
 *   E_BUSY    its directory is being closed, or another process has it; try later
 *   errors of log_open
 */
struct partition_open {
    struct partition_id id;
    struct slice topic; /* copied */
    int32_t leader_epoch;
    bool is_replicated; /* partition_apply() says what we are in it; until then it follows nobody */
    struct log_root *root;
    struct log_options log;
};

NODISCARD enum err partition_open(struct replica_shard *shard, const struct partition_open *open,
                                  struct partition **partition_out, struct report *report);

/*
 * The same in three steps, of which the middle one takes the time and may run on
 * another thread. What `open` names stays valid until the end. After a begin
 * that was E_OK there is a finish, also when run failed; it tells the error.
 */
struct partition_opening {
    struct os_job job; /* for the owner's use with a pool */
    struct partition_open open;
    struct report report;
    struct partition *partition; /* from here on: private */
    struct log_recovery recovery;
    enum err err;
};

NODISCARD enum err partition_open_begin(struct replica_shard *shard,
                                        struct partition_opening *opening);
void partition_open_run(struct partition_opening *opening); /* any thread; blocks */
NODISCARD enum err partition_open_finish(struct partition_opening *opening,
                                         struct partition **partition_out);

/*
 * Waiting appends end with E_NOT_LEADER, watches fire (both in the next run of
 * the turn hook); then the log is closed, or deleted. When a sync of it is on
 * the pool that happens as soon as it ends; `p` is gone for the caller at once.
 * A crash may bring a deleted log back until that hook and the pool have run.
 */
void partition_close(struct partition *p);
NODISCARD enum err partition_delete(struct partition *p);

/* NULL when this shard does not have it. */
struct partition *partition_find(struct replica_shard *shard, struct partition_id id);

/* Every partition of the shard, in no order, until `each` returns false. */
void partition_each(struct replica_shard *shard, bool (*each)(void *ctx, struct partition *p),
                    void *ctx);

/*
 * Receipt: what unclean elections cost this partition, as far as this node knows, since it started.
 * -1: nothing.
 */
struct partition_receipt {
    int64_t unclean_offset; /* it leads, and may lack what was committed from here on */
    int64_t lost_offset;    /* it had these, and cut them because its leader has not */
    int64_t lost_end;       /* exclusive */
};

struct partition_receipt partition_receipt(const struct partition *p);

struct partition_id partition_id(const struct partition *p);
const char *partition_topic(const struct partition *p);
struct log *partition_log(struct partition *p);
struct log_root *partition_root(const struct partition *p); /* that its directory is in */
int32_t partition_leader_epoch(const struct partition *p);

/* How long a producer is to be made to wait because its disk gets full; 0: not at all. */
int32_t partition_pause_ms(const struct partition *p);

/* How long its last sync took. */
int64_t partition_sync_ns(const struct partition *p);

/*
 * What the metadata say of it: lead, or follow. Older metadata change nothing. Whoever waits for
 * a commit when we cease to lead is told E_NOT_LEADER. An error of the log or E_NOMEM: it takes no
 * appends until the next call.
 */
struct partition_state {
    int32_t self;   /* our own id */
    int32_t leader; /* META_NO_LEADER: none */
    int32_t leader_epoch;
    int32_t partition_epoch;
    struct meta_ids replicas;
    struct meta_ids isr;
    int32_t min_isr;
    int64_t lag_ms_max;     /* replica.lag.time.max.ms */
    int64_t silence_ms_max; /* replica/isr.h */
    bool is_unclean;        /* the leader may lack what was committed */
    bool is_jump;   /* so may leaders before it, of which the metadata say nothing any more */
    bool is_survey; /* `leader` does not lead: we are to, and copy what we lack from it, if anybody
                     */
};

NODISCARD enum err partition_apply(struct partition *p, const struct partition_state *state);

bool partition_is_leader(const struct partition *p);

/*
 * Is it certain, since the log was opened, that it has all that was committed? Because it was in
 * sync with a leader, or leads. Else the others have to be asked before it leads: replica/survey.h
 */
bool partition_is_proven(const struct partition *p);

/*
 * The end of what it has for certain and whole, and the epoch of the last batch below, -1 without
 * one: what other replicas are told that ask how complete its log is.
 */
int64_t partition_whole_end(const struct partition *p, int32_t *epoch_out);

/*
 * Is its leader cut off from the controller, and from somebody who is in sync? That one may lead by
 * now, and nothing is committed here without it: clients that are told so find the next leader.
 */
bool partition_is_deserted(const struct partition *p);

/*
 * The same with more patience, for those who change nothing and only wait for something new: while
 * a controller is elected they stay.
 */
bool partition_is_abandoned(const struct partition *p);

/*
 * Is an in-sync follower overdue, whatever the session says? A leader that comes back from behind a
 * cut has a session again before its metadata say that it was replaced.
 */
bool partition_is_unheard(const struct partition *p);

/*
 * Did we certainly still lead at that time (os_mono_ms)? True once everyone who may lead next has
 * followed us later than that. False: not known yet; the followers are made to show themselves, and
 * watches fire when one has.
 */
enum { PARTITION_DOUBT_MS = 1000 }; /* followers that are there show themselves sooner */

bool partition_led_at(struct partition *p, int64_t at_ms);

/* Is that follower's fetch to be answered at once, so that it shows itself by the next one? */
bool partition_wants_sign(const struct partition *p, int32_t id);

/* Is the high watermark what it was for the leader before us, or past that (KIP-207)? */
bool partition_is_settled(const struct partition *p);

/* New settings of its log; the next append and maintenance follow them. */
void partition_set_options(struct partition *p, const struct log_options *options);

int64_t partition_high_watermark(const struct partition *p);
int64_t partition_last_stable_offset(const struct partition *p);

enum { PARTITION_PATIENCE_MS = 10 };

/*
 * Append. The operation is owned by the caller and valid until done(op); the
 * bytes may be reused once partition_append has returned.
 *
 * done() comes later in this turn or in a later one, never from inside
 * partition_append; `err` and `appended` are set. Already on return an `err`
 * other than E_OK is final: nothing was appended. A duplicate that is
 * committed already, or will be with an earlier append, is E_OK with
 * is_duplicate and its first offset.
 *
 * With acks 0 and 1 "done" is the leader's own durability policy, with -1 it is
 * the commit; alone both are the same.
 *
 *   errors of log_append, E_BROKEN after a failed sync; E_OUT_OF_ORDER may become E_NOT_LEADER
 *   E_NOT_LEADER    it follows, or is closed; or ceased to lead before the commit, or is deserted
 *   E_FEW_REPLICAS  acks -1, and fewer than min.insync.replicas are in sync: nothing was
 *                   appended, or (appended.last_offset >= 0) they were too few until time was up
 *   E_TIMEOUT       appended, and not committed within timeout_ms
 */
struct partition_append {
    uint8_t *bytes; /* whole validated batches; offsets are written into them */
    size_t size;
    int16_t acks;
    bool may_use_reserve; /* as in log_append: goes on when the disk is full */
    bool may_wait;        /* for a sync that somebody else needs, up to PARTITION_PATIENCE_MS */
    int32_t timeout_ms;   /* acks -1: the longest wait for other replicas; 0: no limit */
    int64_t wall_ms;
    void (*done)(struct partition_append *op);
    void *ctx;

    struct log_appended appended; /* from here on: results */
    bool is_duplicate;
    enum err err;

    struct list_node node; /* from here on: private */
    int64_t done_offset;
    int64_t deadline_ms; /* 0: none */
};

void partition_append(struct partition *p, struct partition_append *op);

enum partition_isolation {
    PARTITION_READ_UNCOMMITTED, /* up to the high watermark */
    PARTITION_READ_COMMITTED,   /* up to the last stable offset */
    PARTITION_READ_REPLICA,     /* up to what we would still have after a power cut */
    PARTITION_READ_LOG_END      /* tools and coordinators: up to the log end */
};

/* The end of what `isolation` may see. */
int64_t partition_visible_end(const struct partition *p, enum partition_isolation isolation);

/*
 * log_read() below what `isolation` may see. Errors of log_read. Damage is E_AGAIN while other
 * replicas may have the records: they are copied from there, which takes a moment. After
 * PARTITION_MEND_MS it is E_CORRUPT.
 */
enum { PARTITION_MEND_MS = 30 * 1000 };

NODISCARD enum err partition_read(struct partition *p, int64_t offset,
                                  enum partition_isolation isolation, size_t size_max,
                                  struct log_range *range_out);

/* log_find_cold() below that. */
bool partition_find_cold(struct partition *p, int64_t offset, enum partition_isolation isolation,
                         size_t size_max, struct log_range *range_out);

/*
 * Watch: called once when the high watermark or the last stable offset of the
 * partition has moved, or it ceased to lead, or is closed. Embedded in its owner.
 */
struct partition_watch {
    struct list_node node;
    void (*moved)(struct partition_watch *watch);
    bool is_replica; /* instead: when there is more that a replica may read */
    bool wants_news; /* with is_replica: also when the high watermark has moved */
    bool is_set;
};

void partition_watch(struct partition *p, struct partition_watch *watch);
void partition_unwatch(struct partition_watch *watch);

/* ---- for its replicas ---- */

/*
 * A follower asks for what comes at `end`: it has synced all below. May move the high watermark,
 * and let it join the ISR. False: we do not lead, or it is no replica.
 */
struct isr_fetch;
bool partition_fetched(struct partition *p, const struct isr_fetch *fetch);

/* What that member of the ISR has synced, as of its last fetch; -1: it is none, or we do not lead.
 */
int64_t partition_follower_end(const struct partition *p, int32_t id);

/*
 * DeleteRecords: the log begins at `offset` from now on, durably, and followers are told at once.
 * Errors of log_delete_before.
 */
NODISCARD enum err partition_delete_before(struct partition *p, int64_t offset);

/* What nobody has any more who may lead after us; -1: not known. isr_log_start() */
int64_t partition_low_watermark(const struct partition *p);

/*
 * How many records follower number `index` lacked when it last asked; one that did not ask since we
 * lead lacks at least what came since. False: there is no such follower, or we do not lead.
 */
struct partition_lag {
    int32_t id; /* of the follower */
    int64_t records;
};

bool partition_lag(const struct partition *p, int32_t index, struct partition_lag *lag_out);
