#include "meta/clock.h"
#include "meta/liveness.h"
#include "unit.h"

/* A node whose wall clock does what the test says, a second after the other. */
static const int64_t HOUR_MS = 3600 * 1000;
static const int64_t DAY_MS = (int64_t)24 * 3600 * 1000;
static const int64_t NOW_MS = 1767225600000;

enum { STEP_MS = 1000 };

struct node {
    struct meta_clock clock;
    int64_t true_ms; /* what the time really is */
    int64_t mono_ms;
    int64_t off_ms; /* of its wall clock */
    bool has_others;
    int64_t others_off_ms; /* of theirs */
};

static void begin(struct node *n, int64_t past_ms)
{
    *n = (struct node){.true_ms = NOW_MS, .mono_ms = 5000};
    meta_clock_init(&n->clock, &(struct meta_clock_past){past_ms, 0, past_ms}, n->mono_ms);
}

static void run(struct node *n, int64_t ms)
{
    for (int64_t end = n->mono_ms + ms; n->mono_ms < end;) {
        n->mono_ms += STEP_MS;
        n->true_ms += STEP_MS;
        if (n->has_others)
            meta_clock_hear(&n->clock, n->true_ms + n->others_off_ms, 0, n->mono_ms);
        meta_clock_step(&n->clock, n->true_ms + n->off_ms, n->mono_ms);
    }
}

/* How far the earliest time is ahead of the true one. */
static int64_t ahead(const struct node *n)
{
    return n->clock.earliest_ms - n->true_ms;
}

static void a_jump_ahead_waits(void **state)
{
    struct node n;

    begin(&n, NOW_MS);
    run(&n, HOUR_MS);
    assert_int_equal(ahead(&n), 0);
    n.off_ms = 8 * DAY_MS;
    run(&n, 12 * HOUR_MS);
    assert_in_range(ahead(&n), 0, HOUR_MS / 60); /* the drift that is allowed */
    assert_in_range(meta_clock_skew(&n.clock, n.true_ms + n.off_ms, n.mono_ms), 7 * DAY_MS,
                    8 * DAY_MS);
    n.off_ms = 0; /* set right: as if nothing had been */
    run(&n, STEP_MS);
    assert_int_equal(ahead(&n), 0);
    n.off_ms = 8 * DAY_MS; /* again, and the wait begins anew */
    run(&n, 23 * HOUR_MS);
    assert_in_range(ahead(&n), 0, HOUR_MS / 30);
    run(&n, 2 * HOUR_MS); /* nobody took it back for a day: then it is so */
    assert_int_equal(ahead(&n), 8 * DAY_MS);
}

static void the_others_know_better(void **state)
{
    struct node n;

    begin(&n, NOW_MS);
    n.has_others = true;
    n.off_ms = 8 * DAY_MS;
    run(&n, 3 * DAY_MS);
    assert_int_equal(ahead(&n), 0);
    assert_int_equal(meta_clock_skew(&n.clock, n.true_ms + n.off_ms, n.mono_ms), 8 * DAY_MS);
    n.off_ms = -5 * HOUR_MS; /* it is behind: that deletes nothing wrongly either */
    run(&n, HOUR_MS);
    assert_int_equal(ahead(&n), -5 * HOUR_MS);
    assert_int_equal(meta_clock_others(&n.clock, n.mono_ms), n.true_ms);
    n.off_ms = 0; /* what the others said some time ago does not count */
    n.has_others = false;
    run(&n, HOUR_MS);
    assert_int_equal(meta_clock_others(&n.clock, n.mono_ms), 0);
}

static void a_wrong_clock_at_start_is_not_believed(void **state)
{
    struct node n;

    begin(&n, NOW_MS - HOUR_MS); /* it was off for an hour, and starts in the wrong week */
    n.off_ms = 8 * DAY_MS;
    run(&n, HOUR_MS);
    assert_in_range(-ahead(&n), HOUR_MS - HOUR_MS / 60, HOUR_MS);
    n.off_ms = 0;
    run(&n, HOUR_MS / 4); /* an eighth of the hour later it is as it should be */
    assert_int_equal(ahead(&n), 0);
}

static void the_others_confirm_it_after_a_start(void **state)
{
    struct node n;

    begin(&n, NOW_MS - 100 * DAY_MS);
    n.has_others = true;
    run(&n, STEP_MS);
    assert_int_equal(ahead(&n), 0);
    n.off_ms = n.others_off_ms = 8 * DAY_MS; /* all of them ask a time server that is wrong */
    run(&n, 12 * HOUR_MS);
    assert_in_range(ahead(&n), 0, HOUR_MS / 60);
}

/* A battery is empty: the clock begins in 1970, and is set right. */
static void retention_is_not_held_up_for_ever(void **state)
{
    struct node n;

    begin(&n, NOW_MS - DAY_MS);
    n.off_ms = -NOW_MS;
    run(&n, HOUR_MS);
    assert_true(ahead(&n) < -DAY_MS);
    n.off_ms = 0;
    run(&n, 23 * HOUR_MS);
    assert_true(ahead(&n) < -DAY_MS);
    run(&n, 2 * HOUR_MS);
    assert_int_equal(ahead(&n), 0);
}

/* The nodes ask a time server that is wrong, each at a moment of its own. */
static void clocks_that_jump_one_after_the_other_wait_too(void **state)
{
    struct node n;

    begin(&n, NOW_MS);
    n.has_others = true;
    run(&n, STEP_MS);
    n.off_ms = 8 * DAY_MS;
    run(&n, 10 * STEP_MS);
    n.others_off_ms = 8 * DAY_MS;
    run(&n, 12 * HOUR_MS);
    assert_in_range(ahead(&n), 0, HOUR_MS / 60);
}

static void of_two_clocks_the_later_one_accepts(void **state)
{
    struct node n;

    begin(&n, NOW_MS);
    n.off_ms = -5 * HOUR_MS;
    run(&n, STEP_MS); /* its own past counts until the others are heard */
    assert_int_equal(meta_clock_latest(&n.clock), n.true_ms);
    assert_true(meta_clock_awaits_others(&n.clock));
    run(&n, META_CLOCK_FRESH_MS);
    assert_false(meta_clock_awaits_others(&n.clock));
    assert_int_equal(meta_clock_latest(&n.clock), n.true_ms + n.off_ms);
    meta_clock_hear(&n.clock, n.true_ms + n.off_ms, n.true_ms, n.mono_ms);
    run(&n, STEP_MS);
    assert_int_equal(meta_clock_latest(&n.clock), n.true_ms);
    assert_int_equal(ahead(&n), -5 * HOUR_MS);
}

static void most_clocks_tell_the_time(void **state)
{
    static const int64_t off_ms[] = {-1000000, 0, 5000000};
    static const int64_t early_ms[] = {-1, -1000000, 0}, late_ms[] = {-1, 0, 0};
    struct meta_liveness liveness;

    meta_liveness_init(&liveness, 9000, 1);
    for (int32_t i = 0; i < 3; i++) {
        int64_t now_ms = (int64_t)i * STEP_MS, wall_ms = NOW_MS + now_ms;
        int64_t early = wall_ms - 1, late = wall_ms - 1;

        assert_int_equal(meta_liveness_hear(&liveness, i, 0, now_ms), E_OK);
        meta_liveness_set_clock(&liveness, i, wall_ms + off_ms[i], now_ms);
        assert_int_equal(meta_liveness_time(&liveness, now_ms, &early, &late), i > 0);
        assert_int_equal(early - wall_ms, early_ms[i]);
        assert_int_equal(late - wall_ms, late_ms[i]);
    }
    meta_liveness_release(&liveness);
}

TESTS(test_clock, cmocka_unit_test(clocks_that_jump_one_after_the_other_wait_too),
      cmocka_unit_test(of_two_clocks_the_later_one_accepts),
      cmocka_unit_test(most_clocks_tell_the_time), cmocka_unit_test(a_jump_ahead_waits),
      cmocka_unit_test(the_others_know_better),
      cmocka_unit_test(a_wrong_clock_at_start_is_not_believed),
      cmocka_unit_test(the_others_confirm_it_after_a_start),
      cmocka_unit_test(retention_is_not_held_up_for_ever));
