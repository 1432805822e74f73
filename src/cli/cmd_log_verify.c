#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "cli/cli_log.h"
#include "cli/cli_show.h"
#include "cli/cli_table.h"
#include "cli/cmd.h"
#include "os/dir.h"
#include "os/os.h"
#include "storage/care/log_verify.h"

/*
 * dlog log verify: read logs as they are on disk and say what is wrong with them. A data directory
 * stands for all the logs in it.
 */
enum { OUTPUT_MAX = 1 << 30, LOGS_MAX = 1 << 20, NAME_SIZE = 32, PATH_SIZE = 4096 };

struct verify_run {
    struct cli *cli;
    struct buf out;
    struct report report;
    struct cli_progress progress;
    int64_t damaged; /* logs */
    int64_t unread;
};

static void segment_text(int64_t base_offset, char text_out[NAME_SIZE])
{
    snprintf(text_out, NAME_SIZE, "%020lld.log", (long long)base_offset);
}

static void json_ranges(struct jsonw *j, const struct log_verify_result *result)
{
    jsonw_put_open(j, "ranges", '[');
    for (size_t i = 0; i < result->ranges.count; i++) {
        const struct log_verify_range *r = log_verify_range_at(result, i);
        char name[NAME_SIZE];

        segment_text(r->segment, name);
        jsonw_open(j, '{');
        jsonw_put_text(j, "kind", cli_log_kind_text(r->kind));
        jsonw_put_text(j, "file", name);
        jsonw_put_i64(j, "pos", r->pos);
        jsonw_put_i64(j, "end", r->end);
        jsonw_put_i64(j, "offset", r->offset);
        jsonw_put_i64(j, "offset_end", r->offset_end);
        jsonw_put_text(j, "why", r->why);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
}

static void json_files(struct jsonw *j, const struct log_verify_result *result)
{
    jsonw_put_open(j, "files", '[');
    for (size_t i = 0; i < result->files.count; i++) {
        const struct log_verify_file *f = vec_at(&result->files, i);

        jsonw_open(j, '{');
        jsonw_put_text(j, "file", f->name);
        jsonw_key(j, "entry");
        if (f->entry < 0)
            jsonw_null(j);
        else
            jsonw_i64(j, f->entry);
        jsonw_put_text(j, "why", f->why);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
}

static enum err print_json(struct verify_run *run, const char *path,
                           const struct log_verify_result *result)
{
    struct jsonw j = jsonw_init(&run->out);
    const struct jsonw_number numbers[] = {{"start_offset", result->start_offset},
                                           {"end_offset", result->end_offset},
                                           {"segments", result->segments},
                                           {"batches", result->batches},
                                           {"bytes", result->bytes},
                                           {"wrong_ranges", result->range_count},
                                           {"wrong_files", result->file_count}};
    enum err e;

    jsonw_open(&j, '{');
    jsonw_put_text(&j, "log", path);
    jsonw_put_bool(&j, "right", log_verify_is_right(result));
    jsonw_numbers(&j, numbers, sizeof(numbers) / sizeof(numbers[0]));
    json_ranges(&j, result);
    json_files(&j, result);
    jsonw_close(&j, '}');
    e = jsonw_done(&j);
    return e == E_OK ? buf_append(&run->out, "\n", 1) : e;
}

static enum err print_ranges(struct verify_run *run, const struct log_verify_result *result)
{
    static const char *const TITLES[] = {"KIND", "FILE", ">POS", ">END", ">OFFSETS", "WHY"};
    struct cli_table t;
    enum err e;

    cli_table_init(&t, TITLES, sizeof(TITLES) / sizeof(TITLES[0]));
    for (size_t i = 0; i < result->ranges.count; i++) {
        const struct log_verify_range *r = log_verify_range_at(result, i);
        char name[NAME_SIZE];

        segment_text(r->segment, name);
        cli_table_cell(&t, "%s", cli_log_kind_text(r->kind));
        cli_table_cell(&t, "%s", name);
        cli_table_cell(&t, "%lld", (long long)r->pos);
        cli_table_cell(&t, "%lld", (long long)r->end);
        if (r->offset_end > r->offset)
            cli_table_cell(&t, "%lld..%lld", (long long)r->offset, (long long)r->offset_end - 1);
        else
            cli_table_cell(&t, "-");
        cli_table_cell(&t, "%s", r->why);
    }
    e = result->ranges.count == 0 ? E_OK : cli_table_print(&t, 2, run->cli->colour, &run->out);
    cli_table_release(&t);
    return e;
}

static enum err print_text(struct verify_run *run, const char *path,
                           const struct log_verify_result *result)
{
    enum err e = cli_show_printf(
        &run->out, "%s: %s: offsets %lld to %lld, %lld batches, %lld bytes, %lld segment%s\n", path,
        log_verify_is_right(result) ? "right" : "DAMAGED", (long long)result->start_offset,
        (long long)result->end_offset, (long long)result->batches, (long long)result->bytes,
        (long long)result->segments, result->segments == 1 ? "" : "s");

    if (e == E_OK)
        e = print_ranges(run, result);
    for (size_t i = 0; i < result->files.count && e == E_OK; i++) {
        const struct log_verify_file *f = vec_at(&result->files, i);

        e = cli_show_printf(&run->out, "  %s: ", f->name);
        if (e == E_OK && f->entry >= 0)
            e = cli_show_printf(&run->out, "entry %lld: ", (long long)f->entry);
        if (e == E_OK)
            e = cli_show_printf(&run->out, "%s\n", f->why);
    }
    if (e == E_OK && result->range_count > (int64_t)result->ranges.count)
        e = cli_show_printf(&run->out, "  and %lld more\n",
                            (long long)result->range_count - (long long)result->ranges.count);
    return e;
}

static bool progress(void *ctx, int64_t done, int64_t total)
{
    struct verify_run *run = ctx;

    cli_progress_tell(&run->progress, done, total);
    return true;
}

/*
 * A broker has the log open: the tail that it is writing at this moment is not torn (no sealed
 * segment has one), and what it deleted or replaced since we looked is not wrong.
 */
static void forget_moving(const struct cli_log *l, struct log_verify_result *result)
{
    int64_t last = log_view_segment_at(&l->view, l->view.segments.count - 1)->base_offset;
    struct report ignored = {0};
    struct cli_log now;

    if (log_verify_is_right(result) || !cli_log_is_live(l) ||
        cli_log_open(l->path, &now, &ignored) != E_OK)
        return;
    for (size_t i = result->ranges.count; i-- > 0;) {
        const struct log_verify_range *r = log_verify_range_at(result, i);

        if ((r->kind != LOG_WALK_TORN || r->segment != last) &&
            !cli_log_has_changed(l, &now, r->segment))
            continue;
        vec_remove(&result->ranges, i);
        result->range_count--;
    }
    for (size_t i = result->files.count; i-- > 0;) {
        const struct log_verify_file *f = vec_at(&result->files, i);
        int64_t base;

        if (parse_i64(slice_of(f->name, strcspn(f->name, ".")), &base) != E_OK ||
            !cli_log_has_changed(l, &now, base))
            continue;
        vec_remove(&result->files, i);
        result->file_count--;
    }
    cli_log_close(&now);
}

/* A log that cannot be read keeps nobody from the next one. */
static void leave_out(struct verify_run *run, const struct report *why)
{
    run->unread++;
    (void)cli_fail(run->cli, why);
}

/* Errors of this and the following are those of the output. */
static enum err verify_log(struct verify_run *run, struct cli_log *l)
{
    struct log_verify_options options = {
        .progress = progress,
        .ctx = run,
        .is_uncached = !cli_args_has(run->cli->args, "cached"),
    };
    struct log_verify_result result;
    enum err e;

    run->progress = (struct cli_progress){.cli = run->cli, .os = l->os, .what = l->path};
    e = log_verify_view(&l->view, &options, &result);
    cli_progress_end(&run->progress);
    if (e != E_OK) {
        struct report why = {0};

        report_set(&why, "%s: %s", l->path, err_text(e));
        leave_out(run, &why);
        return E_OK;
    }
    forget_moving(l, &result);
    run->damaged += !log_verify_is_right(&result);
    e = cli_args_has(run->cli->args, "json") ? print_json(run, l->path, &result)
                                             : print_text(run, l->path, &result);
    log_verify_release(&result);
    return e == E_OK ? cli_log_print(run->cli, &run->out, &run->report) : e;
}

struct children {
    struct vec names; /* of char *, owned */
    enum err err;
};

static bool see(void *ctx, const char *name, bool is_dir)
{
    struct children *c = ctx;
    char *copy;

    if (!is_dir || name[0] == '.' || strcmp(name, "lost+found") == 0)
        return true;
    copy = strdup(name);
    c->err = copy == NULL ? E_NOMEM : vec_push(&c->names, &copy);
    if (c->err != E_OK)
        free(copy);
    return c->err == E_OK;
}

static enum err list_children(const char *path, struct children *c)
{
    struct os_dir *dir = NULL;
    struct os *os = NULL;
    enum err e = os_open(&os);

    if (e == E_OK)
        e = os_dir_open(os, path, false, &dir);
    if (e == E_OK)
        e = os_dir_list(dir, see, c);
    os_dir_close(dir);
    os_close(os);
    return e == E_OK ? c->err : e;
}

static enum err verify_child(struct verify_run *run, const char *path, bool *found)
{
    struct report why = {0};
    struct cli_log l;
    enum err e = cli_log_open(path, &l, &why);

    if (e == E_NOT_FOUND) /* no log, and nobody said it was one */
        return E_OK;
    *found = true;
    if (e != E_OK) {
        leave_out(run, &why);
        return E_OK;
    }
    e = verify_log(run, &l);
    cli_log_close(&l);
    return e;
}

/* Every log in a data directory; false: there is none. */
static enum err verify_children(struct verify_run *run, const char *path, bool *found_out)
{
    struct children c = {.err = E_OK};
    enum err e = E_OK;

    *found_out = false;
    vec_init(&c.names, sizeof(char *), LOGS_MAX);
    if (list_children(path, &c) != E_OK)
        e = E_NOT_FOUND;
    for (size_t i = 0; i < c.names.count; i++) {
        char *name = *(char **)vec_at(&c.names, i);
        char child[PATH_SIZE];

        snprintf(child, sizeof(child), "%s%s%s", path, path[strlen(path) - 1] == '/' ? "" : "/",
                 name);
        free(name);
        if (e == E_OK)
            e = verify_child(run, child, found_out);
    }
    vec_release(&c.names);
    return e;
}

static enum err verify_path(struct verify_run *run, const char *path)
{
    struct report why = {0};
    bool found = false;
    struct cli_log l;
    enum err e = cli_log_open(path, &l, &why);

    if (e == E_OK) {
        e = verify_log(run, &l);
        cli_log_close(&l);
        return e;
    }
    if (e == E_NOT_FOUND && path[0] != 0)
        e = verify_children(run, path, &found);
    if (!found)
        leave_out(run, &why);
    return found ? e : E_OK;
}

static int verify_run(struct cli *cli)
{
    struct verify_run run = {.cli = cli};
    enum err e = E_OK;

    buf_init(&run.out, OUTPUT_MAX);
    for (int i = 0; i < cli_args_word_count(cli->args) && e == E_OK; i++)
        e = verify_path(&run, cli_args_word(cli->args, i));
    buf_release(&run.out);
    if (e != E_OK && e != E_CLOSED)
        return cli_failed(cli, e, &run.report);
    if (run.damaged > 0)
        return CLI_DAMAGED;
    return run.unread > 0 ? CLI_FAILED : CLI_DONE;
}

static const struct cli_option OPTIONS[] = {
    {"json", 'j', NULL, "one JSON object a line for each log"},
    {"cached", 0, NULL, "read from the page cache: faster, but misses damage on the disk"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_log_verify = {
    .noun = "log",
    .verb = "verify",
    .arguments = "DIR...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "check the files of logs for damage",
    .notes = "DIR is a partition's directory, or a data directory for all logs in it. Nothing is\n"
             "changed or locked.\n"
             "Exit codes: 0 all is right, 3 found damage, else 1 if a log cannot be read.\n\n"
             "Examples:\n"
             "  dlog log verify /var/lib/distributedlog\n",
    .options = OPTIONS,
    .run = verify_run,
};
