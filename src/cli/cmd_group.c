#include <stdlib.h>

#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_each.h"
#include "cli/cli_names.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"
#include "wire/delete_groups.h"
#include "wire/error.h"
#include "wire/list_groups.h"

/*
 * dlog group list, delete. `describe` and `reset-offsets` have files of their own.
 */

/* ---- list ---- */

static int by_id(const void *a, const void *b)
{
    const struct wire_list_groups_response_listed_group *left = a;
    const struct wire_list_groups_response_listed_group *right = b;

    return slice_compare(left->group_id, right->group_id);
}

struct listing {
    struct cli_cluster_round round;
    struct cli_rows rows;
};

/* The groups that one broker coordinates. */
static enum err list_broker(struct cli_cluster_round *round, struct cli_link *link, int32_t node_id,
                            struct report *report)
{
    struct cli_rows *rows = &((struct listing *)round)->rows;
    struct wire_list_groups_request in;
    struct wire_list_groups_response out;
    enum err e;

    (void)node_id;
    wire_list_groups_request_init(&in);
    e = CLI_LINK_CALL(link, list_groups, LIST_GROUPS, &in, &out, report);
    if (e == E_OK)
        e = cli_link_error(out.error_code, slice_of(NULL, 0), "list the groups", report);
    if (e != E_OK)
        return e;
    if (out.groups_count > 0)
        qsort(out.groups, (size_t)out.groups_count, sizeof(*out.groups), by_id);
    for (int32_t i = 0; i < out.groups_count; i++) {
        cli_rows_slice(rows, out.groups[i].group_id);
        cli_rows_slice(rows, out.groups[i].group_state);
        cli_rows_slice(rows, out.groups[i].group_type);
        cli_rows_slice(rows, out.groups[i].protocol_type);
    }
    return E_OK;
}

static int list_ask(struct cli *cli, struct cli_link *link)
{
    static const struct cli_column COLUMNS[] = {
        {"GROUP", "group"}, {"STATE", "state"}, {"TYPE", "type"}, {"PROTOCOL", "protocol"}};
    struct listing listing = {.round.ask = list_broker};
    struct report report = {0};
    enum err e;

    cli_rows_init(&listing.rows, cli, COLUMNS, 4);
    e = cli_cluster_ask_all(cli, link, &listing.round, &report);
    if (e == E_OK)
        return cli_rows_print(&listing.rows);
    cli_rows_release(&listing.rows);
    return cli_failed(cli, e, &report);
}

const struct cli_command cli_group_list = {
    .noun = "group",
    .verb = "list",
    .arguments = "",
    .summary = "list consumer groups",
    .notes = "Examples:\n"
             "  dlog group list\n",
    .options = cli_rows_options,
    .ask = list_ask,
};

/* ---- delete ---- */

static enum err delete_one(struct cli *cli, struct cli_link *link, const char *name,
                           struct report *report)
{
    struct slice names[] = {slice_of_text(name)};
    struct wire_delete_groups_request in;
    struct wire_delete_groups_response out = {.results_count = 0};
    struct cli_link *to = NULL;
    char what[300];
    enum err e = cli_cluster_coordinator(cli, link, (struct cli_coordinated){CLI_GROUP, names[0]},
                                         &to, report);

    wire_delete_groups_request_init(&in);
    in.groups_names = names;
    in.groups_names_count = 1;
    if (e == E_OK)
        e = CLI_LINK_CALL(to, delete_groups, DELETE_GROUPS, &in, &out, report);
    if (e == E_OK && out.results_count != 1)
        e = cli_link_broken(to, report);
    snprintf(what, sizeof(what), "delete group %s", name);
    if (e == E_OK && out.results[0].error_code == WIRE_ERROR_NON_EMPTY_GROUP)
        e = cli_link_error(out.results[0].error_code,
                           slice_of_text("it has members: stop its consumers first"), what, report);
    else if (e == E_OK)
        e = cli_link_error(out.results[0].error_code, slice_of(NULL, 0), what, report);
    if (e != E_OK && out.results_count == 1 &&
        out.results[0].error_code == WIRE_ERROR_GROUP_ID_NOT_FOUND)
        cli_nearest_group(cli, names[0], report);
    cli_link_close(to);
    if (e == E_OK)
        cli_say(cli, CLI_FIELDS({"done", "deleted"}, {"group", name}), "deleted %s", name);
    return e;
}

static int delete_run(struct cli *cli)
{
    return cli_each_word(cli, delete_one);
}

const struct cli_command cli_group_delete = {
    .noun = "group",
    .verb = "delete",
    .arguments = "GROUP...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "delete groups without members, with their offsets",
    .notes = "Examples:\n"
             "  dlog group delete billing\n",
    .options = cli_say_options,
    .run = delete_run,
};
