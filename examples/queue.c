/*
 * queue: jobs from one process to another. Either may be killed at any time: a job that was
 * accepted is done at least once, in order, and takes no room for long after that.
 *
 *     queue put DIR     accept each line of standard input, and print its offset
 *     queue take DIR    do each job, which here means to print it, and wait for more
 *
 *     cc queue.c $(pkg-config --cflags --libs dlog) -o queue
 */
#include <dlog.h>
#include <stdio.h>
#include <string.h>

enum { LINE_SIZE = 1000, REPORT_SIZE = 500 };

static int open_worker(const char *dir, char *report, struct dlog_reader **reader_out)
{
    struct dlog_reader_options options;

    dlog_reader_options_init(&options, sizeof(options));
    options.name = "worker";
    options.report = report;
    options.report_size = REPORT_SIZE;
    return dlog_reader_open_dir(dir, DLOG_FROM_START, &options, reader_out);
}

/* Retention waits only for names that it knows, so make ours known before the first job. */
static int announce_worker(struct dlog *log, const char *dir)
{
    struct dlog_reader *reader = NULL;
    int e = dlog_end_offset(log) == 0 ? open_worker(dir, NULL, &reader) : DLOG_OK;

    dlog_reader_close(reader);
    return e == DLOG_E_BUSY ? DLOG_OK : e; /* the worker was faster */
}

static int put(const char *dir, char *report)
{
    struct dlog_options options;
    char line[LINE_SIZE];
    struct dlog *log;
    int e;

    dlog_options_init(&options, sizeof(options));
    options.retention_bytes = 0;         /* drop everything, */
    options.keep_unread_bytes = 1 << 30; /* but not what the worker has yet to do */
    options.report = report;
    options.report_size = REPORT_SIZE;
    e = dlog_open_dir(dir, &options, &log);
    if (e != DLOG_OK)
        return e;
    e = announce_worker(log, dir);
    while (e == DLOG_OK && fgets(line, sizeof(line), stdin) != NULL) {
        struct dlog_record record;
        int64_t offset;

        memset(&record, 0, sizeof(record));
        record.value = line;
        record.value_size = strcspn(line, "\n");
        e = dlog_append(log, &record, &offset);
        if (e == DLOG_OK)
            printf("%lld\n", (long long)offset);
        fflush(stdout);
    }
    dlog_close(log); /* all was durable before */
    return e;
}

static int take(const char *dir, char *report)
{
    struct dlog_reader *reader;
    struct dlog_record record;
    int e = open_worker(dir, report, &reader);

    if (e != DLOG_OK)
        return e;
    while (e == DLOG_OK && (e = dlog_reader_next(reader, -1, &record)) == DLOG_OK) {
        printf("%lld %.*s\n", (long long)record.offset, (int)record.value_size,
               (const char *)record.value);
        /* After the work: a crash between the two repeats a job, and loses none. */
        e = fflush(stdout) == 0 ? dlog_reader_commit(reader, DLOG_HERE, 0) : DLOG_E_IO;
    }
    dlog_reader_close(reader);
    return e;
}

int main(int argc, char **argv)
{
    char report[REPORT_SIZE] = "";
    int e;

    if (argc != 3 || (strcmp(argv[1], "put") != 0 && strcmp(argv[1], "take") != 0)) {
        fprintf(stderr, "usage: queue put DIR | queue take DIR\n");
        return 2;
    }
    e = strcmp(argv[1], "put") == 0 ? put(argv[2], report) : take(argv[2], report);
    if (e != DLOG_OK)
        fprintf(stderr, "queue: %s\n", report[0] != 0 ? report : dlog_strerror(e));
    return e == DLOG_OK ? 0 : 1;
}
