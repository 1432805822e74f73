#include <stdio.h>

#include "rig.h"
#include "storage/care/log_tail.h"
#include "storage/log_committed.h"
#include "storage/log_position.h"
#include "unit.h"

/* A replicated log and a reader in another process: high watermarks, and records that are cut. */

static struct log_tail *tail_open(struct rig *r, bool sees_written)
{
    char path[300];
    const struct log_tail_open open = {path, r->path, "t-0", sees_written};
    struct log_tail *tail;

    snprintf(path, sizeof(path), "%s/t-0", r->path);
    assert_int_equal(log_tail_open(r->os, &open, &tail, NULL), E_OK);
    return tail;
}

static struct log_tail_bounds bounds_of(struct log_tail *tail)
{
    struct log_tail_bounds bounds;

    assert_int_equal(log_tail_bounds(tail, &bounds), E_OK);
    return bounds;
}

/* What a broker does once a second. */
static void serve(struct rig *r, int64_t high_watermark)
{
    struct vec claims;

    vec_init(&claims, sizeof(int64_t), LOG_CLAIMS_MAX);
    log_root_find_readers(r->root, &claims);
    log_serve_readers(r->log, &claims, high_watermark);
    vec_release(&claims);
}

static void fill_synced(struct rig *r, int count)
{
    rig_fill(r, count, 10);
    assert_int_equal(log_sync(r->log), E_OK);
}

static void it_is_published_only_while_somebody_reads(void **state)
{
    struct log_tail *tail;
    struct rig r;
    int files;

    rig_open(&r);
    fill_synced(&r, 5);
    tail = tail_open(&r, false);
    assert_int_equal(bounds_of(tail).end_offset, 5);
    log_root_replicate(r.root); /* a lone broker gets company */
    fill_synced(&r, 5);
    files = log_count_files(r.log);
    serve(&r, 6);
    log_note_committed(r.log, 7);
    assert_false(rig_has_file(&r, "dlog.committed"));

    assert_true(bounds_of(tail).is_unknown && bounds_of(tail).is_awaited);
    serve(&r, 7);
    assert_int_equal(bounds_of(tail).end_offset, 7);
    assert_false(bounds_of(tail).is_awaited);
    log_note_committed(r.log, 8);
    assert_int_equal(bounds_of(tail).end_offset, 8);
    log_tail_close(tail);
    serve(&r, 9);
    assert_int_equal(log_count_files(r.log), files);
    tail = tail_open(&r, false);
    assert_true(bounds_of(tail).is_awaited);
    rig_reopen(&r);
    assert_true(bounds_of(tail).is_unknown);
    log_tail_close(tail);
    rig_close(&r);
}

static bool note_position(void *ctx, const char *name, int64_t offset)
{
    *(int64_t *)ctx = offset;
    return true;
}

/* After an unclean election other records take the same offsets, and have the same size. */
static void a_cut_takes_back_the_mark_positions_and_what_was_read(void **state)
{
    struct log_position *position;
    struct log_tail_frames frames;
    struct log_tail *tail;
    int64_t offset = -1;
    struct buf bytes;
    struct rig r;

    rig_open(&r);
    buf_init(&bytes, 1 << 20);
    log_root_replicate(r.root);
    fill_synced(&r, 10);
    tail = tail_open(&r, false);
    assert_true(bounds_of(tail).is_awaited);
    serve(&r, 8);
    assert_int_equal(log_tail_read(tail, 0, 4096, &bytes, &frames), E_OK);
    assert_int_equal(frames.end_offset, 8);
    assert_int_equal(log_position_open(r.dir, "stopped", &position), E_OK);
    assert_int_equal(log_position_write(position, 8, false), E_OK);
    log_position_close(position);
    assert_int_equal(log_truncate(r.log, 9), E_OK); /* above the mark: nobody is concerned */
    assert_int_equal(bounds_of(tail).end_offset, 8);
    assert_int_equal(log_tail_read(tail, 8, 4096, &bytes, &frames), E_OK);

    assert_int_equal(log_truncate(r.log, 4), E_OK);
    assert_int_equal(log_begin_epoch(r.log, log_latest_epoch(r.log) + 1), E_OK);
    fill_synced(&r, 6);
    assert_true(bounds_of(tail).is_unknown);
    assert_int_equal(log_positions_list(r.dir, note_position, &offset), E_OK);
    assert_int_equal(offset, 4);
    serve(&r, 10);
    assert_int_equal(log_tail_read(tail, 8, 4096, &bytes, &frames), E_FENCED);
    log_tail_forget(tail);
    assert_int_equal(log_tail_read(tail, 4, 4096, &bytes, &frames), E_OK);
    assert_int_equal(frames.end_offset, 10);
    buf_release(&bytes);
    log_tail_close(tail);
    rig_close(&r);
}

TESTS(test_committed, cmocka_unit_test(it_is_published_only_while_somebody_reads),
      cmocka_unit_test(a_cut_takes_back_the_mark_positions_and_what_was_read));
