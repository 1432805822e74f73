#pragma once

#include "storage/log_committed.h"
#include "storage/log_priv.h"

#define LOG_COMMITTED_NAME "dlog.committed"
#define LOG_READERS_NAME   "dlog.readers" /* in the root */

enum { LOG_CLAIM_OF_BROKER = 0 }; /* it is running, and will answer */

/* The byte that readers of the log in directory `name` claim. */
int64_t log_claim_of(const char *name);

struct log_committed_mark {
    int64_t offset;
    bool is_live; /* the broker keeps it up to date */
};

/* False: it is no such file, or was read while it was written. */
bool log_committed_decode(struct slice text, struct log_committed_mark *mark_out);

/* Before records below the published offset are cut, or may be lost: no mark, durably. */
NODISCARD enum err log_committed_forget(struct log *log, struct os_dir *dir);
