#include "rig.h"
#include "unit.h"

/* Retention by time when timestamps or the clock make no sense. */
static const int64_t NOW = 1767225600000, HOUR = 3600 * 1000, WEEK = 168 * 3600 * 1000;

static void open_doubting(struct rig *r)
{
    rig_open(r);
    r->options.doubts_times = true;
    r->options.retention_ms = WEEK;
    r->options.segment_ms = HOUR;
    r->wall_ms = NOW;
    rig_reopen(r);
}

static void append_at(struct rig *r, int64_t timestamp_ms)
{
    struct rig_batch batch = {.count = 1, .value_size = 10, .timestamp_ms = timestamp_ms};
    struct log_appended appended;

    assert_int_equal(rig_append(r, &batch, &appended), E_OK);
}

static int64_t start_at(struct rig *r, int64_t wall_ms)
{
    r->wall_ms = wall_ms;
    assert_int_equal(log_maintain(r->log, log_end_offset(r->log), wall_ms), E_OK);
    return log_start_offset(r->log);
}

static void other_units_count_from_their_arrival(void **state)
{
    const int64_t wrong[] = {NOW / 1000, NOW * 1000, NOW * 1000000};

    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        struct rig r;

        open_doubting(&r);
        append_at(&r, wrong[i]);
        append_at(&r, wrong[i] + wrong[i] / 100);
        assert_false(rig_has_file(&r, "00000000000000000001.log"));
        assert_true(log_find_implausible_time(r.log) >= wrong[i]);
        r.wall_ms = NOW + WEEK / 2;
        rig_reopen(&r); /* their arrival is remembered */
        assert_int_equal(start_at(&r, NOW + WEEK), 0);
        assert_int_equal(start_at(&r, NOW + WEEK + 2 * HOUR), 2);
        rig_close(&r);
    }
}

/* A device is off for a month, and writes before its clock is set. */
static void records_before_the_clock_is_set_outlive_old_ones(void **state)
{
    const int64_t later = NOW + 4 * WEEK;
    struct rig r;

    open_doubting(&r);
    append_at(&r, NOW);
    r.wall_ms = 5000;
    rig_reopen(&r);
    append_at(&r, 5000);
    append_at(&r, 6000);
    assert_int_equal(start_at(&r, 7000), 0);
    assert_int_equal(start_at(&r, later), 1);
    assert_int_equal(start_at(&r, later + WEEK), 1);
    assert_int_equal(start_at(&r, later + WEEK + 2 * HOUR), 3);
    rig_close(&r);
}

static void a_record_decades_ahead_goes_with_what_follows_it(void **state)
{
    struct rig r;

    open_doubting(&r);
    append_at(&r, NOW + 2000 * WEEK);
    assert_int_equal(start_at(&r, NOW), 0);
    assert_int_equal(start_at(&r, NOW + 2 * HOUR), 0);
    append_at(&r, NOW + 2 * HOUR);
    assert_int_equal(start_at(&r, NOW + WEEK), 0);
    assert_int_equal(start_at(&r, NOW + WEEK + 3 * HOUR), 2);
    rig_close(&r);
}

TESTS(test_age, cmocka_unit_test(other_units_count_from_their_arrival),
      cmocka_unit_test(records_before_the_clock_is_set_outlive_old_ones),
      cmocka_unit_test(a_record_decades_ahead_goes_with_what_follows_it));
