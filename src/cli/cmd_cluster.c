#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_quorum.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"
#include "wire/describe_cluster.h"
#include "wire/describe_quorum.h"
#include "wire/metadata.h"
#include "wire/unregister_broker.h"

/* dlog cluster brokers, unregister: which there are, and where; one that will not come back. */

static int brokers_ask(struct cli *cli, struct cli_link *link)
{
    static const struct cli_column COLUMNS[] = {{">ID", "id"},      {"ADDRESS", "host"},
                                                {">PORT", "port"},  {"RACK", "rack"},
                                                {"STATE", "state"}, {"ROLE", "role"}};
    struct wire_describe_cluster_response out;
    struct report report = {0};
    struct diagnosis_quorum quorum;
    int32_t controller = -1;
    struct cli_rows rows;
    enum err e = cli_cluster_describe(link, &out, &report);

    if (e != E_OK)
        return cli_failed(cli, e, &report);
    if (cli_quorum_ask(link, &quorum, &report) == E_OK)
        controller = quorum.log->leader_id;
    cli_rows_init(&rows, cli, COLUMNS, 6);
    for (int32_t i = 0; i < out.brokers_count; i++) {
        cli_rows_i64(&rows, out.brokers[i].broker_id);
        cli_rows_slice(&rows, out.brokers[i].host);
        cli_rows_i64(&rows, out.brokers[i].port);
        cli_rows_slice(&rows, out.brokers[i].rack);
        cli_rows_text(&rows, out.brokers[i].is_fenced ? "fenced" : "active");
        cli_rows_text(&rows, out.brokers[i].broker_id == controller ? "controller" : "");
    }
    return cli_rows_print(&rows);
}

const struct cli_command cli_cluster_brokers = {
    .noun = "cluster",
    .verb = "brokers",
    .arguments = "",
    .summary = "list the brokers",
    .notes = "Examples:\n"
             "  dlog cluster brokers\n",
    .options = cli_rows_options,
    .ask = brokers_ask,
};

/* ---- unregister ---- */

/* Is it needed, or alive? Then it would be back at once, or its replicas would be nowhere. */
static enum err is_gone(struct cli_link *link, int32_t id, struct report *report)
{
    struct wire_describe_cluster_response cluster;
    const struct wire_metadata_response *metadata;
    enum err e = cli_cluster_describe(link, &cluster, report);

    if (e == E_OK)
        e = cli_cluster_metadata(link, NULL, 0, &metadata, report);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < cluster.brokers_count; i++) {
        if (cluster.brokers[i].broker_id == id && !cluster.brokers[i].is_fenced) {
            report_set(report, "broker %d runs: stop it first", (int)id);
            return E_DENIED;
        }
    }
    for (int32_t t = 0; t < metadata->topics_count; t++) {
        for (int32_t i = 0; i < metadata->topics[t].partitions_count; i++) {
            const struct wire_metadata_response_metadata_response_partition *p =
                &metadata->topics[t].partitions[i];

            for (int32_t k = 0; k < p->replica_nodes_count; k++) {
                if (p->replica_nodes[k] != id)
                    continue;
                report_set(report,
                           "broker %d has replicas, of %.*s for one: first `dlog cluster spread "
                           "--without %d`",
                           (int)id, (int)metadata->topics[t].name.size,
                           (const char *)metadata->topics[t].name.at, (int)id);
                return E_DENIED;
            }
        }
    }
    return E_OK;
}

static int unregister_run(struct cli *cli)
{
    struct wire_unregister_broker_request in;
    struct wire_unregister_broker_response out;
    struct cli_link *link = NULL;
    struct report report = {0};
    enum err e;

    wire_unregister_broker_request_init(&in);
    e = cli_cluster_node_id(cli, &in.broker_id, &report);
    if (e == E_OK)
        e = cli_link_open(cli, &link, &report);
    if (e == E_OK)
        e = is_gone(link, in.broker_id, &report);
    if (e == E_OK)
        e = CLI_LINK_CALL(link, unregister_broker, UNREGISTER_BROKER, &in, &out, &report);
    if (e == E_OK)
        e = cli_link_error(out.error_code, out.error_message, "unregister it", &report);
    cli_link_close(link);
    if (e != E_OK)
        return cli_failed(cli, e, &report);
    cli_say(cli, CLI_FIELDS({"broker", NULL, in.broker_id}, {"done", "unregistered"}),
            "broker %d is not registered any more", (int)in.broker_id);
    return CLI_DONE;
}

const struct cli_command cli_cluster_unregister = {
    .noun = "cluster",
    .verb = "unregister",
    .arguments = "ID",
    .summary = "remove a stopped broker from the cluster permanently",
    .notes = "Examples:\n"
             "  dlog cluster unregister 4\n",
    .words_min = 1,
    .words_max = 1,
    .options = cli_say_options,
    .run = unregister_run,
};
