#include "cli/cli.h"
#include "cli/cli_quorum.h"
#include "cli/cli_rows.h"
#include "cli/cmd.h"
#include "wire/describe_quorum.h"

/* dlog cluster quorum: who writes the metadata log, and how far the others are. */

static void replica_print(struct cli_rows *rows, const char *role, const struct diagnosis_quorum *q,
                          const struct wire_describe_quorum_response_replica_state *r)
{
    int64_t lag = q->log->high_watermark - r->log_end_offset;
    int64_t silent_ms = diagnosis_silent_ms(q, r);

    cli_rows_i64(rows, r->replica_id);
    cli_rows_text(rows, r->replica_id == q->log->leader_id ? "leader" : role);
    cli_rows_i64(rows, r->log_end_offset);
    cli_rows_i64(rows, lag > 0 ? lag : 0);
    if (silent_ms == INT64_MAX)
        cli_rows_none(rows);
    else
        cli_rows_i64(rows, silent_ms);
    cli_rows_i64(rows, q->log->leader_epoch);
}

static int quorum_ask(struct cli *cli, struct cli_link *link)
{
    static const struct cli_column COLUMNS[] = {{">ID", "id"},         {"ROLE", "role"},
                                                {">END", "end"},       {">LAG", "lag"},
                                                {">MS AGO", "ms_ago"}, {">EPOCH", "epoch"}};
    struct diagnosis_quorum q;
    struct report report = {0};
    struct cli_rows rows;
    enum err e = cli_quorum_ask(link, &q, &report);

    if (e != E_OK)
        return cli_failed(cli, e, &report);
    cli_rows_init(&rows, cli, COLUMNS, sizeof(COLUMNS) / sizeof(COLUMNS[0]));
    for (int32_t i = 0; i < q.log->current_voters_count; i++)
        replica_print(&rows, "voter", &q, &q.log->current_voters[i]);
    for (int32_t i = 0; i < q.log->observers_count; i++)
        replica_print(&rows, "observer", &q, &q.log->observers[i]);
    return cli_rows_print(&rows);
}

const struct cli_command cli_cluster_quorum = {
    .noun = "cluster",
    .verb = "quorum",
    .arguments = "",
    .summary = "show the controller quorum: leader, voters and their lag",
    .notes = "Examples:\n"
             "  dlog cluster quorum\n",
    .options = cli_rows_options,
    .ask = quorum_ask,
};
