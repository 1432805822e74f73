#include "base/mem.h"
#include "cli/cli_log.h"
#include "cli/cli_say.h"
#include "cli/cli_show.h"
#include "cli/cmd.h"
#include "os/dir.h"
#include "os/os.h"
#include "storage/care/log_copy.h"
#include "storage/care/log_repair.h"
#include "storage/log.h"

/*
 * dlog log repair: damaged ranges of a log are taken from another copy of it. The log is opened,
 * so no broker may have it; the copy is only looked at.
 */
enum { OUTPUT_MAX = 1 << 26 };

struct repair {
    struct cli *cli;
    struct cli_log from;
    struct log_copy copy;
    struct cli_progress progress;
    struct os *os;
    struct log_root *root;
    struct log *log;
    struct buf out;
    struct report report;
    int repaired;
    int left;
};

static bool progress(void *ctx, int64_t done, int64_t total)
{
    cli_progress_tell(ctx, done, total);
    return true;
}

static enum err find_damage(struct repair *r, struct log_verify_result *found)
{
    struct log_verify_options options = {
        .progress = progress, .ctx = &r->progress, .is_uncached = true};
    enum err e = log_verify(r->log, &options, found);

    cli_progress_end(&r->progress);
    if (e != E_OK)
        report_set(&r->report, "verify: %s", err_text(e));
    return e;
}

static enum err say_json(struct repair *r, const struct log_verify_range *range, const char *error)
{
    struct jsonw j = jsonw_init(&r->out);
    enum err e;

    jsonw_open(&j, '{');
    jsonw_put_i64(&j, "offset", range->offset);
    jsonw_put_i64(&j, "offset_end", range->offset_end);
    jsonw_put_bool(&j, "repaired", error == NULL);
    jsonw_key(&j, "error");
    if (error == NULL)
        jsonw_null(&j);
    else
        jsonw_text(&j, error);
    jsonw_close(&j, '}');
    e = jsonw_done(&j);
    return e == E_OK ? buf_append(&r->out, "\n", 1) : e;
}

static enum err say(struct repair *r, const struct log_verify_range *range, enum err e,
                    const struct report *why)
{
    const char *error = why->text[0] != 0 ? why->text : err_text(e);

    if (cli_args_has(r->cli->args, "json"))
        return say_json(r, range, e == E_OK ? NULL : error);
    if (e == E_OK)
        return buf_printf(&r->out, "repaired offsets %lld to %lld\n", (long long)range->offset,
                          (long long)range->offset_end - 1);
    cli_note(r->cli, "offsets %lld to %lld: %s", (long long)range->offset,
             (long long)range->offset_end - 1, error);
    return E_OK;
}

static enum err repair_range(struct repair *r, const struct log_verify_range *range)
{
    struct log_repair_source source = log_copy_source(&r->copy);
    struct log_repaired result;
    struct report why = {0};
    enum err e = log_repair(r->log, range->offset, &source, &result, &why);

    if (e == E_OK)
        r->repaired++;
    else
        r->left++;
    return say(r, range, e, &why);
}

static enum err repair_all(struct repair *r)
{
    struct log_verify_result found;
    struct log_verify_range range;
    enum err e = find_damage(r, &found);
    int64_t offset = 0;
    int marked;

    if (e != E_OK)
        return e;
    e = log_mark_damage(r->log, &found, &marked);
    if (e != E_OK)
        report_set(&r->report, "cannot mark the damage: %s", err_text(e));
    log_verify_release(&found);
    while (e == E_OK && log_find_damage(r->log, offset, &range) == E_OK) {
        offset = range.offset_end;
        e = repair_range(r, &range);
    }
    if (e == E_OK && offset == 0)
        cli_say(r->cli, CLI_FIELDS({"done", "nothing to repair"}), "nothing to repair");
    return e;
}

static enum err open_log(struct repair *r, const char *path)
{
    struct log_options options = log_options_default();
    const char *name;
    char *root;
    enum err e = cli_log_split(path, &root, &name, &r->report);

    if (e == E_OK)
        e = os_open(&r->os);
    if (e == E_OK)
        e = log_root_open(r->os, root, &r->root, &r->report);
    if (e == E_BUSY)
        report_append(&r->report, "; stop the broker first");
    if (e == E_OK)
        e = log_open(
            &(struct log_open){
                .root = r->root, .name = name, .options = &options, .wall_ms = os_wall_ms(r->os)},
            &r->log, NULL, &r->report);
    mem_free(root);
    return e;
}

static void repair_release(struct repair *r)
{
    log_close(r->log);
    log_root_close(r->root);
    os_close(r->os);
    buf_release(&r->out);
}

/* Both are logs? Opening would create what is not there. */
static enum err look_at_both(struct repair *r, const char *path, const char *from)
{
    struct cli_log l;
    enum err e = cli_log_open(path, &l, &r->report);

    if (e != E_OK)
        return e;
    cli_log_close(&l);
    return cli_log_open(from, &r->from, &r->report);
}

static int repair_run(struct cli *cli)
{
    struct repair r = {.cli = cli};
    const char *path = cli_args_word(cli->args, 0);
    const char *from = cli_args_get(cli->args, "from");
    enum err e;

    if (from == NULL) {
        report_set(&r.report, "--from DIR is missing: another copy of the log");
        return cli_usage_error(cli, &r.report);
    }
    e = look_at_both(&r, path, from);
    if (e != E_OK)
        return cli_fail(cli, &r.report);
    buf_init(&r.out, OUTPUT_MAX);
    log_copy_init(&r.copy, &r.from.view);
    e = open_log(&r, path);
    if (e == E_OK) {
        r.progress = (struct cli_progress){.cli = cli, .os = r.os, .what = path};
        e = repair_all(&r);
    }
    log_copy_release(&r.copy);
    cli_log_close(&r.from);
    if (e == E_OK)
        e = cli_log_print(cli, &r.out, &r.report);
    repair_release(&r);
    if (e != E_OK && e != E_CLOSED) {
        if (r.report.text[0] == 0)
            report_set(&r.report, "%s: %s", path, err_text(e));
        return cli_fail(cli, &r.report);
    }
    return r.left > 0 ? CLI_DAMAGED : CLI_DONE;
}

static const struct cli_option OPTIONS[] = {
    {"from", 'f', "DIR", "another copy of the log, on another disk or from a backup"},
    {"json", 'j', NULL, "one JSON object a line for each damaged range"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_log_repair = {
    .noun = "log",
    .verb = "repair",
    .arguments = "DIR",
    .words_min = 1,
    .words_max = 1,
    .summary = "repair damaged ranges of a log from another copy",
    .notes =
        "DIR is a partition's directory; no broker may have it open. The copy is not changed.\n"
        "Exit codes: 0 all is whole, 3 some damage is left.\n\n"
        "Examples:\n"
        "  dlog log repair dlog-data/orders-0 --from /backup/2026-05-01/0/orders-0\n",
    .options = OPTIONS,
    .run = repair_run,
};
