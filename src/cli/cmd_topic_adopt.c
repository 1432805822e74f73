#include <inttypes.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/cli_adopt.h"
#include "cli/cli_say.h"
#include "cli/cli_show.h"
#include "cli/cli_stop.h"
#include "cli/cli_topic.h"
#include "cli/cmd.h"
#include "wire/describe_configs.h"
#include "wire/error.h"
#include "wire/metadata.h"

/*
 * dlog topic adopt: a log directory becomes a partition of a new topic.
 *
 *   ask (topic is new, data directory) -> stage all -> place all -> create -> look
 *
 * Up to "create" a failure takes everything back; the sources are only read.
 */
enum {
    NAME_MAX_SIZE = 300,
    TOPIC_SIZE_MAX = 249,
    LOOK_MS = 20000,
    LOOK_PAUSE_MS = 100,
    PARTITION_MAX = 1000000,
    PATH_SIZE = 4096
};

struct adopt {
    struct cli *cli;
    const char *topic;
    int64_t first;      /* partition of the first directory */
    int64_t partitions; /* of the topic */
    char path[PATH_SIZE];
    struct cli_topic_settings settings;
    struct cli_link *link;
    struct cli_adopt files;
    struct cli_adopted *logs; /* of each directory */
    int count;
    int placed_count;
};

static const struct cli_option ADOPT_OPTIONS[] = {
    {"topic", 't', "NAME", "the topic, which must not exist yet"},
    {"partition", 0, "N", "partition of the first directory (default 0)"},
    {"partitions", 'p', "N", "of the topic (default: as many as directories need)"},
    {"config", 'c', "NAME=VALUE", "a setting of the topic; may repeat"},
    {"log-dir", 0, "PATH", "the broker's data directory (default: the first of its log.dirs)"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

static void partition_name(const struct adopt *a, int i, char name_out[NAME_MAX_SIZE])
{
    snprintf(name_out, NAME_MAX_SIZE, "%s-%d", a->topic, (int)a->first + i);
}

/* As the broker will: the name becomes that of a directory before the broker sees it. */
static bool topic_is_valid(const char *topic)
{
    static const char legal[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    size_t size = strlen(topic);

    return size > 0 && size <= TOPIC_SIZE_MAX && strspn(topic, legal) == size &&
           strcmp(topic, ".") != 0 && strcmp(topic, "..") != 0;
}

static enum err adopt_args(struct adopt *a, struct report *report)
{
    struct cli_range range = {0, PARTITION_MAX - CLI_ARGS_MAX};
    enum err e;

    a->topic = cli_args_get(a->cli->args, "topic");
    a->count = cli_args_word_count(a->cli->args);
    if (a->topic == NULL || !topic_is_valid(a->topic)) {
        report_set(report, a->topic == NULL ? "say the topic with --topic NAME"
                                            : "--topic: only letters, digits, '.', '_' and '-'");
        return E_INVAL;
    }
    e = cli_args_i64(a->cli->args, "partition", range, &a->first, report);
    range.min = a->partitions = a->first + a->count;
    range.max = PARTITION_MAX;
    return e == E_OK ? cli_args_i64(a->cli->args, "partitions", range, &a->partitions, report) : e;
}

/* The first of log.dirs, or else log.dir. */
static enum err ask_log_dir(struct adopt *a, int32_t broker_id, struct report *report)
{
    const struct wire_describe_configs_response_describe_configs_result *got;
    const char *given = cli_args_get(a->cli->args, "log-dir");
    char id[16];
    enum err e;

    if (given != NULL) {
        snprintf(a->path, sizeof(a->path), "%s", given);
        return E_OK;
    }
    snprintf(id, sizeof(id), "%d", (int)broker_id);
    e = cli_cluster_settings(a->link, CLI_RESOURCE_BROKER, slice_of_text(id), &got, report);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < got->configs_count; i++) {
        struct slice name = got->configs[i].name, value = got->configs[i].value;

        if (value.size > 0 && (slice_equal_text(name, "log.dirs") ||
                               (slice_equal_text(name, "log.dir") && a->path[0] == 0)))
            slice_to_text(value, a->path, sizeof(a->path));
    }
    a->path[strcspn(a->path, ",")] = 0;
    if (a->path[0] != 0)
        return E_OK;
    report_set(report, "%s does not say where its records are; say --log-dir", a->cli->broker);
    return E_NOT_FOUND;
}

/* The first contact: the topic is new, and there is one broker, which has everything. */
static enum err ask(struct adopt *a, struct report *report)
{
    struct slice name = slice_of_text(a->topic);
    const struct wire_metadata_response *m;
    enum err e = cli_cluster_metadata(a->link, &name, 1, &m, report);

    if (e != E_OK)
        return e;
    if (m->topics_count == 1 && m->topics[0].error_code == WIRE_ERROR_NONE) {
        report_set(report,
                   "topic %s exists already; adopt makes a new one: choose another name, or "
                   "delete it first",
                   a->topic);
        return E_EXISTS;
    }
    if (m->brokers_count != 1) {
        report_set(report, "the cluster has %d brokers; adopt works with one only",
                   (int)m->brokers_count);
        return E_UNSUPPORTED;
    }
    return ask_log_dir(a, m->brokers[0].node_id, report);
}

/* Unless the user says otherwise, old records are not deleted as soon as they are adopted. */
static void retention_default(struct cli_topic_settings *s)
{
    for (int32_t i = 0; i < s->count; i++) {
        if (slice_equal_text(s->at[i].name, "retention.ms"))
            return;
    }
    s->at[s->count].name = slice_of_text("retention.ms");
    s->at[s->count++].value = slice_of_text("-1");
}

/* E_EXISTS: the broker said no, and we created nothing. E_TIMEOUT: the outcome is unknown. */
static enum err create_topic(struct adopt *a, bool is_trial, struct report *report)
{
    struct wire_create_topics_request_creatable_topic topic = {
        .name = slice_of_text(a->topic),
        .num_partitions = (int32_t)a->partitions,
        .replication_factor = 1,
        .configs = a->settings.at,
        .configs_count = a->settings.count,
    };
    struct wire_create_topics_request in = {.topics = &topic,
                                            .topics_count = 1,
                                            .timeout_ms = CLI_TOPIC_CHANGE_MS,
                                            .validate_only = is_trial};
    struct wire_create_topics_response out;
    char what[NAME_MAX_SIZE];
    enum err e = CLI_LINK_CALL(a->link, create_topics, CREATE_TOPICS, &in, &out, report);

    if (e == E_OK && out.topics_count != 1)
        e = cli_link_broken(a->link, report);
    if (e != E_OK)
        return E_TIMEOUT;
    snprintf(what, sizeof(what), "create topic %s", a->topic);
    if (cli_link_error(out.topics[0].error_code, out.topics[0].error_message, what, report) == E_OK)
        return E_OK;
    return out.topics[0].error_code == WIRE_ERROR_REQUEST_TIMED_OUT ? E_TIMEOUT : E_EXISTS;
}

/* The broker may have closed the idle link while the files were copied. */
static enum err reconnect(struct adopt *a, struct report *report)
{
    cli_link_close(a->link);
    a->link = NULL;
    return cli_topic_connect(a->cli, &a->link, report) == E_OK ? E_OK : E_IO;
}

static enum err stage_and_place(struct adopt *a, struct report *report)
{
    char name[NAME_MAX_SIZE];
    struct cli_stop stop;
    enum err e = cli_stop_open(&stop);

    if (e != E_OK)
        return e;
    e = cli_adopt_open(a->cli, a->path, &stop, &a->files, report);
    for (int i = 0; i < a->count && e == E_OK; i++) {
        partition_name(a, i, name);
        e = cli_adopt_stage(&a->files, cli_args_word(a->cli->args, i), name, &a->logs[i], report);
    }
    if (e == E_OK && cli_stop_is_asked(&stop))
        e = E_CANCELLED;
    if (e == E_CANCELLED)
        report_set(report, "interrupted; nothing was adopted");
    if (e == E_OK) /* the rest is quick, and the next try clears up behind it */
        cli_stop_let_go(&stop);
    else
        cli_stop_close(&stop);
    for (int i = 0; i < a->count && e == E_OK; i++) {
        partition_name(a, i, name);
        e = cli_adopt_place(&a->files, name, report);
        a->placed_count += e == E_OK;
    }
    return e;
}

static void take_back(struct adopt *a)
{
    char name[NAME_MAX_SIZE];

    while (a->placed_count > 0) {
        partition_name(a, --a->placed_count, name);
        cli_adopt_take_back(&a->files, name);
    }
}

/* Do the broker's partitions start, or end, where the placed logs do? */
static bool is_served(const struct adopt *a, int64_t time)
{
    struct cli_cluster_offset asked[CLI_ARGS_MAX];
    struct report ignored = {{0}};
    bool is_right;

    for (int i = 0; i < a->count; i++)
        asked[i] = (struct cli_cluster_offset){
            .topic = slice_of_text(a->topic), .partition = (int32_t)a->first + i, .time = time};
    is_right = cli_cluster_offsets(a->cli, a->link, asked, (size_t)a->count, &ignored) == E_OK;
    for (int i = 0; is_right && i < a->count; i++)
        is_right = asked[i].error == WIRE_ERROR_NONE &&
                   asked[i].offset ==
                       (time == CLI_CLUSTER_END ? a->logs[i].end_offset : a->logs[i].start_offset);
    return is_right;
}

static enum err look(struct adopt *a, struct report *report)
{
    int64_t until_ms = cli_now_ms() + LOOK_MS;

    do {
        if (is_served(a, CLI_CLUSTER_START) && is_served(a, CLI_CLUSTER_END))
            return E_OK;
        cli_sleep_ms(LOOK_PAUSE_MS);
    } while (cli_now_ms() < until_ms);
    report_set(report, "topic %s was created, but %s does not serve what is in %s: see its output",
               a->topic, a->cli->broker, a->path);
    return E_IO;
}

static enum err adopt(struct adopt *a, struct report *report)
{
    char name[NAME_MAX_SIZE];
    enum err e = ask(a, report);

    if (e == E_OK)
        e = create_topic(a, true, report); /* before much is copied */
    if (e == E_OK)
        e = stage_and_place(a, report);
    if (e == E_OK)
        e = reconnect(a, report);
    if (e == E_OK)
        e = create_topic(a, false, report);
    if (e == E_TIMEOUT && a->placed_count == a->count) {
        report_append(report, "; whether it created the topic is not known: look with dlog topic "
                              "describe, and if it did not, try again");
        a->placed_count = 0; /* they may be in use */
    }
    if (e == E_OK) {
        e = look(a, report);
        a->placed_count = 0;
        for (int i = 0; i < a->count; i++) {
            partition_name(a, i, name);
            cli_adopt_settle(&a->files, name);
        }
    }
    take_back(a);
    return e;
}

static enum err print(const struct adopt *a, struct report *report)
{
    char name[NAME_MAX_SIZE];

    for (int i = 0; i < a->count; i++) {
        const struct cli_adopted *l = &a->logs[i];

        partition_name(a, i, name);
        cli_say(a->cli,
                CLI_FIELDS({"done", "adopted"}, {"directory", cli_args_word(a->cli->args, i)},
                           {"topic", a->topic}, {"partition", NULL, a->first + i},
                           {"start_offset", NULL, l->start_offset},
                           {"end_offset", NULL, l->end_offset}, {"bytes", NULL, l->bytes}),
                "adopted %s as %s: offsets %" PRId64 " to %" PRId64 ", %" PRId64 " bytes",
                cli_args_word(a->cli->args, i), name, l->start_offset, l->end_offset, l->bytes);
        if (l->aborted > 0)
            cli_note(a->cli, "%d transactions were open in %s; they are aborted", (int)l->aborted,
                     cli_args_word(a->cli->args, i));
        if (l->torn_bytes > 0)
            cli_note(a->cli,
                     "%" PRId64 " bytes at the end of %s were no whole batch; they "
                     "are not in the topic",
                     l->torn_bytes, cli_args_word(a->cli->args, i));
    }
    return cli_out_flush(a->cli, report) == E_IO ? E_IO : E_OK;
}

static int adopt_run(struct cli *cli)
{
    struct adopt a = {.cli = cli};
    struct cli_adopted logs[CLI_ARGS_MAX];
    struct report report = {{0}};
    bool is_usage;
    enum err e = cli_topic_settings_read(cli, &a.settings, &report);

    a.logs = logs;
    retention_default(&a.settings);
    if (e == E_OK)
        e = adopt_args(&a, &report);
    if (e == E_OK)
        e = cli_topic_connect(cli, &a.link, &report);
    is_usage = e == E_INVAL;
    if (e == E_OK)
        e = adopt(&a, &report);
    cli_adopt_close(&a.files);
    cli_link_close(a.link);
    cli_topic_settings_release(&a.settings);
    if (e == E_OK)
        e = print(&a, &report);
    if (is_usage)
        return cli_usage_error(cli, &report);
    return e == E_OK ? CLI_DONE : cli_fail(cli, &report);
}

const struct cli_command cli_topic_adopt = {
    .noun = "topic",
    .verb = "adopt",
    .arguments = "DIR...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "create a topic from logs that libdlog or Apache Kafka wrote",
    .notes = "DIR is the directory of one log (an Apache Kafka's is DATA/TOPIC-PARTITION), which "
             "no process\n"
             "has open. It is copied to the data directory of the broker, which has to run on this "
             "machine;\n"
             "DIR itself is only read. Several directories become partitions N, N+1, ... Records "
             "are kept\n"
             "for ever unless --config retention.ms says otherwise.\n\n"
             "Examples:\n"
             "  dlog topic adopt ./mylog --topic events --partition 0\n",
    .options = ADOPT_OPTIONS,
    .run = adopt_run,
};
