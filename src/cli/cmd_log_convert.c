#include <string.h>

#include "base/mem.h"
#include "cli/cli_frame.h"
#include "cli/cli_log.h"
#include "cli/cli_log_writer.h"
#include "cli/cli_repack.h"
#include "cli/cli_show.h"
#include "cli/cli_stop.h"
#include "cli/cmd.h"
#include "os/dir.h"

/*
 * dlog log convert: a log of messages becomes a log of batches, which a broker serves. Offsets,
 * timestamps and keys stay. A log of batches is copied with the batches compressed again that some
 * clients cannot read (cli_repack.h); the copy can take its place. The source is only looked at.
 * The target is written under another name and gets its own when it is whole and durable:
 *
 *     TARGET.converting --rename--> TARGET
 */
enum { OUTPUT_MAX = 1 << 16, STOP_EVERY = 1024 /* frames */ };

static const char SUFFIX[] = ".converting";

struct convert {
    struct cli *cli;
    const char *path; /* of the target */
    char *stage;      /* the path it is written under; owned */
    struct cli_log log;
    struct log_walk walk;
    struct cli_frame frame;
    struct cli_log_writer writer;
    struct cli_progress progress;
    struct cli_stop stop;
    struct report report;
    int64_t done_bytes;
    int64_t records;
    int64_t skipped; /* offsets */
    bool skips;
    bool is_damaged;
};

static enum err skip(struct convert *c, const struct log_walk_item *item, const char *why)
{
    const char *kind = item->kind == LOG_WALK_BATCH ? "damage" : cli_log_kind_text(item->kind);

    c->is_damaged = true;
    if (!c->skips) {
        report_set(&c->report,
                   "%s: %s at offsets %lld to %lld: %s; repair it, or leave them out with "
                   "--skip-damage",
                   c->log.path, kind, (long long)item->offset, (long long)item->offset_end - 1,
                   why);
        return E_CORRUPT;
    }
    cli_progress_end(&c->progress);
    cli_note(c->cli, "%s: %s, offsets %lld to %lld left out: %s", c->log.path, kind,
             (long long)item->offset, (long long)item->offset_end - 1, why);
    if (item->offset_end > item->offset)
        c->skipped += item->offset_end - item->offset;
    return E_OK;
}

static enum err convert_frame(struct convert *c, const struct log_walk_item *item)
{
    enum err e = cli_frame_read(&c->frame, &c->walk, item);
    struct record_view record;

    if (cli_frame_is_wrong(e))
        return skip(c, item, "the value cannot be decompressed");
    while (e == E_OK && cli_frame_next(&c->frame, &record)) {
        struct record_draft draft = {
            .timestamp_ms = record.timestamp_ms, .key = record.key, .value = record.value};

        if (record.offset < c->log.view.start_offset)
            continue;
        e = cli_log_writer_skip_to(&c->writer, record.offset, &c->report);
        if (e == E_OK)
            e = cli_log_writer_add(&c->writer, &draft, &c->report);
        c->records++;
    }
    return e;
}

static enum err repack_frame(struct convert *c, const struct log_walk_item *item)
{
    bool is_repacked;
    enum err e = cli_repack_read(&c->frame, &c->walk, item, &is_repacked);

    if (cli_frame_is_wrong(e))
        return skip(c, item, "the batch cannot be decompressed");
    if (e != E_OK)
        return e;
    if (is_repacked)
        c->records += item->header.record_count;
    return cli_log_writer_add_batch(&c->writer, buf_slice(&c->frame.bytes), &c->report);
}

/* What a broker needs to take the copy for its partition. */
static enum err repack_finish(struct convert *c)
{
    const struct log_view *view = &c->log.view;
    struct uuid topic_id = log_dir_topic_id(view->dir);
    struct log *log = c->writer.log;
    enum err e = E_OK;

    if (log_end_offset(log) < log_view_segment_at(view, view->segments.count - 1)->base_offset) {
        report_set(&c->report, "%s: its last offsets have no records; append one first",
                   c->log.path);
        return E_INVAL;
    }
    if (!uuid_is_zero(topic_id))
        e = log_set_topic_id(log, topic_id);
    if (e == E_OK && view->start_offset > log_start_offset(log))
        e = log_delete_before(log, view->start_offset);
    return e;
}

static bool is_batches(const struct convert *c)
{
    return c->log.view.format == LOG_FORMAT_BATCH;
}

static enum err convert_all(struct convert *c)
{
    int64_t total = log_view_size(&c->log.view);
    struct log_walk_item item;
    enum err e = log_walk_init(&c->walk, &c->log.view, 0);

    if (e != E_OK)
        return e;
    for (int i = 0; e == E_OK; i++) {
        if (i % STOP_EVERY == 0 && cli_stop_is_asked(&c->stop)) {
            report_set(&c->report, "interrupted; nothing was made");
            e = E_CANCELLED;
            break;
        }
        e = log_walk_next(&c->walk, &item);
        if (e != E_OK)
            break;
        if (item.kind != LOG_WALK_BATCH)
            e = skip(c, &item, item.why);
        else
            e = is_batches(c) ? repack_frame(c, &item) : convert_frame(c, &item);
        c->done_bytes += item.end - item.pos;
        cli_progress_tell(&c->progress, c->done_bytes, total);
    }
    cli_progress_end(&c->progress);
    log_walk_release(&c->walk);
    if (e != E_NOT_FOUND)
        return e;
    e = is_batches(c) ? repack_finish(c) : E_OK;
    return e == E_OK ? cli_log_writer_sync(&c->writer, &c->report) : e;
}

/* Before anything is written: is there something already? What an earlier try left goes. */
static enum err prepare(struct convert *c)
{
    char *root = NULL;
    const char *name, *stage_name;
    char *stage_root = NULL;
    struct os_dir *dir = NULL, *old = NULL;
    size_t size = strlen(c->path);
    enum err e;

    while (size > 1 && c->path[size - 1] == '/')
        size--;
    c->stage = mem_must_alloc(size + sizeof(SUFFIX));
    memcpy(c->stage, c->path, size);
    memcpy(c->stage + size, SUFFIX, sizeof(SUFFIX));
    e = cli_log_split(c->path, &root, &name, &c->report);
    if (e == E_OK)
        e = cli_log_split(c->stage, &stage_root, &stage_name, &c->report);
    if (e == E_OK)
        e = os_dir_open(c->log.os, root, false, &dir);
    if (e == E_OK && os_dir_is_locked(dir, ".lock"))
        e = E_BUSY;
    if (e == E_BUSY)
        report_set(&c->report, "a broker or another process has %s open; stop it first", root);
    if (e == E_OK && os_dir_open_in(dir, name, false, &old) != E_NOT_FOUND) {
        report_set(&c->report, "%s: it exists; name a new one", c->path);
        e = E_EXISTS;
    }
    if (e == E_OK)
        e = os_dir_remove_tree(dir, stage_name);
    os_dir_close(old);
    os_dir_close(dir);
    mem_free(root);
    mem_free(stage_root);
    return e == E_NOT_FOUND ? E_OK : e;
}

/* The last step: from here on it is a log. */
static enum err place(struct convert *c)
{
    struct os_dir *dir = log_root_dir(c->writer.root);
    const char *from = c->writer.name;
    char *to = mem_must_alloc(strlen(from) + 1);
    size_t size = strlen(from) + 1 - sizeof(SUFFIX);
    enum err e;

    memcpy(to, from, size);
    to[size] = 0;
    cli_log_writer_shut(&c->writer);
    e = os_dir_rename(dir, from, to);
    if (e == E_OK)
        e = os_dir_sync(dir);
    if (e != E_OK)
        report_set(&c->report, "rename %s to %s: %s", c->stage, c->path, err_text(e));
    mem_free(to);
    return e;
}

static enum err print(struct convert *c, int64_t first, int64_t end)
{
    struct buf out;
    struct jsonw j;
    const struct jsonw_number numbers[] = {{"start_offset", first},
                                           {"end_offset", end},
                                           {"records", c->records},
                                           {"skipped_offsets", c->skipped}};
    enum err e;

    buf_init(&out, OUTPUT_MAX);
    j = jsonw_init(&out);
    if (!cli_args_has(c->cli->args, "json")) {
        e = cli_show_printf(&out, "%s: converted %lld records, offsets %lld to %lld", c->path,
                            (long long)c->records, (long long)first, (long long)end);
        if (e == E_OK && c->is_damaged)
            e = buf_printf(&out, ", %lld left out", (long long)c->skipped);
    } else {
        jsonw_open(&j, '{');
        jsonw_put_text(&j, "log", c->path);
        jsonw_numbers(&j, numbers, sizeof(numbers) / sizeof(numbers[0]));
        jsonw_close(&j, '}');
        e = jsonw_done(&j);
    }
    if (e == E_OK)
        e = buf_append(&out, "\n", 1);
    if (e == E_OK)
        e = cli_log_print(c->cli, &out, &c->report);
    buf_release(&out);
    return e;
}

static enum err convert(struct convert *c, const struct cli_log_writer_options *options)
{
    int64_t first, end;
    enum err e = cli_stop_open(&c->stop);

    if (e == E_OK)
        e = prepare(c);
    if (e == E_OK)
        e = cli_log_writer_open(c->stage, options, &c->writer, &c->report);
    if (e != E_OK)
        return e;
    c->progress = (struct cli_progress){.cli = c->cli, .os = c->log.os, .what = c->log.path};
    e = convert_all(c);
    if (e != E_OK) {
        cli_log_writer_drop(&c->writer);
        return e;
    }
    first = log_start_offset(c->writer.log);
    end = log_end_offset(c->writer.log);
    e = place(c);
    cli_log_writer_close(&c->writer);
    return e == E_OK ? print(c, first, end) : e;
}

/* Segments keep their size, because retention deletes whole ones. */
static enum err repack(struct convert *c, struct cli_log_writer_options *options)
{
    const struct log_view *view = &c->log.view;
    bool is_needed;
    enum err e = cli_repack_is_needed(&c->frame, view, &is_needed);

    if (e != E_OK)
        return e;
    if (!is_needed) {
        report_set(&c->report, "%s: it is in batches already, a broker serves it as it is",
                   c->log.path);
        return E_INVAL;
    }
    if (options->codec != CODEC_NONE) {
        report_set(&c->report, "%s: batches keep their codec; leave out --compression",
                   c->log.path);
        return E_INVAL;
    }
    for (size_t i = 0; i < view->segments.count; i++) {
        if (log_view_segment_at(view, i)->size > options->roll_bytes)
            options->roll_bytes = log_view_segment_at(view, i)->size;
    }
    return convert(c, options);
}

static int convert_run(struct cli *cli)
{
    struct convert c = {.cli = cli,
                        .stop = {.descriptor = -1},
                        .path = cli_args_word(cli->args, 1),
                        .skips = cli_args_has(cli->args, "skip-damage")};
    struct cli_log_writer_options options = {.is_new = true};
    const char *codec = cli_args_get(cli->args, "compression");
    enum err e;

    if (codec != NULL && codec_parse(slice_of_text(codec), &options.codec) != E_OK) {
        report_set(&c.report, "--compression %s: none, gzip, snappy, lz4 or zstd", codec);
        return cli_usage_error(cli, &c.report);
    }
    e = cli_log_open(cli_args_word(cli->args, 0), &c.log, &c.report);
    if (e != E_OK)
        return cli_fail(cli, &c.report);
    cli_frame_init(&c.frame);
    e = is_batches(&c) ? repack(&c, &options) : convert(&c, &options);
    cli_frame_release(&c.frame);
    cli_log_close(&c.log);
    cli_stop_close(&c.stop);
    mem_free(c.stage);
    if (e == E_OK || e == E_CLOSED)
        return c.is_damaged ? CLI_DAMAGED : CLI_DONE;
    if (c.report.text[0] == 0)
        report_set(&c.report, "%s: %s", c.path, err_text(e));
    cli_fail(cli, &c.report);
    return e == E_CORRUPT ? CLI_DAMAGED : CLI_FAILED;
}

static const struct cli_option OPTIONS[] = {
    {"compression", 'z', "CODEC", "of the batches: none (default), gzip, snappy, lz4 or zstd"},
    {"skip-damage", 0, NULL, "leave out damaged records; the others keep their offsets"},
    {"json", 'j', NULL, "one JSON object"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_log_convert = {
    .noun = "log",
    .verb = "convert",
    .arguments = "SOURCE TARGET",
    .words_min = 2,
    .words_max = 2,
    .summary = "convert a log of messages into batches, which a broker can serve",
    .notes =
        "Both are directories of a log. SOURCE is not changed; no process should be writing to\n"
        "it. TARGET must not exist. Offsets, timestamps and keys stay. Exit code 3: there is\n"
        "damage; without --skip-damage nothing was made.\n\n"
        "A log of batches is copied if some clients cannot read all of it, as Java clients cannot\n"
        "read LZ4 with linked blocks. Such batches are compressed again, and TARGET can replace "
        "SOURCE.\n\n"
        "Examples:\n"
        "  dlog log convert events/log converted/events-0 -z zstd\n",
    .options = OPTIONS,
    .run = convert_run,
};
