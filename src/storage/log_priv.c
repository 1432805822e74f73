#include "storage/log_priv.h"

#include "base/search.h"
#include "os/dir.h"
#include "os/file.h"
#include "os/os.h"

enum err log_dir_open(const struct log *log, struct os_dir **dir_out)
{
    return os_dir_open_in(log->root->dir, log->name, false, dir_out);
}

int64_t log_segment_end(const struct log *log, size_t i)
{
    return i + 1 < log_segment_count(log) ? log_segment_at(log, i + 1)->base_offset
                                          : log->end_offset;
}

size_t log_segment_index(const struct log *log, int64_t offset)
{
    struct search s = search_init((int64_t)log_segment_count(log));

    while (search_next(&s))
        search_tell(&s, log_segment_at(log, (size_t)s.at)->base_offset <= offset);
    return s.at == 0 ? 0 : (size_t)s.at - 1;
}

void log_tell_time(struct log *log, int64_t wall_ms)
{
    log->wall_ms = wall_ms;
    log->told_mono_ms = os_mono_ms(log->root->os);
}

int64_t log_now_ms(const struct log *log)
{
    return log->wall_ms + os_mono_ms(log->root->os) - log->told_mono_ms;
}

enum err log_break(struct log *log, enum err e)
{
    log->is_broken = true;
    atomic_store_explicit(&log->root->is_broken, true, memory_order_relaxed);
    return e;
}

bool log_refuses(const struct log *log)
{
    return log->is_broken || log_root_is_broken(log->root);
}

struct log_point log_end_point(const struct log *log)
{
    const struct segment *s = log_active(log);

    return (struct log_point){.offset = log->end_offset,
                              .segment = s->base_offset,
                              .pos = s->size,
                              .max_timestamp = s->max_timestamp,
                              .max_timestamp_offset = s->max_timestamp_offset};
}

bool log_scrub_is_old(const struct log *log, int64_t checked_ms, int64_t wall_ms)
{
    int64_t age_ms = wall_ms - checked_ms;

    return log->options.scrub_interval_ms > 0 &&
           (age_ms < 0 || age_ms >= log->options.scrub_interval_ms);
}

void log_refresh_max_timestamp(struct log *log)
{
    log->max_timestamp = -1;
    log->max_timestamp_offset = -1;
    for (size_t i = 0; i < log_segment_count(log); i++) {
        const struct segment *s = log_segment_at(log, i);

        if (s->max_timestamp > log->max_timestamp) {
            log->max_timestamp = s->max_timestamp;
            log->max_timestamp_offset = s->max_timestamp_offset;
        }
    }
}

enum err log_put_file(const struct log *log, struct os_dir *dir, const char *name,
                      struct slice bytes)
{
    return log->is_fresh ? log_write_file(dir, name, bytes) : os_dir_replace_file(dir, name, bytes);
}

enum err log_write_file(struct os_dir *dir, const char *name, struct slice bytes)
{
    struct os_file *file;
    enum err e = os_file_open(dir, name, OS_FILE_CREATE, &file);

    if (e != E_OK)
        return e;
    e = os_file_truncate(file, 0);
    if (e == E_OK)
        e = os_file_write(file, 0, bytes.at, bytes.size);
    os_file_unref(file);
    return e;
}
