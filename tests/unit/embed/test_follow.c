#include <pthread.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include "rig.h"
#include "unit.h"

/* Readers of a directory. They share nothing with the writer, so one process does for most. */
enum { MINUTE_MS = 60 * 1000, BUSY_COUNT = 6000 };

static void it_sees_what_is_durable_or_written(void **state)
{
    for (int format = DLOG_FORMAT_BATCH; format <= DLOG_FORMAT_MESSAGE; format++) {
        struct dlog_reader *durable, *written;
        int64_t start, end;
        struct rig r;

        rig_init(&r);
        r.options.format = (enum dlog_format)format;
        r.options.linger_ms = MINUTE_MS;
        rig_open_small(&r);
        durable = rig_follow(&r, DLOG_FROM_START, false);
        written = rig_follow(&r, DLOG_FROM_END, true);
        rig_fill(&r, 3);
        rig_expect(written, 0, 0);
        assert_int_equal(dlog_flush(r.log), DLOG_OK);
        rig_expect(written, 0, 3);
        rig_expect(durable, 0, 0);
        assert_int_equal(dlog_reader_range(durable, &start, &end), DLOG_OK);
        assert_int_equal(end, 0);
        rig_fill(&r, 997);
        assert_int_equal(dlog_sync(r.log), DLOG_OK);
        rig_expect(durable, 0, 1000);
        rig_reopen(&r);
        rig_fill(&r, 500);
        assert_int_equal(dlog_sync(r.log), DLOG_OK);
        rig_expect(written, 3, 1500);
        for (int64_t to = 1500; to >= 0; to -= 125) {
            assert_int_equal(dlog_reader_seek(durable, to), DLOG_OK);
            rig_expect(durable, to, 1500);
        }
        assert_int_equal(dlog_reader_seek(durable, 1501), DLOG_E_OUT_OF_RANGE);
        dlog_reader_close(durable);
        dlog_reader_close(written);
        rig_close(&r);
    }
}

static void it_says_what_retention_took_and_that_the_log_is_gone(void **state)
{
    struct dlog_reader_options options;
    struct dlog_reader *reader;
    struct dlog_record record;
    struct rig r;

    rig_init(&r);
    dlog_reader_options_init(&options, sizeof(options));
    options.report = r.report;
    options.report_size = sizeof(r.report);
    assert_int_equal(dlog_reader_open_dir(r.dir, 0, &options, &reader), DLOG_E_NOT_FOUND);
    assert_int_equal(dlog_reader_open_dir(r.path, 0, &options, &reader), DLOG_E_NOT_FOUND);
    assert_non_null(strstr(r.report, "not a log"));
    rig_open_small(&r);
    reader = rig_follow(&r, DLOG_FROM_START, false);
    rig_fill(&r, 1000);
    assert_int_equal(dlog_sync(r.log), DLOG_OK);
    assert_int_equal(dlog_trim(r.log, 701), DLOG_OK);
    assert_int_equal(dlog_reader_next(reader, 0, &record), DLOG_E_OUT_OF_RANGE);
    assert_int_equal(dlog_reader_seek(reader, DLOG_FROM_START), DLOG_OK);
    rig_expect(reader, 701, 1000);
    assert_int_equal(dlog_close(r.log), DLOG_OK);
    assert_int_equal(dlog_delete(r.env, "t"), DLOG_OK);
    rig_open_small(&r); /* another log of that name */
    assert_int_equal(dlog_reader_next(reader, 0, &record), DLOG_E_NOT_FOUND);
    dlog_reader_close(reader);
    rig_close(&r);
}

static void damage_is_told_and_can_be_passed(void **state)
{
    for (int count = 100; count <= 1000; count *= 10) { /* in the last segment, in a sealed one */
        struct dlog_reader *reader;
        struct dlog_record record;
        int64_t at;
        struct rig r;
        int e;

        rig_init(&r);
        rig_open_small(&r);
        rig_fill(&r, count);
        assert_int_equal(dlog_sync(r.log), DLOG_OK);
        rig_flip(&r, "00000000000000000000.log", 400);
        reader = rig_follow(&r, DLOG_FROM_START, true);
        while ((e = dlog_reader_next(reader, 0, &record)) == DLOG_OK)
            continue;
        assert_int_equal(e, DLOG_E_CORRUPT);
        at = dlog_reader_offset(reader);
        assert_in_range(at, 1, 40);
        assert_int_equal(dlog_reader_next(reader, 0, &record), DLOG_E_CORRUPT);
        assert_int_equal(dlog_reader_seek(reader, at + 30), DLOG_OK);
        rig_expect(reader, at + 30, count);
        dlog_reader_close(reader);
        rig_close(&r);
    }
}

static void it_finds_times(void **state)
{
    struct dlog_record record = rig_record("a value of some length");
    struct dlog_reader *reader;
    struct rig r;

    rig_init(&r);
    rig_open_small(&r);
    for (int i = 0; i < 900; i++) {
        record.timestamp_ms = RIG_NOW + 10 * i;
        assert_int_equal(dlog_append(r.log, &record, NULL), DLOG_OK);
        if (i == 450)
            rig_reopen(&r); /* some are below the recovery point */
    }
    assert_int_equal(dlog_sync(r.log), DLOG_OK);
    reader = rig_follow(&r, DLOG_FROM_START, false);
    for (int i = 900; i >= 0; i -= 9) {
        assert_int_equal(dlog_reader_seek_time(reader, RIG_NOW + 10 * i - 5), DLOG_OK);
        assert_int_equal(dlog_reader_offset(reader), i);
    }
    dlog_reader_close(reader);
    rig_close(&r);
}

/* Every third record has a key of its own, and so survives compaction. */
static void *write_busily(void *ctx)
{
    struct rig *r = ctx;
    int e = DLOG_OK;

    for (int64_t i = 0; i < BUSY_COUNT && e == DLOG_OK; i++) {
        int64_t key = i % 3 == 0 ? i : -1;
        struct dlog_record record = {.key = &key, .key_size = 8, .value = &i, .value_size = 8};

        e = dlog_append(r->log, &record, NULL);
        if (e == DLOG_OK && i % 500 == 499)
            e = dlog_compact(r->log, NULL, NULL);
    }
    return e == DLOG_OK && dlog_sync(r->log) == DLOG_OK ? NULL : r;
}

static void it_follows_through_rolls_and_compactions(void **state)
{
    for (int sees_written = 0; sees_written <= 1; sees_written++) {
        struct dlog_reader *reader;
        struct dlog_record record = {.offset = -1};
        int64_t kept = 0;
        pthread_t writer;
        void *failed;
        struct rig r;

        rig_init(&r);
        rig_open_small(&r);
        reader = rig_follow(&r, DLOG_FROM_START, sees_written);
        assert_int_equal(pthread_create(&writer, NULL, write_busily, &r), 0);
        while (record.offset < BUSY_COUNT - 1) {
            assert_int_equal(dlog_reader_next(reader, MINUTE_MS, &record), DLOG_OK);
            assert_memory_equal(record.value, &record.offset, 8);
            assert_true(record.offset <= kept);
            kept += record.offset == kept ? 3 : 0;
            if (record.offset % 300 == 0)
                rig_sleep_ms(20); /* let compaction pass it */
        }
        assert_int_equal(pthread_join(writer, &failed), 0);
        assert_null(failed);
        dlog_reader_close(reader);
        rig_close(&r);
    }
}

static void *wake_soon(void *reader)
{
    rig_sleep_ms(20);
    dlog_reader_wake(reader);
    return NULL;
}

static void it_waits_and_is_woken_and_belongs_to_its_process(void **state)
{
    struct dlog_reader *reader;
    struct dlog_record record;
    pthread_t waker;
    struct rig r;
    pid_t child;
    int status;

    rig_open(&r);
    reader = rig_follow(&r, DLOG_FROM_END, false);
    assert_int_equal(dlog_reader_next(reader, 5, &record), DLOG_E_END);
    assert_int_equal(pthread_create(&waker, NULL, wake_soon, reader), 0);
    assert_int_equal(dlog_reader_next(reader, -1, &record), DLOG_E_WOKEN);
    assert_int_equal(pthread_join(waker, NULL), 0);
    child = fork();
    if (child == 0)
        _exit(dlog_reader_next(reader, 0, &record));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(WEXITSTATUS(status), DLOG_E_FORKED);
    rig_fill(&r, 2); /* under `always`, with zeroes written ahead */
    rig_expect(reader, 0, 2);
    dlog_reader_close(reader);
    rig_close(&r);
}

TESTS(test_follow, cmocka_unit_test(it_sees_what_is_durable_or_written),
      cmocka_unit_test(it_says_what_retention_took_and_that_the_log_is_gone),
      cmocka_unit_test(damage_is_told_and_can_be_passed), cmocka_unit_test(it_finds_times),
      cmocka_unit_test(it_follows_through_rolls_and_compactions),
      cmocka_unit_test(it_waits_and_is_woken_and_belongs_to_its_process));
