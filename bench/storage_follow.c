#include "storage.h"

#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "dlog.h"

/*
 * A reader in a second process, while the first has the store open.
 *
 *   read all   processor time to open it and read all records
 *   latency    the median time from the begin of an append until the reader has the record. The
 *              others can only be asked in a loop; libdlog is measured both so and asleep.
 *
 * Ratios above 1 are in favour of libdlog.
 */
enum { RECORD_SIZE = 100, GROUP = 100, READ_COUNT = 300000, ROUNDS = 301, PAUSE_US = 200 };

static void must(int e, const char *what)
{
    if (e != DLOG_OK)
        storage_die(what, dlog_strerror(e));
}

static void *dlog_follow(const char *dir, bool is_durable)
{
    struct dlog_reader_options options;
    char path[STORAGE_PATH_SIZE];
    struct dlog_reader *reader;

    snprintf(path, sizeof(path), "%s/dlog", dir);
    dlog_reader_options_init(&options, sizeof(options));
    options.sees_written = !is_durable;
    must(dlog_reader_open_dir(path, DLOG_FROM_START, &options, &reader), "follow");
    return reader;
}

/* How many came. */
static size_t take(struct dlog_reader *reader, int64_t timeout_ms, struct storage_seen *seen)
{
    struct dlog_record records[GROUP];
    size_t count = 0;
    int e = dlog_reader_next_batch(reader, timeout_ms, records, GROUP, &count);

    must(e == DLOG_E_END ? DLOG_OK : e, "next");
    for (size_t i = 0; i < count; i++)
        storage_see(seen, records[i].value, records[i].value_size);
    return count;
}

static void dlog_catch_up(void *reader, struct storage_seen *seen)
{
    while (take(reader, 0, seen) == GROUP)
        continue;
}

static void dlog_wait(void *reader, struct storage_seen *seen)
{
    take(reader, -1, seen);
}

const struct storage_follower storage_dlog_follower = {dlog_follow, dlog_catch_up, dlog_wait};

struct row {
    const char *name;
    bool is_latency;
    bool is_durable;
    bool sleeps;
};

/* What the two processes share. */
struct board {
    atomic_bool is_filled;
    atomic_int_least64_t seen_count; /* -1: the reader is not open yet */
    _Atomic double seconds;          /* when it saw the last record; or what all took */
};

static void follow(const struct storage_follower *f, const struct row *row, const char *dir,
                   struct board *board)
{
    const int64_t count = row->is_latency ? ROUNDS : READ_COUNT;
    const pid_t writer = getppid();
    struct storage_seen seen = {0};
    double begin;
    void *reader;

    while (!board->is_filled && getppid() == writer)
        usleep(PAUSE_US);
    alarm(60); /* should the writer die */
    begin = storage_processor_time();
    reader = f->open(dir, row->is_durable);
    board->seen_count = 0;
    while (seen.count < count) {
        (row->sleeps && f->wait != NULL ? f->wait : f->catch_up)(reader, &seen);
        if (seen.count == board->seen_count)
            continue;
        board->seconds = row->is_latency ? storage_now() : storage_processor_time() - begin;
        board->seen_count = seen.count;
    }
}

static void append(const struct storage_peer *peer, void *store, int count)
{
    static const uint8_t value[RECORD_SIZE] = {1};

    peer->append(store, &(struct storage_batch){value, sizeof(value), count, 0, 0});
    if (peer == &storage_dlog && count == 1)
        storage_dlog_flush(store);
}

static void await(const struct board *board, int64_t count, pid_t reader)
{
    do {
        usleep(PAUSE_US); /* also so that a reader that sleeps is asleep */
        if (board->seen_count < count &&
            waitid(P_PID, (id_t)reader, &(siginfo_t){0}, WEXITED | WNOHANG) != 0)
            storage_die("the reader", "has ended early");
    } while (board->seen_count < count);
}

/* Seconds. */
static double lead(const struct storage_peer *peer, void *store, const struct row *row,
                   struct board *board, pid_t reader)
{
    double latencies[ROUNDS];

    if (!row->is_latency) {
        for (int i = 0; i < READ_COUNT; i += GROUP)
            append(peer, store, GROUP);
        if (peer == &storage_dlog)
            storage_dlog_flush(store);
    }
    board->is_filled = true;
    await(board, row->is_latency ? 0 : READ_COUNT, reader);
    if (!row->is_latency)
        return board->seconds;
    for (int i = 0; i < ROUNDS; i++) {
        double begin = storage_now();

        append(peer, store, 1);
        await(board, i + 1, reader);
        latencies[i] = board->seconds - begin;
    }
    storage_sort(latencies, ROUNDS);
    return latencies[ROUNDS / 2];
}

/* Both are new processes, so that no store is open across a fork. */
static double run(const char *dir, const struct storage_peer *peer, const struct row *row)
{
    struct board *board =
        mmap(NULL, sizeof(*board), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    double seconds;
    int status = 1;
    pid_t writer;

    if (board == MAP_FAILED)
        storage_die("memory", "cannot be shared");
    board->seen_count = -1;
    storage_empty(dir);
    writer = fork();
    if (writer == 0) {
        pid_t reader = fork();

        if (reader == 0)
            follow(peer->follower, row, dir, board);
        else
            board->seconds = lead(peer, peer->open(dir, row->is_durable), row, board, reader);
        _exit(0);
    }
    if (writer < 0 || waitpid(writer, &status, 0) != writer || status != 0)
        storage_die(peer->name, "its writer failed");
    seconds = board->seconds;
    munmap(board, sizeof(*board));
    return seconds;
}

static void measure(const struct storage_bench *b, const struct storage_peer *peer,
                    const struct row *row)
{
    double ratios[STORAGE_PAIRS_MAX], ours = 0, theirs = 0;

    for (int i = -1; i < b->pairs; i++) {
        ours = run(b->dir, &storage_dlog, row);
        theirs = run(b->dir, peer, row);
        if (i >= 0)
            ratios[i] = theirs / ours;
    }
    storage_sort(ratios, b->pairs);
    printf("%-42s %-8s %7.2f (%.2f to %.2f)   last: %.1f against %.1f us\n", row->name, peer->name,
           ratios[b->pairs / 2], ratios[0], ratios[b->pairs - 1], ours * 1e6, theirs * 1e6);
    fflush(stdout);
}

void storage_measure_following(const struct storage_bench *b)
{
    static const struct row rows[] = {
        {"second process: open and read all, 100B", false, false, false},
        {"second process: latency, written, polling", true, false, false},
        {"second process: latency, written, asleep", true, false, true},
        {"second process: latency, durable, polling", true, true, false},
        {"second process: latency, durable, asleep", true, true, true},
    };

    for (size_t r = 0; r < sizeof(rows) / sizeof(rows[0]); r++) {
        for (size_t p = 0; storage_peers[p] != NULL; p++) {
            const struct storage_peer *peer = storage_peers[p];

            if (peer->follower != NULL && storage_is_wanted(rows[r].name, b->only) &&
                storage_is_wanted(peer->name, b->peer))
                measure(b, peer, &rows[r]);
        }
    }
}
