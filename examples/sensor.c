/*
 * sensor: the latest readings of a device, on a disk that has little room.
 *
 *     sensor record DIR KIB    keep each line of standard input, in a log of about KIB
 *     sensor last DIR COUNT    print the last readings, also while they are being recorded
 *
 *     cc sensor.c $(pkg-config --cflags --libs dlog) -o sensor
 */
#include <dlog.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_SIZE = 200 };

static int record_lines(const char *dir, int64_t kib)
{
    struct dlog_options options;
    char line[LINE_SIZE];
    struct dlog *log;
    int closed, e;

    dlog_options_init(&options, sizeof(options));
    options.retention_bytes = kib * 1024;
    /* Flash wears with each write. A crash may cost a second of readings, a power cut ten. */
    options.durability = DLOG_DURABILITY_INTERVAL;
    options.linger_ms = 1000;
    options.flush_ms = 10000;
    options.batch_bytes = 4096;
    e = dlog_open_dir(dir, &options, &log);
    if (e != DLOG_OK)
        return e;
    while (e == DLOG_OK && fgets(line, sizeof(line), stdin) != NULL) {
        struct dlog_record record;

        memset(&record, 0, sizeof(record)); /* its time is now, also if the clock is not set yet */
        record.value = line;
        record.value_size = strcspn(line, "\n");
        e = dlog_append(log, &record, NULL);
        if (e == DLOG_E_NO_SPACE) { /* others have filled the disk: try again with the next one */
            fprintf(stderr, "sensor: a reading is lost: %s\n", dlog_strerror(e));
            e = DLOG_OK;
        }
    }
    closed = dlog_close(log);
    return e != DLOG_OK ? e : closed;
}

static int print_last(const char *dir, int64_t count)
{
    struct dlog_reader_options options;
    struct dlog_reader *reader;
    struct dlog_record record;
    int e;

    dlog_reader_options_init(&options, sizeof(options));
    options.sees_written = true; /* do not wait for the next sync */
    e = dlog_reader_open_dir(dir, DLOG_FROM_START, &options, &reader);
    if (e != DLOG_OK)
        return e;
    e = dlog_reader_seek_last(reader, count);
    for (; e == DLOG_OK && count > 0; count--) {
        e = dlog_reader_next(reader, 0, &record);
        if (e == DLOG_OK)
            printf("%lld %.*s\n", (long long)record.timestamp_ms, (int)record.value_size,
                   (const char *)record.value);
    }
    dlog_reader_close(reader);
    return e == DLOG_E_END ? DLOG_OK : e;
}

int main(int argc, char **argv)
{
    int64_t number = argc == 4 ? strtoll(argv[3], NULL, 10) : 0;
    int e;

    if (number > 0 && strcmp(argv[1], "record") == 0) {
        e = record_lines(argv[2], number);
    } else if (number > 0 && strcmp(argv[1], "last") == 0) {
        e = print_last(argv[2], number);
    } else {
        fprintf(stderr, "usage: sensor record DIR KIB | sensor last DIR COUNT\n");
        return 2;
    }
    if (e != DLOG_OK)
        fprintf(stderr, "sensor: %s\n", dlog_strerror(e));
    return e == DLOG_OK ? 0 : 1;
}
