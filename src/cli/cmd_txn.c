#include <stdio.h>

#include "base/buf.h"
#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_each.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cli_time.h"
#include "cli/cmd.h"
#include "wire/describe_transactions.h"
#include "wire/error.h"
#include "wire/init_producer_id.h"
#include "wire/list_transactions.h"

/*
 * dlog txn list, describe, abort: transactional ids and what is open of them.
 */

enum {
    STATES_MAX = 16,
    SECONDS_MAX = 10 * 365 * 24 * 3600,
    ABORT_TIMEOUT_MS = 60 * 1000, /* of the transactions that nobody will begin */
    ABORT_TRIES = 300,            /* while markers are written */
    ABORT_WAIT_MS = 100,
    PLACES_MAX = 1 << 20, /* bytes of the partitions in words */
};

/* ---- list ---- */

static const struct cli_option LIST_OPTIONS[] = {
    {"state", 's', "STATE", "only in this state, as Ongoing; may repeat"},
    {"longer-than", 0, "SECONDS", "only transactions that began longer ago"},
    CLI_ROWS_OPTION,
    {NULL, 0, NULL, NULL},
};

struct listing {
    struct cli_cluster_round round;
    struct wire_list_transactions_request in;
    struct slice states[STATES_MAX];
    struct cli_rows rows;
};

static enum err list_ask(struct cli_cluster_round *round, struct cli_link *link, int32_t node_id,
                         struct report *report)
{
    struct listing *l = (struct listing *)round;
    struct wire_list_transactions_response out;
    enum err e = CLI_LINK_CALL(link, list_transactions, LIST_TRANSACTIONS, &l->in, &out, report);

    if (e == E_OK)
        e = cli_link_error(out.error_code, slice_of(NULL, 0), "list the transactions", report);
    if (e == E_OK && out.unknown_state_filters_count > 0) {
        report_set(report,
                   "there is no state '%.*s', but Empty, Ongoing, PrepareCommit, "
                   "PrepareAbort, CompleteCommit and CompleteAbort",
                   (int)out.unknown_state_filters[0].size,
                   (const char *)out.unknown_state_filters[0].at);
        e = E_INVAL;
    }
    for (int32_t i = 0; e == E_OK && i < out.transaction_states_count; i++) {
        cli_rows_slice(&l->rows, out.transaction_states[i].transactional_id);
        cli_rows_slice(&l->rows, out.transaction_states[i].transaction_state);
        cli_rows_i64(&l->rows, out.transaction_states[i].producer_id);
        cli_rows_i64(&l->rows, node_id);
    }
    return e;
}

static enum err list_fill(const struct cli *cli, struct listing *l, struct report *report)
{
    int64_t seconds = -1;
    const char *state;
    size_t at = 0;

    wire_list_transactions_request_init(&l->in);
    l->in.state_filters = l->states;
    while ((state = cli_args_next(cli->args, "state", &at)) != NULL) {
        if (l->in.state_filters_count == STATES_MAX) {
            report_set(report, "more than %d states", STATES_MAX);
            return E_INVAL;
        }
        l->states[l->in.state_filters_count++] = slice_of_text(state);
    }
    if (cli_args_i64(cli->args, "longer-than", (struct cli_range){0, SECONDS_MAX, CLI_UNIT_SECONDS},
                     &seconds, report) != E_OK)
        return E_INVAL;
    l->in.duration_filter = seconds < 0 ? -1 : seconds * 1000;
    return E_OK;
}

static int list_run(struct cli *cli)
{
    static const struct cli_column COLUMNS[] = {{"TRANSACTIONAL ID", "transactional_id"},
                                                {"STATE", "state"},
                                                {">PRODUCER", "producer_id"},
                                                {">COORDINATOR", "coordinator"}};
    struct listing listing = {.round.ask = list_ask};
    struct cli_link *link = NULL;
    struct report report = {0};
    enum err e = list_fill(cli, &listing, &report);

    cli_rows_init(&listing.rows, cli, COLUMNS, 4);
    if (e == E_OK)
        e = cli_link_open(cli, &link, &report);
    if (e == E_OK)
        e = cli_cluster_ask_all(cli, link, &listing.round, &report);
    cli_link_close(link);
    if (e == E_OK)
        return cli_rows_print(&listing.rows);
    cli_rows_release(&listing.rows);
    return cli_failed(cli, e, &report);
}

const struct cli_command cli_txn_list = {
    .noun = "txn",
    .verb = "list",
    .arguments = "",
    .summary = "list transactional ids and their transactions",
    .notes = "Examples:\n"
             "  dlog txn list --state Ongoing --longer-than 1m\n",
    .options = LIST_OPTIONS,
    .run = list_run,
};

/* ---- describe ---- */

/* The answer lives as long as the link, which is to the coordinator. E_NOT_FOUND: no such id. */
static enum err ask_state(struct cli_link *link, struct slice id,
                          struct wire_describe_transactions_response_transaction_state *out,
                          struct report *report)
{
    struct wire_describe_transactions_request in;
    struct wire_describe_transactions_response answer;
    enum err e;

    wire_describe_transactions_request_init(&in);
    in.transactional_ids = &id;
    in.transactional_ids_count = 1;
    e = CLI_LINK_CALL(link, describe_transactions, DESCRIBE_TRANSACTIONS, &in, &answer, report);
    if (e != E_OK)
        return e;
    if (answer.transaction_states_count != 1)
        return cli_link_broken(link, report);
    *out = answer.transaction_states[0];
    if (out->error_code == WIRE_ERROR_TRANSACTIONAL_ID_NOT_FOUND) {
        report_set(report,
                   "no producer has the transactional id %.*s; `dlog txn list` shows "
                   "what there is",
                   (int)id.size, (const char *)id.at);
        return E_NOT_FOUND;
    }
    return cli_link_error(out->error_code, slice_of(NULL, 0), "describe the transaction", report);
}

/* "orders:0,1 payments:2" */
static enum err places_put(const struct wire_describe_transactions_response_transaction_state *txn,
                           struct buf *text)
{
    enum err e = E_OK;

    for (int32_t t = 0; t < txn->topics_count && e == E_OK; t++) {
        const struct wire_describe_transactions_response_topic_data *topic = &txn->topics[t];

        e = buf_printf(text, "%s%.*s", t == 0 ? "" : " ", (int)topic->topic.size,
                       (const char *)topic->topic.at);
        for (int32_t i = 0; i < topic->partitions_count && e == E_OK; i++)
            e = buf_printf(text, "%c%d", i == 0 ? ':' : ',', (int)topic->partitions[i]);
    }
    return e;
}

static enum err describe_one(const struct cli *cli, struct cli_link *link, const char *id,
                             struct cli_rows *rows, struct report *report)
{
    struct cli_coordinated what = {CLI_TRANSACTION, slice_of_text(id)};
    struct wire_describe_transactions_response_transaction_state txn = {0};
    char started[CLI_TIME_SIZE];
    struct cli_link *to = NULL;
    struct buf places;
    enum err e = cli_cluster_coordinator(cli, link, what, &to, report);

    buf_init(&places, PLACES_MAX);
    if (e == E_OK)
        e = ask_state(to, what.id, &txn, report);
    if (e == E_OK)
        e = places_put(&txn, &places);
    if (e == E_OK) {
        cli_time_print(txn.transaction_start_time_ms, started);
        cli_rows_text(rows, id);
        cli_rows_slice(rows, txn.transaction_state);
        cli_rows_i64(rows, txn.producer_id);
        cli_rows_i64(rows, txn.producer_epoch);
        if (txn.transaction_start_time_ms < 0)
            cli_rows_none(rows);
        else
            cli_rows_text(rows, started);
        cli_rows_i64(rows, txn.transaction_timeout_ms);
        cli_rows_text(rows, cli_link_name(to));
        cli_rows_slice(rows, places.size == 0 ? slice_of(NULL, 0) : buf_slice(&places));
    }
    buf_release(&places);
    cli_link_close(to);
    return e;
}

static int describe_ask(struct cli *cli, struct cli_link *link)
{
    static const struct cli_column COLUMNS[] = {{"TRANSACTIONAL ID", "transactional_id"},
                                                {"STATE", "state"},
                                                {">PRODUCER", "producer_id"},
                                                {">EPOCH", "producer_epoch"},
                                                {"BEGAN", "began"},
                                                {">TIMEOUT MS", "timeout_ms"},
                                                {"COORDINATOR", "coordinator"},
                                                {"PARTITIONS", "partitions"}};
    struct report report = {0};
    struct cli_rows rows;
    enum err e = E_OK;

    cli_rows_init(&rows, cli, COLUMNS, 8);
    for (int i = 0; e == E_OK && i < cli_args_word_count(cli->args); i++)
        e = describe_one(cli, link, cli_args_word(cli->args, i), &rows, &report);
    if (e == E_OK)
        return cli_rows_print(&rows);
    cli_rows_release(&rows);
    return cli_failed(cli, e, &report);
}

const struct cli_command cli_txn_describe = {
    .noun = "txn",
    .verb = "describe",
    .arguments = "ID...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "show the producer and the transaction of transactional ids",
    .notes = "Examples:\n"
             "  dlog txn describe payments-1\n",
    .options = cli_rows_options,
    .ask = describe_ask,
};

/* ---- abort ---- */

/* Another producer takes the id, which ends what the last one left; it is done when it has it. */
static enum err fence(struct cli_link *link, struct slice id, struct report *report)
{
    struct wire_init_producer_id_request in;
    struct wire_init_producer_id_response out;
    enum err e = E_OK;

    wire_init_producer_id_request_init(&in);
    in.transactional_id = id;
    in.transaction_timeout_ms = ABORT_TIMEOUT_MS;
    for (int i = 0; i < ABORT_TRIES && e == E_OK; i++) {
        e = CLI_LINK_CALL(link, init_producer_id, INIT_PRODUCER_ID, &in, &out, report);
        if (e != E_OK || out.error_code != WIRE_ERROR_CONCURRENT_TRANSACTIONS)
            break;
        cli_sleep_ms(ABORT_WAIT_MS);
    }
    return e == E_OK
               ? cli_link_error(out.error_code, slice_of(NULL, 0), "abort the transaction", report)
               : e;
}

static enum err abort_one(struct cli *cli, struct cli_link *link, const char *id,
                          struct report *report)
{
    struct cli_coordinated what = {CLI_TRANSACTION, slice_of_text(id)};
    struct wire_describe_transactions_response_transaction_state txn = {0};
    struct cli_link *to = NULL;
    enum err e = cli_cluster_coordinator(cli, link, what, &to, report);

    if (e == E_OK)
        e = ask_state(to, what.id, &txn, report);
    if (e == E_OK && !slice_equal_text(txn.transaction_state, "Ongoing")) {
        report_set(report, "%s has no open transaction: it is %.*s", id,
                   (int)txn.transaction_state.size, (const char *)txn.transaction_state.at);
        e = E_NOT_FOUND;
    }
    if (e == E_OK)
        e = fence(to, what.id, report);
    cli_link_close(to);
    if (e == E_OK)
        cli_say(cli, CLI_FIELDS({"done", "aborted"}, {"transactional_id", id}),
                "aborted the transaction of %s; its producer is fenced", id);
    return e;
}

static int abort_run(struct cli *cli)
{
    return cli_each_word(cli, abort_one);
}

const struct cli_command cli_txn_abort = {
    .noun = "txn",
    .verb = "abort",
    .arguments = "ID...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "abort open transactions; their producers are fenced",
    .notes = "Examples:\n"
             "  dlog txn abort payments-1\n",
    .options = cli_say_options,
    .run = abort_run,
};
