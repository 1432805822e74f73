#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "base/buf.h"
#include "base/jsonw.h"
#include "cli/cli.h"
#include "cli/cli_names.h"
#include "cli/cli_profile.h"
#include "cli/cli_setting.h"
#include "cli/cli_show.h"
#include "cli/cli_table.h"
#include "cli/cli_topic.h"
#include "cli/cmd.h"
#include "wire/describe_configs.h"
#include "wire/error.h"
#include "wire/metadata.h"

/*
 * dlog topic describe: partitions with their offsets, and the settings that differ from the
 * default.
 */
enum { OUTPUT_MAX = 1 << 30, IDS_MAX = 256 };
enum { SOURCE_TOPIC = 1, SOURCE_BROKER_FIRST = 2, SOURCE_BROKER_LAST = 4, SOURCE_DEFAULT = 5 };

/* Everything about one topic, in the arena of the link. */
struct view {
    const struct cli *cli;
    struct cli_link *link;
    const char *name;
    const struct wire_metadata_response_metadata_response_topic *topic;
    int64_t *starts; /* of each partition; -1: it has no leader */
    int64_t *ends;
    const struct wire_describe_configs_response_describe_configs_result *settings;
};

static int by_index(const void *a, const void *b)
{
    const struct wire_metadata_response_metadata_response_partition *left = a, *right = b;

    return (left->partition_index > right->partition_index) -
           (left->partition_index < right->partition_index);
}

static enum err view_topic(struct view *v, struct report *report)
{
    enum err e = cli_cluster_topic(v->link, v->name, &v->topic, report);

    if (e == E_NOT_FOUND) {
        report_set(report, "topic %s does not exist; create it with `dlog topic create %s`",
                   v->name, v->name);
        cli_nearest_topic_of(v->link, slice_of_text(v->name), report);
    }
    if (e == E_OK && v->topic->partitions_count > 0)
        qsort(v->topic->partitions, (size_t)v->topic->partitions_count,
              sizeof(*v->topic->partitions), by_index);
    return e;
}

/* A partition ends where it ends for `dlog consume`: before its first open transaction. */
static enum err view_offsets(const struct view *v, int64_t time, int64_t **offsets_out,
                             struct report *report)
{
    const char *isolation = cli_profile_property(v->cli, "isolation.level");
    const struct wire_metadata_response_metadata_response_partition *parts = v->topic->partitions;
    size_t total = (size_t)v->topic->partitions_count, count = 0;
    struct arena *arena = cli_link_arena(v->link);
    struct cli_cluster_offset *asked = arena_alloc_array(arena, total + 1, sizeof(*asked));
    int64_t *offsets = arena_alloc_array(arena, total + 1, sizeof(*offsets));
    enum err e;

    if (asked == NULL || offsets == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < total; i++) {
        if (parts[i].leader_id < 0)
            continue;
        asked[count++] = (struct cli_cluster_offset){
            .topic = v->topic->name,
            .partition = parts[i].partition_index,
            .time = time,
            .is_stable = isolation == NULL || strcasecmp(isolation, "read_uncommitted") != 0,
        };
    }
    e = cli_topic_offsets(v->cli, v->link, asked, count, report);
    if (e != E_OK)
        return e;
    for (size_t i = 0; i < total; i++)
        offsets[i] = parts[i].leader_id < 0 ? -1 : asked++->offset;
    *offsets_out = offsets;
    return E_OK;
}

static enum err view_fill(struct view *v, struct report *report)
{
    enum err e = view_topic(v, report);

    if (e == E_OK)
        e = view_offsets(v, CLI_CLUSTER_START, &v->starts, report);
    if (e == E_OK)
        e = view_offsets(v, CLI_CLUSTER_END, &v->ends, report);
    if (e == E_OK)
        e = cli_cluster_settings(v->link, CLI_RESOURCE_TOPIC, v->topic->name, &v->settings, report);
    if (e != E_OK || v->settings->error_code == WIRE_ERROR_NONE)
        return e;
    report_set(report, "settings of %s: %s", v->name, cli_link_error_text(v->settings->error_code));
    return E_IO;
}

static void json_ids(struct jsonw *j, const char *key, const int32_t *ids, int count)
{
    jsonw_put_open(j, key, '[');
    for (int i = 0; i < count; i++)
        jsonw_i64(j, ids[i]);
    jsonw_close(j, ']');
}

static void json_number(struct jsonw *j, const char *key, int64_t number)
{
    jsonw_key(j, key);
    if (number < 0)
        jsonw_null(j);
    else
        jsonw_i64(j, number);
}

static void view_json(const struct view *v, struct jsonw *j)
{
    jsonw_open(j, '{');
    jsonw_put_text(j, "name", v->name);
    jsonw_put_open(j, "partitions", '[');
    for (int32_t i = 0; i < v->topic->partitions_count; i++) {
        const struct wire_metadata_response_metadata_response_partition *p =
            &v->topic->partitions[i];

        jsonw_open(j, '{');
        jsonw_put_i64(j, "partition", p->partition_index);
        json_number(j, "leader", p->leader_id);
        json_ids(j, "replicas", p->replica_nodes, p->replica_nodes_count);
        json_ids(j, "isr", p->isr_nodes, p->isr_nodes_count);
        json_number(j, "start_offset", v->starts[i]);
        json_number(j, "end_offset", v->ends[i]);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    jsonw_put_open(j, "settings", '{');
    for (int32_t i = 0; i < v->settings->configs_count; i++) {
        char name[CLI_SETTING_NAME_SIZE];

        if (v->settings->configs[i].config_source == SOURCE_DEFAULT)
            continue;
        slice_to_text(v->settings->configs[i].name, name, sizeof(name));
        jsonw_put_string(j, name, v->settings->configs[i].value);
    }
    jsonw_close(j, '}');
    jsonw_close(j, '}');
}

static void cell_ids(struct cli_table *table, const int32_t *ids, int count)
{
    char text[IDS_MAX] = "";
    size_t size = 0;

    for (int i = 0; i < count && size < sizeof(text); i++)
        size +=
            (size_t)snprintf(text + size, sizeof(text) - size, "%s%d", i > 0 ? "," : "", ids[i]);
    cli_table_cell(table, "%s", text);
}

static void cell_number(struct cli_table *table, int64_t number)
{
    if (number < 0)
        cli_table_cell(table, "-");
    else
        cli_table_cell(table, "%" PRId64, number);
}

static enum err view_partitions(const struct cli *cli, const struct view *v, struct buf *out)
{
    static const char *const TITLES[] = {">PARTITION", ">LEADER", "REPLICAS",
                                         "ISR",        ">START",  ">END"};
    struct cli_table table;
    enum err e;

    cli_table_init(&table, TITLES, 6);
    for (int32_t i = 0; i < v->topic->partitions_count; i++) {
        const struct wire_metadata_response_metadata_response_partition *p =
            &v->topic->partitions[i];

        cell_number(&table, p->partition_index);
        cell_number(&table, p->leader_id);
        cell_ids(&table, p->replica_nodes, p->replica_nodes_count);
        cell_ids(&table, p->isr_nodes, p->isr_nodes_count);
        cell_number(&table, v->starts[i]);
        cell_number(&table, v->ends[i]);
    }
    e = cli_table_print(&table, 2, cli->colour, out);
    cli_table_release(&table);
    return e;
}

static const char *source_text(int8_t source)
{
    if (source == SOURCE_TOPIC)
        return "topic";
    return source >= SOURCE_BROKER_FIRST && source <= SOURCE_BROKER_LAST ? "broker" : "-";
}

static enum err view_table(const struct cli *cli, const struct view *v, struct buf *out)
{
    static const char *const TITLES[] = {"SETTING", "VALUE", "SET ON"};
    struct cli_table table;
    size_t shown = 0;
    enum err e;

    cli_table_init(&table, TITLES, 3);
    for (int32_t i = 0; i < v->settings->configs_count; i++) {
        const struct wire_describe_configs_response_describe_configs_resource_result *c =
            &v->settings->configs[i];

        if (c->config_source == SOURCE_DEFAULT)
            continue;
        cli_table_slice(&table, c->name);
        cli_table_slice(&table, c->value.at != NULL ? c->value : slice_of_text("-"));
        cli_table_cell(&table, "%s", source_text(c->config_source));
        shown++;
    }
    e = cli_show_append(v->topic->name, false, out);
    if (e == E_OK)
        e = buf_printf(out, ": %d partition%s\n", (int)v->topic->partitions_count,
                       v->topic->partitions_count == 1 ? "" : "s");
    if (e == E_OK)
        e = view_partitions(cli, v, out);
    if (e == E_OK && shown > 0)
        e = buf_append(out, "\n", 1);
    if (e == E_OK && shown > 0)
        e = cli_table_print(&table, 2, cli->colour, out);
    cli_table_release(&table);
    return e;
}

/* All topics into `out`, none without a link; those that fail are reported and leave CLI_FAILED in
 * `*code_out`. */
static enum err describe_all(const struct cli *cli, struct cli_link *link, struct buf *out,
                             int *code_out)
{
    bool json = cli_args_has(cli->args, "json");
    struct jsonw j = jsonw_init(out);
    enum err e = E_OK;

    if (json)
        jsonw_open(&j, '[');
    for (int i = 0; link != NULL && e == E_OK && i < cli_args_word_count(cli->args); i++) {
        struct view v = {.cli = cli, .link = link, .name = cli_args_word(cli->args, i)};
        struct report report = {0};
        enum err filled = view_fill(&v, &report);

        if (filled != E_OK) {
            if (report.text[0] == 0)
                report_set(&report, "topic %s: %s", v.name, err_text(filled));
            cli_warn(cli, &report);
            *code_out = CLI_FAILED;
        } else if (json) {
            view_json(&v, &j);
        } else if (out->size > 0) {
            e = buf_append(out, "\n", 1);
        }
        if (e == E_OK && filled == E_OK && !json)
            e = view_table(cli, &v, out);
        cli_link_forget(link);
        if (filled == E_TIMEOUT || filled == E_CLOSED)
            break; /* the others would fail in the same way */
    }
    if (!json)
        return e;
    jsonw_close(&j, ']');
    e = jsonw_done(&j);
    return e == E_OK ? buf_append(out, "\n", 1) : e;
}

static int describe_run(struct cli *cli)
{
    struct cli_link *link = NULL;
    struct report report = {0};
    struct buf text;
    enum err e = cli_topic_connect(cli, &link, &report);
    int code = e == E_OK ? CLI_DONE : CLI_FAILED;

    if (e == E_INVAL)
        return cli_usage_error(cli, &report);
    if (e != E_OK)
        cli_warn(cli, &report);
    buf_init(&text, OUTPUT_MAX);
    e = describe_all(cli, link, &text, &code);
    if (e != E_OK) {
        report_set(&report, "description: %s", err_text(e));
        code = cli_fail(cli, &report);
    } else if (text.size > 0) {
        fwrite(text.at, 1, text.size, cli->out);
    }
    buf_release(&text);
    cli_link_close(link);
    return code;
}

static const struct cli_option DESCRIBE_OPTIONS[] = {
    {"json", 'j', NULL, "an array of JSON objects with name, partitions, settings"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_topic_describe = {
    .noun = "topic",
    .verb = "describe",
    .arguments = "NAME...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "show partitions, offsets and settings that differ from the default",
    .notes = "Examples:\n"
             "  dlog topic describe orders\n",
    .options = DESCRIBE_OPTIONS,
    .run = describe_run,
};
