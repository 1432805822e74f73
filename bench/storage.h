#pragma once

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { STORAGE_PATH_SIZE = 300 };

/*
 * A store of records that can be appended to and read in order, for comparison: libdlog, a bare
 * file, and what Debian has of others. A failure ends the program.
 */
struct storage_batch {
    const uint8_t *value; /* every record is this */
    size_t size;
    int count;    /* records that become durable together */
    int keys;     /* so many in turn are their keys; 0: they have none, or their number */
    int64_t time; /* of the first, ms; each later one a ms later; 0: now. Peers have their number */
};

/* What a reader saw: it looks at every byte of a value, whoever gives it. */
struct storage_seen {
    int64_t count;
    uint64_t sum;
};

void storage_see(struct storage_seen *seen, const void *value, size_t size);

/* A reader in another process than the one that has the store open. It ends with its process. */
struct storage_follower {
    void *(*open)(const char *dir, bool is_durable);
    void (*catch_up)(void *reader, struct storage_seen *seen); /* all from seen->count on */
    void (*wait)(void *reader, struct storage_seen *seen); /* asleep, for one; NULL: it cannot */
};

struct storage_peer {
    const char *name;

    /* A new store in the empty directory. Durable: append() returns when the records are synced. */
    void *(*open)(const char *dir, bool is_durable);
    void (*append)(void *store, const struct storage_batch *batch); /* from any thread */
    void (*close)(void *store);

    /* Every record once, in order; NULL: not compared. */
    void (*read_all)(void *store, struct storage_seen *seen);

    /* The record with that number, from 0. */
    void (*read_at)(void *store, int64_t number, struct storage_seen *seen);
    void (*find)(void *store, int64_t number); /* the first record of that number, or a later */
    void (*compact)(void *store);              /* leave the last record of each key */
    bool lasts; /* after close(), open() in the same directory finds all again */
    const struct storage_follower *follower; /* NULL: not compared */
};

extern const struct storage_peer storage_dlog;
extern const struct storage_peer storage_raw;
extern const struct storage_peer storage_rocksdb;
extern const struct storage_peer storage_lmdb;
extern const struct storage_peer storage_sqlite;
extern const struct storage_peer storage_redis;
extern const struct storage_peer *const storage_peers[]; /* but libdlog; ends with NULL */

/* The number of the next record, where a store does not count by itself. */
struct storage_counter {
    pthread_mutex_t lock;
    int64_t next;
};

int64_t storage_take(struct storage_counter *c, int count); /* the first of so many numbers */
void storage_key(int64_t number, char key[8]); /* big-endian: keys have the order of numbers */
void *storage_alloc(size_t size);              /* zeros */
double storage_now(void);                      /* seconds */
_Noreturn void storage_die(const char *what, const char *why);

/* storage_follow.c: rows of a reader in a second process. */
struct storage_bench {
    const char *dir;
    const char *only;
    const char *peer;
    int pairs;
    double seconds;
};

enum { STORAGE_PAIRS_MAX = 101 };

extern const struct storage_follower storage_dlog_follower;
void storage_measure_following(const struct storage_bench *b);

void storage_dlog_flush(void *store);
void storage_empty(const char *dir);
bool storage_is_wanted(const char *name, const char *text);
double storage_processor_time(void); /* of this thread, seconds */
void storage_sort(double *values, int count);

/* storage_logs.c: `count` logs in one environment in the empty directory. */
void storage_measure_logs(const char *dir, int count);
