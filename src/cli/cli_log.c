#include "cli/cli_log.h"

#include <string.h>

#include "base/mem.h"
#include "cli/cli_show.h"
#include "cli/cli_time.h"
#include "os/dir.h"
#include "os/os.h"
#include "storage/log_foreign.h"

enum {
    PROGRESS_MS = 200,
    LINE_MS_MIN = 1000,
    LINE_MS_MAX = 60000,
    PATH_MAX_SIZE = 4096,
    TRIES = 10,
    TRY_MS = 20
};

static enum err open_dir(struct cli_log *l, struct report *report)
{
    enum err e = os_open(&l->os);

    if (e == E_OK)
        e = os_dir_open(l->os, l->path, false, &l->dir);
    if (e == E_NOT_FOUND)
        report_set(report, "there is no such directory");
    else if (e == E_INVAL)
        report_set(report, "it is not a directory");
    else if (e == E_DENIED)
        report_set(report, "permission denied; run this as the user that owns the data");
    else if (e != E_OK)
        report_set(report, "%s", err_text(e));
    return e;
}

/* Something stands in the data directory when an Apache Kafka had it last; only then `root`. */
static enum err open_view(struct cli_log *l, struct os_dir *root, const char *name,
                          struct report *report)
{
    bool is_foreign = false;
    int64_t start;
    enum err e = root == NULL ? E_OK : log_foreign_look(root, &is_foreign);

    if (e == E_OK)
        e = is_foreign ? log_view_open_foreign(l->dir, &l->view, report)
                       : log_view_open(l->dir, &l->view, report);
    if (e != E_OK || root == NULL || !l->view.is_foreign)
        return e;
    e = log_foreign_start(root, name, &start); /* what was deleted is in a segment still */
    if (e != E_OK) {
        report_set(report, "read log-start-offset-checkpoint beside it: %s", err_text(e));
        log_view_release(&l->view);
    } else if (start > l->view.start_offset) {
        l->view.start_offset = start;
    }
    return e;
}

static enum err look_at_root(struct cli_log *l, struct report *report)
{
    struct report ignored = {0};
    struct os_dir *root = NULL;
    const char *name = NULL;
    char *path = NULL;
    enum err e;

    if (cli_log_split(l->path, &path, &name, &ignored) != E_OK ||
        os_dir_open(l->os, path, false, &root) != E_OK)
        root = NULL;
    e = open_view(l, root, name, report);
    os_dir_close(root);
    mem_free(path);
    return e;
}

enum err cli_log_open(const char *path, struct cli_log *log_out, struct report *report)
{
    struct cli_log l = {.path = path};
    enum err e = open_dir(&l, report);

    if (e == E_OK) {
        e = look_at_root(&l, report);
        for (int i = 0; i < TRIES && e == E_NOT_FOUND && cli_log_is_live(&l); i++) {
            cli_sleep_ms(TRY_MS); /* a file that was listed may be gone when it is opened */
            *report = (struct report){0};
            e = look_at_root(&l, report);
        }
        if (e == E_NOT_FOUND)
            report_append(report, "; give the directory of a partition, DATA/TOPIC-PARTITION");
        if (e == E_DENIED)
            report_append(report, "; run this as the user that owns the data");
    }
    if (e != E_OK) {
        report_prefix(report, "%s", path);
        os_dir_close(l.dir);
        os_close(l.os);
        return e;
    }
    *log_out = l;
    return E_OK;
}

void cli_log_close(struct cli_log *log)
{
    log_view_release(&log->view);
    os_dir_close(log->dir);
    os_close(log->os);
}

enum err cli_log_split(const char *path, char **root_out, const char **name_out,
                       struct report *report)
{
    size_t size = strlen(path), at;
    char *root, *name;

    while (size > 1 && path[size - 1] == '/')
        size--;
    for (at = size; at > 0 && path[at - 1] != '/';)
        at--;
    if (at == size || path[at] == '.') {
        report_set(report, "%s: give the directory as DATA/TOPIC-PARTITION", path);
        return E_INVAL;
    }
    root = mem_alloc(size + 3); /* both, each with its NUL, or "." */
    if (root == NULL)
        return E_NOMEM;
    name = root + (at > 0 ? at : 1) + 1;
    memcpy(root, at > 0 ? path : ".", at > 0 ? at : 1);
    name[-1] = 0;
    memcpy(name, path + at, size - at);
    name[size - at] = 0;
    *root_out = root;
    *name_out = name;
    return E_OK;
}

bool cli_log_is_live(const struct cli_log *log)
{
    char path[PATH_MAX_SIZE];
    struct os_dir *parent;
    bool is_held;

    snprintf(path, sizeof(path), "%s/..", log->path);
    if (os_dir_open(log->os, path, false, &parent) != E_OK)
        return false;
    is_held = os_dir_is_locked(parent, ".lock");
    os_dir_close(parent);
    return is_held;
}

bool cli_log_is_moving(const struct cli_log *log, const struct log_walk_item *item)
{
    return item->kind == LOG_WALK_TORN && item->segment + 1 == log->view.segments.count &&
           cli_log_is_live(log);
}

static const struct log_view_segment *segment_of(const struct cli_log *log, int64_t base_offset)
{
    const struct log_view_segment *s =
        log_view_segment_at(&log->view, log_view_find(&log->view, base_offset));

    return s->base_offset == base_offset ? s : NULL;
}

bool cli_log_has_changed(const struct cli_log *log, const struct cli_log *now, int64_t base_offset)
{
    const struct log_view_segment *old = segment_of(log, base_offset);
    const struct log_view_segment *new = segment_of(now, base_offset);

    if (old == NULL || new == NULL)
        return old != new;
    return new->end_offset <= now->view.start_offset || strcmp(old->suffix, new->suffix) != 0 ||
           (old->end_offset != INT64_MAX && old->size != new->size);
}

bool cli_log_renew(struct cli_log *log, const struct log_walk_item *item)
{
    int64_t base_offset = log_view_segment_at(&log->view, item->segment)->base_offset;
    struct report ignored = {0};
    struct cli_log now;

    if (item->kind == LOG_WALK_BATCH || !cli_log_is_live(log) ||
        cli_log_open(log->path, &now, &ignored) != E_OK)
        return false;
    if (!cli_log_has_changed(log, &now, base_offset)) {
        cli_log_close(&now);
        return false;
    }
    cli_log_close(log);
    *log = now;
    return true;
}

const char *cli_log_kind_text(enum log_walk_kind kind)
{
    switch (kind) {
    case LOG_WALK_BATCH:
        break;
    case LOG_WALK_DAMAGE:
        return "damage";
    case LOG_WALK_LOST:
        return "lost";
    case LOG_WALK_TORN:
        return "torn";
    case LOG_WALK_UNREADABLE:
        return "unreadable";
    }
    return "batch";
}

void cli_log_record_json(struct jsonw *j, const struct record_view *record)
{
    struct record_headers it = record_headers_init(record);
    struct record_header header;

    jsonw_put_i64(j, "offset", record->offset);
    jsonw_put_i64(j, "timestamp", record->timestamp_ms);
    jsonw_bytes(j, "key", record->key);
    jsonw_bytes(j, "value", record->value);
    jsonw_put_open(j, "headers", '[');
    while (record_headers_next(&it, &header)) {
        jsonw_open(j, '{');
        jsonw_bytes(j, "name", header.key);
        jsonw_bytes(j, "value", header.value);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
}

static enum err append_field(const char *name, struct slice bytes, struct buf *out)
{
    enum err e = buf_printf(out, " %s=", name);

    if (e == E_OK)
        e = bytes.at == NULL ? buf_printf(out, "(null)") : cli_show_append(bytes, false, out);
    return e;
}

enum err cli_log_record_text(const struct record_view *record, struct buf *out)
{
    struct record_headers it = record_headers_init(record);
    struct record_header header;
    char time[CLI_TIME_SIZE];
    enum err e;

    cli_time_print(record->timestamp_ms, time);
    e = buf_printf(out, "  %lld %s", (long long)record->offset, time);
    if (e == E_OK)
        e = append_field("key", record->key, out);
    if (e == E_OK)
        e = append_field("value", record->value, out);
    while (e == E_OK && record_headers_next(&it, &header)) {
        e = append_field("header", header.key, out);
        if (e == E_OK)
            e = append_field("with", header.value, out);
    }
    return e == E_OK ? buf_append(out, "\n", 1) : e;
}

enum err cli_log_print(const struct cli *cli, struct buf *text, struct report *report)
{
    fwrite(text->at, 1, text->size, cli->out);
    buf_clear(text);
    return ferror(cli->out) ? cli_out_flush(cli, report) : E_OK;
}

static bool progress_is_due(struct cli_progress *p)
{
    int64_t now_ms = os_mono_ms(p->os);

    if (p->pause_ms == 0) { /* what is quick says nothing */
        p->told_ms = now_ms;
        p->pause_ms = p->cli->err_terminal ? PROGRESS_MS : LINE_MS_MIN;
    }
    if (now_ms - p->told_ms < p->pause_ms)
        return false;
    p->told_ms = now_ms;
    if (!p->cli->err_terminal && p->pause_ms < LINE_MS_MAX)
        p->pause_ms *= 2;
    return true;
}

static void progress_print(struct cli_progress *p, int64_t done, int64_t total)
{
    bool is_line = !p->cli->err_terminal;

    p->is_shown = !is_line;
    fprintf(p->cli->err, "%s%s: %lld", is_line ? "dlog: " : "\r", p->what, (long long)(done >> 20));
    if (total > 0)
        fprintf(p->cli->err, " of %lld MiB, %lld %%", (long long)(total >> 20),
                (long long)(done * 100 / total));
    else
        fprintf(p->cli->err, " MiB");
    fprintf(p->cli->err, is_line ? "\n" : "\x1b[K");
}

void cli_progress_tell(struct cli_progress *p, int64_t done, int64_t total)
{
    if (progress_is_due(p))
        progress_print(p, done, total);
}

void cli_progress_walk(struct cli_progress *p, const struct log_view *view,
                       const struct log_walk_item *item)
{
    int64_t done = item->end;

    if (p->cli->out_terminal || !progress_is_due(p))
        return;
    for (size_t i = 0; i < item->segment; i++)
        done += log_view_segment_at(view, i)->size;
    progress_print(p, done, log_view_size(view));
}

void cli_progress_end(struct cli_progress *p)
{
    if (p->is_shown)
        fprintf(p->cli->err, "\r\x1b[K");
    p->is_shown = false;
}
