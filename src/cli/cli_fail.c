#include <errno.h>
#include <string.h>
#include <time.h>

#include <librdkafka/rdkafka.h>

#include "cli/cli.h"
#include "cli/cli_say.h"
#include "cli/cli_show.h"
#include "wire/error.h"

/* How a command says what went wrong, and ends. */

#define LACKS(on, options)                                                                       \
    "not authorized: this user lacks a right on " on "; `dlog acl list USER` shows the rights, " \
    "and an administrator adds one with `dlog acl add USER " options "`"

static const struct {
    int code;
    const char *text;
} REFUSALS[] = {
    {WIRE_ERROR_TOPIC_AUTHORIZATION_FAILED,
     LACKS("the topic", "--producer|--consumer|--operation NAME --topic TOPIC")},
    {WIRE_ERROR_GROUP_AUTHORIZATION_FAILED,
     LACKS("the group", "--consumer|--operation NAME --group GROUP")},
    {WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED, LACKS("the cluster", "--operation NAME --cluster")},
    {WIRE_ERROR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
     LACKS("the transactional id", "--producer --transactional-id ID")},
};
enum { REFUSAL_COUNT = sizeof(REFUSALS) / sizeof(REFUSALS[0]) };

void cli_warn(const struct cli *cli, const struct report *report)
{
    cli_note(cli, "%s", report->text);
}

int cli_fail(const struct cli *cli, const struct report *report)
{
    struct report told = *report;

    /* Messages and events of librdkafka name a refusal in its own words, without the next step. */
    for (size_t i = 0; i < REFUSAL_COUNT; i++) {
        if (strstr(report->text, rd_kafka_err2str((rd_kafka_resp_err_t)REFUSALS[i].code)) != NULL)
            report_append(&told, "; %s", REFUSALS[i].text);
    }
    cli_warn(cli, &told);
    if (cli_args_has(cli->args, "json"))
        cli_say(cli, CLI_FIELDS({"error", told.text}), "%s", told.text);
    return CLI_FAILED;
}

int cli_usage_error(const struct cli *cli, const struct report *report)
{
    (void)cli_fail(cli, report);
    return CLI_USAGE;
}

int cli_failed(const struct cli *cli, enum err e, struct report *report)
{
    if (report->text[0] == 0)
        report_set(report, "%s", err_text(e));
    return e == E_INVAL ? cli_usage_error(cli, report) : cli_fail(cli, report);
}

const char *cli_refusal_text(int code)
{
    for (size_t i = 0; i < REFUSAL_COUNT; i++) {
        if (REFUSALS[i].code == code)
            return REFUSALS[i].text;
    }
    return NULL;
}

int64_t cli_now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

int64_t cli_now_ms(void)
{
    return cli_now_ns() / 1000000;
}

void cli_sleep_ms(int64_t ms)
{
    struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};

    nanosleep(&time, NULL);
}

enum err cli_out_flush(const struct cli *cli, struct report *report)
{
    if (fflush(cli->out) == 0 && !ferror(cli->out))
        return E_OK;
    if (errno == EPIPE)
        return E_CLOSED;
    report_set(report, "cannot write the output: %s", strerror(errno));
    return E_IO;
}
