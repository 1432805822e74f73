#include <stdio.h>

#include "os/dir.h"
#include "record/batch.h"
#include "rig.h"
#include "segment/frame.h"
#include "storage/care/log_scrub.h"
#include "storage/care/log_verify.h"
#include "unit.h"

/* leader-epoch-checkpoint has no checksum: whatever it says, the batches are served. */

static const char EPOCHS[] = "leader-epoch-checkpoint";
static const char RIGHT[] = "0\n4\n0 0\n1 4\n5 6\n9 7\n";

enum { BATCHES = 10, LEADS_NEXT = 10, VALUE_SIZE = 100 };

/* Epochs 0 0 0 0 1 1 5 9 9 9, one record a batch. */
static void fill(struct rig *r)
{
    static const struct {
        int32_t epoch;
        int count;
    } eras[] = {{0, 4}, {1, 2}, {5, 1}, {9, 3}};

    for (size_t i = 0; i < sizeof(eras) / sizeof(eras[0]); i++) {
        assert_int_equal(log_begin_epoch(r->log, eras[i].epoch), E_OK);
        rig_fill(r, eras[i].count, VALUE_SIZE);
    }
    assert_int_equal(log_sync(r->log), E_OK);
}

static void dir_again(struct rig *r)
{
    if (r->dir == NULL)
        assert_int_equal(os_dir_open_in(log_root_dir(r->root), "t-0", false, &r->dir), E_OK);
}

static void assert_file(struct rig *r, const char *want)
{
    struct buf text;

    buf_init(&text, 1000);
    assert_int_equal(os_dir_read_file(r->dir, EPOCHS, &text), E_OK);
    if (!slice_equal_text(buf_slice(&text), want))
        fail_msg("the file says %.*s, not %s", (int)text.size, (const char *)text.at, want);
    buf_release(&text);
}

/* Every batch has the epoch that the log knows of its offset. */
static void assert_epochs(struct rig *r)
{
    struct buf bytes;
    int64_t base;

    buf_init(&bytes, 1 << 20);
    for (int64_t offset = 0; offset < log_end_offset(r->log); offset++) {
        struct batch_header h;

        assert_int_equal(rig_read(r, offset, 1, &bytes, &base), E_OK);
        assert_int_equal(frame_decode(LOG_FORMAT_BATCH, buf_slice(&bytes), offset, &h), E_OK);
        assert_int_equal(h.base_offset, offset);
        assert_int_equal(log_epoch_at(r->log, offset), h.leader_epoch);
    }
    buf_release(&bytes);
}

/* The node comes back alone, with `text` in the file, leads again, and has all. */
static void come_back(struct rig *r, struct slice text, bool is_crash)
{
    if (is_crash)
        rig_crash(r);
    else
        log_close(r->log);
    dir_again(r);
    if (text.at == NULL)
        assert_int_equal(os_dir_remove_file(r->dir, EPOCHS), E_OK);
    else
        assert_int_equal(os_dir_replace_file(r->dir, EPOCHS, text), E_OK);
    assert_int_equal(rig_open_log(r), E_OK);
    assert_int_equal(log_begin_epoch(r->log, LEADS_NEXT), E_OK);
    rig_fill(r, 1, VALUE_SIZE);
    assert_int_equal(log_latest_epoch(r->log), LEADS_NEXT);
    assert_int_equal(rig_check_all(r), BATCHES + 1);
    assert_epochs(r);
    rig_reopen(r);
    assert_int_equal(r->recovery.damaged_ranges, 0);
    assert_int_equal(rig_check_all(r), BATCHES + 1);
    assert_epochs(r);
}

static void survive(struct slice text)
{
    for (int is_crash = 0; is_crash <= 1; is_crash++) {
        struct rig r;

        rig_open(&r);
        fill(&r);
        assert_file(&r, RIGHT);
        come_back(&r, text, is_crash == 1);
        rig_close(&r);
    }
}

static void each_flipped_bit(void **state)
{
    char text[sizeof(RIGHT)];

    for (size_t bit = 0; bit < 8 * strlen(RIGHT); bit++) {
        memcpy(text, RIGHT, sizeof(text));
        text[bit / 8] = (char)(text[bit / 8] ^ (1 << bit % 8));
        survive(slice_of(text, strlen(RIGHT)));
    }
}

static void each_length(void **state)
{
    for (size_t size = 0; size < strlen(RIGHT); size++)
        survive(slice_of(RIGHT, size));
}

static void senseless_files(void **state)
{
    static const char *const texts[] = {"hello",
                                        "0\n0\n",
                                        "0\n1\n0 0\n",
                                        "0\n1\n2147483647 0\n",
                                        "0\n2\n3 0\n8 5\n",
                                        "0\n4\n0 0\n1 5\n5 6\n9 9\n",
                                        "0\n2\n0 0\n1 9223372036854775807\n"};

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
        survive(slice_of_text(texts[i]));
    survive((struct slice){0});
}

/* It is made again when the log is opened, with epochs of all segments. */
static void a_lost_file_is_made_again(void **state)
{
    struct rig r;

    rig_open(&r);
    r.options.segment_bytes = 400;
    assert_int_equal(log_set_options(r.log, &r.options), E_OK);
    fill(&r);
    log_close(r.log);
    assert_false(rig_has_file(&r, "00000000000000000010.log"));
    assert_true(rig_has_file(&r, "00000000000000000002.log"));
    assert_int_equal(os_dir_replace_file(r.dir, EPOCHS, slice_of_text("?")), E_OK);
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_file(&r, RIGHT);
    assert_epochs(&r);
    rig_close(&r);
}

static void open_with(struct rig *r, const char *text)
{
    rig_open(r);
    r->options.scrub_interval_ms = 1000;
    fill(r);
    log_close(r->log);
    assert_int_equal(os_dir_replace_file(r->dir, EPOCHS, slice_of_text(text)), E_OK);
    assert_int_equal(rig_open_log(r), E_OK);
    r->wall_ms += 2000;
}

/* Nothing reads the log before the scrubber does. */
static void the_scrubber_marks_no_good_batch(void **state)
{
    static const char *const texts[] = {"0\n4\n0 0\n1 4\n7 6\n9 7\n", "0\n4\n0 0\n1 5\n5 6\n9 7\n",
                                        "0\n4\n0 0\n3 4\n5 6\n9 7\n", "0\n4\n0 0\n1 4\n5 6\n8 7\n"};

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        struct log_scrubbed result;
        struct log_scrub scrub;
        struct rig r;

        open_with(&r, texts[i]);
        assert_int_equal(log_scrub_begin(&scrub, r.log, 1 << 20, r.wall_ms), E_OK);
        log_scrub_run(&scrub);
        assert_int_equal(log_scrub_finish(&scrub, r.log, &result), E_OK);
        assert_int_equal(result.damaged_ranges, 0);
        assert_int_equal(rig_check_all(&r), BATCHES);
        assert_epochs(&r);
        assert_file(&r, RIGHT);
        rig_close(&r);
    }
}

/* What is told of it is the file, not the batches. */
static void verify_names_the_file(void **state)
{
    struct log_verify_options options = {.is_uncached = false};
    struct log_verify_result result;
    struct rig r;

    open_with(&r, "0\n4\n0 0\n3 4\n5 6\n9 7\n");
    assert_int_equal(log_verify(r.log, &options, &result), E_OK);
    assert_int_equal(result.range_count, 0);
    assert_int_equal(result.batches, BATCHES);
    assert_int_equal(result.file_count, 1);
    assert_string_equal(((struct log_verify_file *)vec_at(&result.files, 0))->name, EPOCHS);
    log_verify_release(&result);
    rig_close(&r);
}

/* The other way round: it is the batch that lies, and the file stays as it is. */
static void a_flipped_batch_is_damage(void **state)
{
    struct buf bytes;
    struct rig r;
    int64_t base;

    rig_open(&r);
    buf_init(&bytes, 1 << 20);
    fill(&r);
    log_close(r.log);
    rig_flip(&r, 0,
             rig_file_size(&r, "00000000000000000000.log") / BATCHES * 2 + BATCH_POS_LEADER_EPOCH +
                 3);
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(rig_read(&r, 2, 1, &bytes, &base), E_CORRUPT);
    assert_int_equal(rig_read(&r, 3, 1, &bytes, &base), E_OK);
    assert_file(&r, RIGHT);
    buf_release(&bytes);
    rig_close(&r);
}

/* Replicas compare their logs by it: one that claims too late an epoch makes the others cut theirs.
 */
static void the_last_epoch_is_that_of_the_last_batch(void **state)
{
    static const char *const texts[] = {RIGHT, "0\n4\n0 0\n1 4\n5 6\n11 7\n",
                                        "0\n4\n0 0\n1 4\n5 6\n8 7\n",
                                        "0\n5\n0 0\n1 4\n5 6\n9 7\n10 8\n"};

    for (size_t i = 0; i < 2 * sizeof(texts) / sizeof(texts[0]); i++) {
        struct rig r;

        rig_open(&r);
        fill(&r);
        if (i % 2 == 0)
            rig_crash(&r);
        else
            log_close(r.log);
        dir_again(&r);
        assert_int_equal(os_dir_replace_file(r.dir, EPOCHS, slice_of_text(texts[i / 2])), E_OK);
        assert_int_equal(rig_open_log(&r), E_OK);
        log_check_last_epoch(r.log);
        assert_int_equal(log_last_epoch(r.log), 9);
        assert_int_equal(rig_check_all(&r), BATCHES);
        rig_close(&r);
    }
}

TESTS(test_epochs, cmocka_unit_test(the_last_epoch_is_that_of_the_last_batch),
      cmocka_unit_test(each_flipped_bit), cmocka_unit_test(each_length),
      cmocka_unit_test(senseless_files), cmocka_unit_test(a_lost_file_is_made_again),
      cmocka_unit_test(the_scrubber_marks_no_good_batch), cmocka_unit_test(verify_names_the_file),
      cmocka_unit_test(a_flipped_batch_is_damage));
