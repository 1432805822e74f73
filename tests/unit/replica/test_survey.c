#include "replica/survey.h"

#include "unit.h"

enum { SELF = 1, EPOCH = 7, BEGIN_MS = 1000 };

static const int32_t IDS[] = {1, 2, 3};

/* All three were in sync, or only the first ones of them. */
static struct survey survey_of(int32_t replicas, int32_t in_sync)
{
    const struct survey_state state = {
        .self = SELF, .leader_epoch = EPOCH, .replicas = {IDS, replicas}, .isr = {IDS, in_sync}};
    struct survey s;

    survey_begin(&s, &state, BEGIN_MS);
    return s;
}

static void answer(struct survey *s, int32_t id, int32_t epoch, int64_t end, int64_t after_ms)
{
    survey_answered(s, id, &(struct survey_log){epoch, end}, BEGIN_MS + after_ms);
}

static const struct survey_log OWN = {6, 100};

static void assert_verdict(const struct survey *s, int64_t after_ms, enum survey_verdict wanted)
{
    int32_t id = -1;

    assert_int_equal(survey_decide(s, &OWN, false, BEGIN_MS + after_ms, &id), wanted);
    if (wanted != SURVEY_COPY)
        assert_int_equal(id, -1);
}

static void leads_at_once_when_all_have_answered(void **state)
{
    struct survey s = survey_of(3, 3);

    (void)state;
    assert_verdict(&s, 0, SURVEY_ASK);
    answer(&s, 2, 6, 100, 5);
    assert_verdict(&s, 5, SURVEY_ASK);
    answer(&s, 3, 6, 90, 6);
    assert_verdict(&s, 6, SURVEY_LEAD);
}

static void assert_copies(const struct survey *s, int32_t from)
{
    int32_t id = -1;

    assert_int_equal(survey_decide(s, &OWN, false, BEGIN_MS + 10, &id), SURVEY_COPY);
    assert_int_equal(id, from);
}

static void the_most_complete_log_wins(void **state)
{
    struct survey s = survey_of(3, 3);

    (void)state;
    answer(&s, 2, 6, 101, 5);
    assert_copies(&s, 2);
    answer(&s, 3, 6, 150, 6);
    assert_copies(&s, 3);
    answer(&s, 2, 7, 80, 7); /* a later epoch, though it ends earlier */
    assert_copies(&s, 2);
}

static void logs_without_a_batch_are_compared_by_their_end(void **state)
{
    struct survey s = survey_of(2, 2);
    const struct survey_log none = {-1, 100};
    int32_t id = -1;

    (void)state;
    answer(&s, 2, 6, 100, 5);
    assert_int_equal(survey_decide(&s, &none, false, BEGIN_MS + 5, &id), SURVEY_LEAD);
    answer(&s, 2, 6, 101, 5);
    assert_int_equal(survey_decide(&s, &none, false, BEGIN_MS + 5, &id), SURVEY_COPY);
}

static void one_that_never_returns_is_waited_for_some_seconds(void **state)
{
    struct survey s = survey_of(3, 3);

    (void)state;
    for (int64_t ms = 0; ms < SURVEY_MOST_MS; ms += 100) {
        answer(&s, 2, 6, 100, ms);
        assert_verdict(&s, ms, SURVEY_ASK);
    }
    assert_verdict(&s, SURVEY_MOST_MS, SURVEY_LEAD);
}

static void without_one_that_was_in_sync_it_waits_longer(void **state)
{
    struct survey s = survey_of(3, 2); /* 3 had less */
    int32_t id;

    (void)state;
    answer(&s, 3, 6, 50, SURVEY_FEW_MS - 1);
    assert_verdict(&s, SURVEY_FEW_MS - 1, SURVEY_ASK);
    assert_verdict(&s, SURVEY_FEW_MS, SURVEY_LEAD);
    assert_int_equal(survey_decide(&s, &OWN, true, BEGIN_MS + SURVEY_FEW_MS, &id), SURVEY_ASK);
    assert_int_equal(survey_decide(&s, &OWN, true, BEGIN_MS + SURVEY_LOSS_MS, &id), SURVEY_LEAD);
}

static void those_out_of_sync_are_waited_for_shortly(void **state)
{
    struct survey s = survey_of(3, 1);

    (void)state;
    assert_verdict(&s, SURVEY_ALONE_MS - 1, SURVEY_ASK);
    assert_verdict(&s, SURVEY_ALONE_MS, SURVEY_LEAD);
}

static void an_old_answer_does_not_count(void **state)
{
    struct survey s = survey_of(3, 3);

    (void)state;
    answer(&s, 2, 6, 500, 0);
    answer(&s, 3, 6, 100, SURVEY_FRESH_MS);
    assert_verdict(&s, SURVEY_FRESH_MS, SURVEY_COPY);
    assert_verdict(&s, SURVEY_FRESH_MS + 1, SURVEY_LEAD); /* 2 is gone, and time is up */
}

static void one_that_gives_nothing_is_passed_over(void **state)
{
    struct survey s = survey_of(3, 3);

    (void)state;
    answer(&s, 2, 6, 150, 5);
    answer(&s, 3, 6, 100, 5);
    assert_copies(&s, 2);
    survey_spent(&s, 2, BEGIN_MS + 10);
    assert_verdict(&s, 10, SURVEY_COPY); /* it may only be slow, and nobody else has more */
    answer(&s, 2, 6, 150, SURVEY_LOSS_MS);
    answer(&s, 3, 6, 100, SURVEY_LOSS_MS);
    survey_spent(&s, 2, BEGIN_MS + SURVEY_LOSS_MS);
    assert_verdict(&s, SURVEY_LOSS_MS + 9, SURVEY_COPY);
    assert_verdict(&s, SURVEY_LOSS_MS + 10, SURVEY_LEAD);
    survey_moved(&s);
    assert_verdict(&s, SURVEY_LOSS_MS + 10, SURVEY_COPY);
}

static void those_that_give_nothing_are_tried_in_turn(void **state)
{
    struct survey s = survey_of(3, 3);

    (void)state;
    answer(&s, 2, 6, 150, 5);
    answer(&s, 3, 6, 120, 5);
    assert_copies(&s, 2);
    survey_spent(&s, 2, BEGIN_MS + 6);
    assert_copies(&s, 3);
    survey_spent(&s, 3, BEGIN_MS + 7);
    assert_copies(&s, 2);
}

static void another_epoch_asks_again(void **state)
{
    struct survey s = survey_of(3, 3);
    struct survey_state newer = {
        .self = SELF, .leader_epoch = EPOCH, .replicas = {IDS, 3}, .isr = {IDS, 1}};

    (void)state;
    answer(&s, 2, 6, 100, 5);
    answer(&s, 3, 6, 100, 5);
    survey_apply(&s, &newer);
    assert_verdict(&s, 6, SURVEY_LEAD);
    newer.leader_epoch++;
    survey_apply(&s, &newer);
    assert_verdict(&s, 6, SURVEY_ASK);
    answer(&s, 1, 9, 900, 6); /* ourselves: no other replica */
    assert_verdict(&s, 6, SURVEY_ASK);
}

TESTS(test_survey, cmocka_unit_test(leads_at_once_when_all_have_answered),
      cmocka_unit_test(the_most_complete_log_wins),
      cmocka_unit_test(logs_without_a_batch_are_compared_by_their_end),
      cmocka_unit_test(one_that_never_returns_is_waited_for_some_seconds),
      cmocka_unit_test(without_one_that_was_in_sync_it_waits_longer),
      cmocka_unit_test(those_out_of_sync_are_waited_for_shortly),
      cmocka_unit_test(an_old_answer_does_not_count),
      cmocka_unit_test(one_that_gives_nothing_is_passed_over),
      cmocka_unit_test(those_that_give_nothing_are_tried_in_turn),
      cmocka_unit_test(another_epoch_asks_again));
