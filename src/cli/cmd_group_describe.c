#include <stdio.h>

#include "cli/cli.h"
#include "cli/cli_group.h"
#include "cli/cli_names.h"
#include "cli/cli_rows.h"
#include "cli/cli_show.h"
#include "cli/cli_watch.h"
#include "cli/cmd.h"

/*
 * dlog group describe: members, what each has, and how far behind the group is.
 */

static const struct cli_option OPTIONS[] = {
    {"watch", 'w', NULL, "refresh every second until Ctrl-C"},
    {"json", 'j', NULL, "an array of JSON objects, one a partition"},
    {NULL, 0, NULL, NULL},
};

enum { HISTORY = 60, WATCH_MS = 1000, OUTPUT_MAX = 1 << 30 };

struct describe {
    const struct cli *cli;
    int64_t lag;              /* of all groups, by the latest look */
    int64_t history[HISTORY]; /* the last ones, look i at i % HISTORY */
    size_t count;             /* looks so far */
};

static int64_t lag_of(const struct cli_group_part *p)
{
    int64_t from = p->committed >= 0 ? p->committed : p->start;

    return p->end < 0 || from < 0 ? -1 : p->end > from ? p->end - from : 0;
}

static void head_print(const struct cli_group *g, struct buf *out)
{
    int64_t lag = 0;
    enum err e;

    for (size_t i = 0; i < g->part_count; i++)
        lag += lag_of(&g->parts[i]) > 0 ? lag_of(&g->parts[i]) : 0;
    e = cli_show_append(g->id, false, out);
    if (e == E_OK)
        e = cli_show_printf(out, ": %.*s, %.*s%s%.*s, %d member%s, %lld behind\n",
                            (int)g->state.size, (const char *)g->state.at, (int)g->type.size,
                            (const char *)g->type.at, g->assignor.size > 0 ? " by " : "",
                            (int)g->assignor.size, (const char *)g->assignor.at,
                            (int)g->member_count, g->member_count == 1 ? "" : "s", (long long)lag);
    (void)e; /* the table says it once more */
}

static void number(struct cli_rows *rows, int64_t value)
{
    if (value < 0)
        cli_rows_none(rows);
    else
        cli_rows_i64(rows, value);
}

static void part_print(struct cli_rows *rows, const struct cli_group *g,
                       const struct cli_group_part *p)
{
    const struct cli_group_member nobody = {.id = {0}};
    const struct cli_group_member *m = p->member < 0 ? &nobody : &g->members[p->member];

    cli_rows_slice(rows, g->id);
    cli_rows_slice(rows, p->topic);
    cli_rows_i64(rows, p->partition);
    number(rows, p->committed);
    number(rows, p->end);
    number(rows, lag_of(p));
    cli_rows_slice(rows, m->instance_id.at != NULL ? m->instance_id : m->id);
    cli_rows_slice(rows, m->client_id);
    cli_rows_slice(rows, m->host);
}

/* A member that has nothing is told, too. */
static void idle_print(const struct cli_group *g, struct buf *out)
{
    enum err e = E_OK;

    for (int32_t i = 0; i < g->member_count && e == E_OK; i++) {
        const struct cli_group_member *m = &g->members[i];
        bool is_idle = true;

        for (size_t k = 0; k < g->part_count; k++)
            is_idle = is_idle && g->parts[k].member != i;
        if (is_idle)
            e = cli_show_printf(out, "member %.*s (%.*s, %.*s) has no partition\n", (int)m->id.size,
                                (const char *)m->id.at, (int)m->client_id.size,
                                (const char *)m->client_id.at, (int)m->host.size,
                                (const char *)m->host.at);
    }
    (void)e;
}

/* One look at all groups. */
static enum err look(struct describe *d, struct buf *out, struct report *report)
{
    static const struct cli_column COLUMNS[] = {
        {"GROUP", "group"},          {"TOPIC", "topic"},   {">PARTITION", "partition"},
        {">COMMITTED", "committed"}, {">END", "end"},      {">LAG", "lag"},
        {"MEMBER", "member"},        {"CLIENT", "client"}, {"HOST", "host"}};
    const struct cli *cli = d->cli;
    struct cli_link *link = NULL;
    struct cli_rows rows;
    enum err e = cli_link_open(cli, &link, report);

    d->lag = 0;
    cli_rows_init(&rows, cli, COLUMNS, 9);
    for (int i = 0; e == E_OK && i < cli_args_word_count(cli->args); i++) {
        struct cli_group group;

        e = cli_group_open(cli, link, cli_args_word(cli->args, i), &group, report);
        if (e != E_OK)
            break;
        if (!group.exists) {
            report_set(report, "group %s does not exist; `dlog group list` shows what there is",
                       cli_args_word(cli->args, i));
            cli_nearest_group(cli, group.id, report);
            e = E_NOT_FOUND;
        }
        if (e == E_OK && !cli_args_has(cli->args, "json")) {
            head_print(&group, out);
            idle_print(&group, out);
        }
        for (size_t k = 0; k < group.part_count; k++) {
            part_print(&rows, &group, &group.parts[k]);
            d->lag += lag_of(&group.parts[k]) > 0 ? lag_of(&group.parts[k]) : 0;
        }
        cli_group_close(&group);
    }
    cli_link_close(link);
    if (e == E_OK)
        return cli_rows_take(&rows, out);
    cli_rows_release(&rows);
    return e;
}

/* ---- --watch ---- */

/* How far behind all of them were, as bars: the highest is as high as a line. */
static enum err bars_print(const struct describe *d, struct buf *out)
{
    static const char *const BARS[] = {"\u2581", "\u2582", "\u2583", "\u2584",
                                       "\u2585", "\u2586", "\u2587", "\u2588"};
    static const char *const PLAIN[] = {"_", ".", "-", "=", "+", "*", "%", "#"};
    const char *const *bars = cli_watch_has_utf8() ? BARS : PLAIN;
    size_t first = d->count > HISTORY ? d->count - HISTORY : 0, end = d->count;
    int64_t most = 1, change = 0;
    enum err e;

    for (size_t i = first; i < d->count; i++)
        most = d->history[i % HISTORY] > most ? d->history[i % HISTORY] : most;
    if (d->count > 1)
        change = d->lag - d->history[(d->count - 2) % HISTORY];
    while (end > first && d->history[(end - 1) % HISTORY] == 0)
        end--; /* no blanks at the end of the line */
    e = buf_printf(out, "%lld behind (%+lld)%s", (long long)d->lag, (long long)change,
                   end > first ? " " : "");
    for (size_t i = first; e == E_OK && i < end; i++) {
        int64_t lag = d->history[i % HISTORY];

        e = buf_printf(out, "%s", lag == 0 ? " " : bars[(lag * 8 + most - 1) / most - 1]);
    }
    return e == E_OK ? buf_append(out, "\n", 1) : e;
}

/* Ends with an interrupt or a closed pipe. An error after the first answer is tried again. */
static enum err watch(struct describe *d, struct report *report)
{
    bool is_json = cli_args_has(d->cli->args, "json");
    struct cli_watch w;
    enum err e = E_OK;

    cli_watch_begin(&w, d->cli);
    while (e == E_OK) {
        struct report why = {0};
        struct buf frame, text;

        buf_init(&frame, OUTPUT_MAX);
        buf_init(&text, OUTPUT_MAX);
        e = look(d, &text, &why);
        if (e == E_OK) {
            d->history[d->count++ % HISTORY] = d->lag;
            if (!is_json)
                e = bars_print(d, &frame);
            if (e == E_OK)
                e = buf_append(&frame, text.at, text.size);
        } else if (d->count > 0) {
            cli_watch_say(&w, why.text);
            e = E_OK;
        } else {
            *report = why;
        }
        if (e == E_OK && frame.size > 0)
            e = cli_watch_draw(&w, buf_slice(&frame), report);
        buf_release(&text);
        buf_release(&frame);
        if (e == E_OK)
            cli_sleep_ms(WATCH_MS);
    }
    return e == E_CLOSED ? E_OK : e;
}

static int run(struct cli *cli)
{
    struct describe d = {.cli = cli};
    struct report report = {0};
    struct buf text;
    enum err e;

    buf_init(&text, OUTPUT_MAX);
    if (cli_args_has(cli->args, "watch"))
        e = watch(&d, &report);
    else
        e = look(&d, &text, &report);
    if (e == E_OK && text.size > 0)
        fwrite(text.at, 1, text.size, cli->out);
    buf_release(&text);
    return e == E_OK ? CLI_DONE : cli_failed(cli, e, &report);
}

const struct cli_command cli_group_describe = {
    .noun = "group",
    .verb = "describe",
    .arguments = "GROUP...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "show members, offsets and lag of groups",
    .notes =
        "LAG is END less COMMITTED, or less the start of the log where nothing is committed.\n\n"
        "Examples:\n"
        "  dlog group describe billing\n"
        "  dlog group describe billing --watch\n",
    .options = OPTIONS,
    .run = run,
};
