#pragma once

#include "storage/log_guard_priv.h"
#include "storage/log_pulse_priv.h"

struct os_lock;

#define LOG_LOCK_NAME ".lock" /* of a root, and of a log that was one by itself */

/* For log_aside_name(). */
#define LOG_DELETED_SUFFIX  "-delete"
#define LOG_REPLACED_SUFFIX "-moved"
#define LOG_STRAY_SUFFIX    "-stray"

/*
 * A name aside from which log_is_replaced() tells the log's own, whole: with LOG_REPLACED_SUFFIX,
 * or "orders+0" for a topic that is too long for that. No log has a plus in its name.
 */
void log_replaced_name(struct log_root *root, const char *name, char name_out[LOG_ASIDE_SIZE]);

struct log_root {
    struct os *os;
    struct os_dir *dir;
    struct os_lock *lock;
    char *path;
    struct log_guard guard;
    struct log_pulse pulse;
    _Atomic(struct os_file *) readers; /* log_committed.c, as the next three; NULL: not open */
    atomic_bool is_replicating;        /* dlog.readers is needed */
    atomic_bool is_marked;             /* and durable */
    atomic_bool is_searched;           /* for one that was there already */
    atomic_bool is_broken;
    atomic_uint_fast64_t made_count;    /* logs made here by this process */
    atomic_uint_fast64_t durable_count; /* of them, the first so many have durable names */
    atomic_uint_fast64_t settled_count; /* of them, all files of the first so many are durable */
    atomic_int_fast64_t loose_count;    /* fresh logs that none of these counts covers */
    atomic_uint_fast64_t shared_begun;  /* syncs of the whole file system */
    atomic_uint_fast64_t shared_done;   /* the number of the latest that succeeded, from 1 */
    atomic_int_fast64_t closed_alone;   /* logs since then that had a sync of their own to close */
};
