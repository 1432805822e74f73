#include <stdlib.h>

#include "cli/cli.h"
#include "cli/cli_names.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cli_topic.h"
#include "cli/cmd.h"
#include "wire/delete_topics.h"
#include "wire/error.h"
#include "wire/metadata.h"

/*
 * dlog topic create, list, delete. `describe` has its own file.
 */
enum { PARTITIONS_MAX = 1000000, DELETE_VERSION_MAX = 5 /* from 6 on topics have ids, too */ };

struct result {
    const char *verb; /* "create" */
    const char *done; /* "created" */
    const char *topic;
    int16_t error;
    struct slice message;
};

/* Say how one topic fared; false if the command failed for it. */
static bool result_print(const struct cli *cli, struct cli_link *link, struct result r)
{
    struct report report = {0};

    if (r.error == WIRE_ERROR_TOPIC_ALREADY_EXISTS && cli_args_has(cli->args, "if-not-exists")) {
        r.error = WIRE_ERROR_NONE;
        r.done = "exists";
    }
    if (r.error == WIRE_ERROR_NONE) {
        cli_say(cli, CLI_FIELDS({"done", r.done}, {"topic", r.topic}), "%s %s", r.done, r.topic);
        return true;
    }
    /* The broker's own words know more, except where they lack advice. */
    if (r.error == WIRE_ERROR_TOPIC_ALREADY_EXISTS)
        r.message = slice_of_text("it exists already (--if-not-exists accepts that)");
    else if (r.error == WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION)
        r.message = slice_of_text("it does not exist; `dlog topic list` shows what there is");
    else if (r.message.size == 0 || cli_refusal_text(r.error) != NULL)
        r.message = slice_of_text(cli_link_error_text(r.error));
    report_set(&report, "cannot %s topic %s: %.*s", r.verb, r.topic, (int)r.message.size,
               (const char *)r.message.at);
    if (r.error == WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION)
        cli_nearest_topic_of(link, slice_of_text(r.topic), &report);
    (void)cli_fail(cli, &report);
    return false;
}

/* create */

static const struct cli_option CREATE_OPTIONS[] = {
    {"partitions", 'p', "N", "number of partitions (default: num.partitions of the broker)"},
    {"replication", 'r', "N", "replicas of each (default: default.replication.factor)"},
    {"set", 's', "NAME=VALUE", "a setting of the topic, such as retention.ms=7d; may repeat"},
    {"config", 'c', "NAME=VALUE", "the same as --set"},
    {"if-not-exists", 0, NULL, "succeed if the topic exists"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

/* Creates a topic like `model` for each word. */
static int create_send(const struct cli *cli, struct cli_link *link,
                       const struct wire_create_topics_request_creatable_topic *model)
{
    struct wire_create_topics_request_creatable_topic topics[CLI_ARGS_MAX];
    struct wire_create_topics_request in = {.topics = topics,
                                            .topics_count = cli_args_word_count(cli->args),
                                            .timeout_ms = CLI_TOPIC_CHANGE_MS};
    struct wire_create_topics_response out;
    struct report report = {0};
    int code = CLI_DONE;

    for (int i = 0; i < in.topics_count; i++) {
        topics[i] = *model;
        topics[i].name = slice_of_text(cli_args_word(cli->args, i));
    }
    if (CLI_LINK_CALL(link, create_topics, CREATE_TOPICS, &in, &out, &report) != E_OK)
        return cli_fail(cli, &report);
    for (int i = 0; i < in.topics_count; i++) {
        struct result r = {"create", "created", cli_args_word(cli->args, i),
                           .error = WIRE_ERROR_UNKNOWN_SERVER_ERROR};

        for (int32_t k = 0; k < out.topics_count; k++) { /* they come in any order */
            if (!slice_equal(out.topics[k].name, topics[i].name))
                continue;
            r.error = out.topics[k].error_code;
            r.message = out.topics[k].error_message;
        }
        if (!result_print(cli, link, r))
            code = CLI_FAILED;
    }
    return code;
}

static int create_run(struct cli *cli)
{
    struct cli_range counts = {1, PARTITIONS_MAX}, factors = {1, INT16_MAX};
    int64_t partitions = -1, replication = -1; /* the broker's defaults */
    struct cli_topic_settings settings;
    struct cli_link *link = NULL;
    struct report report = {0};
    enum err e = cli_topic_settings_read(cli, &settings, &report);
    int code;

    if (e == E_OK)
        e = cli_args_i64(cli->args, "partitions", counts, &partitions, &report);
    if (e == E_OK)
        e = cli_args_i64(cli->args, "replication", factors, &replication, &report);
    if (e == E_OK)
        e = cli_topic_connect_controller(cli, &link, &report);
    if (e == E_OK) {
        struct wire_create_topics_request_creatable_topic model = {
            .num_partitions = (int32_t)partitions,
            .replication_factor = (int16_t)replication,
            .configs = settings.at,
            .configs_count = settings.count,
        };

        code = create_send(cli, link, &model);
    } else {
        code = cli_failed(cli, e, &report);
    }
    cli_link_close(link);
    cli_topic_settings_release(&settings);
    return code;
}

const struct cli_command cli_topic_create = {
    .noun = "topic",
    .verb = "create",
    .arguments = "NAME...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "create topics",
    .notes = "Examples:\n"
             "  dlog topic create orders --partitions 6 --set retention.ms=7d\n",
    .options = CREATE_OPTIONS,
    .run = create_run,
};

/* list */

static const struct cli_option LIST_OPTIONS[] = {
    {"json", 'j', NULL, "an array of JSON objects with name, partitions, replication"},
    {NULL, 0, NULL, NULL},
};

static int by_name(const void *a, const void *b)
{
    const struct wire_metadata_response_metadata_response_topic *left = a, *right = b;

    return slice_compare(left->name, right->name);
}

static int list_print(const struct cli *cli, const struct wire_metadata_response *m)
{
    static const struct cli_column COLUMNS[] = {
        {"NAME", "name"}, {">PARTITIONS", "partitions"}, {">REPLICATION", "replication"}};
    struct cli_rows rows;

    if (m->topics_count > 0)
        qsort(m->topics, (size_t)m->topics_count, sizeof(*m->topics), by_name);
    cli_rows_init(&rows, cli, COLUMNS, 3);
    for (int32_t i = 0; i < m->topics_count; i++) {
        const struct wire_metadata_response_metadata_response_topic *t = &m->topics[i];

        cli_rows_slice(&rows, t->name);
        cli_rows_i64(&rows, t->partitions_count);
        cli_rows_i64(&rows, t->partitions_count > 0 ? t->partitions[0].replica_nodes_count : 0);
    }
    return cli_rows_print(&rows);
}

static int list_run(struct cli *cli)
{
    const struct wire_metadata_response *metadata;
    struct cli_link *link = NULL;
    struct report report = {0};
    enum err e = cli_topic_connect(cli, &link, &report);
    int code;

    if (e == E_OK)
        e = cli_cluster_metadata(link, NULL, 0, &metadata, &report);
    code = e == E_OK ? list_print(cli, metadata) : cli_failed(cli, e, &report);
    cli_link_close(link);
    return code;
}

const struct cli_command cli_topic_list = {
    .noun = "topic",
    .verb = "list",
    .arguments = "",
    .summary = "list topics",
    .notes = "Examples:\n"
             "  dlog topic list\n",
    .options = LIST_OPTIONS,
    .run = list_run,
};

/* delete */

static int delete_send(const struct cli *cli, struct cli_link *link)
{
    struct slice names[CLI_ARGS_MAX];
    struct wire_delete_topics_request in = {.topic_names = names,
                                            .topic_names_count = cli_args_word_count(cli->args),
                                            .timeout_ms = CLI_TOPIC_CHANGE_MS};
    struct wire_delete_topics_response out;
    struct report report = {0};
    int code = CLI_DONE;

    for (int i = 0; i < in.topic_names_count; i++)
        names[i] = slice_of_text(cli_args_word(cli->args, i));
    if (CLI_LINK_CALL_UP_TO(link, delete_topics, DELETE_TOPICS, DELETE_VERSION_MAX, &in, &out,
                            &report) != E_OK)
        return cli_fail(cli, &report);
    for (int i = 0; i < in.topic_names_count; i++) {
        struct result r = {"delete", "deleted", cli_args_word(cli->args, i),
                           .error = WIRE_ERROR_UNKNOWN_SERVER_ERROR};

        for (int32_t k = 0; k < out.responses_count; k++) { /* they come in any order */
            if (!slice_equal(out.responses[k].name, names[i]))
                continue;
            r.error = out.responses[k].error_code;
            r.message = out.responses[k].error_message;
        }
        if (!result_print(cli, link, r))
            code = CLI_FAILED;
    }
    return code;
}

static int delete_run(struct cli *cli)
{
    struct cli_link *link = NULL;
    struct report report = {0};
    enum err e = cli_topic_connect_controller(cli, &link, &report);
    int code = e == E_OK ? delete_send(cli, link) : cli_failed(cli, e, &report);

    cli_link_close(link);
    return code;
}

const struct cli_command cli_topic_delete = {
    .noun = "topic",
    .verb = "delete",
    .arguments = "NAME...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "delete topics and all their records, without asking",
    .notes = "Examples:\n"
             "  dlog topic delete orders\n",
    .options = cli_say_options,
    .run = delete_run,
};
