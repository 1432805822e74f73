#include <stdio.h>
#include <string.h>

#include "base/arena.h"
#include "base/parse.h"
#include "cli/cli.h"
#include "cli/cli_message.h"
#include "cli/cli_record.h"
#include "cli/cli_show.h"
#include "cli/cli_stop.h"
#include "cli/cmd.h"
#include "cli/cmd_consume_wish.h"
#include "dlog.h"
#include "os/dir.h"

/* dlog consume --dir: one log read from its files, through libdlog as any program would. */
enum { BATCH_COUNT = 256, BATCH_WAIT_MS = 100, OUTPUT_MAX = 1 << 30 };

struct consume {
    const struct cli *cli;
    struct cli_consume_wish wish;
    const char *group; /* NULL: none */
    char dir[OS_PATH_SIZE];
    char topic[OS_PATH_SIZE];
    int32_t partition;
    struct dlog_reader *reader;
    int64_t end; /* where we stop */
    int64_t count;
    struct cli_stop stop;
    struct cli_message_printing printing;
    struct arena names; /* of one record's headers */
    struct buf out;
};

/* A directory called <topic>-<partition> says both; any other is partition 0 of its name. */
static void name_log(struct consume *c)
{
    char path[OS_PATH_SIZE];
    const char *slash = os_path_resolve(c->dir, path) == E_OK ? strrchr(path, '/') : NULL;
    int64_t partition;
    char *dash;

    snprintf(c->topic, sizeof(c->topic), "%s", slash == NULL ? c->dir : slash + 1);
    dash = strrchr(c->topic, '-');
    if (dash != NULL && parse_i64(slice_of_text(dash + 1), &partition) == E_OK &&
        partition <= INT32_MAX) {
        *dash = 0;
        c->partition = (int32_t)partition;
    }
}

static enum err options_read(struct consume *c, struct report *report)
{
    const struct cli_args *args = c->cli->args;
    const char *dir = cli_args_get(args, "dir");
    bool has_topic = cli_args_word_count(args) > 0;
    enum err e = cli_consume_read_wish(c->cli, &c->wish, report);
    int size;

    if (e != E_OK)
        return e;
    c->group = cli_args_get(args, "group");
    size = has_topic ? snprintf(c->dir, sizeof(c->dir), "%s/%s-%d", dir, cli_args_word(args, 0),
                                (int)c->wish.partition)
                     : snprintf(c->dir, sizeof(c->dir), "%s", dir);
    if (has_topic != (c->wish.partition >= 0))
        report_set(report, "--dir reads one log: name its directory, or the data directory with "
                           "both TOPIC and --partition");
    else if (size >= (int)sizeof(c->dir))
        report_set(report, "--dir: the path is too long");
    else if (c->group != NULL && c->wish.from.kind != CLI_PLACE_START &&
             c->wish.from.kind != CLI_PLACE_END)
        report_set(report, "with --group, --from is start or end");
    else
        return cli_message_printing_read(c->cli, &c->printing, report);
    return E_INVAL;
}

static enum err fail(const struct consume *c, int err, struct report *report)
{
    long long offset = (long long)dlog_reader_offset(c->reader);

    if (err == DLOG_E_OUT_OF_RANGE)
        report_set(report, "%s: offset %lld is no longer in the log: retention was faster", c->dir,
                   offset);
    else if (err == DLOG_E_CORRUPT)
        report_set(report, "%s is damaged at offset %lld: see dlog log verify", c->dir, offset);
    else
        report_set(report, "%s, offset %lld: %s", c->dir, offset, dlog_strerror(err));
    return E_IO;
}

/* Move the reader to a place; an offset outside of [start, end] stands for the nearer one. */
static int go_to(struct consume *c, const struct cli_place *place, int64_t start, int64_t end)
{
    switch (place->kind) {
    case CLI_PLACE_START:
        return dlog_reader_seek(c->reader, DLOG_FROM_START);
    case CLI_PLACE_SHIFT:
        if (place->value < 0)
            return dlog_reader_seek_last(c->reader, place->value < -end ? end : -place->value);
        break;
    case CLI_PLACE_TIME:
        return dlog_reader_seek_time(c->reader, place->value);
    case CLI_PLACE_OFFSET:
        if (place->value < end)
            return dlog_reader_seek(c->reader, place->value < start ? start : place->value);
        break;
    case CLI_PLACE_END:
        break;
    }
    return dlog_reader_seek(c->reader, end);
}

/* Where to begin and to stop. The reader was opened at the start, the end or its position. */
static enum err find_places(struct consume *c, struct report *report)
{
    const struct cli_place *from = &c->wish.from;
    int64_t opened = dlog_reader_offset(c->reader);
    int64_t start, end;
    int err = dlog_reader_range(c->reader, &start, &end);

    if (err != DLOG_OK)
        return fail(c, err, report);
    if (from->kind == CLI_PLACE_OFFSET && (from->value < start || from->value > end)) {
        report_set(report, "%s has no offset %lld: it holds %lld up to %lld", c->dir,
                   (long long)from->value, (long long)start, (long long)end);
        return E_OUT_OF_RANGE;
    }
    if (opened < start) {
        if (c->group != NULL)
            cli_note(c->cli, "offsets %lld to %lld were deleted before %s read them",
                     (long long)opened, (long long)start - 1, c->group);
        opened = start;
    }
    err = go_to(c, &c->wish.until, start, end);
    c->end = c->wish.follow ? INT64_MAX : dlog_reader_offset(c->reader);
    if (err == DLOG_OK && (from->kind == CLI_PLACE_START || from->kind == CLI_PLACE_END))
        err = dlog_reader_seek(c->reader, opened);
    else if (err == DLOG_OK)
        err = go_to(c, from, start, end);
    return err == DLOG_OK ? E_OK : fail(c, err, report);
}

static enum err open_reader(struct consume *c, struct report *report)
{
    int64_t from = c->wish.from.kind == CLI_PLACE_END ? DLOG_FROM_END : DLOG_FROM_START;
    struct dlog_reader_options options;

    dlog_reader_options_init(&options, sizeof(options));
    options.name = c->group;
    options.sees_written = cli_args_has(c->cli->args, "written");
    options.report = report->text;
    options.report_size = sizeof(report->text);
    if (dlog_reader_open_dir(c->dir, from, &options, &c->reader) != DLOG_OK)
        return E_IO;
    name_log(c);
    return find_places(c, report);
}

static enum err take_headers(struct consume *c, const struct dlog_record *record)
{
    enum err e = E_OK;

    vec_clear(&c->printing.headers);
    arena_clear(&c->names);
    for (size_t i = 0; i < record->header_count && e == E_OK; i++) {
        const struct dlog_header *h = &record->headers[i];
        char *name = arena_alloc(&c->names, h->key_size + 1);

        if (name == NULL)
            return E_NOMEM;
        slice_to_text(slice_of(h->key, h->key_size), name, h->key_size + 1);
        e = vec_push(&c->printing.headers,
                     &(struct cli_header){name, slice_of(h->value, h->value_size)});
    }
    return e;
}

static enum err print(struct consume *c, const struct dlog_record *record, struct report *report)
{
    const struct cli_message_printing *p = &c->printing;
    enum err e = take_headers(c, record);
    struct cli_record shown = {.topic = c->topic,
                               .partition = c->partition,
                               .offset = record->offset,
                               .timestamp_ms = record->timestamp_ms,
                               .key = slice_of(record->key, record->key_size),
                               .value = slice_of(record->value, record->value_size),
                               .headers = p->headers.at,
                               .header_count = p->headers.count,
                               .is_shown = p->is_shown};

    if (e == E_OK)
        e = p->is_json ? cli_record_json(&shown, &c->out)
                       : cli_record_format(&shown, p->format, &c->out);
    if (e != E_OK)
        report_set(report, "%s, offset %lld: %s", c->dir, (long long)record->offset, err_text(e));
    return e;
}

/* Print what is there, and then commit it. E_TIMEOUT: nothing is. */
static enum err take_batch(struct consume *c, struct report *report)
{
    struct dlog_record records[BATCH_COUNT];
    size_t count, done = 0;
    enum err e = E_OK;
    int err = dlog_reader_next_batch(c->reader, c->wish.follow ? BATCH_WAIT_MS : 0, records,
                                     BATCH_COUNT, &count);

    if (err != DLOG_OK)
        return err == DLOG_E_END ? E_TIMEOUT : fail(c, err, report);
    for (; e == E_OK && done < count && records[done].offset < c->end &&
           c->count != c->wish.count_max;
         done++, c->count++)
        e = print(c, &records[done], report);
    if (done > 0)
        fwrite(c->out.at, 1, c->out.size, c->cli->out);
    buf_clear(&c->out);
    if (e == E_OK)
        e = cli_out_flush(c->cli, report); /* also tells of a pipe that was closed */
    if (e == E_OK && done > 0 && c->group != NULL)
        err = dlog_reader_commit(c->reader, records[done - 1].offset + 1, 0);
    return err == DLOG_OK ? e : fail(c, err, report);
}

/* Without this, a log whose writer syncs seldom, or whose broker is down, would just look short. */
static void tell_unseen(const struct consume *c)
{
    struct dlog_reader_options options;
    struct dlog_reader *written;
    int64_t more;

    dlog_reader_options_init(&options, sizeof(options));
    options.sees_written = true;
    if (dlog_reader_open_dir(c->dir, DLOG_FROM_END, &options, &written) != DLOG_OK)
        return;
    more = dlog_reader_offset(written) - c->end;
    dlog_reader_close(written);
    if (more > 0)
        cli_note(c->cli, "%lld more written, not known to be durable or committed: see --written",
                 (long long)more);
}

static enum err take_all(struct consume *c, struct report *report)
{
    enum err e = cli_stop_open(&c->stop);

    while (e == E_OK && dlog_reader_offset(c->reader) < c->end && c->count != c->wish.count_max &&
           !cli_stop_is_asked(&c->stop)) {
        e = take_batch(c, report);
        if (e == E_TIMEOUT && c->wish.follow)
            e = E_OK;
    }
    if (e != E_OK && e != E_TIMEOUT)
        return e == E_CLOSED ? E_OK : e;
    if (!c->wish.follow && c->wish.until.kind == CLI_PLACE_END && c->count != c->wish.count_max &&
        !cli_args_has(c->cli->args, "written"))
        tell_unseen(c);
    return E_OK;
}

int cli_consume_dir(struct cli *cli)
{
    struct consume c = {.cli = cli, .stop = {.descriptor = -1}};
    struct report report = {0};
    bool is_usage_error;
    enum err e;

    buf_init(&c.out, OUTPUT_MAX);
    arena_init(&c.names, OUTPUT_MAX);
    cli_message_printing_init(&c.printing);
    e = options_read(&c, &report);
    is_usage_error = e == E_INVAL;
    if (e == E_OK)
        e = open_reader(&c, &report);
    if (e == E_OK)
        e = take_all(&c, &report);
    dlog_reader_close(c.reader);
    cli_stop_close(&c.stop);
    cli_message_printing_release(&c.printing);
    arena_release(&c.names);
    buf_release(&c.out);
    if (is_usage_error)
        return cli_usage_error(cli, &report);
    return e == E_OK ? CLI_DONE : cli_fail(cli, &report);
}
