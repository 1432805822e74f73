#include "cli/cli_quorum.h"

#include "cli/cli.h"
#include "wire/add_raft_voter.h"
#include "wire/describe_quorum.h"
#include "wire/error.h"
#include "wire/remove_raft_voter.h"

enum { CHANGE_MS = 15 * 1000 };

enum err cli_quorum_ask(struct cli_link *link, struct diagnosis_quorum *out, struct report *report)
{
    struct wire_describe_quorum_request_partition_data part = {.partition_index = 0};
    struct wire_describe_quorum_request_topic_data topic = {
        .topic_name = slice_of_text("__cluster_metadata"),
        .partitions = &part,
        .partitions_count = 1,
    };
    struct wire_describe_quorum_request in = {.topics = &topic, .topics_count = 1};
    struct wire_describe_quorum_response *answer =
        arena_alloc(cli_link_arena(link), sizeof(*answer));
    enum err e = answer == NULL
                     ? E_NOMEM
                     : CLI_LINK_CALL(link, describe_quorum, DESCRIBE_QUORUM, &in, answer, report);

    *out = (struct diagnosis_quorum){.answer = e == E_OK ? answer : NULL};
    if (e == E_OK)
        e = cli_link_error(answer->error_code, answer->error_message, "describe the quorum",
                           report);
    if (e == E_OK && (answer->topics_count != 1 || answer->topics[0].partitions_count != 1))
        e = cli_link_broken(link, report);
    if (e == E_OK)
        out->log = &answer->topics[0].partitions[0];
    return e;
}

enum err cli_quorum_add(struct cli_link *link, const struct cli_voter *voter, struct report *report)
{
    struct wire_add_raft_voter_request_listener listener;
    struct wire_add_raft_voter_request in;
    struct wire_add_raft_voter_response out;
    enum err e;

    wire_add_raft_voter_request_listener_init(&listener);
    listener.name = slice_of_text("CONTROLLER");
    listener.host = voter->host;
    listener.port = voter->port;
    wire_add_raft_voter_request_init(&in);
    in.cluster_id = slice_of(NULL, 0); /* the one that we are connected to */
    in.timeout_ms = CHANGE_MS;
    in.voter_id = voter->id;
    in.voter_directory_id = voter->directory;
    in.listeners = &listener;
    in.listeners_count = 1;
    e = CLI_LINK_CALL(link, add_raft_voter, ADD_RAFT_VOTER, &in, &out, report);
    return e == E_OK ? cli_link_error(out.error_code, out.error_message, "add the voter", report)
                     : e;
}

enum err cli_quorum_remove(struct cli_link *link, const struct cli_voter *voter,
                           struct report *report)
{
    struct wire_remove_raft_voter_request in;
    struct wire_remove_raft_voter_response out;
    enum err e;

    wire_remove_raft_voter_request_init(&in);
    in.cluster_id = slice_of(NULL, 0);
    in.voter_id = voter->id;
    in.voter_directory_id = voter->directory;
    e = CLI_LINK_CALL(link, remove_raft_voter, REMOVE_RAFT_VOTER, &in, &out, report);
    return e == E_OK ? cli_link_error(out.error_code, out.error_message, "remove the voter", report)
                     : e;
}
