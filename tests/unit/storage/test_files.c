#include "rig.h"

#include "base/crc32c.h"
#include "os/dir.h"
#include "os/file.h"
#include "record/batch.h"
#include "record/builder.h"
#include "record/control.h"
#include "storage/epoch.h"
#include "storage/log_checkpoint_priv.h"
#include "storage/log_priv.h"
#include "storage/producer.h"
#include "unit.h"

/* The formats of the small files, byte for byte. */

static struct batch_header header(int64_t base, int count, int64_t id, int16_t epoch, int32_t seq)
{
    return (struct batch_header){.base_offset = base,
                                 .size = 100,
                                 .magic = 2,
                                 .last_offset_delta = count - 1,
                                 .base_timestamp = 1000 + base,
                                 .max_timestamp = 1000 + base,
                                 .producer_id = id,
                                 .producer_epoch = epoch,
                                 .base_sequence = seq,
                                 .record_count = count};
}

static void file_is(struct rig *r, const char *name, const void *want, size_t size)
{
    struct buf bytes;

    buf_init(&bytes, 1 << 20);
    assert_int_equal(os_dir_read_file(r->dir, name, &bytes), E_OK);
    assert_true(bytes.size >= size);
    assert_memory_equal(bytes.at, want, size);
    buf_release(&bytes);
}

static enum err check_one(const struct producers *ps, const struct batch_header *h,
                          struct producer_check *check)
{
    *check = (struct producer_check){0};
    return producer_check_batch(ps, check, h);
}

static void apply(struct producers *ps, const struct batch_header *h)
{
    struct txn_aborted aborted;
    bool is_aborted;

    assert_int_equal(producer_apply(ps, h, (struct slice){0}, &is_aborted, &aborted), E_OK);
    assert_false(is_aborted);
}

static void put(struct producers *ps, int64_t base, int count, int64_t id, int16_t epoch,
                int32_t seq)
{
    struct batch_header h = header(base, count, id, epoch, seq);

    apply(ps, &h);
}

static void a_snapshot_is_kafkas_version_1(void **state)
{
    /* One producer: id 4242, epoch 3, last sequence 9, last offset 109, delta 4, timestamp
     * 1767225600000, no coordinator, no transaction. */
    static const uint8_t want[] = {
        0x00, 0x01, 0,    0,    0,    0,    0x00, 0x00, 0x00, 0x01, /* version, crc, count */
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x10, 0x92,             /* producer id */
        0x00, 0x03,                                                 /* epoch */
        0x00, 0x00, 0x00, 0x09,                                     /* last sequence */
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x6d,             /* last offset */
        0x00, 0x00, 0x00, 0x04,                                     /* offset delta */
        0x00, 0x00, 0x01, 0x9b, 0x76, 0xda, 0xa8, 0x00,             /* timestamp */
        0xff, 0xff, 0xff, 0xff,                                     /* coordinator epoch */
        0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,             /* transaction */
    };
    struct batch_header h = header(105, 5, 4242, 3, 5);
    struct producers ps, back;
    struct buf out;
    uint32_t crc;

    (void)state;
    producer_init(&ps);
    producer_init(&back);
    buf_init(&out, 1 << 20);
    h.max_timestamp = 1767225600000;
    apply(&ps, &h);
    assert_int_equal(producer_encode(&ps, &out), E_OK);
    assert_int_equal(out.size, sizeof(want));
    assert_memory_equal(out.at, want, 2);
    assert_memory_equal(out.at + 6, want + 6, sizeof(want) - 6);
    crc = crc32c_of(want + 6, sizeof(want) - 6);
    assert_int_equal(out.at[2], crc >> 24);
    assert_int_equal(out.at[5], crc & 0xff);

    assert_int_equal(producer_decode(&back, buf_slice(&out)), E_OK);
    assert_int_equal(producer_count(&back), 1);
    assert_int_equal(producer_find(&back, 4242)->batches[0].last_sequence, 9);
    assert_int_equal(producer_decode(&back, slice_of(out.at, out.size - 1)), E_CORRUPT);
    assert_int_equal(producer_decode(&back, slice_of(out.at, 5)), E_CORRUPT);
    out.at[1] = 7;
    assert_int_equal(producer_decode(&back, buf_slice(&out)), E_UNSUPPORTED);
    out.at[1] = 1;
    out.at[20] ^= 1;
    assert_int_equal(producer_decode(&back, buf_slice(&out)), E_CORRUPT);
    buf_release(&out);
    producer_release(&ps);
    producer_release(&back);
}

/* Two producers with 2 and 12 batches, and one with none but a marker's epoch. */
static void fill_windows(struct producers *ps)
{
    producer_init(ps);
    for (int i = 0; i < 12; i++)
        put(ps, 10 * i, 5, 900, 0, 5 * i);
    for (int i = 0; i < 2; i++)
        put(ps, 200 + 10 * i, 5, 30, 1, 5 * i);
    put(ps, 300, 1, 7, 0, -1);
}

static void a_window_belongs_to_its_snapshot(void **state)
{
    struct producers ps, back;
    struct buf snapshot, window;

    (void)state;
    fill_windows(&ps);
    producer_init(&back);
    buf_init(&snapshot, 1 << 20);
    buf_init(&window, 1 << 20);
    assert_int_equal(producer_encode(&ps, &snapshot), E_OK);
    assert_int_equal(snapshot.size, 10 + 3 * 46);
    assert_int_equal(snapshot.at[17], 7); /* the smallest id first */
    assert_int_equal(producer_encode_window(&ps, buf_slice(&snapshot), &window), E_OK);
    assert_int_equal(window.size, 14 + (9 + 1) * 32);

    assert_int_equal(producer_decode(&back, buf_slice(&snapshot)), E_OK);
    assert_int_equal(producer_find(&back, 900)->batch_count, 1);
    assert_int_equal(producer_find(&back, 7)->batches[0].last_sequence, -1);
    for (size_t i = 0; i < window.size; i++) { /* any damage: as if it were not there */
        window.at[i] ^= 0x40;
        assert_int_equal(producer_decode_window(&back, buf_slice(&snapshot), buf_slice(&window)),
                         E_CORRUPT);
        assert_int_equal(
            producer_decode_window(&back, buf_slice(&snapshot), slice_of(window.at, i)), E_CORRUPT);
        window.at[i] ^= 0x40;
    }
    assert_int_equal(producer_find(&back, 900)->batch_count, 1);
    assert_int_equal(producer_decode_window(&back, buf_slice(&snapshot), buf_slice(&window)), E_OK);
    assert_int_equal(producer_find(&back, 900)->batch_count, PRODUCER_BATCHES);
    assert_int_equal(producer_find(&back, 30)->batch_count, 2);
    assert_memory_equal(producer_find(&back, 900)->batches, producer_find(&ps, 900)->batches,
                        sizeof(struct producer_batch) * PRODUCER_BATCHES);

    put(&ps, 400, 1, 900, 0, 60); /* another snapshot */
    buf_clear(&snapshot);
    assert_int_equal(producer_encode(&ps, &snapshot), E_OK);
    assert_int_equal(producer_decode(&back, buf_slice(&snapshot)), E_OK);
    assert_int_equal(producer_decode_window(&back, buf_slice(&snapshot), buf_slice(&window)),
                     E_CORRUPT);
    buf_release(&snapshot);
    buf_release(&window);
    producer_release(&ps);
    producer_release(&back);
}

/* The next build may remember more than this one; what this one has room for it takes. */
static void of_a_longer_window_the_latest_count(void **state)
{
    enum { ENTRIES = 14, SIZE = 32 };
    struct buf snapshot, window;
    struct producers ps, back;
    uint32_t crc;

    (void)state;
    producer_init(&ps);
    producer_init(&back);
    for (int i = 1; i <= PRODUCER_BATCHES; i++)
        put(&ps, 10 * i, 5, 7, 0, 5 * i);
    buf_init(&snapshot, 1000);
    buf_init(&window, 1000);
    assert_int_equal(producer_encode(&ps, &snapshot), E_OK);
    assert_int_equal(producer_encode_window(&ps, buf_slice(&snapshot), &window), E_OK);
    assert_int_equal(buf_reserve(&window, SIZE), E_OK);
    window.size += SIZE; /* the oldest again, and before it one that is older */
    memmove(window.at + ENTRIES + SIZE, window.at + ENTRIES, window.size - ENTRIES - SIZE);
    window.at[ENTRIES + 11] -= 5;  /* last sequence */
    window.at[ENTRIES + 19] -= 10; /* last offset */
    window.at[13]++;
    crc = crc32c_of(window.at + 6, window.size - 6);
    for (int i = 0; i < 4; i++)
        window.at[2 + i] = (uint8_t)(crc >> (24 - 8 * i));
    assert_int_equal(producer_decode(&back, buf_slice(&snapshot)), E_OK);
    assert_int_equal(producer_decode_window(&back, buf_slice(&snapshot), buf_slice(&window)), E_OK);
    assert_int_equal(producer_find(&back, 7)->batch_count, PRODUCER_BATCHES);
    assert_memory_equal(producer_find(&back, 7)->batches, producer_find(&ps, 7)->batches,
                        sizeof(struct producer_batch) * PRODUCER_BATCHES);
    buf_release(&snapshot);
    buf_release(&window);
    producer_release(&ps);
    producer_release(&back);
}

static void many_ended_transactions_are_kept_as_few(void **state)
{
    struct producers ps;
    struct buf bytes;

    (void)state;
    producer_init(&ps);
    buf_init(&bytes, 1000);
    for (int i = 0; i < PRODUCER_ENDED_MAX + 10; i++) {
        struct batch_end_txn marker = {.base_offset = 2 * i + 1, .producer_id = 7};
        struct batch_header h = header(2 * i, 1, 7, 0, i);
        struct txn_aborted aborted;
        bool is_aborted;

        h.attributes = BATCH_TRANSACTIONAL;
        apply(&ps, &h);
        buf_clear(&bytes);
        assert_int_equal(batch_build_end_txn(&marker, &bytes), E_OK);
        assert_int_equal(batch_peek(buf_slice(&bytes), &h), E_OK);
        assert_int_equal(producer_apply(&ps, &h, buf_slice(&bytes), &is_aborted, &aborted), E_OK);
    }
    assert_int_equal(ps.ended.count, PRODUCER_ENDED_MAX);
    assert_int_equal(producer_first_unstable(&ps, 1), 0);
    assert_int_equal(producer_first_unstable(&ps, 2), 2);
    /* never too late, and for the last ones too early until the very last is committed */
    assert_int_equal(producer_first_unstable(&ps, 2 * (PRODUCER_ENDED_MAX + 9) + 1),
                     2 * (PRODUCER_ENDED_MAX - 1));
    assert_int_equal(producer_first_unstable(&ps, 2 * (PRODUCER_ENDED_MAX + 10)), -1);
    buf_release(&bytes);
    producer_release(&ps);
}

static void sequences_are_checked(void **state)
{
    struct producer_check c;
    struct producers ps;
    struct batch_header h;

    (void)state;
    producer_init(&ps);
    h = header(0, 10, 7, 0, 55); /* nothing is known: any sequence (KIP-360) */
    assert_int_equal(check_one(&ps, &h, &c), E_OK);
    put(&ps, 0, 10, 7, 0, 0);
    for (int i = 1; i <= PRODUCER_BATCHES; i++)
        put(&ps, i * 10, 10, 7, 0, i * 10);
    h = header(110, 10, 7, 0, 110);
    assert_int_equal(check_one(&ps, &h, &c), E_OK);
    h = header(110, 10, 7, 0, 120);
    assert_int_equal(check_one(&ps, &h, &c), E_OUT_OF_ORDER);
    for (int i = 1; i <= PRODUCER_BATCHES; i++) { /* the last ten are known */
        h = header(110, 10, 7, 0, i * 10);
        assert_int_equal(check_one(&ps, &h, &c), E_OK);
        assert_int_equal(c.duplicate_count, 1);
        assert_int_equal(c.first_duplicate.last_offset, i * 10 + 9);
    }
    h = header(110, 10, 7, 0, 0); /* the eleventh is not */
    assert_int_equal(check_one(&ps, &h, &c), E_OUT_OF_ORDER);
    h = header(110, 9, 7, 0, 100); /* same begin, other end */
    assert_int_equal(check_one(&ps, &h, &c), E_OUT_OF_ORDER);
    h = header(110, 10, 7, -1, 110);
    assert_int_equal(check_one(&ps, &h, &c), E_FENCED);
    h = header(110, 10, 7, 1, 110); /* a new epoch begins at 0 */
    assert_int_equal(check_one(&ps, &h, &c), E_OUT_OF_ORDER);
    h = header(110, 10, 7, 1, 0);
    assert_int_equal(check_one(&ps, &h, &c), E_OK);
    put(&ps, 110, 10, 7, 1, 0);
    h = header(120, 10, 7, 0, 110);
    assert_int_equal(check_one(&ps, &h, &c), E_FENCED);
    producer_release(&ps);
}

static void sequences_wrap(void **state)
{
    struct producer_check c;
    struct producers ps;
    struct batch_header h;

    (void)state;
    producer_init(&ps);
    put(&ps, 0, 5, 7, 0, INT32_MAX - 4); /* up to and with 2^31-1 */
    h = header(5, 3, 7, 0, 0);
    assert_int_equal(check_one(&ps, &h, &c), E_OK);
    put(&ps, 5, 3, 7, 0, 0);
    put(&ps, 8, 10, 8, 0, INT32_MAX - 4); /* over it: 2^31-5 .. 4 */
    h = header(18, 1, 8, 0, 5);
    assert_int_equal(check_one(&ps, &h, &c), E_OK);
    h = header(18, 10, 8, 0, INT32_MAX - 4);
    assert_int_equal(check_one(&ps, &h, &c), E_OK);
    assert_int_equal(c.duplicate_count, 1);
    producer_release(&ps);
}

static void several_batches_are_checked_in_turn(void **state)
{
    struct producer_check c = {0};
    struct producers ps;
    struct batch_header h;

    (void)state;
    producer_init(&ps);
    put(&ps, 0, 1, 7, 0, 0);
    h = header(1, 1, 7, 0, 1);
    assert_int_equal(producer_check_batch(&ps, &c, &h), E_OK);
    h = header(2, 1, 7, 0, 2);
    assert_int_equal(producer_check_batch(&ps, &c, &h), E_OK);
    h = header(3, 1, 7, 0, 4);
    assert_int_equal(producer_check_batch(&ps, &c, &h), E_OUT_OF_ORDER);
    c = (struct producer_check){0};
    h = header(1, 1, 7, 0, 0); /* a duplicate, then a new one: neither */
    assert_int_equal(producer_check_batch(&ps, &c, &h), E_OK);
    h = header(2, 1, 7, 0, 1);
    assert_int_equal(producer_check_batch(&ps, &c, &h), E_OUT_OF_ORDER);
    c = (struct producer_check){0};
    for (int i = 0; i < PRODUCER_STAGED_MAX; i++) {
        h = header(1, 1, 100 + i, 0, 0);
        assert_int_equal(producer_check_batch(&ps, &c, &h), E_OK);
    }
    h = header(1, 1, 1000, 0, 0);
    assert_int_equal(producer_check_batch(&ps, &c, &h), E_TOO_BIG);
    producer_release(&ps);
}

static void transactions_open_and_end(void **state)
{
    struct batch_end_txn marker = {
        .base_offset = 9, .timestamp_ms = 5, .producer_id = 7, .coordinator_epoch = 2};
    struct batch_header h = header(3, 2, 7, 0, 0);
    struct txn_aborted aborted;
    struct producers ps;
    struct buf bytes;
    bool is_aborted;

    (void)state;
    producer_init(&ps);
    buf_init(&bytes, 1000);
    h.attributes = BATCH_TRANSACTIONAL;
    apply(&ps, &h);
    h = header(5, 2, 8, 0, 0);
    h.attributes = BATCH_TRANSACTIONAL;
    apply(&ps, &h);
    assert_int_equal(ps.first_txn_offset, 3);
    assert_int_equal(batch_build_end_txn(&marker, &bytes), E_OK);
    assert_int_equal(batch_peek(buf_slice(&bytes), &h), E_OK);
    assert_int_equal(producer_apply(&ps, &h, buf_slice(&bytes), &is_aborted, &aborted), E_OK);
    assert_true(is_aborted);
    assert_int_equal(aborted.producer_id, 7);
    assert_int_equal(aborted.first_offset, 3);
    assert_int_equal(aborted.last_offset, 9);
    assert_int_equal(aborted.last_stable_offset, 5); /* producer 8's is open */
    assert_int_equal(ps.first_txn_offset, 5);
    assert_int_equal(producer_first_unstable(&ps, 9), 3); /* the marker is not committed */
    assert_int_equal(producer_first_unstable(&ps, 10), 5);
    assert_int_equal(producer_first_unstable(&ps, 9), 5);
    assert_int_equal(producer_apply(&ps, &h, buf_slice(&bytes), &is_aborted, &aborted), E_OK);
    assert_false(is_aborted); /* nothing was open */
    assert_int_equal(producer_first_unstable(&ps, 0), 5);
    assert_int_equal(producer_find(&ps, 7)->coordinator_epoch, 2);
    producer_expire(&ps, INT64_MAX / 2, 1);
    assert_null(producer_find(&ps, 7));
    assert_non_null(producer_find(&ps, 8)); /* its transaction is open */
    buf_release(&bytes);
    producer_release(&ps);
}

static enum err begins(const struct producers *ps, int64_t id, int16_t epoch, int32_t sequence)
{
    struct batch_header h = header(500, 1, id, epoch, sequence);
    struct producer_check c;

    return check_one(ps, &h, &c);
}

/* What was sent behind a refused batch does not take its place; later on nobody is held to it. */
static void a_refused_producer_begins_where_it_was_refused(void **state)
{
    struct producers ps;

    (void)state;
    producer_init(&ps);
    producer_refuse(&ps, &(struct producer_refusal){7, 0, 0});
    producer_refuse(&ps, &(struct producer_refusal){7, 10, 0}); /* sent behind it */
    producer_refuse(&ps, &(struct producer_refusal){8, -1, 0}); /* no sequence, no order */
    assert_int_equal(begins(&ps, 7, 0, 10), E_AGAIN);
    producer_clear(&ps); /* a truncation reads all again */
    assert_int_equal(begins(&ps, 7, 0, 10), E_AGAIN);
    assert_int_equal(begins(&ps, 7, 0, 0), E_OK);
    assert_int_equal(begins(&ps, 8, 0, 10), E_OK);
    assert_int_equal(begins(&ps, 7, 1, 3), E_OK); /* it gave that batch up */
    producer_refuse(&ps, &(struct producer_refusal){7, 3, 1});
    assert_int_equal(begins(&ps, 7, 1, 4), E_AGAIN);
    put(&ps, 0, 1, 7, 1, 3);
    assert_int_equal(begins(&ps, 7, 1, 4), E_OK);
    producer_expire(&ps, INT64_MAX / 2, 1);
    assert_int_equal(begins(&ps, 7, 1, 90), E_OK); /* forgotten: any sequence again */
    for (int i = 0; i <= PRODUCER_REFUSALS_MAX; i++)
        producer_refuse(&ps, &(struct producer_refusal){100 + i, 0, 0});
    assert_int_equal(begins(&ps, 100, 0, 5), E_OK); /* the oldest of too many */
    assert_int_equal(begins(&ps, 101, 0, 5), E_AGAIN);
    producer_release(&ps);
}

/*
 * There are enough replicas again between the first batch that was refused and the next one, which
 * is on its way already: it is refused as well, and not called out of order.
 */
static void what_is_behind_a_refused_batch_shares_its_fate(void **state)
{
    struct producers ps;

    (void)state;
    producer_init(&ps);
    put(&ps, 0, 10, 7, 0, 0);
    producer_refuse(&ps, &(struct producer_refusal){7, 10, 0});
    assert_int_equal(begins(&ps, 7, 0, 13), E_AGAIN);
    assert_int_equal(begins(&ps, 7, 0, 8), E_OUT_OF_ORDER); /* it was sent before that one */
    assert_int_equal(begins(&ps, 7, 1, 13), E_OUT_OF_ORDER);
    assert_int_equal(begins(&ps, 7, 0, 10), E_OK); /* it comes again */
    put(&ps, 10, 3, 7, 0, 10);
    assert_int_equal(begins(&ps, 7, 0, 13), E_OK);
    assert_int_equal(begins(&ps, 7, 0, 14), E_OUT_OF_ORDER);

    /* The client has given it up: it hears so after a while. */
    producer_refuse(&ps, &(struct producer_refusal){7, 13, 0});
    for (int i = 0; i < PRODUCER_REFUSALS_BEHIND; i++) {
        assert_int_equal(begins(&ps, 7, 0, 20), E_AGAIN);
        producer_refuse(&ps, &(struct producer_refusal){7, 20, 0});
    }
    assert_int_equal(begins(&ps, 7, 0, 20), E_OUT_OF_ORDER);
    producer_refuse(&ps, &(struct producer_refusal){7, 13, 0}); /* or not */
    assert_int_equal(begins(&ps, 7, 0, 20), E_AGAIN);

    /* Time counts, and not how often retention is checked. Nothing is on its way for that long. */
    producer_expire(&ps, 0, INT64_MAX);
    producer_expire(&ps, 1, INT64_MAX);
    producer_expire(&ps, PRODUCER_REFUSALS_KEEP_MS - 1, INT64_MAX);
    assert_int_equal(begins(&ps, 7, 0, 20), E_AGAIN);
    producer_expire(&ps, PRODUCER_REFUSALS_KEEP_MS, INT64_MAX);
    assert_int_equal(begins(&ps, 7, 0, 20), E_OUT_OF_ORDER);
    producer_release(&ps);
}

/* Refused before the log was opened, and taken by another leader: nothing waits for it any more. */
static void a_late_refusal_does_not_count(void **state)
{
    struct producers ps;

    (void)state;
    producer_init(&ps);
    put(&ps, 0, 10, 7, 0, 0);
    producer_refuse(&ps, &(struct producer_refusal){7, 5, 0});
    for (int i = 0; i < 2 * PRODUCER_REFUSALS_BEHIND; i++) {
        producer_refuse(&ps, &(struct producer_refusal){7, 10, 0});
        assert_int_equal(begins(&ps, 7, 0, 13), E_AGAIN);
    }
    producer_release(&ps);
}

static void the_epoch_file_is_kafkas(void **state)
{
    static const char want[] = "0\n2\n0 0\n3 1250\n";
    static const char *const bad[] = {
        "",        "1\n0\n",       "0\n1\n",     "0\n1\nx 0\n", "0\n1\n3\n",       "0\n2\n3 5\n",
        "0\n-1\n", "0\n0\nmore\n", "0\n1\n-1 0", "0\n1\n1 2 3", "0\n2\n3 5\n2 9\n"};
    struct epochs es;
    struct buf out;
    int32_t epoch;
    int64_t end;

    (void)state;
    epoch_init(&es);
    buf_init(&out, 1000);
    assert_int_equal(epoch_latest(&es), -1);
    assert_int_equal(epoch_begin(&es, 0, 0), E_OK);
    assert_int_equal(epoch_begin(&es, 3, 1250), E_OK);
    assert_int_equal(epoch_begin(&es, 2, 2000), E_OK); /* not newer */
    assert_int_equal(epoch_encode(&es, &out), E_OK);
    assert_true(slice_equal_text(buf_slice(&out), want));
    epoch_end(&es, 0, 9000, &epoch, &end);
    assert_int_equal(epoch, 0);
    assert_int_equal(end, 1250);
    epoch_end(&es, 2, 9000, &epoch, &end);
    assert_int_equal(epoch, 0);
    assert_int_equal(end, 1250);
    epoch_end(&es, 3, 9000, &epoch, &end);
    assert_int_equal(end, 9000);
    epoch_end(&es, 4, 9000, &epoch, &end);
    assert_int_equal(epoch, -1);
    assert_int_equal(end, -1);
    assert_int_equal(epoch_at(&es, 1249), 0);
    assert_int_equal(epoch_at(&es, 1250), 3);
    epoch_drop_before(&es, 1300);
    assert_int_equal(es.entries.count, 1);
    assert_int_equal(epoch_at(&es, 1299), -1);
    assert_int_equal(epoch_decode(&es, slice_of_text(want)), E_OK);
    epoch_truncate(&es, 1250);
    assert_int_equal(epoch_latest(&es), 0);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_int_equal(epoch_decode(&es, slice_of_text(bad[i])), E_CORRUPT);
        assert_int_equal(epoch_latest(&es), -1);
    }
    buf_release(&out);
    epoch_release(&es);
}

static void a_checkpoint_round_trips(void **state)
{
    struct log_checkpoint_segment s = {5, 100, 7, 6, 3};
    struct log_checkpoint_damage d = {5, {10, 20, 5, 6}};
    struct log_checkpoint a, b;
    struct buf out;

    (void)state;
    log_checkpoint_init(&a);
    buf_init(&out, 10000);
    a.start_offset = 5;
    a.recovery_point = 42;
    a.window_bytes = 77;
    a.has_snapshot = true;
    a.topic_id.bytes[3] = 9;
    assert_int_equal(vec_push(&a.segments, &s), E_OK);
    assert_int_equal(vec_push(&a.damaged, &d), E_OK);
    assert_int_equal(log_checkpoint_encode(&a, &out), E_OK);
    log_checkpoint_init(&b);
    assert_int_equal(log_checkpoint_decode(&b, buf_slice(&out)), E_OK);
    assert_int_equal(b.recovery_point, 42);
    assert_int_equal(b.window_bytes, 77);
    assert_true(b.has_snapshot);
    assert_true(uuid_equal(a.topic_id, b.topic_id));
    assert_memory_equal(vec_at(&b.segments, 0), &s, sizeof(s));
    assert_memory_equal(vec_at(&b.damaged, 0), &d, sizeof(d));
    log_checkpoint_release(&b);
    for (size_t i = 0; i < out.size; i++) { /* no flipped bit goes unseen */
        log_checkpoint_init(&b);
        out.at[i] ^= 1;
        assert_int_not_equal(log_checkpoint_decode(&b, buf_slice(&out)), E_OK);
        out.at[i] ^= 1;
        log_checkpoint_release(&b);
        log_checkpoint_init(&b);
        assert_int_not_equal(log_checkpoint_decode(&b, slice_of(out.at, i)), E_OK);
        log_checkpoint_release(&b);
    }
    log_checkpoint_release(&a);
    buf_release(&out);
}

/* docs/format/segment.md */
static void the_worked_example_is_true(void **state)
{
    static const uint8_t batch[] = {
        0,    0,    0,    0,    0,    0,    0,    0,   0,    0,    0,    0x49, 0, 0,    0,
        0,    2,    0xff, 0xf3, 0x53, 0xf2, 0,    0,   0,    0,    0,    1,    0, 0,    1,
        0x9b, 0x76, 0xda, 0xa8, 0,    0,    0,    1,   0x9b, 0x76, 0xda, 0xa8, 1, 0,    0,
        0,    0,    0,    0,    0x10, 0x92, 0,    3,   0,    0,    0,    0,    0, 0,    0,
        2,    0x16, 0,    0,    0,    1,    0x0a, 'e', 'v',  'e',  'n',  't',  0, 0x16, 0,
        2,    2,    1,    0x0a, 'e',  'v',  'e',  'n', 't',  0};
    static const uint8_t index[] = {0, 0, 0, 5, 0, 0, 0, 0xaa};
    static const uint8_t times[] = {0, 0, 1, 0x9b, 0x76, 0xda, 0xaf, 0xd1, 0, 0, 0, 5,
                                    0, 0, 1, 0x9b, 0x76, 0xda, 0xb3, 0xb9, 0, 0, 0, 7};
    static const uint8_t snapshot[] = {
        0,    1,    0xd4, 0x78, 0xb0, 0xad, 0,    0,    0,    1,    0,    0,    0,    0,
        0,    0,    0x10, 0x92, 0,    3,    0,    0,    0,    7,    0,    0,    0,    0,
        0,    0,    0,    7,    0,    0,    0,    1,    0,    0,    1,    0x9b, 0x76, 0xda,
        0xb3, 0xb9, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
    static const uint8_t window[] = {
        0, 1, 0x29, 0x52, 0xcf, 0xb0, 0xd4, 0x78, 0xb0, 0xad, 0,    0,    0,    3,    0, 0,
        0, 0, 0,    0,    0x10, 0x92, 0,    0,    0,    1,    0,    0,    0,    0,    0, 0,
        0, 1, 0,    0,    0,    1,    0,    0,    1,    0x9b, 0x76, 0xda, 0xa8, 1,    0, 0,
        0, 0, 0,    0,    0x10, 0x92, 0,    0,    0,    3,    0,    0,    0,    0,    0, 0,
        0, 3, 0,    0,    0,    1,    0,    0,    1,    0x9b, 0x76, 0xda, 0xab, 0xe9, 0, 0,
        0, 0, 0,    0,    0x10, 0x92, 0,    0,    0,    5,    0,    0,    0,    0,    0, 0,
        0, 5, 0,    0,    0,    1,    0,    0,    1,    0x9b, 0x76, 0xda, 0xaf, 0xd1};
    static const char checkpoint[] = "dlog.checkpoint 1\nstart 0\nrecovery_point 8\n"
                                     "window 67108864\nsnapshot 1\ngaps 0\n"
                                     "topic_id AAAAAAAAAAAAAAAAAAAAAA\n"
                                     "segment 0 340 1767225603001 7 1767225600001\n"
                                     "crc32c b7496874\n";
    struct rig r;

    (void)state;
    rig_open(&r);
    r.options.index_interval_bytes = 100;
    assert_int_equal(log_set_options(r.log, &r.options), E_OK);
    for (int i = 0; i < 4; i++) {
        struct batch_options options = batch_options_init(0);
        struct log_appended appended;
        struct batch_builder b;
        struct buf bytes;

        buf_init(&bytes, 10000);
        options.producer_id = 4242;
        options.producer_epoch = 3;
        options.base_sequence = 2 * i;
        batch_builder_init(&b, &options);
        for (int k = 0; k < 2; k++)
            assert_int_equal(
                batch_builder_add(&b,
                                  &(struct record_draft){.timestamp_ms = r.wall_ms + 1000 * i + k,
                                                         .value = slice_of_text("event")}),
                E_OK);
        assert_int_equal(batch_builder_finish(&b, &bytes), E_OK);
        assert_int_equal(log_append(r.log,
                                    &(struct log_append){.bytes = bytes.at, .size = bytes.size},
                                    &appended),
                         E_OK);
        batch_builder_release(&b);
        buf_release(&bytes);
    }
    rig_reopen(&r);
    file_is(&r, "00000000000000000000.log", batch, sizeof(batch));
    file_is(&r, "00000000000000000000.index", index, sizeof(index));
    file_is(&r, "00000000000000000000.timeindex", times, sizeof(times));
    file_is(&r, "00000000000000000008.snapshot", snapshot, sizeof(snapshot));
    file_is(&r, "00000000000000000008.window", window, sizeof(window));
    file_is(&r, "dlog.checkpoint", checkpoint, sizeof(checkpoint) - 1);
    file_is(&r, "leader-epoch-checkpoint", "0\n1\n0 0\n", 8);
    rig_close(&r);
}

static void flip(struct rig *r, const char *name, int64_t pos)
{
    struct os_file *file;
    uint8_t byte;
    size_t got;

    assert_int_equal(os_file_open(r->dir, name, OS_FILE_WRITE, &file), E_OK);
    assert_int_equal(os_file_read(file, pos, &byte, 1, &got), E_OK);
    byte ^= 0x05;
    assert_int_equal(os_file_write(file, pos, &byte, 1), E_OK);
    os_file_unref(file);
}

/* Each record is found by its time, and a range ends before its upper bound. */
static void check_questions(struct rig *r, int count)
{
    for (int64_t offset = 0; offset < count; offset++) {
        struct log_range range;
        int64_t found, time, upper;

        assert_int_equal(log_find_timestamp(r->log, r->wall_ms + offset, count, &found, &time),
                         E_OK);
        assert_int_equal(found, offset);
        assert_int_equal(log_read(r->log, offset, count, 1, &range), E_OK);
        assert_int_equal(log_range_upper(r->log, &range, &upper), E_OK);
        assert_true(upper > offset);
        log_range_release(&range);
    }
}

/* Indexes have no checksum: whatever they say, the answers are right. */
static void an_index_that_lies_hides_nothing(void **state)
{
    static const char *const names[] = {"00000000000000000000.timeindex",
                                        "00000000000000000000.index"};
    enum { COUNT = 12 };
    struct rig r;

    (void)state;
    rig_open(&r);
    r.options.segment_bytes = 2000;
    r.options.index_interval_bytes = 100;
    assert_int_equal(log_set_options(r.log, &r.options), E_OK);
    rig_fill(&r, COUNT, 200);
    for (int i = 0; i < 2; i++) {
        int64_t size = rig_file_size(&r, names[i]);

        assert_true(size > 30);
        for (int64_t pos = 0; pos < size; pos++) {
            log_close(r.log);
            flip(&r, names[i], pos);
            assert_int_equal(rig_open_log(&r), E_OK);
            check_questions(&r, COUNT);
            log_close(r.log);
            flip(&r, names[i], pos);
            assert_int_equal(rig_open_log(&r), E_OK);
        }
    }
    rig_close(&r);
}

TESTS(test_files, cmocka_unit_test(an_index_that_lies_hides_nothing),
      cmocka_unit_test(the_worked_example_is_true),
      cmocka_unit_test(a_snapshot_is_kafkas_version_1),
      cmocka_unit_test(a_window_belongs_to_its_snapshot),
      cmocka_unit_test(of_a_longer_window_the_latest_count),
      cmocka_unit_test(many_ended_transactions_are_kept_as_few),
      cmocka_unit_test(sequences_are_checked),
      cmocka_unit_test(a_refused_producer_begins_where_it_was_refused),
      cmocka_unit_test(what_is_behind_a_refused_batch_shares_its_fate),
      cmocka_unit_test(a_late_refusal_does_not_count), cmocka_unit_test(sequences_wrap),
      cmocka_unit_test(several_batches_are_checked_in_turn),
      cmocka_unit_test(transactions_open_and_end), cmocka_unit_test(the_epoch_file_is_kafkas),
      cmocka_unit_test(a_checkpoint_round_trips));
