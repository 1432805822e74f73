#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_quorum.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"
#include "wire/describe_quorum.h"

/*
 * dlog cluster add-voter, remove-voter: which nodes vote who writes the metadata (KIP-853). A voter
 * is a node with its disk; which disk that is the quorum tells.
 */

/* The directory of a voter, or of a node that is none. */
static enum err directory_find(struct cli_link *link, struct cli_voter *voter, bool is_voter,
                               struct report *report)
{
    const struct wire_describe_quorum_response_replica_state *found;
    struct diagnosis_quorum quorum;
    enum err e = cli_quorum_ask(link, &quorum, report);

    if (e != E_OK)
        return e;
    found = is_voter ? diagnosis_voter(&quorum, voter->id) : diagnosis_observer(&quorum, voter->id);
    if (found == NULL) {
        report_set(report, "node %d is no %s: dlog cluster quorum shows what there is",
                   (int)voter->id, is_voter ? "voter" : "observer that could become a voter");
        return E_NOT_FOUND;
    }
    voter->directory = found->replica_directory_id;
    return E_OK;
}

/* "host:9093" */
static enum err listener_read(const struct cli *cli, struct cli_voter *voter, struct report *report)
{
    const char *text = cli_args_word_count(cli->args) > 1 ? cli_args_word(cli->args, 1) : "";
    const char *colon = strrchr(text, ':');
    char *end = NULL;
    long port = colon == NULL ? 0 : strtol(colon + 1, &end, 10);

    if (colon == NULL || colon == text || end == colon + 1 || *end != 0 || port < 1 ||
        port > UINT16_MAX) {
        report_set(report, "'%s' is not HOST:PORT, where the node's controller listens", text);
        return E_INVAL;
    }
    voter->host = slice_of(text, (size_t)(colon - text));
    voter->port = (uint16_t)port;
    return E_OK;
}

static enum err add(const struct cli *cli, struct cli_link *link, struct report *report)
{
    struct cli_voter voter;
    enum err e = cli_cluster_node_id(cli, &voter.id, report);

    if (e == E_OK)
        e = listener_read(cli, &voter, report);
    if (e == E_OK)
        e = directory_find(link, &voter, false, report);
    return e == E_OK ? cli_quorum_add(link, &voter, report) : e;
}

static enum err drop(const struct cli *cli, struct cli_link *link, struct report *report)
{
    struct cli_voter voter;
    enum err e = cli_cluster_node_id(cli, &voter.id, report);

    if (e == E_OK)
        e = directory_find(link, &voter, true, report);
    return e == E_OK ? cli_quorum_remove(link, &voter, report) : e;
}

static int change_end(struct cli *cli, enum err e, const char *done, struct report *report)
{
    if (e != E_OK)
        return cli_failed(cli, e, report);
    cli_say(cli, CLI_FIELDS({"node", cli_args_word(cli->args, 0)}, {"done", done}), "node %s %s",
            cli_args_word(cli->args, 0), done);
    return CLI_DONE;
}

static int add_ask(struct cli *cli, struct cli_link *link)
{
    struct report report = {0};

    return change_end(cli, add(cli, link, &report), "is a voter", &report);
}

static int remove_ask(struct cli *cli, struct cli_link *link)
{
    struct report report = {0};

    return change_end(cli, drop(cli, link, &report), "is no voter any more", &report);
}

const struct cli_command cli_cluster_add_voter = {
    .noun = "cluster",
    .verb = "add-voter",
    .arguments = "ID HOST:PORT",
    .summary = "make a node a voter of the metadata quorum",
    .notes = "HOST:PORT is where the node's controller listens.\n\n"
             "Examples:\n"
             "  dlog cluster add-voter 4 10.0.0.4:9093\n",
    .words_min = 2,
    .words_max = 2,
    .options = cli_say_options,
    .ask = add_ask,
};

const struct cli_command cli_cluster_remove_voter = {
    .noun = "cluster",
    .verb = "remove-voter",
    .arguments = "ID",
    .summary = "take a node out of the metadata quorum",
    .notes = "Before the node is removed permanently, or when its disk was lost.\n\n"
             "Examples:\n"
             "  dlog cluster remove-voter 4\n",
    .words_min = 1,
    .words_max = 1,
    .options = cli_say_options,
    .ask = remove_ask,
};
