#include "cli/cli.h"
#include "cli/cli_acl.h"
#include "cli/cli_link.h"
#include "cli/cli_rows.h"
#include "cli/cmd.h"
#include "wire/create_acls.h"
#include "wire/delete_acls.h"
#include "wire/describe_acls.h"

/* dlog acl add, remove, list: who may do what (KIP-140). Each prints the entries concerned. */

/* The entries that the options stand for, and those that the cluster answers with. */
struct work {
    struct cli_acls asked;
    struct cli_acls found;
};

static int work_run(struct cli *cli, enum cli_acls_use use,
                    enum err (*ask)(struct work *w, struct cli_link *link, struct report *report))
{
    struct cli_link *link = NULL;
    struct work w;
    struct report report = {0};
    enum err e;
    int code = CLI_FAILED;

    cli_acls_init(&w.asked);
    cli_acls_init(&w.found);
    e = cli_acls_read(&w.asked, cli->args, use, &report);
    if (e == E_OK)
        e = cli_link_open(cli, &link, &report);
    if (e == E_OK)
        e = ask(&w, link, &report);
    cli_link_close(link);
    if (e == E_OK || w.found.at.count > 0) /* also the part that was done before a failure */
        code = cli_acls_print(&w.found, cli);
    if (e != E_OK)
        code = cli_failed(cli, e, &report);
    cli_acls_release(&w.asked);
    cli_acls_release(&w.found);
    return code;
}

#define RESOURCE_OPTIONS                                                         \
    {"topic", 't', "NAME", "a topic, or '*' for all; may repeat"},               \
        {"group", 'g', "NAME", "a consumer group, or '*'; may repeat"},          \
        {"transactional-id", 0, "ID", "a transactional id, or '*'; may repeat"}, \
    {                                                                            \
        "cluster", 0, NULL, "the cluster itself"                                 \
    }

static const struct cli_option CHANGE_OPTIONS[] = {
    {"all", 0, NULL, "with remove: every entry of these users"},
    {"producer", 0, NULL, "write to the topics, create them, use the transactional ids"},
    {"consumer", 0, NULL, "read the topics, in the groups"},
    {"admin", 0, NULL, "everything, on every resource"},
    {"operation", 'o', "NAME,...", "such as read, write, describe, alter or all; may repeat"},
    RESOURCE_OPTIONS,
    {"prefix", 'p', NULL, "all resources whose names begin with the names given"},
    {"host", 0, "ADDRESS", "only from this address or range (10.0.0.0/8); may repeat"},
    {"deny", 0, NULL, "forbid it, whatever other entries allow"},
    CLI_ROWS_OPTION,
    {NULL, 0, NULL, NULL},
};

/* ---- add ---- */

static enum err add_ask(struct work *w, struct cli_link *link, struct report *report)
{
    struct wire_create_acls_request in = {.creations_count = (int32_t)w->asked.at.count};
    struct wire_create_acls_response out;
    enum err e, refusal = E_OK;

    in.creations =
        arena_alloc_array(cli_link_arena(link), w->asked.at.count, sizeof(*in.creations));
    if (in.creations == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < w->asked.at.count; i++) {
        const struct cli_acl *a = vec_at(&w->asked.at, i);

        in.creations[i] = (struct wire_create_acls_request_acl_creation){
            a->resource, a->name, a->pattern, a->principal, a->host, a->operation, a->permission};
    }
    e = CLI_LINK_CALL(link, create_acls, CREATE_ACLS, &in, &out, report);
    if (e == E_OK && out.results_count != in.creations_count)
        e = cli_link_broken(link, report);
    for (int32_t i = 0; e == E_OK && i < out.results_count; i++) {
        if (out.results[i].error_code == 0)
            cli_acls_add(&w->found, vec_at(&w->asked.at, (size_t)i));
        else
            refusal = cli_link_error(out.results[i].error_code, out.results[i].error_message,
                                     "add the entry", report);
    }
    return e == E_OK ? refusal : e;
}

static int add_run(struct cli *cli)
{
    return work_run(cli, CLI_ACLS_ENTRIES, add_ask);
}

const struct cli_command cli_acl_add = {
    .noun = "acl",
    .verb = "add",
    .arguments = "USER...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "give users access rights, or deny them",
    .notes = "USER is a login, the name in a certificate (CN=alice), or '*' for everyone.\n\n"
             "Examples:\n"
             "  dlog acl add alice --producer --topic orders\n"
             "  dlog acl add bob --consumer --topic shop. --group shop. --prefix\n"
             "  dlog acl add prometheus --operation describe --cluster\n"
             "  dlog acl add '*' --deny --operation all --topic salaries --host 10.9.0.0/16\n",
    .options = CHANGE_OPTIONS + 1, /* without --all */
    .run = add_run,
};

/* ---- remove ---- */

static enum err removed_take(struct work *w,
                             const struct wire_delete_acls_response_delete_acls_filter_result *r,
                             struct report *report)
{
    enum err e = cli_link_error(r->error_code, r->error_message, "remove the entry", report);

    for (int32_t i = 0; i < r->matching_acls_count; i++) {
        const struct wire_delete_acls_response_delete_acls_matching_acl *m = &r->matching_acls[i];

        if (m->error_code != 0)
            e = cli_link_error(m->error_code, m->error_message, "remove the entry", report);
        else
            cli_acls_add(&w->found, &(struct cli_acl){m->resource_type, m->resource_name,
                                                      m->pattern_type, m->principal, m->host,
                                                      m->operation, m->permission_type});
    }
    return e;
}

static enum err remove_ask(struct work *w, struct cli_link *link, struct report *report)
{
    struct wire_delete_acls_request in = {.filters_count = (int32_t)w->asked.at.count};
    struct wire_delete_acls_response out;
    enum err e, refusal = E_OK;

    in.filters = arena_alloc_array(cli_link_arena(link), w->asked.at.count, sizeof(*in.filters));
    if (in.filters == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < w->asked.at.count; i++) {
        const struct cli_acl *a = vec_at(&w->asked.at, i);

        in.filters[i] = (struct wire_delete_acls_request_delete_acls_filter){
            a->resource, a->name, a->pattern, a->principal, a->host, a->operation, a->permission};
    }
    e = CLI_LINK_CALL(link, delete_acls, DELETE_ACLS, &in, &out, report);
    for (int32_t i = 0; e == E_OK && i < out.filter_results_count; i++) {
        if (removed_take(w, &out.filter_results[i], report) != E_OK)
            refusal = E_IO;
    }
    if (e != E_OK || refusal != E_OK || w->found.at.count > 0)
        return e == E_OK ? refusal : e;
    report_set(report, "there is no such entry; `dlog acl list` shows what there is");
    return E_NOT_FOUND;
}

static int remove_run(struct cli *cli)
{
    return work_run(cli, cli_args_has(cli->args, "all") ? CLI_ACLS_OF_USERS : CLI_ACLS_ENTRIES,
                    remove_ask);
}

const struct cli_command cli_acl_remove = {
    .noun = "acl",
    .verb = "remove",
    .arguments = "USER...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "remove the entries that `acl add` makes of the same options",
    .notes = "Examples:\n"
             "  dlog acl remove alice --producer --topic orders\n"
             "  dlog acl remove bob --all\n",
    .options = CHANGE_OPTIONS,
    .run = remove_run,
};

/* ---- list ---- */

static enum err filter_ask(struct work *w, struct cli_link *link, const struct cli_acl *filter,
                           struct report *report)
{
    struct wire_describe_acls_request in = {filter->resource,  filter->name, filter->pattern,
                                            filter->principal, filter->host, filter->operation,
                                            filter->permission};
    struct wire_describe_acls_response out;
    enum err e = CLI_LINK_CALL(link, describe_acls, DESCRIBE_ACLS, &in, &out, report);

    if (e == E_OK)
        e = cli_link_error(out.error_code, out.error_message, "list the entries", report);
    for (int32_t i = 0; e == E_OK && i < out.resources_count; i++) {
        const struct wire_describe_acls_response_describe_acls_resource *r = &out.resources[i];

        for (int32_t k = 0; k < r->acls_count; k++)
            cli_acls_add(&w->found,
                         &(struct cli_acl){r->resource_type, r->resource_name, r->pattern_type,
                                           r->acls[k].principal, r->acls[k].host,
                                           r->acls[k].operation, r->acls[k].permission_type});
    }
    return e;
}

static enum err list_ask(struct work *w, struct cli_link *link, struct report *report)
{
    enum err e = E_OK;

    for (size_t i = 0; e == E_OK && i < w->asked.at.count; i++)
        e = filter_ask(w, link, vec_at(&w->asked.at, i), report);
    return e;
}

static int list_run(struct cli *cli)
{
    return work_run(cli, CLI_ACLS_THAT_COUNT, list_ask);
}

static const struct cli_option LIST_OPTIONS[] = {
    RESOURCE_OPTIONS,
    CLI_ROWS_OPTION,
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_acl_list = {
    .noun = "acl",
    .verb = "list",
    .arguments = "[USER...]",
    .words_max = CLI_ARGS_MAX,
    .summary = "list access rights",
    .notes =
        "With users or resources it lists the entries that apply to them, also by '*' or by a\n"
        "prefix.\n\n"
        "Examples:\n"
        "  dlog acl list\n"
        "  dlog acl list alice --topic orders\n",
    .options = LIST_OPTIONS,
    .run = list_run,
};
