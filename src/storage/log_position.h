#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"

struct os_dir;

/*
 * Position: how far a named reader has come, in the file <name>.position of the log's directory.
 * The reader writes it, in whichever process it runs; the log's owner reads it for retention.
 *
 * Owner:  one reader, which holds a lock on the file; any one thread at a time.
 * Format: docs/format/readers.md
 *
 * Invariants
 *   (1) a crash leaves the offset that was synced last, or one that was written after it
 *   (2) no position is past the end of a log that is open: see log_positions_lower()
 */
struct log_position;

#define LOG_POSITION_SUFFIX ".position"

enum {
    LOG_POSITION_NAME_MAX = 200,
    LOG_POSITION_NONE = -1,   /* nothing was written yet */
    LOG_POSITION_DAMAGED = -2 /* neither copy in the file is right */
};

/*
 * `dir` is borrowed until the close. `name` is a file name of at most LOG_POSITION_NAME_MAX bytes.
 *
 *   E_BUSY     another reader has it
 *   E_CORRUPT  it is damaged
 *   E_INVAL, E_DENIED, E_IO, E_NO_SPACE, E_TOO_MANY_FILES, E_NOMEM
 */
NODISCARD enum err log_position_open(struct os_dir *dir, const char *name,
                                     struct log_position **position_out);
void log_position_close(struct log_position *position); /* NULL is fine */

int64_t log_position_offset(const struct log_position *position);

/*
 * One write, and one sync if asked for. The first offset of a name is always synced.
 *
 *   E_BROKEN  a write or sync of it has failed before
 *   others    as log_position_open
 */
NODISCARD enum err log_position_write(struct log_position *position, int64_t offset, bool syncs);

/* Durably, also a damaged one. E_NOT_FOUND, E_BUSY, and the errors of os/dir.h */
NODISCARD enum err log_position_delete(struct os_dir *dir, const char *name);

/*
 * Call `each` for every position in `dir`, until it returns false. One that cannot be read has the
 * offset LOG_POSITION_DAMAGED. Errors of os_dir_list.
 */
typedef bool log_position_fn(void *ctx, const char *name, int64_t offset);
NODISCARD enum err log_positions_list(struct os_dir *dir, log_position_fn *each, void *ctx);

/*
 * The log has lost its records from `end_offset` on, and others will take their offsets: positions
 * behind it move back, durably. A reader that is running keeps its own, and is told by its next
 * read. A file that we may not write stays, too.
 */
NODISCARD enum err log_positions_lower(struct os_dir *dir, int64_t end_offset);

/* What the bytes of such a file say; *sequence_out counts its writes. */
int64_t log_position_decode(struct slice bytes, int64_t *sequence_out);
