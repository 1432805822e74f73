/*
 * The files of readers in other processes: <name>.position, dlog.committed and dlog.synced. Any
 * bytes, and the same with a checksum that is made right. What is accepted has no negative offset.
 */
#include "storage/log_committed_priv.h"
#include "storage/log_position.h"
#include "storage/log_synced_priv.h"
#include "storage/text_priv.h"

#include "fuzz.h"

enum { SLOT_BYTES = 512, MORE_BYTES = 2 * SLOT_BYTES };

static void decode(struct slice bytes)
{
    struct log_committed_mark mark;
    struct log_point point;
    int64_t sequence, recovery;
    int64_t offset = log_position_decode(bytes, &sequence);

    FUZZ_CHECK((offset == LOG_POSITION_NONE) == (bytes.size == 0));
    FUZZ_CHECK(offset >= LOG_POSITION_DAMAGED && (offset >= 0) == (sequence >= 0));
    FUZZ_CHECK(!log_committed_decode(bytes, &mark) || mark.offset >= 0);
    FUZZ_CHECK(!log_synced_decode(bytes, &recovery, &point) || point.offset >= 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static const uint8_t zeroes[SLOT_BYTES];
    struct buf b;

    decode(slice_of(bytes, size));
    buf_init(&b, size + MORE_BYTES);
    FUZZ_CHECK(buf_append(&b, bytes, size) == E_OK && text_add_crc(&b) == E_OK);
    decode(buf_slice(&b));
    FUZZ_CHECK(buf_append(&b, zeroes, sizeof(zeroes)) == E_OK);
    decode(buf_slice(&b));
    buf_release(&b);
    return 0;
}
