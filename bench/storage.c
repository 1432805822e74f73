/*
 * storage DIR [--pairs N] [--seconds S] [--only TEXT] [--peer TEXT] [--open GIB] [--logs N]:
 * what libdlog does in a second, as a ratio to a bare file and to the stores that were installed
 * when this was built (RocksDB, LMDB, SQLite, Redis Streams), on the same records. Only rows and
 * peers with these texts in their names.
 *
 * A row runs libdlog and the other in turn, each for S seconds (0.3), who is first changing with
 * each of N pairs (3); the first pair is thrown away and the median of the ratios printed. Reads
 * are measured in processor time, because all of them find what they want in memory. --open fills
 * a log with so many GiB instead, kills the writer, and opens the log again. --logs makes so many
 * logs in one environment, writes to them, closes, opens and deletes them.
 */
#include "storage.h"

#include <ftw.h>
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "dlog.h"

enum { GROUP_MAX = 100, THREADS_MAX = 256, READ_COUNT = 300000, RECORD_SIZE = 100 };

static uint8_t value[1024];

double storage_now(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

void storage_die(const char *what, const char *why)
{
    fprintf(stderr, "%s: %s\n", what, why);
    exit(1); /* NOLINT(concurrency-mt-unsafe): nothing to clean up */
}

static void must(int e, const char *what)
{
    if (e != DLOG_OK)
        storage_die(what, dlog_strerror(e));
}

/* ---- libdlog ---- */

enum { SEGMENT_BYTES = 4 << 20 }; /* of a log to be compacted, which its last segment never is */

static struct dlog *open_log(const char *dir, enum dlog_durability durability,
                             int64_t segment_bytes)
{
    struct dlog_options options;
    char path[STORAGE_PATH_SIZE];
    struct dlog *log;

    snprintf(path, sizeof(path), "%s/dlog", dir);
    dlog_options_init(&options, sizeof(options));
    options.durability = durability;
    if (segment_bytes > 0)
        options.segment_bytes = segment_bytes;
    must(dlog_open_dir(path, &options, &log), "open");
    return log;
}

struct ours {
    struct dlog *log;
    struct dlog_reader *reader; /* for single records */
};

static void *open_ours(const char *dir, enum dlog_durability durability, int64_t segment_bytes)
{
    struct ours *ours = storage_alloc(sizeof(*ours));

    ours->log = open_log(dir, durability, segment_bytes);
    must(dlog_reader_open(ours->log, DLOG_FROM_START, NULL, &ours->reader), "reader");
    return ours;
}

static void *dlog_peer_open(const char *dir, bool is_durable)
{
    return open_ours(dir, is_durable ? DLOG_DURABILITY_ALWAYS : DLOG_DURABILITY_OS, 0);
}

static void append(struct dlog *log, const struct storage_batch *batch)
{
    struct dlog_record records[GROUP_MAX];
    char keys[GROUP_MAX][8];

    memset(records, 0, sizeof(records[0]) * (size_t)batch->count);
    for (int i = 0; i < batch->count; i++) {
        records[i].value = batch->value;
        records[i].value_size = batch->size;
        if (batch->keys > 0) {
            storage_key((batch->time + i) % batch->keys, keys[i]);
            records[i].key = keys[i];
            records[i].key_size = sizeof(keys[i]);
        }
        records[i].timestamp_ms = batch->time == 0 ? DLOG_NOW : batch->time + i;
    }
    if (batch->count == 1)
        must(dlog_append(log, records, NULL), "append");
    else
        must(dlog_append_batch(log, records, (size_t)batch->count, NULL), "append");
}

static void dlog_peer_append(void *store, const struct storage_batch *batch)
{
    append(((struct ours *)store)->log, batch);
}

void storage_dlog_flush(void *store)
{
    must(dlog_flush(((struct ours *)store)->log), "flush");
}

static void dlog_peer_close(void *store)
{
    struct ours *ours = store;

    dlog_reader_close(ours->reader);
    must(dlog_close(ours->log), "close");
    free(ours);
}

static void dlog_peer_read_all(void *store, struct storage_seen *seen)
{
    enum { TOGETHER = 100 };
    struct dlog_record records[TOGETHER];
    struct ours *ours = store;
    struct dlog_reader *reader;
    size_t count;

    must(dlog_reader_open(ours->log, DLOG_FROM_START, NULL, &reader), "reader");
    while (dlog_reader_next_batch(reader, 0, records, TOGETHER, &count) == DLOG_OK) {
        for (size_t i = 0; i < count; i++)
            storage_see(seen, records[i].value, records[i].value_size);
    }
    dlog_reader_close(reader);
}

static void dlog_peer_read_at(void *store, int64_t number, struct storage_seen *seen)
{
    struct ours *ours = store;
    struct dlog_record record;

    must(dlog_reader_seek(ours->reader, number), "seek");
    must(dlog_reader_next(ours->reader, 0, &record), "next");
    if (record.offset != number)
        storage_die("libdlog", "another record");
    storage_see(seen, record.value, record.value_size);
}

/* The times are the numbers; see fill(). */
static void dlog_peer_find(void *store, int64_t number)
{
    int64_t offset;

    must(dlog_offset_for_time(((struct ours *)store)->log, number + 1, &offset), "time");
    if (offset != number)
        storage_die("libdlog", "another time");
}

static void dlog_peer_compact(void *store)
{
    must(dlog_compact(((struct ours *)store)->log, NULL, NULL), "compact");
}

const struct storage_peer storage_dlog = {
    "libdlog",
    dlog_peer_open,
    dlog_peer_append,
    dlog_peer_close,
    dlog_peer_read_all,
    dlog_peer_read_at,
    dlog_peer_find,
    dlog_peer_compact,
    true,
    &storage_dlog_follower,
};

/* ---- rows ---- */

struct row {
    enum dlog_durability durability; /* the others know `always` and nothing */
    int size;
    int group;
    int threads;
};

static const char *const DURABILITIES[] = {"durable", "interval", "os"};
static const int SIZES[] = {100, 1024}, GROUPS[] = {1, GROUP_MAX}, THREADS[] = {1, 16, THREADS_MAX};

struct work {
    const struct storage_peer *peer;
    void *store;
    struct storage_batch batch;
    atomic_bool is_over;
    atomic_int_least64_t done;
};

static void *append_until_over(void *argument)
{
    struct work *work = argument;
    int64_t done = 0;

    while (!atomic_load_explicit(&work->is_over, memory_order_relaxed)) {
        work->peer->append(work->store, &work->batch);
        done += work->batch.count;
    }
    atomic_fetch_add(&work->done, done);
    return NULL;
}

static int remove_one(const char *path, const struct stat *stat, int type, struct FTW *at)
{
    (void)stat, (void)type;
    return at->level == 0 ? 0 : remove(path);
}

void storage_empty(const char *dir)
{
    nftw(dir, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

/*
 * Records a second, until the system has all of them. Closing does not count: libdlog syncs what it
 * has not yet, the others do not.
 */
static double run_append(const char *dir, const struct storage_peer *peer, const struct row *row,
                         double seconds)
{
    struct work work = {.peer = peer, .batch = {value, (size_t)row->size, row->group, 0, 0}};
    pthread_t threads[THREADS_MAX];
    double begin, end;

    storage_empty(dir);
    work.store = peer == &storage_dlog ? open_ours(dir, row->durability, 0)
                                       : peer->open(dir, row->durability == DLOG_DURABILITY_ALWAYS);
    begin = storage_now();
    for (int i = 0; i < row->threads; i++) {
        if (pthread_create(&threads[i], NULL, append_until_over, &work) != 0)
            storage_die("thread", "cannot be started");
    }
    usleep((useconds_t)(seconds * 1e6));
    atomic_store(&work.is_over, true);
    for (int i = 0; i < row->threads; i++)
        pthread_join(threads[i], NULL);
    if (peer == &storage_dlog) /* the only one that collects records in memory */
        storage_dlog_flush(work.store);
    end = storage_now();
    peer->close(work.store);
    return (double)work.done / (end - begin);
}

static void fill(const struct storage_peer *peer, void *store, int keys)
{
    struct storage_batch batch = {value, RECORD_SIZE, GROUP_MAX, keys, 1};

    for (; batch.time <= READ_COUNT; batch.time += GROUP_MAX)
        peer->append(store, &batch);
}

/* Of this thread: reads wait for nobody, so what else the machine does need not be counted. */
double storage_processor_time(void)
{
    struct timespec t;

    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static void check_seen(const struct storage_peer *peer, const struct storage_seen *seen,
                       int64_t count)
{
    struct storage_seen one = {0};

    storage_see(&one, value, RECORD_SIZE);
    if (seen->count != count || seen->sum != one.sum * (uint64_t)count)
        storage_die(peer->name, "records are missing, or others");
}

static double run_read_all(const struct storage_peer *peer, void *store)
{
    struct storage_seen seen = {0};
    double begin = storage_processor_time();

    peer->read_all(store, &seen);
    check_seen(peer, &seen, READ_COUNT);
    return READ_COUNT / (storage_processor_time() - begin);
}

/* Numbers of records that jump about. */
static int64_t jump(uint64_t *seed)
{
    *seed = *seed * 6364136223846793005 + 1442695040888963407;
    return (int64_t)((*seed >> 33) % READ_COUNT);
}

static double run_read_at(const struct storage_peer *peer, void *store)
{
    enum { READS = 100000 };
    struct storage_seen seen = {0};
    double begin = storage_processor_time();
    uint64_t seed = 1;

    for (int i = 0; i < READS; i++)
        peer->read_at(store, jump(&seed), &seen);
    check_seen(peer, &seen, READS);
    return READS / (storage_processor_time() - begin);
}

static double run_find(const struct storage_peer *peer, void *store)
{
    enum { FINDS = 10000 };
    double begin = storage_processor_time();
    uint64_t seed = 1;

    for (int i = 0; i < FINDS; i++)
        peer->find(store, jump(&seed));
    return FINDS / (storage_processor_time() - begin);
}

/* ---- ratios ---- */

static int compare(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;

    return x < y ? -1 : x > y;
}

void storage_sort(double *values, int count)
{
    qsort(values, (size_t)count, sizeof(values[0]), compare);
}

struct result {
    double ratios[STORAGE_PAIRS_MAX];
    double ours;
    double theirs;
};

static void print(const char *name, const struct storage_peer *peer, struct result *r, int pairs)
{
    storage_sort(r->ratios, pairs);
    printf("%-34s %-14s %7.2f (%.2f to %.2f)   last: %.0f against %.0f a second\n", name,
           peer->name, r->ratios[pairs / 2], r->ratios[0], r->ratios[pairs - 1], r->ours,
           r->theirs);
    fflush(stdout);
}

bool storage_is_wanted(const char *name, const char *text)
{
    return text == NULL || strstr(name, text) != NULL;
}

static void measure_append(const struct storage_bench *b, const struct row *row)
{
    char name[100];

    snprintf(name, sizeof(name), "append %s %dB x%d, %d thread%s", DURABILITIES[row->durability],
             row->size, row->group, row->threads, row->threads > 1 ? "s" : "");
    if (!storage_is_wanted(name, b->only))
        return;
    for (size_t p = 0; storage_peers[p] != NULL; p++) {
        const struct storage_peer *peer = storage_peers[p];
        struct result r = {0};

        if (!storage_is_wanted(peer->name, b->peer))
            continue;
        for (int i = -1; i < b->pairs; i++) {
            bool is_first = i % 2 == 0;

            if (is_first)
                r.ours = run_append(b->dir, &storage_dlog, row, b->seconds);
            r.theirs = run_append(b->dir, peer, row, b->seconds);
            if (!is_first)
                r.ours = run_append(b->dir, &storage_dlog, row, b->seconds);
            if (i >= 0)
                r.ratios[i] = r.ours / r.theirs;
        }
        print(name, peer, &r, b->pairs);
    }
}

static void measure_appends(const struct storage_bench *b)
{
    enum { DURABILITY_COUNT = 3, SIZE_COUNT = 2, GROUP_COUNT = 2, THREAD_COUNT = 3 };
    enum { COUNT = DURABILITY_COUNT * SIZE_COUNT * GROUP_COUNT * THREAD_COUNT };

    for (int i = 0; i < COUNT; i++) {
        int d = i / (COUNT / DURABILITY_COUNT);

        measure_append(b,
                       &(struct row){.durability = (enum dlog_durability)d,
                                     .size = SIZES[i / (GROUP_COUNT * THREAD_COUNT) % SIZE_COUNT],
                                     .group = GROUPS[i / THREAD_COUNT % GROUP_COUNT],
                                     .threads = THREADS[i % THREAD_COUNT]});
    }
}

typedef double read_fn(const struct storage_peer *peer, void *store);

static bool can(const struct storage_peer *peer, read_fn *run)
{
    return run == run_read_all  ? peer->read_all != NULL
           : run == run_read_at ? peer->read_at != NULL
                                : peer->find != NULL;
}

static void measure_read(const struct storage_bench *b, const char *name, read_fn *run)
{
    if (!storage_is_wanted(name, b->only))
        return;
    for (size_t p = 0; storage_peers[p] != NULL; p++) {
        const struct storage_peer *peer = storage_peers[p];
        struct result r = {0};
        void *ours, *theirs;

        if (!can(peer, run) || !storage_is_wanted(peer->name, b->peer))
            continue;
        storage_empty(b->dir);
        ours = storage_dlog.open(b->dir, false);
        theirs = peer->open(b->dir, false);
        fill(&storage_dlog, ours, 0);
        fill(peer, theirs, 0);
        for (int i = -1; i < b->pairs; i++) {
            r.ours = run(&storage_dlog, ours);
            r.theirs = run(peer, theirs);
            if (i >= 0)
                r.ratios[i] = r.ours / r.theirs;
        }
        print(name, peer, &r, b->pairs);
        peer->close(theirs);
        storage_dlog.close(ours);
    }
}

/* As a program does that comes for the records, and goes. */
static double run_open_read_all(const struct storage_peer *peer, const char *dir)
{
    struct storage_seen seen = {0};
    double begin = storage_processor_time();
    void *store = peer->open(dir, false);
    double rate;

    peer->read_all(store, &seen);
    rate = READ_COUNT / (storage_processor_time() - begin);
    check_seen(peer, &seen, READ_COUNT);
    peer->close(store);
    return rate;
}

static void measure_open_read(const struct storage_bench *b)
{
    const char *name = "open and read all, 100B";

    if (!storage_is_wanted(name, b->only))
        return;
    for (size_t p = 0; storage_peers[p] != NULL; p++) {
        const struct storage_peer *both[] = {&storage_dlog, storage_peers[p]};
        struct result r = {0};

        if (!both[1]->lasts || !storage_is_wanted(both[1]->name, b->peer))
            continue;
        storage_empty(b->dir);
        for (int i = 0; i < 2; i++) {
            void *store = both[i]->open(b->dir, false);

            fill(both[i], store, 0);
            both[i]->close(store);
        }
        for (int i = -1; i < b->pairs; i++) {
            r.ours = run_open_read_all(both[0], b->dir);
            r.theirs = run_open_read_all(both[1], b->dir);
            if (i >= 0)
                r.ratios[i] = r.ours / r.theirs;
        }
        print(name, both[1], &r, b->pairs);
    }
}

/* Records a second that are looked at, until what is left is on the disk. */
static double run_compact(const char *dir, const struct storage_peer *peer)
{
    enum { KEYS = 3000 };
    double begin;
    void *store;

    storage_empty(dir);
    store = peer == &storage_dlog ? open_ours(dir, DLOG_DURABILITY_OS, SEGMENT_BYTES)
                                  : peer->open(dir, false);
    fill(peer, store, KEYS);
    begin = storage_now();
    peer->compact(store);
    begin = storage_now() - begin;
    peer->close(store);
    return READ_COUNT / begin;
}

static void measure_compact(const struct storage_bench *b)
{
    const char name[] = "compact, 100B, 3,000 keys";

    if (!storage_is_wanted(name, b->only))
        return;
    for (size_t p = 0; storage_peers[p] != NULL; p++) {
        const struct storage_peer *peer = storage_peers[p];
        struct result r = {0};

        if (peer->compact == NULL || !storage_is_wanted(peer->name, b->peer))
            continue;
        for (int i = -1; i < b->pairs; i++) {
            r.ours = run_compact(b->dir, &storage_dlog);
            r.theirs = run_compact(b->dir, peer);
            if (i >= 0)
                r.ratios[i] = r.ours / r.theirs;
        }
        print(name, peer, &r, b->pairs);
    }
}

/* ---- opening after a crash ---- */

static void write_and_die(const char *dir, int64_t gib)
{
    const struct storage_batch batch = {value, sizeof(value), 64, 0, 0};
    int64_t left = (gib << 30) / (int64_t)(sizeof(value) * 64);
    struct dlog *log = open_log(dir, DLOG_DURABILITY_OS, 0);

    while (left-- > 0)
        append(log, &batch);
    must(dlog_flush(log), "flush");
    raise(SIGKILL);
}

static void measure_open(const struct storage_bench *b, int64_t gib)
{
    struct dlog_stats stats = {.size = sizeof(stats)};
    struct dlog *log;
    double begin;
    pid_t child;

    child = fork();
    if (child == 0)
        write_and_die(b->dir, gib);
    waitpid(child, NULL, 0);
    begin = storage_now();
    log = open_log(b->dir, DLOG_DURABILITY_ALWAYS, 0);
    begin = storage_now() - begin;
    must(dlog_stats(log, &stats), "stats");
    printf("open %" PRId64 " GiB after kill -9: %.1f ms, %.0f MiB scanned, %" PRId64 " records\n",
           gib, begin * 1e3, (double)stats.recovered_bytes / (1 << 20), stats.end_offset);
    begin = storage_now();
    must(dlog_close(log), "close");
    log = open_log(b->dir, DLOG_DURABILITY_ALWAYS, 0);
    printf("close and open again: %.1f ms\n", (storage_now() - begin) * 1e3);
    must(dlog_close(log), "close");
}

int main(int argc, char **argv)
{
    struct storage_bench b = {.pairs = 3, .seconds = 0.3};
    int64_t open_gib = 0;
    int logs = 0;

    for (int i = 2; i + 1 < argc; i += 2) {
        if (strcmp(argv[i], "--pairs") == 0)
            b.pairs = (int)strtol(argv[i + 1], NULL, 10);
        else if (strcmp(argv[i], "--seconds") == 0)
            b.seconds = strtod(argv[i + 1], NULL);
        else if (strcmp(argv[i], "--only") == 0)
            b.only = argv[i + 1];
        else if (strcmp(argv[i], "--peer") == 0)
            b.peer = argv[i + 1];
        else if (strcmp(argv[i], "--open") == 0)
            open_gib = strtoll(argv[i + 1], NULL, 10);
        else if (strcmp(argv[i], "--logs") == 0)
            logs = (int)strtol(argv[i + 1], NULL, 10);
        else
            argc = 0;
    }
    if (argc < 2 || argc % 2 != 0 || argv[1][0] == '-' || b.pairs < 1 ||
        b.pairs > STORAGE_PAIRS_MAX) {
        fprintf(stderr, "usage: storage DIR [--pairs N] [--seconds S] [--only TEXT] [--peer TEXT] "
                        "[--open GIB] [--logs N]\n");
        return 2;
    }
    b.dir = argv[1];
    mkdir(b.dir, 0755); /* it may be there */
    memset(value, 'x', sizeof(value));
    if (open_gib > 0 || logs > 0) {
        storage_empty(b.dir);
        if (open_gib > 0)
            measure_open(&b, open_gib);
        else
            storage_measure_logs(b.dir, logs);
        storage_empty(b.dir);
        return 0;
    }
    storage_measure_following(&b); /* it forks, so before any store has started threads */
    measure_appends(&b);
    measure_open_read(&b);
    measure_read(&b, "read all again, 100B", run_read_all);
    measure_read(&b, "read one at random, 100B", run_read_at);
    measure_read(&b, "find a time, 100B", run_find);
    measure_compact(&b);
    storage_empty(b.dir);
    return 0;
}
