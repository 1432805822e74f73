#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/list.h"
#include "base/vec.h"
#include "segment/segment.h"
#include "storage/epoch.h"
#include "storage/log.h"
#include "storage/log_snapshots_priv.h"
#include "storage/log_steps.h"
#include "storage/producer.h"
#include "storage/root_priv.h"

struct os_lock;

/* The inside of a log, for the files of this folder. docs/storage.md tells the whole. */

enum {
    LOG_SEGMENTS_MAX = 1 << 20,
    LOG_MEMO_COUNT = 8,
    LOG_CHECKPOINT_BYTES = 64 * 1024 * 1024, /* of log between two checkpoints */
    LOG_ZERO_FILL_BYTES = 4 * 1024 * 1024,
    LOG_SMALL_FILE_MAX = 64 * 1024 * 1024 /* checkpoint and epoch files */
};

/* The begin of a batch, or the end of the log. */
struct log_point {
    int64_t offset;
    int64_t segment; /* base offset */
    int64_t pos;
    int64_t max_timestamp; /* of the segment up to there */
    int64_t max_timestamp_offset;
};

/* Files of a segment renamed to .deleted, to be removed when due. */
struct log_deletion {
    int64_t base_offset;
    int64_t due_ms;
};

/* The parts of a log that one file looks after; others set them up, or reset them when files go. */

/* log_read.c: a batch that begins at `pos`, where the next fetch of a sequential reader begins. */
struct log_memo {
    int64_t offset;
    int64_t pos;
    int64_t segment; /* base offset; -1: empty */
};

struct log_memos {
    struct log_memo limit; /* the last limit of a read */
    struct log_memo begin[LOG_MEMO_COUNT];
    uint32_t next;
};

/* log_append.c: which bytes are taken to be in memory. */
struct log_warmth {
    int64_t offset;      /* what is behind it was appended lately */
    int64_t next_offset; /* it will be that when enough was appended */
    int64_t bytes;       /* since next_offset */
};

/* log_files.c: its place among the logs that have files open. */
struct log_filed {
    struct log_files *files; /* NULL: no limit */
    struct list_node node;
    int count; /* as counted there */
};

/* log_committed.c: what readers in other processes were told. */
struct log_committed {
    struct os_file *file; /* dlog.committed; NULL: closed */
    int64_t told;         /* -1: the file may say something else */
    int64_t highest;      /* that it may say */
    bool has_readers;
};

/* care/log_compact.c and log_swap.c */
struct log_compacting {
    int64_t bad_offset;  /* a segment from here on cannot be compacted; -1 */
    bool is_swap_unsure; /* the checkpoint may still speak of a swap */
    bool is_running;
};

/* care/log_scrub.c: how far a round is. */
struct log_scrub_state {
    int64_t round_ms; /* when the last round began */
    int64_t next;     /* the segment that comes next is the first from this offset on; -1: idle */
    int64_t segment;  /* base offset of the one at hand */
    int64_t pos;      /* in it; 0: not begun */
    int64_t offset;   /* that is to be there */
    int64_t end_pos;  /* where it ends: the active one grows meanwhile */
    int64_t end_offset;
    int64_t began_ms; /* with that segment */
    bool is_loaded;
};

struct log {
    struct log_root *root;
    char *name;
    struct os_lock *lock; /* NULL: the log never was a root by itself */
    enum log_format format;
    struct log_options options;
    struct uuid topic_id;
    struct vec segments; /* of struct segment *, owned, rising; the last is active */
    int64_t start_offset;
    int64_t synced_offset;
    int64_t end_offset;
    int64_t size_bytes;
    int64_t max_timestamp;
    int64_t max_timestamp_offset;
    struct epochs epochs;
    struct producers producers;
    struct vec snapshots; /* of int64_t: snapshot files there are, rising */
    int64_t wall_ms;      /* as we were told */
    int64_t told_mono_ms; /* when that was */
    uint32_t jitter;      /* how early the active segment rolls, from 0 to all that may be */
    bool is_broken;
    bool is_foreign;        /* while it is opened: there was no checkpoint */
    int32_t generation;     /* counts truncations: a sync begun before one is void */
    int32_t replaced_count; /* compactions that put other files in the place of old ones */

    struct log_memos memos;
    struct log_warmth warm;
    struct log_filed filed;
    struct log_committed committed;
    struct log_compacting compacting;
    struct log_scrub_state scrub;
    struct log_steps steps; /* log_time.c: of batches in which a time was looked for */

    /* Appends and syncs: what is not durable yet. */
    int64_t appended_bytes;          /* ever, in this process */
    int64_t synced_bytes;            /* of them */
    int64_t checkpointed_bytes;      /* of them, at the last checkpoint */
    int64_t unsynced_wall_ms;        /* when the oldest unsynced append came */
    uint64_t shared_before;          /* root->shared_begun after the latest write */
    struct segment *sealed_unsynced; /* sealed since the last sync; in segments */
    struct os_file *synced_file;     /* dlog.synced; NULL: closed */
    struct log_point synced;         /* up to there it was synced; timestamps do not count */
    struct log_point begun;          /* of a sync that will end in a checkpoint; offset -1: none */
    struct log_snapshot begun_snapshot; /* the producers then */
    bool is_closing;                    /* a checkpoint will say what was synced */
    atomic_bool has_lost_sync; /* one failed, on another thread: the system tells that once */

    /* What dlog.checkpoint says, besides the segments. */
    struct log_point recovery;  /* the recovery point */
    bool recovery_has_snapshot; /* there are producers at it */
    bool has_gaps;        /* offsets may jump: compacted once, or copied from a compacted log */
    int64_t clean_offset; /* below it all was compacted; the log may begin later, not end earlier */
    int64_t recoded_offset;  /* below it all is in recoded_codec */
    int recoded_codec;       /* -1: nothing is known */
    const struct vec *swaps; /* of int64_t: new segments, while their files have another name */

    /* Files and names that no sync has covered yet: log_create.c, log_checkpoint.c. */
    bool is_fresh;         /* never had a byte: nothing of it need be durable */
    uint64_t made_number;  /* while fresh: its place among those made, or changed, in its root */
    bool is_elsewhere;     /* a link led to another file system: no sync is shared */
    bool has_loose_names;  /* without a byte; who settled it may have died before that was done */
    bool has_loose_place;  /* its directory was renamed: the next sync has to cover that */
    bool has_loose_cut;    /* what was written ahead was cut, and the file not synced since */
    bool has_loose_epochs; /* leader-epoch-checkpoint was not synced */
    bool has_wrong_epochs; /* it is wrong: the disk was full. Written before the next append */
    bool has_asked_epochs; /* batches were asked whether its latest epoch is right */

    /* Files that are open, and those that are to go: log_use.c, retention.c. */
    int open_sealed_count;
    int64_t tick;            /* counts reads, for closing files */
    int64_t maintained_tick; /* at the last log_maintain */
    struct vec deletions;    /* of struct log_deletion */
};

/* Give back what it holds, and write nothing. */
void log_free(struct log *log);

/* The log's directory; close it after use: an idle log holds no descriptor. */
NODISCARD enum err log_dir_open(const struct log *log, struct os_dir **dir_out);

static inline size_t log_segment_count(const struct log *log)
{
    return log->segments.count;
}

static inline struct segment *log_segment_at(const struct log *log, size_t i)
{
    return *(struct segment **)vec_at(&log->segments, i);
}

static inline struct segment *log_active(const struct log *log)
{
    return log_segment_at(log, log->segments.count - 1);
}

/* One past the last offset that segment `i` may hold. */
int64_t log_segment_end(const struct log *log, size_t i);

/* The segment in which `offset` would be: the last that begins at or before it, else the first. */
size_t log_segment_index(const struct log *log, int64_t offset);

/* What time it is: for who is told, and for who reads a log that nobody has told since. */
void log_tell_time(struct log *log, int64_t wall_ms);
int64_t log_now_ms(const struct log *log);

/* Remember a failed write or sync; returns E_BROKEN's reason `e` unchanged. */
NODISCARD enum err log_break(struct log *log, enum err e);
bool log_refuses(const struct log *log);

/* Let the indexes of a sealed segment go that were written out. */
static inline void log_close_indexes(struct segment *s)
{
    segment_index_close(&s->offsets);
    segment_index_close(&s->times);
    txn_index_close(&s->aborted);
}

/* Bytes that were checked then are to be checked again; also when the clock was set back since. */
bool log_scrub_is_old(const struct log *log, int64_t checked_ms, int64_t wall_ms);

/* Largest timestamp over all segments, anew. */
void log_refresh_max_timestamp(struct log *log);

/* Replace a small file of the log; durably unless the log is fresh. */
NODISCARD enum err log_put_file(const struct log *log, struct os_dir *dir, const char *name,
                                struct slice bytes);

/* Make a small file, or write it again, and sync nothing. */
NODISCARD enum err log_write_file(struct os_dir *dir, const char *name, struct slice bytes);

/* The end of the log, for a checkpoint. */
struct log_point log_end_point(const struct log *log);

/* Everything in the log is synced. */
static inline void log_set_synced(struct log *log)
{
    log->synced_offset = log->end_offset;
    log->synced = log_end_point(log);
}

/* Is there nothing that a file might still fail to write? */
static inline bool log_is_synced(const struct log *log)
{
    return log->synced_offset == log->end_offset && log->sealed_unsynced == NULL;
}
