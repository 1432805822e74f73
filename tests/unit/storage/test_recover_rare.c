#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "os/dir.h"
#include "os/file.h"
#include "rig.h"
#include "storage/care/log_verify.h"
#include "storage/recover_scan_priv.h"
#include "unit.h"

/* Directories as hardly any crash leaves them. */
static const char FIRST[] = "00000000000000000000.log";
enum { COUNT = 12 }; /* three in a segment */

/* Closed in order; its files can be changed. */
static void open_segments(struct rig *r)
{
    rig_open(r);
    r->options.segment_bytes = 1000;
    assert_int_equal(log_set_options(r->log, &r->options), E_OK);
    rig_fill(r, COUNT, 200);
    rig_reopen(r);
}

static void end(struct rig *r)
{
    log_close(r->log);
    r->log = NULL;
}

static void run_in(const struct rig *r, const char *command)
{
    char line[1024];

    snprintf(line, sizeof(line), "cd %s/t-0 && %s", r->path, command);
    assert_int_equal(system(line), 0);
}

static void what_is_too_new_or_too_large_is_refused(void **state)
{
    struct os_file *file;
    struct rig r;

    (void)state;
    open_segments(&r);
    end(&r);
    run_in(&r, "cp dlog.checkpoint ../kept && echo 'dlog.checkpoint 2' > dlog.checkpoint");
    assert_int_equal(rig_open_log(&r), E_UNSUPPORTED);
    assert_non_null(strstr(r.report.text, "later version"));
    run_in(&r, "mv ../kept dlog.checkpoint");
    assert_int_equal(os_file_open(r.dir, "00000000000000000009.log", OS_FILE_WRITE, &file), E_OK);
    assert_int_equal(os_file_truncate(file, 3ll << 30), E_OK);
    assert_int_equal(rig_open_log(&r), E_TOO_BIG);
    assert_int_equal(os_file_truncate(file, 900), E_OK);
    os_file_unref(file);
    assert_int_equal(rig_open_log(&r), E_OK);
    rig_close(&r);
}

static void a_flipped_bit_makes_no_later_version(void **state)
{
    struct rig r;

    (void)state;
    open_segments(&r);
    end(&r);
    run_in(&r, "sed -i '1s/ 1$/ 3/' dlog.checkpoint && grep -q 'checkpoint 3' dlog.checkpoint");
    assert_int_equal(rig_open_log(&r), E_OK);
    rig_close(&r);
}

/* Segments below the start whose removal was not durable go again, whatever call fails on the way.
 */
static void segments_that_come_back_go(void **state)
{
    bool is_reached = true;

    (void)state;
    for (int n = 0; is_reached; n++) {
        struct rig r;

        open_segments(&r);
        run_in(&r, "mkdir ../kept && cp 00000000000000000000.* 00000000000000000003.* ../kept");
        assert_int_equal(log_delete_before(r.log, 7), E_OK);
        assert_int_equal(log_maintain(r.log, 7, r.wall_ms + 3600 * 1000), E_OK);
        end(&r);
        assert_false(rig_has_file(&r, FIRST));
        run_in(&r, "mv ../kept/* . && rmdir ../kept && touch 00000000000000000099.txnindex");
        (void)rig_fail_call(n, E_IO);
        (void)rig_open_log(&r);
        is_reached = rig_fail_call(0, E_IO) || n == 0;
        end(&r);
        log_root_close(r.root);
        assert_int_equal(log_root_open(r.os, r.path, &r.root, &r.report), E_OK);
        assert_int_equal(rig_open_log(&r), E_OK);
        assert_false(rig_has_file(&r, FIRST));
        assert_int_equal(log_start_offset(r.log), 7);
        assert_int_equal(log_end_offset(r.log), COUNT);
        rig_close(&r);
    }
}

/* No offset is used twice, though nothing is left but the checkpoint, and that is old. */
static void a_log_that_lost_all_goes_on_behind_its_start(void **state)
{
    struct rig r;

    (void)state;
    rig_open(&r);
    rig_fill(&r, COUNT, 200);
    assert_int_equal(log_delete_before(r.log, 7), E_OK);
    rig_crash(&r);
    assert_int_equal(os_dir_open_in(log_root_dir(r.root), "t-0", false, &r.dir), E_OK);
    run_in(&r, "rm *.log");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(r.recovery.damaged_ranges, 1);
    assert_true(log_start_offset(r.log) >= 7);
    assert_int_equal(log_end_offset(r.log), log_start_offset(r.log));
    rig_fill(&r, 2, 200);
    rig_reopen(&r);
    assert_int_equal(rig_check_all(&r), 2);
    rig_close(&r);
}

/* The mark of a damaged batch, and then its whole segment is gone. */
static void a_mark_without_its_segment_is_no_harm(void **state)
{
    struct buf bytes;
    struct rig r;
    int64_t base;

    (void)state;
    buf_init(&bytes, 1 << 20);
    open_segments(&r);
    rig_flip(&r, 3, 400);
    assert_int_equal(rig_read(&r, 4, 1, &bytes, &base), E_CORRUPT);
    end(&r);
    run_in(&r, "rm 00000000000000000003.*");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(log_end_offset(r.log), COUNT);
    for (int64_t offset = 0; offset < COUNT; offset++)
        assert_int_equal(rig_read(&r, offset, 1, &bytes, &base),
                         offset / 3 == 1 ? E_CORRUPT : E_OK);
    buf_release(&bytes);
    rig_close(&r);
}

/* The first segment came back, the second did not: nothing is missing that anybody could read. */
static void a_segment_below_the_start_may_be_missing(void **state)
{
    struct rig r;

    (void)state;
    open_segments(&r);
    run_in(&r, "mkdir ../kept && cp 00000000000000000000.* ../kept");
    assert_int_equal(log_delete_before(r.log, 7), E_OK);
    rig_crash(&r);
    run_in(&r, "mv ../kept/* . && rmdir ../kept");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(r.recovery.damaged_ranges, 0);
    assert_int_equal(log_start_offset(r.log), 7);
    assert_false(rig_has_file(&r, FIRST));
    rig_close(&r);
}

/* Everything was deleted, so nothing is lost with the last file. */
static void an_emptied_log_may_lose_its_file(void **state)
{
    struct rig r;

    (void)state;
    open_segments(&r);
    assert_int_equal(log_delete_before(r.log, COUNT), E_OK);
    end(&r);
    run_in(&r, "rm *.log");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(r.recovery.damaged_ranges, 0);
    assert_int_equal(log_end_offset(r.log), COUNT);
    rig_close(&r);
}

/* More of a torn tail than is copied aside at once. */
static void a_large_torn_tail_is_kept_aside(void **state)
{
    struct rig r;

    (void)state;
    rig_open(&r);
    rig_fill(&r, 1, 200);
    rig_reopen(&r);
    rig_fill(&r, 1, 900000);
    rig_crash(&r);
    run_in(&r, "truncate -s 700000 00000000000000000000.log");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(log_end_offset(r.log), 1);
    run_in(&r,
           "test $(($(stat -c %s *.torn-*) + $(stat -c %s 00000000000000000000.log))) = 700000");
    rig_close(&r);
}

/* What others put there stays, whatever it is called; what a crash left of ours goes. */
static void files_of_others_stay(void **state)
{
    static const char *const others[] = {
        "00000000000000000000.txt",
        "aaaaaaaaaaaaaaaaaaaa.log",
        "-0000000000000000001.log",
        "00000000000000000000x.tmp",
        "notes.tmp",
        "dlog.x",
        "dlog.a-name-that-is-longer-than-any-that-the-engine-gives-to-its-files.tmp"};
    static const char *const ours[] = {
        "dlog.checkpoint.tmp", "00000000000000000000.window", "00000000000000000000.log.deleted",
        "00000000000000000000.index.cleaned", "00000000000000000000.log.swap"};
    struct rig r;

    (void)state;
    open_segments(&r);
    end(&r);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_int_equal(os_dir_replace_file(r.dir, others[i], slice_of_text("x")), E_OK);
    for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
        assert_int_equal(os_dir_replace_file(r.dir, ours[i], slice_of_text("x")), E_OK);
    assert_int_equal(rig_open_log(&r), E_OK);
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++)
        assert_true(rig_has_file(&r, others[i]));
    for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
        assert_false(rig_has_file(&r, ours[i]));
    assert_int_equal(rig_check_all(&r), COUNT);
    rig_close(&r);
}

/* Neither dlog.format nor the first frame can be read: the next segment is asked. */
static void any_segment_tells_the_format(void **state)
{
    struct rig r;

    (void)state;
    rig_open_as(&r, LOG_FORMAT_MESSAGE);
    r.options.segment_bytes = 1000;
    assert_int_equal(log_set_options(r.log, &r.options), E_OK);
    rig_fill(&r, COUNT, 200);
    end(&r);
    rig_flip(&r, 0, 10);
    run_in(&r, "echo lessage > dlog.format");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(log_format(r.log), LOG_FORMAT_MESSAGE);
    assert_int_equal(log_end_offset(r.log), COUNT);
    run_in(&r, "grep -qx message dlog.format");
    rig_close(&r);
}

static void check_files(struct rig *r)
{
    struct log_verify_options options = {.is_uncached = false};
    struct log_verify_result result;
    struct log_view view;

    assert_int_equal(log_view_open(r->dir, &view, &r->report), E_OK);
    assert_int_equal(log_verify_view(&view, &options, &result), E_OK);
    if (result.file_count > 0)
        fail_msg("%s", ((struct log_verify_file *)vec_at(&result.files, 0))->why);
    assert_true(log_verify_is_right(&result));
    assert_int_equal(result.batches, COUNT);
    log_verify_release(&result);
    log_view_release(&view);
}

/* An Apache Kafka that was killed while a compacted segment took the place of three. */
static void a_swap_of_kafka_goes_on(void **state)
{
    static const struct {
        const char *command;
        int64_t size; /* of the first segment, in batches */
    } CASES[] = {
        {"true", 9},
        {"rm *06.log *03.log *03.index", 9},
        {"mv *00.log 00000000000000000000.log.deleted && rm *03.* *06.*", 9},
        {"cp *00.log.swap 00000000000000000003.log.swap && : > 00000000000000000003.log.cleaned",
         9},
        {"cp *00.index 00000000000000000000.index.cleaned", 3}, /* it had not begun */
        {"echo nothing > 00000000000000000000.log.swap", 3},
    };

    (void)state;
    for (size_t i = 0; i < 2 * sizeof(CASES) / sizeof(CASES[0]); i++) {
        int64_t size;
        struct rig r;

        open_segments(&r);
        end(&r);
        size = rig_file_size(&r, FIRST) / 3;
        run_in(&r, "cat *00.log *03.log *06.log > 00000000000000000000.log.swap");
        run_in(&r, CASES[i / 2].command);
        if (i % 2 == 0)
            run_in(&r, "rm dlog.checkpoint");
        check_files(&r);
        assert_int_equal(rig_open_log(&r), E_OK);
        assert_int_equal(log_end_offset(r.log), COUNT);
        assert_int_equal(rig_check_all(&r), COUNT);
        assert_int_equal(rig_file_size(&r, FIRST), CASES[i / 2].size * size);
        run_in(&r, "! ls | grep -e swap -e deleted -e cleaned");
        check_files(&r);
        rig_close(&r);
    }
}

/* Where a log begins of which Apache Kafka has deleted records stands in its data directory. */
static void what_kafka_deleted_stays_away(void **state)
{
    static const struct {
        const char *line;
        int64_t start;
    } CASES[] = {{"t 0 4", 4},  {"t 0 12", 12}, {"t 0 13", 0}, {"t 1 4", 0},
                 {"tt 0 4", 0}, {"t 0 x", 0},   {"", 0}};

    (void)state;
    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        char command[256];
        struct rig r;

        open_segments(&r);
        end(&r);
        snprintf(command, sizeof(command),
                 "rm dlog.checkpoint && printf '0\\n2\\na 7 5\\n%s\\n' > "
                 "../log-start-offset-checkpoint",
                 CASES[i].line);
        run_in(&r, command);
        assert_int_equal(rig_open_log(&r), E_OK);
        assert_int_equal(log_start_offset(r.log), CASES[i].start);
        rig_crash(&r);
        assert_int_equal(rig_open_log(&r), E_OK);
        assert_int_equal(log_start_offset(r.log), CASES[i].start);
        assert_int_equal(log_end_offset(r.log), COUNT);
        rig_close(&r);
    }
}

/* That it cannot be read does not mean that nothing was deleted. */
static void what_kafka_deleted_must_be_known(void **state)
{
    struct rig r;

    (void)state;
    open_segments(&r);
    end(&r);
    run_in(&r, "rm dlog.checkpoint && mkdir ../log-start-offset-checkpoint");
    assert_int_not_equal(rig_open_log(&r), E_OK);
    run_in(&r, "rmdir ../log-start-offset-checkpoint && printf '0\\n1\\nt 0 4\\n' > "
               "../log-start-offset-checkpoint");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(log_start_offset(r.log), 4);
    rig_close(&r);
}

/* Kafka had the directory for a while and compacted it: dlog.checkpoint knows other files. */
static void what_kafka_compacted_is_no_damage(void **state)
{
    struct rig r;

    (void)state;
    open_segments(&r);
    end(&r);
    log_root_close(r.root);
    run_in(&r, "cat *03.log *06.log >> 00000000000000000000.log && rm *03.* *06.* && "
               "echo 0 > ../replication-offset-checkpoint && mkdir -p ../other");
    assert_int_equal(log_root_open(r.os, r.path, &r.root, &r.report), E_OK);
    run_in(&r, "! ls .. | grep offset-checkpoint");
    assert_int_equal(rig_open_log(&r), E_OK);
    assert_int_equal(r.recovery.damaged_ranges, 0);
    assert_int_equal(r.recovery.torn_bytes, 0);
    assert_int_equal(rig_check_all(&r), COUNT);
    rig_close(&r);
}

/* Found in any order; what lies below the scan is known from before it. */
static void the_first_damage_of_the_scan_is_told(void **state)
{
    static const struct segment_damage damages[] = {{.offset = 5, .offset_end = 8},
                                                    {.offset = 12, .offset_end = 15},
                                                    {.offset = 20, .offset_end = 22},
                                                    {.offset = 10, .offset_end = 11}};
    static const int64_t first[] = {0, 12, 12, 10};
    struct log_recovery recovery = {.scanned_offset = 10};

    (void)state;
    for (int i = 0; i < 4; i++) {
        recover_count(&recovery, &damages[i]);
        assert_int_equal(recovery.is_end_damaged, i > 0);
        assert_int_equal(recovery.damaged_offset, first[i]);
    }
    assert_int_equal(recovery.damaged_ranges, 4);
    assert_int_equal(recovery.damaged_offsets, 3 + 3 + 2 + 1);
}

TESTS(test_recover_rare, cmocka_unit_test(the_first_damage_of_the_scan_is_told),
      cmocka_unit_test(what_kafka_compacted_is_no_damage),
      cmocka_unit_test(what_kafka_deleted_stays_away),
      cmocka_unit_test(what_kafka_deleted_must_be_known), cmocka_unit_test(a_swap_of_kafka_goes_on),
      cmocka_unit_test(any_segment_tells_the_format),
      cmocka_unit_test(a_segment_below_the_start_may_be_missing),
      cmocka_unit_test(an_emptied_log_may_lose_its_file),
      cmocka_unit_test(a_large_torn_tail_is_kept_aside), cmocka_unit_test(files_of_others_stay),
      cmocka_unit_test(what_is_too_new_or_too_large_is_refused),
      cmocka_unit_test(a_flipped_bit_makes_no_later_version),
      cmocka_unit_test(segments_that_come_back_go),
      cmocka_unit_test(a_log_that_lost_all_goes_on_behind_its_start),
      cmocka_unit_test(a_mark_without_its_segment_is_no_harm));
