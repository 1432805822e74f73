#include "cli/cli_names.h"

#include "cli/cli_cluster.h"
#include "cli/cli_nearest.h"
#include "wire/describe_user_scram_credentials.h"
#include "wire/list_groups.h"
#include "wire/metadata.h"

enum err cli_names_topics(struct cli_link *link, struct cli_names *names, struct report *report)
{
    const struct wire_metadata_response *metadata;
    enum err e = cli_cluster_metadata(link, NULL, 0, &metadata, report);

    for (int32_t i = 0; e == E_OK && i < metadata->topics_count; i++)
        names->take(names, metadata->topics[i].name);
    return e;
}

struct round {
    struct cli_cluster_round round;
    struct cli_names *names;
};

/* The groups that one broker coordinates. */
static enum err groups_of_broker(struct cli_cluster_round *round, struct cli_link *to,
                                 int32_t node_id, struct report *report)
{
    struct cli_names *names = ((struct round *)round)->names;
    struct wire_list_groups_request in;
    struct wire_list_groups_response out;
    enum err e;

    (void)node_id;
    wire_list_groups_request_init(&in);
    e = CLI_LINK_CALL(to, list_groups, LIST_GROUPS, &in, &out, report);
    for (int32_t i = 0; e == E_OK && i < out.groups_count; i++)
        names->take(names, out.groups[i].group_id);
    return e;
}

enum err cli_names_groups(const struct cli *cli, struct cli_link *link, struct cli_names *names,
                          struct report *report)
{
    struct round round = {.round.ask = groups_of_broker, .names = names};

    return cli_cluster_ask_all(cli, link, &round.round, report);
}

enum err cli_names_ask_users(struct cli_link *link,
                             struct wire_describe_user_scram_credentials_response *out,
                             struct report *report)
{
    struct wire_describe_user_scram_credentials_request in = {.users_count = -1};
    enum err e = CLI_LINK_CALL(link, describe_user_scram_credentials,
                               DESCRIBE_USER_SCRAM_CREDENTIALS, &in, out, report);

    return e == E_OK ? cli_link_error(out->error_code, out->error_message, "list the users", report)
                     : e;
}

enum err cli_names_users(struct cli_link *link, struct cli_names *names, struct report *report)
{
    struct wire_describe_user_scram_credentials_response out;
    enum err e = cli_names_ask_users(link, &out, report);

    for (int32_t i = 0; e == E_OK && i < out.results_count; i++)
        names->take(names, out.results[i].user);
    return e;
}

/* ---- what was perhaps meant ---- */

struct search {
    struct cli_names names;
    struct cli_nearest nearest;
};

static void search_take(struct cli_names *names, struct slice name)
{
    cli_nearest_try(&((struct search *)names)->nearest, name);
}

void cli_nearest_topic_of(struct cli_link *link, struct slice name, struct report *report)
{
    struct search search = {.names.take = search_take, .nearest = cli_nearest_init(name)};
    struct report ignored = {0};

    if (cli_names_topics(link, &search.names, &ignored) == E_OK)
        cli_nearest_tell(&search.nearest, report);
}

void cli_nearest_topic(const struct cli *cli, struct slice name, struct report *report)
{
    struct report ignored = {0};
    struct cli_link *link;

    if (cli_link_open(cli, &link, &ignored) != E_OK)
        return;
    cli_nearest_topic_of(link, name, report);
    cli_link_close(link);
}

void cli_nearest_group(const struct cli *cli, struct slice name, struct report *report)
{
    struct search search = {.names.take = search_take, .nearest = cli_nearest_init(name)};
    struct report ignored = {0};
    struct cli_link *link;

    if (cli_link_open(cli, &link, &ignored) != E_OK)
        return;
    if (cli_names_groups(cli, link, &search.names, &ignored) == E_OK)
        cli_nearest_tell(&search.nearest, report);
    cli_link_close(link);
}
