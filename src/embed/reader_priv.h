#pragma once

#include "base/arena.h"
#include "base/buf.h"
#include "base/vec.h"
#include "embed/cache_priv.h"
#include "embed/embed_priv.h"
#include "record/record.h"

struct log_position;
struct log_tail;
struct os_watch;

enum {
    READ_BYTES_MAX = INT32_MAX,
    SOUGHT_BYTES = 4096, /* to read after a seek; the batch there is whole, however large */
    READY_MAX = 32
};

/* follow.c: the source of a reader whose log another process has open. */
struct embed_follow {
    struct log_tail *tail;
    struct os_watch *watch;
    struct os_fork_mark *mark;
    atomic_bool is_closed; /* never: there is no log that could be */
    bool is_watching;
    int64_t watch_ms; /* when to try again to watch the directory */
    char path[];
};

/* back.c: copies of the records in [from, end), for dlog_reader_previous(). */
struct embed_back {
    struct vec records; /* of struct dlog_record */
    struct arena bytes;
    size_t size;
    size_t at; /* the record that was given last */
    int64_t from;
    int64_t end;
    int64_t span; /* offsets to read next time */
};

/*
 * A reader takes a range of a segment's file from the engine, with the log's lock, reads it into
 * its own buffer without, and walks the records there. Each batch is checked as it comes from the
 * file, by the reader only: the engine looks at it, too, when something is wrong there.
 *
 *   (fetch) -> bytes: batch batch batch -> (walk) -> ready: records -> dlog_reader_next
 *                                               \-> dlog_reader_next_batch
 *
 * After a seek it first reads little, because mostly one record is wanted, and what it read is
 * kept for the next seek: see cache_priv.h.
 *
 * A frame of the other format is a record; the range says the offset of the first:
 *
 *   (fetch) -> bytes: message message message -> (walk) -> ...
 *
 * A reader of a directory has no log: it fetches from a tail (storage/care/log_tail.h), which has
 * checked the frames already.
 */
struct dlog_reader {
    struct dlog *log; /* one of these two is NULL */
    struct embed_follow *follow;
    const atomic_bool *is_closed; /* of that one, as the next three */
    const struct os_fork_mark *mark;
    struct os *os;
    enum log_format format;

    /* A reader may outlive its environment, so files of its own need an os of its own. */
    struct os *own_os;
    struct os_dir *position_dir;
    struct log_position *position; /* NULL: it has no name */

    int64_t offset; /* the next one to give */
    bool durable_only;
    size_t buffer_bytes;
    struct buf bytes;      /* whole frames, perhaps part of another behind them */
    size_t pos;            /* in bytes: of the next frame */
    int64_t frame_offset;  /* of the message at `pos`; of the first batch */
    int64_t end_offset;    /* no batch of `bytes` passes it */
    bool has_gaps;         /* offsets may be missing between batches */
    struct buf unpack;     /* the records of a compressed batch, the value of such a message */
    struct record_iter it; /* of the batch; empty when it is in none */
    bool is_in_batch;
    bool is_sought;                 /* nothing was read since dlog_reader_seek */
    int64_t batch_end;              /* the offset after the batch */
    const struct dlog_record *next; /* of `ready`, up to `ready_end` */
    const struct dlog_record *ready_end;
    struct dlog_record ready[READY_MAX]; /* for dlog_reader_next */
    size_t ready_max;                    /* to make ready at once */
    struct embed_cache cache;
    struct embed_back back;
    struct vec headers;   /* of struct dlog_header, of the records that the last walk gave */
    atomic_bool is_woken; /* the next call, or the one that waits, says so */
};

/* Where a reader may go. */
struct embed_bounds {
    int64_t start_offset;
    int64_t end_offset; /* of what it may be given now */
};

/* ---- reader.c ---- */

/* E_CLOSED, and the errors of log_tail_bounds. */
NODISCARD enum err embed_reader_bounds(struct dlog_reader *r, struct embed_bounds *bounds_out);

/* dlog_reader_seek(), but what dlog_reader_previous() has read stays. */
NODISCARD enum err embed_reader_move(struct dlog_reader *r, int64_t to);

/* ---- follow.c ---- */

/* Make the log in `dir` the reader's source. r->own_os is open. Errors of dlog_reader_open_dir. */
NODISCARD enum err embed_follow_open(struct dlog_reader *r, const char *dir, bool sees_written,
                                     struct report *report);
void embed_follow_close(struct embed_follow *f); /* NULL is fine */

/* The offset that `from` of dlog_reader_open() means. E_OUT_OF_RANGE */
NODISCARD enum err embed_follow_resolve(struct embed_follow *f, int64_t from, int64_t *offset_out);

/* Fill the empty buffer; wait until `until_ms`, if that is not negative. E_TIMEOUT, E_CANCELLED */
NODISCARD enum err embed_follow_fetch(struct dlog_reader *r, int64_t until_ms);

/* ---- named.c ---- */

/* Take the position `name` of the log in `dir`. r->own_os is open. Errors of log_position_open. */
NODISCARD enum err embed_named_open(struct dlog_reader *r, const char *dir, const char *name,
                                    struct report *report);

/* ---- next.c ---- */

/* Whether a call on the reader may begin: DLOG_OK, DLOG_E_INVAL, DLOG_E_FORKED, DLOG_E_CLOSED. */
int embed_reader_check(const struct dlog_reader *r);

/* embed_walk(), but the buffer is filled as needed. E_TIMEOUT: nothing came in time. */
NODISCARD enum err embed_reader_walk(struct dlog_reader *r, int64_t timeout_ms,
                                     struct dlog_record *records_out, size_t max,
                                     size_t *count_out);

/* Are the bytes to blame for this error? */
static inline bool embed_is_wrong(enum err e)
{
    return e == E_CORRUPT || e == E_TRUNCATED || e == E_TOO_BIG || e == E_UNSUPPORTED;
}

/* Give up what was read ahead. */
void embed_reader_forget(struct dlog_reader *r);

/* ---- walk.c ---- */

/*
 * Up to `max` (at least 1) records from r->offset on, as many as the buffer has and as can be there
 * together. r->offset is the caller's: it stays before the first of them.
 *
 *   E_NOT_FOUND  the buffer has no more
 *   E_CORRUPT, E_TOO_BIG, E_NOMEM, E_UNSUPPORTED
 */
NODISCARD enum err embed_walk(struct dlog_reader *r, struct dlog_record *records_out, size_t max,
                              size_t *count_out);

/* After a seek: go to the record in a batch that is kept. False: there is none. */
bool embed_walk_cached(struct dlog_reader *r);
