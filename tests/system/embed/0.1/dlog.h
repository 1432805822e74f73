#pragma once

/* include/dlog.h of release 0.1, without its comments. Never change it. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DLOG_VERSION_MAJOR 0
#define DLOG_VERSION_MINOR 1
#define DLOG_VERSION_PATCH 0

#if defined(__GNUC__)
#define DLOG_MUST_CHECK __attribute__((warn_unused_result))
#else
#define DLOG_MUST_CHECK
#endif

struct dlog;
struct dlog_env;
struct dlog_reader;

enum dlog_err {
    DLOG_OK = 0,
    DLOG_E_NOMEM = 1,
    DLOG_E_INVAL = 2,
    DLOG_E_NOT_FOUND = 3,
    DLOG_E_EXISTS = 4,
    DLOG_E_BUSY = 5,
    DLOG_E_DENIED = 6,
    DLOG_E_IO = 7,
    DLOG_E_NO_SPACE = 8,
    DLOG_E_CORRUPT = 9,
    DLOG_E_UNSUPPORTED = 10,
    DLOG_E_TOO_BIG = 11,
    DLOG_E_OUT_OF_RANGE = 12,
    DLOG_E_END = 13,
    DLOG_E_CLOSED = 14,
    DLOG_E_BROKEN = 15,
    DLOG_E_AGAIN = 16,
    DLOG_E_TOO_MANY_FILES = 17,
    DLOG_E_FORKED = 18,
    DLOG_E_WOKEN = 19
};

const char *dlog_strerror(int err);

const char *dlog_version(void);

enum dlog_level { DLOG_LEVEL_ERROR = 0, DLOG_LEVEL_WARN = 1, DLOG_LEVEL_INFO = 2 };

typedef void dlog_trace_fn(void *ctx, enum dlog_level level, const char *text);

struct dlog_env_options {
    size_t size;
    bool must_exist;
    char *report;
    size_t report_size;
    dlog_trace_fn *trace;
    void *trace_ctx;
    enum dlog_level trace_level;
    int64_t maintain_ms;

    int64_t disk_warn_percent;
    int64_t disk_throttle_percent;
    int64_t disk_reserve_bytes;
};

void dlog_env_options_init(struct dlog_env_options *options, size_t size);

DLOG_MUST_CHECK int dlog_env_open(const char *path, const struct dlog_env_options *options,
                                  struct dlog_env **env_out);

int dlog_env_close(struct dlog_env *env);

DLOG_MUST_CHECK int dlog_list(struct dlog_env *env, bool (*each)(void *ctx, const char *name),
                              void *ctx);

DLOG_MUST_CHECK int dlog_delete(struct dlog_env *env, const char *name);

DLOG_MUST_CHECK int dlog_delete_many(struct dlog_env *env, const char *const *names, size_t count,
                                     int *errs);

enum dlog_durability {
    DLOG_DURABILITY_ALWAYS = 0,
    DLOG_DURABILITY_INTERVAL = 1,
    DLOG_DURABILITY_OS = 2
};

enum dlog_format { DLOG_FORMAT_ANY = 0, DLOG_FORMAT_BATCH = 1, DLOG_FORMAT_MESSAGE = 2 };

enum dlog_compression {
    DLOG_COMPRESSION_NONE = 0,
    DLOG_COMPRESSION_GZIP = 1,
    DLOG_COMPRESSION_SNAPPY = 2,
    DLOG_COMPRESSION_LZ4 = 3,
    DLOG_COMPRESSION_ZSTD = 4
};

enum dlog_create { DLOG_CREATE_IF_MISSING = 0, DLOG_CREATE_NEVER = 1, DLOG_CREATE_NEW = 2 };

struct dlog_options {
    size_t size;
    enum dlog_create create;
    enum dlog_format format;
    char *report;
    size_t report_size;

    enum dlog_durability durability;
    int64_t flush_records;
    int64_t flush_ms;
    enum dlog_compression compression;
    int compression_level;
    int64_t batch_bytes;
    int64_t linger_ms;
    int64_t record_bytes_max;
    int64_t async_pending_max;
    int64_t segment_bytes;
    int64_t segment_ms;
    int64_t index_bytes;
    int64_t retention_ms;
    int64_t retention_bytes;
    bool preallocate;
};

void dlog_options_init(struct dlog_options *options, size_t size);

DLOG_MUST_CHECK int dlog_open(struct dlog_env *env, const char *name,
                              const struct dlog_options *options, struct dlog **log_out);

DLOG_MUST_CHECK int dlog_open_dir(const char *dir, const struct dlog_options *options,
                                  struct dlog **log_out);

int dlog_close(struct dlog *log);

DLOG_MUST_CHECK int dlog_set_options(struct dlog *log, const struct dlog_options *options);

struct dlog_header {
    const char *key;
    size_t key_size;
    const void *value;
    size_t value_size;
};

enum { DLOG_NOW = 0 };

struct dlog_record {
    int64_t offset;
    int64_t timestamp_ms;
    const void *key;
    size_t key_size;
    const void *value;
    size_t value_size;
    const struct dlog_header *headers;
    size_t header_count;
    uint64_t flags;
};

DLOG_MUST_CHECK int dlog_append(struct dlog *log, const struct dlog_record *record,
                                int64_t *offset_out);

DLOG_MUST_CHECK int dlog_append_batch(struct dlog *log, const struct dlog_record *records,
                                      size_t count, int64_t *first_offset_out);

typedef void dlog_appended_fn(void *ctx, int err, int64_t offset);

DLOG_MUST_CHECK int dlog_append_async(struct dlog *log, const struct dlog_record *record,
                                      dlog_appended_fn *done, void *ctx, int64_t *offset_out);

DLOG_MUST_CHECK int dlog_flush(struct dlog *log);

DLOG_MUST_CHECK int dlog_sync(struct dlog *log);

enum { DLOG_FROM_START = -2, DLOG_FROM_END = -1 };

struct dlog_reader_options {
    size_t size;
    bool durable_only;
    size_t buffer_bytes;
    size_t cache_bytes;
};

void dlog_reader_options_init(struct dlog_reader_options *options, size_t size);

DLOG_MUST_CHECK int dlog_reader_open(struct dlog *log, int64_t from,
                                     const struct dlog_reader_options *options,
                                     struct dlog_reader **reader_out);

DLOG_MUST_CHECK int dlog_reader_open_at_time(struct dlog *log, int64_t timestamp_ms,
                                             const struct dlog_reader_options *options,
                                             struct dlog_reader **reader_out);

void dlog_reader_close(struct dlog_reader *reader);

DLOG_MUST_CHECK int dlog_reader_next(struct dlog_reader *reader, int64_t timeout_ms,
                                     struct dlog_record *record_out);

DLOG_MUST_CHECK int dlog_reader_next_batch(struct dlog_reader *reader, int64_t timeout_ms,
                                           struct dlog_record *records_out, size_t count_max,
                                           size_t *count_out);

DLOG_MUST_CHECK int dlog_reader_seek(struct dlog_reader *reader, int64_t offset);

int64_t dlog_reader_offset(const struct dlog_reader *reader);

void dlog_reader_wake(struct dlog_reader *reader);

int64_t dlog_start_offset(struct dlog *log);
int64_t dlog_end_offset(struct dlog *log);

DLOG_MUST_CHECK int dlog_offset_for_time(struct dlog *log, int64_t timestamp_ms,
                                         int64_t *offset_out);

struct dlog_stats {
    size_t size;
    enum dlog_format format;
    bool is_broken;
    bool was_clean;
    int64_t start_offset;
    int64_t durable_offset;
    int64_t written_offset;
    int64_t end_offset;
    int64_t size_bytes;
    int64_t max_timestamp_ms;
    int64_t appended_records;
    int64_t appended_bytes;
    int64_t written_batches;
    int64_t syncs;
    int64_t pending_callbacks;
    int64_t readers;
    int64_t recovered_bytes;
    int64_t torn_bytes;
    int64_t damaged_ranges;
};

DLOG_MUST_CHECK int dlog_stats(struct dlog *log, struct dlog_stats *stats_out);

DLOG_MUST_CHECK int dlog_trim(struct dlog *log, int64_t offset);

struct dlog_compact_options {
    size_t size;
    int64_t tombstone_ms;
    int64_t min_lag_ms;
    size_t memory_bytes;
};

void dlog_compact_options_init(struct dlog_compact_options *options, size_t size);

struct dlog_compacted {
    size_t size;
    int64_t compacted_offset;
    int64_t records_before;
    int64_t records_after;
    int64_t bytes_before;
    int64_t bytes_after;
};

DLOG_MUST_CHECK int dlog_compact(struct dlog *log, const struct dlog_compact_options *options,
                                 struct dlog_compacted *compacted_out);

struct dlog_damage {
    int64_t offset;
    int64_t end_offset;
    int64_t segment;
    int64_t pos;
    int64_t end_pos;
    const char *why;
};

typedef void dlog_damage_fn(void *ctx, const struct dlog_damage *damage);

struct dlog_verified {
    size_t size;
    int64_t valid_end_offset;
    int64_t valid_bytes;
    int64_t damaged_ranges;
    int64_t wrong_files;
};

DLOG_MUST_CHECK int dlog_verify(struct dlog *log, dlog_damage_fn *found, void *ctx,
                                struct dlog_verified *verified_out);

struct dlog_repaired {
    size_t size;
    int64_t repaired_ranges;
    int64_t left_ranges;
};

DLOG_MUST_CHECK int dlog_repair(struct dlog *log, const char *copy,
                                struct dlog_repaired *repaired_out);

#ifdef __cplusplus
}
#endif
