#include <stdio.h>
#include <stdlib.h>

#include "rig.h"
#include "unit.h"

/* Limits that hold without help, small batches, and an environment that is closed too early. */
enum { KIB = 1024, MIB = 1024 * 1024, DAY_MS = 24 * 3600 * 1000, SLOW_COUNT = 5000 };

static void open_log(struct rig *r)
{
    r->options.durability = DLOG_DURABILITY_OS;
    assert_int_equal(dlog_open(r->env, "t", &r->options, &r->log), DLOG_OK);
}

static void retention_bytes_alone_keeps_the_size(void **state)
{
    static const char value[MIB] = {0};
    struct dlog_record record = {.value = value, .value_size = 1000};
    struct rig r;

    rig_init(&r);
    r.options.retention_bytes = 2 * MIB;
    open_log(&r);
    for (int i = 0; i < 6000; i++) {
        assert_int_equal(dlog_append(r.log, &record, NULL), DLOG_OK);
        assert_true(rig_stats(&r).size_bytes <= 2 * MIB + 2 * MIB / 16);
    }
    assert_true(rig_stats(&r).size_bytes >= 2 * MIB);
    record.value_size = sizeof(value); /* larger than the segments that follow from the limit */
    assert_int_equal(dlog_append(r.log, &record, NULL), DLOG_OK);
    assert_int_equal(dlog_sync(r.log), DLOG_OK);
    rig_close(&r);
}

static void append_at(struct rig *r, int64_t timestamp_ms, int count)
{
    struct dlog_record record = rig_record("a value of some length, to fill segments");

    record.timestamp_ms = timestamp_ms;
    for (int i = 0; i < count; i++) {
        assert_int_equal(dlog_append(r->log, &record, NULL), DLOG_OK);
        assert_int_equal(dlog_flush(r->log), DLOG_OK);
    }
}

/* dlog_trim() runs retention, so that nothing here waits. */
static void seconds_are_not_taken_for_1970(void **state)
{
    struct rig r;

    rig_init(&r);
    r.options.retention_ms = 7ll * DAY_MS;
    r.options.segment_bytes = 4096;
    open_log(&r);
    append_at(&r, RIG_NOW, 3); /* long ago */
    append_at(&r, RIG_NOW / 1000, 100);
    assert_int_equal(dlog_trim(r.log, 0), DLOG_OK);
    assert_int_equal(dlog_start_offset(r.log), 3);
    rig_reopen(&r);
    assert_int_equal(dlog_trim(r.log, 0), DLOG_OK);
    assert_int_equal(rig_count(&r), 100);
    rig_close(&r);
    assert_non_null(strstr(r.trace, "1 log t: timestamp 1700000000 is not in milliseconds"));
}

static void nanoseconds_do_not_stop_retention(void **state)
{
    struct rig r;

    rig_init(&r);
    r.options.retention_ms = 7ll * DAY_MS;
    r.options.segment_bytes = 4096;
    open_log(&r);
    append_at(&r, RIG_NOW * 1000000, 1);
    assert_int_equal(dlog_trim(r.log, 0), DLOG_OK);
    assert_int_equal(dlog_start_offset(r.log), 0);
    append_at(&r, RIG_NOW, 100);
    assert_int_equal(dlog_trim(r.log, 0), DLOG_OK);
    assert_int_equal(dlog_start_offset(r.log), 101);
    rig_close(&r);
}

/* Each record is a batch, as a slow writer makes them. Every tenth has a key and a header. */
static void append_range(struct rig *r, int64_t from, int64_t end)
{
    const struct dlog_header header = {.key = "h", .key_size = 1};

    for (int64_t i = from; i < end; i++) {
        struct dlog_record record = {.timestamp_ms = RIG_NOW + i, .value = &i, .value_size = 8};

        if (i % 10 == 0) {
            record.key = "k";
            record.key_size = 1;
            record.headers = &header;
            record.header_count = 1;
        }
        assert_int_equal(dlog_append(r->log, &record, NULL), DLOG_OK);
        assert_int_equal(dlog_flush(r->log), DLOG_OK);
    }
}

static void append_singly(struct rig *r)
{
    append_range(r, 0, SLOW_COUNT);
}

static void check_singles(struct rig *r)
{
    struct dlog_verified verified = {.size = sizeof(verified)};
    struct dlog_reader *reader;
    struct dlog_record record;

    assert_int_equal(dlog_reader_open(r->log, DLOG_FROM_START, NULL, &reader), DLOG_OK);
    for (int64_t i = 0; i < SLOW_COUNT; i++) {
        assert_int_equal(dlog_reader_next(reader, 0, &record), DLOG_OK);
        assert_int_equal(record.offset, i);
        assert_int_equal(record.timestamp_ms, RIG_NOW + i);
        assert_memory_equal(record.value, &i, 8);
        assert_int_equal(record.key != NULL, i % 10 == 0);
        assert_int_equal(record.header_count, i % 10 == 0);
    }
    dlog_reader_close(reader);
    assert_int_equal(dlog_verify(r->log, NULL, NULL, &verified), DLOG_OK);
    assert_int_equal(verified.damaged_ranges + verified.wrong_files, 0);
}

static void reopen_eager(struct rig *r)
{
    assert_int_equal(dlog_close(r->log), DLOG_OK);
    assert_int_equal(dlog_env_close(r->env), DLOG_OK);
    r->env_options.maintain_ms = 10;
    assert_int_equal(dlog_env_open(r->path, &r->env_options, &r->env), DLOG_OK);
    open_log(r);
}

static void small_batches_are_packed(void **state)
{
    struct rig r;

    rig_init(&r);
    open_log(&r);
    append_singly(&r);
    assert_true(rig_stats(&r).size_bytes >= 76 * SLOW_COUNT);
    r.options.pack_bytes = 0;
    reopen_eager(&r);
    rig_sleep_ms(50);
    assert_true(rig_stats(&r).size_bytes >= 76 * SLOW_COUNT);
    r.options.pack_bytes = 16 * KIB;
    assert_int_equal(dlog_set_options(r.log, &r.options), DLOG_OK);
    RIG_AWAIT(rig_stats(&r).size_bytes < 18 * SLOW_COUNT);
    check_singles(&r);
    rig_reopen(&r);
    check_singles(&r);
    rig_close(&r);
}

/* No run lasts until the flusher looks. */
static void brief_runs_pack_when_they_close(void **state)
{
    enum { RUN_COUNT = 1250 };
    struct rig r;

    rig_init(&r);
    open_log(&r);
    for (int64_t from = 0; from < SLOW_COUNT; from += RUN_COUNT) {
        append_range(&r, from, from + RUN_COUNT);
        rig_reopen(&r);
    }
    assert_true(rig_stats(&r).size_bytes < 18 * (SLOW_COUNT - RUN_COUNT) + 78 * RUN_COUNT);
    check_singles(&r);
    rig_close(&r);
}

static void repair_packed(enum dlog_compression compression, int64_t pack_bytes)
{
    struct dlog_repaired repaired = {.size = sizeof(repaired)};
    char copy[300], command[700];
    int64_t size;
    struct rig r;

    rig_init(&r);
    r.options.compression = compression;
    r.options.pack_bytes = 0;
    open_log(&r);
    append_singly(&r);
    snprintf(copy, sizeof(copy), "%s/copy", r.path);
    snprintf(command, sizeof(command), "cp -r %s %s", r.dir, copy);
    assert_int_equal(system(command), 0);
    r.options.pack_bytes = pack_bytes;
    reopen_eager(&r);
    RIG_AWAIT((size = rig_stats(&r).size_bytes) < 20 * SLOW_COUNT);
    rig_flip(&r, "00000000000000000000.log", 100);
    rig_flip(&r, "00000000000000000000.log", (long)size / 2);
    rig_flip(&r, "00000000000000000000.log", (long)size - 1);
    assert_int_equal(dlog_repair(r.log, copy, &repaired), DLOG_OK);
    assert_int_equal(repaired.left_ranges, 0);
    assert_true(repaired.repaired_ranges >= 2);
    check_singles(&r);
    rig_reopen(&r);
    check_singles(&r);
    rig_close(&r);
}

static void a_copy_from_before_the_packing_repairs(void **state)
{
    repair_packed(DLOG_COMPRESSION_NONE, 16 * KIB);
    repair_packed(DLOG_COMPRESSION_LZ4, 4 * KIB);
}

/* Wherever they meet it. */
static void packing_gives_way_to_other_calls(void **state)
{
    struct rig r;

    rig_init_eager(&r);
    r.options.segment_bytes = 16 * KIB;
    r.options.pack_bytes = 0;
    open_log(&r);
    append_singly(&r);
    r.options.pack_bytes = 16 * KIB;
    for (int i = 0; i < 6; i++) {
        rig_reopen(&r);
        rig_sleep_ms(10 + i);
        if (i % 2 == 0)
            check_singles(&r);
    }
    assert_int_equal(dlog_compact(r.log, NULL, NULL), DLOG_OK);
    rig_close(&r);
}

static void an_environment_closed_too_early_unlocks_after_its_log(void **state)
{
    struct dlog_env *other;
    struct rig r;

    rig_open(&r);
    assert_int_equal(dlog_env_close(r.env), DLOG_E_BUSY);
    assert_non_null(strstr(r.trace, "a log is still open"));
    rig_fill(&r, 2);
    assert_int_equal(dlog_env_open(r.path, &r.env_options, &other), DLOG_E_BUSY);
    assert_non_null(strstr(r.report, "or in this one"));
    assert_int_equal(dlog_close(r.log), DLOG_OK);
    assert_int_equal(dlog_env_open(r.path, NULL, &other), DLOG_OK);

    /* The handle is still valid, as DLOG_E_BUSY promises. */
    assert_int_equal(dlog_open(r.env, "t", &r.options, &r.log), DLOG_E_BUSY);
    assert_int_equal(dlog_delete(r.env, "t"), DLOG_E_BUSY);
    assert_int_equal(dlog_env_close(other), DLOG_OK);
    assert_int_equal(dlog_open(r.env, "t", &r.options, &r.log), DLOG_OK);
    assert_int_equal(rig_count(&r), 2);
    assert_int_equal(dlog_env_close(r.env), DLOG_E_BUSY);
    rig_close(&r);
}

TESTS(test_limits, cmocka_unit_test(retention_bytes_alone_keeps_the_size),
      cmocka_unit_test(seconds_are_not_taken_for_1970),
      cmocka_unit_test(nanoseconds_do_not_stop_retention),
      cmocka_unit_test(small_batches_are_packed), cmocka_unit_test(brief_runs_pack_when_they_close),
      cmocka_unit_test(a_copy_from_before_the_packing_repairs),
      cmocka_unit_test(packing_gives_way_to_other_calls),
      cmocka_unit_test(an_environment_closed_too_early_unlocks_after_its_log));
