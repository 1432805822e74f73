#include "cli/cmd_consume_wish.h"

#include "cli/cli.h"

enum err cli_consume_read_wish(const struct cli *cli, struct cli_consume_wish *wish_out,
                               struct report *report)
{
    const struct cli_args *args = cli->args;
    struct cli_range partition_range = {0, INT32_MAX};
    struct cli_range count_range = {1, INT64_MAX};
    int64_t partition = -1;
    struct cli_place start = {.kind = CLI_PLACE_START}, end = {.kind = CLI_PLACE_END};
    enum err e;

    wish_out->count_max = -1;
    wish_out->follow = cli_args_has(args, "follow");
    e = cli_args_i64(args, "partition", partition_range, &partition, report);
    wish_out->partition = (int32_t)partition;
    if (e == E_OK)
        e = cli_args_i64(args, "count", count_range, &wish_out->count_max, report);
    if (e == E_OK)
        e = cli_place_read(cli, "from", start, &wish_out->from, report);
    if (e == E_OK)
        e = cli_place_read(cli, "until", end, &wish_out->until, report);
    if (e != E_OK)
        return e;
    if (wish_out->follow && cli_args_has(args, "exit-at-end"))
        report_set(report, "--follow and --exit-at-end exclude each other");
    else if (wish_out->follow && cli_args_has(args, "until"))
        report_set(report, "--follow and --until exclude each other");
    else if (wish_out->from.kind == CLI_PLACE_SHIFT && wish_out->from.value >= 0)
        report_set(report, "--from %s: a COUNT is negative, such as -5 for the last five records",
                   cli_args_get(args, "from"));
    else if (wish_out->from.kind == CLI_PLACE_TIME && wish_out->until.kind == CLI_PLACE_TIME &&
             wish_out->until.value <= wish_out->from.value)
        report_set(report, "--until %s is not later than --from %s", cli_args_get(args, "until"),
                   cli_args_get(args, "from"));
    else
        return E_OK;
    return E_INVAL;
}
