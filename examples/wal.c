/*
 * wal DIR: an account whose balance survives any crash, with a write-ahead log and snapshots.
 * It reads requests "ID AMOUNT" with rising ids, and answers "ID BALANCE" when one is durable.
 * A client that got no answer sends its request again, and it still counts once.
 *
 *     printf '1 50\n2 -20\n2 -20\n' | ./wal account
 *
 *     cc wal.c $(pkg-config --cflags --libs dlog) -o wal
 */
#include <dlog.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SNAPSHOT_EVERY = 100, LINE_SIZE = 100 };

struct request {
    int64_t id;
    int64_t amount;
};

/* All that a restart needs: with the last id in it, retries are known after a snapshot, too. */
struct state {
    int64_t offset; /* records below it are applied */
    int64_t last_id;
    int64_t balance;
};

static void apply(struct state *state, const struct request *request, int64_t offset)
{
    state->balance += request->amount;
    state->last_id = request->id;
    state->offset = offset + 1;
}

/* Write, sync, rename, sync: a crash leaves the old snapshot or the new one. */
static bool save(int dir, const struct state *state)
{
    int file = openat(dir, "snapshot.new", O_WRONLY | O_CREAT | O_TRUNC, 0644);
    bool is_written = file >= 0 && write(file, state, sizeof(*state)) == (ssize_t)sizeof(*state) &&
                      fsync(file) == 0;

    if (file >= 0)
        close(file);
    return is_written && renameat(dir, "snapshot.new", dir, "snapshot") == 0 && fsync(dir) == 0;
}

static bool load(int dir, struct state *state)
{
    int file = openat(dir, "snapshot", O_RDONLY);
    bool is_read;

    if (file < 0)
        return errno == ENOENT;
    is_read = read(file, state, sizeof(*state)) == (ssize_t)sizeof(*state);
    close(file);
    return is_read;
}

static int replay(struct dlog *log, struct state *state)
{
    struct dlog_reader *reader;
    struct dlog_record record;
    struct request request;
    int e = dlog_reader_open(log, state->offset, NULL, &reader);

    if (e != DLOG_OK)
        return e;
    while ((e = dlog_reader_next(reader, 0, &record)) == DLOG_OK &&
           record.value_size == sizeof(request)) {
        memcpy(&request, record.value, sizeof(request));
        apply(state, &request, record.offset);
    }
    dlog_reader_close(reader);
    return e == DLOG_E_END ? DLOG_OK : e == DLOG_OK ? DLOG_E_CORRUPT : e;
}

/* First the log, then the state. The log is trimmed only after the snapshot is durable. */
static int perform(struct dlog *log, int dir, struct state *state, const struct request *request)
{
    struct dlog_record record;
    int64_t offset;
    int e;

    memset(&record, 0, sizeof(record));
    record.value = request;
    record.value_size = sizeof(*request);
    e = dlog_append(log, &record, &offset);
    if (e != DLOG_OK)
        return e;
    apply(state, request, offset);
    if (state->offset % SNAPSHOT_EVERY != 0)
        return DLOG_OK;
    return save(dir, state) ? dlog_trim(log, state->offset) : DLOG_E_IO;
}

static int serve(struct dlog *log, int dir)
{
    struct state state = {0, 0, 0};
    char line[LINE_SIZE];
    int e = load(dir, &state) ? replay(log, &state) : DLOG_E_IO;

    while (e == DLOG_OK && fgets(line, sizeof(line), stdin) != NULL) {
        struct request request;
        char *rest;

        request.id = strtoll(line, &rest, 10);
        request.amount = strtoll(rest, NULL, 10);
        if (request.id > state.last_id) /* else it is a retry */
            e = perform(log, dir, &state, &request);
        if (e == DLOG_OK)
            printf("%lld %lld\n", (long long)request.id, (long long)state.balance);
        fflush(stdout);
    }
    return e;
}

int main(int argc, char **argv)
{
    struct dlog_options options;
    struct dlog *log;
    int e;

    if (argc != 2) {
        fprintf(stderr, "usage: wal DIR\n");
        return 2;
    }
    dlog_options_init(&options, sizeof(options));
    options.segment_bytes = 1 << 20; /* dlog_trim() frees whole segments */
    e = dlog_open_dir(argv[1], &options, &log);
    if (e == DLOG_OK) {
        int dir = open(argv[1], O_RDONLY);

        e = dir < 0 ? DLOG_E_IO : serve(log, dir);
        if (dir >= 0)
            close(dir);
        dlog_close(log); /* all was durable before */
    }
    if (e != DLOG_OK)
        fprintf(stderr, "wal: %s\n", dlog_strerror(e));
    return e == DLOG_OK ? 0 : 1;
}
