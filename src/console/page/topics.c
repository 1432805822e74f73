#include "console/page/pages_priv.h"

#include <string.h>

#include "config/unit.h"
#include "wire/create_topics.h"
#include "wire/describe_configs.h"
#include "wire/incremental_alter_configs.h"
#include "wire/metadata.h"

/* Topics, their partitions and their settings. */

enum { RESOURCE_TOPIC = 2, CHANGE_MS = 15 * 1000 };

/* The first and the next offsets of partitions. */
struct bounds {
    struct console_place *starts;
    struct console_place *ends;
};

static enum err bounds_ask(struct console_job *job, const struct console_row *rows, size_t count,
                           struct bounds *out)
{
    size_t total = 0;
    enum err e;

    for (size_t i = 0; i < count; i++)
        total +=
            (size_t)((const struct wire_metadata_response_metadata_response_topic *)rows[i].item)
                ->partitions_count;
    out->starts = console_items(job, total, sizeof(*out->starts));
    out->ends = console_items(job, total, sizeof(*out->ends));
    if (out->starts == NULL || out->ends == NULL)
        return E_NOMEM;
    for (size_t i = 0, at = 0; i < count; i++) {
        const struct wire_metadata_response_metadata_response_topic *topic = rows[i].item;

        for (int32_t k = 0; k < topic->partitions_count; k++)
            out->starts[at++] = (struct console_place){.name = topic->name, .partition = k};
    }
    memcpy(out->ends, out->starts, total * sizeof(*out->ends));
    e = console_offsets(job, out->starts, total, CONSOLE_START);
    return e == E_OK ? console_offsets(job, out->ends, total, CONSOLE_END) : e;
}

/* Takes the topic's partitions off `b`. */
static void row_write(struct jsonw *j,
                      const struct wire_metadata_response_metadata_response_topic *topic,
                      struct bounds *b)
{
    int64_t records = 0, appended = 0, unwell = 0;
    bool is_known = true;

    for (int32_t i = 0; i < topic->partitions_count; i++, b->starts++, b->ends++) {
        const struct wire_metadata_response_metadata_response_partition *p = &topic->partitions[i];

        is_known = is_known && b->starts->offset >= 0 && b->ends->offset >= 0;
        records += b->ends->offset - b->starts->offset;
        appended += b->ends->offset;
        unwell += p->leader_id < 0 || p->isr_nodes_count < p->replica_nodes_count;
    }
    jsonw_open(j, '{');
    jsonw_put_string(j, "name", topic->name);
    jsonw_put_i64(j, "partitions", topic->partitions_count);
    jsonw_put_i64(j, "replication",
                  topic->partitions_count > 0 ? topic->partitions[0].replica_nodes_count : 0);
    console_put_known(j, "records", is_known ? records : -1);
    console_put_known(j, "appended", is_known ? appended : -1);
    jsonw_put_i64(j, "partitions_unwell", unwell);
    jsonw_close(j, '}');
}

enum err console_page_topics(struct console_job *job)
{
    struct wire_metadata_response all;
    struct console_list list;
    struct bounds bounds;
    int64_t with_internal = 0;
    enum err e = console_number(job, "internal", 1, &with_internal);

    if (e == E_OK)
        e = console_metadata(job, slice_of(NULL, 0), &all);
    if (e == E_OK)
        e = console_list_init(job, &list, (size_t)all.topics_count);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < all.topics_count; i++) {
        if (!all.topics[i].is_internal || with_internal == 1)
            console_list_add(
                &list, (struct console_row){.name = all.topics[i].name, .item = &all.topics[i]});
    }
    console_list_cut(&list);
    e = bounds_ask(job, list.rows, list.count, &bounds);
    if (e != E_OK)
        return e;
    console_list_begin(&job->json, &list);
    for (size_t i = 0; i < list.count; i++)
        row_write(&job->json, list.rows[i].item, &bounds);
    console_list_end(&job->json);
    return E_OK;
}

enum err console_page_topic(struct console_job *job)
{
    const struct wire_metadata_response_metadata_response_topic *topic;
    struct jsonw *j = &job->json;
    struct bounds bounds;
    enum err e = console_named_topic(job, &topic);

    if (e == E_OK)
        e = bounds_ask(job, &(struct console_row){.item = topic}, 1, &bounds);
    if (e != E_OK)
        return e;
    jsonw_open(j, '{');
    jsonw_put_string(j, "name", topic->name);
    jsonw_put_open(j, "partitions", '[');
    for (int32_t i = 0; i < topic->partitions_count; i++) {
        const struct wire_metadata_response_metadata_response_partition *p = &topic->partitions[i];

        jsonw_open(j, '{');
        jsonw_put_i64(j, "partition", p->partition_index);
        console_put_known(j, "leader", p->leader_id);
        console_put_ids(j, "replicas", p->replica_nodes, p->replica_nodes_count);
        console_put_ids(j, "isr", p->isr_nodes, p->isr_nodes_count);
        console_put_known(j, "start_offset", bounds.starts[i].offset);
        console_put_known(j, "end_offset", bounds.ends[i].offset);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    jsonw_close(j, '}');
    return E_OK;
}

static void done_write(struct jsonw *j, struct slice topic)
{
    jsonw_open(j, '{');
    jsonw_put_string(j, "topic", topic);
    jsonw_close(j, '}');
}

enum err console_page_create_topic(struct console_job *job)
{
    struct wire_create_topics_request_creatable_topic topic = {0};
    const struct wire_create_topics_request in = {
        .topics = &topic, .topics_count = 1, .timeout_ms = CHANGE_MS};
    struct wire_create_topics_response out;
    int64_t partitions = -1, replication = -1; /* the broker's defaults */
    enum err e = console_text(job, "topic", &topic.name);

    if (e == E_OK && topic.name.size == 0)
        e = console_fail(job, HTTP_BAD_REQUEST, "name a topic");
    if (e == E_OK)
        e = console_number(job, "partitions", INT32_MAX, &partitions);
    if (e == E_OK)
        e = console_number(job, "replication", INT16_MAX, &replication);
    topic.num_partitions = (int32_t)partitions;
    topic.replication_factor = (int16_t)replication;
    if (e == E_OK)
        e = console_ask(job, CONSOLE_CALL(CREATE_TOPICS, 7, &in), &out);
    if (e == E_OK && out.topics_count == 1)
        e = console_check(job, out.topics[0].error_code, out.topics[0].error_message);
    done_write(&job->json, topic.name);
    return e;
}

/* ---- settings ---- */

/* Kafka's numbers, in the words of dlog config describe. */
static const char *source_name(int8_t source)
{
    static const char NAMES[][12] = {"", "topic", "broker", "cluster", "start"};

    return source >= 1 && source <= 4 ? NAMES[source] : "default";
}

enum err console_page_settings(struct console_job *job)
{
    struct wire_describe_configs_request_describe_configs_resource resource = {
        .resource_type = RESOURCE_TOPIC, .configuration_keys_count = -1};
    const struct wire_describe_configs_request in = {
        .resources = &resource, .resources_count = 1, .include_documentation = true};
    const struct wire_metadata_response_metadata_response_topic *topic;
    struct wire_describe_configs_response out;
    struct jsonw *j = &job->json;
    enum err e = console_named_topic(job, &topic);

    if (e != E_OK)
        return e;
    resource.resource_name = topic->name;
    e = console_ask(job, CONSOLE_CALL(DESCRIBE_CONFIGS, 4, &in), &out);
    if (e == E_OK)
        e = out.results_count != 1
                ? E_CORRUPT
                : console_check(job, out.results[0].error_code, out.results[0].error_message);
    if (e != E_OK)
        return e;
    jsonw_open(j, '[');
    for (int32_t i = 0; i < out.results[0].configs_count; i++) {
        const struct wire_describe_configs_response_describe_configs_resource_result *c =
            &out.results[0].configs[i];

        jsonw_open(j, '{');
        jsonw_put_string(j, "name", c->name);
        jsonw_put_string(j, "value", c->value);
        jsonw_put_text(j, "source", source_name(c->config_source));
        jsonw_put_string(j, "documentation", c->documentation);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    return E_OK;
}

/* Without `value` the topic goes back to the default. */
enum err console_page_alter_setting(struct console_job *job)
{
    enum { SET, DELETE };
    struct wire_incremental_alter_configs_request_alterable_config setting = {0};
    struct wire_incremental_alter_configs_request_alter_configs_resource resource = {
        .resource_type = RESOURCE_TOPIC, .configs = &setting, .configs_count = 1};
    const struct wire_incremental_alter_configs_request in = {.resources = &resource,
                                                              .resources_count = 1};
    struct wire_incremental_alter_configs_response out;
    char plain[CONFIG_PLAIN_SIZE];
    enum err e = console_text(job, "topic", &resource.resource_name);

    if (e == E_OK)
        e = console_text(job, "name", &setting.name);
    if (e == E_OK)
        e = console_text(job, "value", &setting.value);
    if (e == E_OK && (resource.resource_name.size == 0 || setting.name.size == 0))
        e = console_fail(job, HTTP_BAD_REQUEST, "name a topic and a setting");
    if (e == E_OK && setting.value.at != NULL &&
        config_plain(setting.name, setting.value, plain, &setting.value, &job->report) != E_OK) {
        job->status = HTTP_BAD_REQUEST; /* 7d and 512MiB are fine, and the report names the rest */
        return E_INVAL;
    }
    setting.config_operation = setting.value.at == NULL ? DELETE : SET;
    if (e == E_OK)
        e = console_ask(job, CONSOLE_CALL(INCREMENTAL_ALTER_CONFIGS, 1, &in), &out);
    if (e == E_OK && out.responses_count == 1)
        e = console_check(job, out.responses[0].error_code, out.responses[0].error_message);
    done_write(&job->json, resource.resource_name);
    return e;
}
