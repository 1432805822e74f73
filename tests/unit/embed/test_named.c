#include <stdio.h>

#include "rig.h"
#include "unit.h"

/* Readers with a name, and retention that waits for them. */

static int open_named(struct rig *r, const char *name, bool is_of_dir, struct dlog_reader **out)
{
    struct dlog_reader_options options;

    dlog_reader_options_init(&options, sizeof(options));
    options.name = name;
    options.report = r->report;
    options.report_size = sizeof(r->report);
    return is_of_dir ? dlog_reader_open_dir(r->dir, DLOG_FROM_START, &options, out)
                     : dlog_reader_open(r->log, DLOG_FROM_START, &options, out);
}

static int64_t position_of(struct rig *r, const char *name)
{
    struct dlog_reader *reader;
    int64_t offset;

    assert_int_equal(open_named(r, name, true, &reader), DLOG_OK);
    offset = dlog_reader_offset(reader);
    dlog_reader_close(reader);
    return offset;
}

static bool note(void *ctx, const char *name, int64_t offset)
{
    char *text = ctx;

    snprintf(text + strlen(text), 40, "%s=%lld ", name, (long long)offset);
    return true;
}

static void a_name_goes_on_where_it_committed(void **state)
{
    struct dlog_reader *reader, *other;
    char list[200] = "";
    struct rig r;

    rig_open(&r);
    rig_fill(&r, 10);
    assert_int_equal(open_named(&r, "billing", false, &reader), DLOG_OK);
    assert_int_equal(open_named(&r, "billing", true, &other), DLOG_E_BUSY);
    assert_non_null(strstr(r.report, "another reader of that name"));
    assert_int_equal(dlog_position_delete(r.dir, "billing"), DLOG_E_BUSY);
    assert_int_equal(dlog_reader_commit(reader, 1, 0), DLOG_E_OUT_OF_RANGE);
    rig_expect(reader, 0, 10);
    assert_int_equal(dlog_reader_commit(reader, 4, 0), DLOG_OK);
    dlog_reader_close(reader);

    assert_int_equal(open_named(&r, "billing", true, &reader), DLOG_OK);
    rig_expect(reader, 4, 10);
    assert_int_equal(dlog_reader_commit(reader, DLOG_HERE, 2), DLOG_E_UNSUPPORTED);
    assert_int_equal(dlog_reader_commit(reader, DLOG_HERE, DLOG_COMMIT_SYNC), DLOG_OK);
    dlog_reader_close(reader);
    assert_int_equal(position_of(&r, "audit"), 0);
    assert_int_equal(dlog_position_list(r.dir, note, list), DLOG_OK);
    assert_string_equal(list, "audit=0 billing=10 ");
    assert_int_equal(dlog_position_delete(r.dir, "billing"), DLOG_OK);
    assert_int_equal(dlog_position_delete(r.dir, "billing"), DLOG_E_NOT_FOUND);
    assert_int_equal(open_named(&r, "../x", true, &reader), DLOG_E_INVAL);

    reader = rig_follow(&r, 0, false);
    assert_int_equal(dlog_reader_commit(reader, DLOG_HERE, 0), DLOG_E_INVAL);
    dlog_reader_close(reader);
    assert_int_equal(open_named(&r, "last", false, &reader), DLOG_OK);
    rig_close(&r);
    dlog_reader_close(reader); /* after its environment */
}

static void a_flipped_bit_costs_one_commit(void **state)
{
    struct dlog_reader *reader;
    struct rig r;

    rig_open(&r);
    rig_fill(&r, 10);
    assert_int_equal(open_named(&r, "a", true, &reader), DLOG_OK);
    rig_expect(reader, 0, 10);
    assert_int_equal(dlog_reader_commit(reader, 5, 0), DLOG_OK);
    assert_int_equal(dlog_reader_commit(reader, 7, 0), DLOG_OK);
    dlog_reader_close(reader);
    rig_flip(&r, "a.position", 30);
    assert_int_equal(position_of(&r, "a"), 5);
    rig_flip(&r, "a.position", 512 + 30);
    assert_int_equal(open_named(&r, "a", true, &reader), DLOG_E_CORRUPT);
    assert_int_equal(dlog_position_delete(r.dir, "a"), DLOG_OK);
    assert_int_equal(position_of(&r, "a"), 0);
    rig_close(&r);
}

static void retention_waits_up_to_its_limit(void **state)
{
    struct dlog_reader *reader;
    struct dlog_record record;
    struct rig r;

    rig_init_eager(&r);
    r.options.retention_bytes = 0;
    r.options.keep_unread_bytes = 40 * 1024;
    rig_open_small(&r);
    assert_int_equal(open_named(&r, "slow", false, &reader), DLOG_OK);
    rig_fill(&r, 1000);
    rig_expect(reader, 0, 1000);
    assert_int_equal(dlog_start_offset(r.log), 0);
    assert_int_equal(dlog_reader_commit(reader, 800, 0), DLOG_OK);
    RIG_AWAIT(dlog_start_offset(r.log) > 0); /* though nothing is written */
    assert_true(dlog_start_offset(r.log) <= 800);
    dlog_reader_close(reader);

    rig_fill(&r, 3000);
    assert_true(rig_stats(&r).size_bytes <= 48 * 1024);
    assert_int_equal(open_named(&r, "slow", false, &reader), DLOG_OK);
    assert_int_equal(dlog_reader_next(reader, 0, &record), DLOG_E_OUT_OF_RANGE);
    dlog_reader_close(reader);
    rig_close(&r);
    assert_non_null(strstr(r.trace, "1 log t: retention dropped offsets 800 to"));
    assert_non_null(strstr(r.trace, "reader slow has not read: keep_unread_bytes is reached"));
}

TESTS(test_named, cmocka_unit_test(a_name_goes_on_where_it_committed),
      cmocka_unit_test(a_flipped_bit_costs_one_commit),
      cmocka_unit_test(retention_waits_up_to_its_limit));
