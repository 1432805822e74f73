#pragma once

#include "storage/log_priv.h"

#define LOG_SYNCED_NAME "dlog.synced"

/* The log was synced up to log->synced: write it down, without a sync. */
void log_synced_note(struct log *log);

/* A reference to the file if it has something that may not be on the disk; else NULL. */
struct os_file *log_synced_use(struct log *log);
void log_synced_close(struct log *log);

/* Before anything below the mark is cut: there is none any more, durably. */
NODISCARD enum err log_synced_forget(struct log *log, struct os_dir *dir);

/* The mark, and the recovery point with which it counts. False: it is no such file. */
bool log_synced_decode(struct slice text, int64_t *recovery_out, struct log_point *point_out);

/*
 * Up to where the log was synced behind this recovery point; offset -1: nobody knows.
 * E_IO, E_NOMEM, E_TOO_MANY_FILES
 */
NODISCARD enum err log_synced_read(struct os_dir *dir, int64_t recovery_offset,
                                   struct log_point *point_out);
