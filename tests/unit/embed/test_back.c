#include <stdio.h>

#include "rig.h"
#include "unit.h"

/* Backwards, with a reader of the log and with one of its directory. */

static struct dlog_reader *open_at_end(struct rig *r, bool is_of_dir, size_t buffer_bytes)
{
    struct dlog_reader_options options;
    struct dlog_reader *reader;

    dlog_reader_options_init(&options, sizeof(options));
    options.buffer_bytes = buffer_bytes;
    assert_int_equal(dlog_sync(r->log), DLOG_OK);
    assert_int_equal(is_of_dir ? dlog_reader_open_dir(r->dir, DLOG_FROM_END, &options, &reader)
                               : dlog_reader_open(r->log, DLOG_FROM_END, &options, &reader),
                     DLOG_OK);
    return reader;
}

static void expect_previous(struct dlog_reader *reader, int64_t offset)
{
    struct dlog_record record;
    char text[32];

    snprintf(text, sizeof(text), "%lld", (long long)offset);
    assert_int_equal(dlog_reader_previous(reader, &record), DLOG_OK);
    assert_int_equal(record.offset, offset);
    assert_int_equal(dlog_reader_offset(reader), offset);
    assert_int_equal(record.value_size, strlen(text));
    assert_memory_equal(record.value, text, record.value_size);
}

static void from_the_end_to_the_start(void **state)
{
    for (int i = 0; i < 8; i++) {
        struct dlog_reader *reader;
        struct dlog_record record;
        struct rig r;

        rig_init(&r);
        r.options.format = i & 1 ? DLOG_FORMAT_MESSAGE : DLOG_FORMAT_BATCH;
        r.options.compression = i & 4 ? DLOG_COMPRESSION_LZ4 : DLOG_COMPRESSION_NONE;
        rig_open_small(&r);
        rig_fill(&r, 700);
        assert_int_equal(dlog_trim(r.log, 33), DLOG_OK);
        reader = open_at_end(&r, i & 2, i & 4 ? 100 : 100000);
        for (int64_t offset = 699; offset >= 33; offset--) {
            expect_previous(reader, offset);
            if (offset % 50 != 0)
                continue;
            assert_int_equal(dlog_reader_next(reader, 0, &record), DLOG_OK); /* it may turn */
            assert_int_equal(record.offset, offset);
            expect_previous(reader, offset);
        }
        assert_int_equal(dlog_reader_previous(reader, &record), DLOG_E_END);
        rig_expect(reader, 33, 700);
        assert_int_equal(dlog_reader_seek_last(reader, 5), DLOG_OK);
        rig_expect(reader, 695, 700);
        assert_int_equal(dlog_reader_seek_last(reader, 0), DLOG_OK);
        rig_expect(reader, 700, 700);
        assert_int_equal(dlog_reader_seek_last(reader, INT64_MAX), DLOG_OK);
        assert_int_equal(dlog_reader_offset(reader), 33);
        assert_int_equal(dlog_reader_seek_last(reader, -1), DLOG_E_INVAL);
        dlog_reader_close(reader);
        rig_close(&r);
    }
}

/* Compaction leaves offsets 0, 500 and 1000, and the last segment. */
static void gaps_are_not_counted(void **state)
{
    const struct dlog_header header = {.key = "h", .key_size = 1, .value = "", .value_size = 0};
    struct rig r;

    rig_init(&r);
    rig_open_small(&r);
    for (int64_t i = 0; i < 1500; i++) {
        struct dlog_record record = {
            .value = &i, .value_size = 8, .headers = &header, .header_count = 1};

        record.key = i % 500 == 0 ? &i : NULL;
        record.key_size = i % 500 == 0 ? 8 : 0;
        assert_int_equal(dlog_append(r.log, &record, NULL), DLOG_OK);
    }
    assert_int_equal(dlog_compact(r.log, NULL, NULL), DLOG_OK);
    for (int is_of_dir = 0; is_of_dir <= 1; is_of_dir++) {
        struct dlog_reader *reader = open_at_end(&r, is_of_dir, 100000);
        struct dlog_record record = {.offset = 1500};
        int64_t count = 0;

        for (; record.offset > 500; count++)
            assert_int_equal(dlog_reader_previous(reader, &record), DLOG_OK);
        assert_int_equal(record.offset, 500);
        assert_memory_equal(record.key, &record.offset, 8);
        assert_int_equal(record.header_count, 1);
        assert_non_null(record.headers[0].value);
        assert_true(count < 200);
        assert_int_equal(dlog_reader_seek_last(reader, count - 1), DLOG_OK);
        assert_int_equal(dlog_reader_offset(reader), 1000);
        assert_int_equal(dlog_reader_seek_last(reader, count + 5), DLOG_OK);
        assert_int_equal(dlog_reader_offset(reader), 0);
        dlog_reader_close(reader);
    }
    rig_close(&r);
}

static void it_gives_all_behind_damage(void **state)
{
    struct rig r;

    rig_init(&r);
    rig_open_small(&r);
    rig_fill(&r, 700);
    assert_int_equal(dlog_sync(r.log), DLOG_OK);
    rig_flip(&r, "00000000000000000000.log", 400);
    for (int is_of_dir = 0; is_of_dir <= 1; is_of_dir++) {
        struct dlog_reader *reader = open_at_end(&r, is_of_dir, 100000);
        struct dlog_record record;
        int64_t at;
        int e;

        while ((e = dlog_reader_previous(reader, &record)) == DLOG_OK)
            continue;
        assert_int_equal(e, DLOG_E_CORRUPT);
        at = dlog_reader_offset(reader);
        assert_in_range(at, 1, 50);
        rig_expect(reader, at, 700);
        dlog_reader_close(reader);
    }
    rig_close(&r);
}

TESTS(test_back, cmocka_unit_test(from_the_end_to_the_start),
      cmocka_unit_test(gaps_are_not_counted), cmocka_unit_test(it_gives_all_behind_damage));
