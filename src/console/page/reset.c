#include "console/page/committed_priv.h"

#include "wire/error.h"
#include "wire/metadata.h"
#include "wire/offset_commit.h"

/* Where a group resumes in a topic: at its start or end, at a time or at an offset. */

struct reset {
    struct console_job *job;
    struct console_row group;
    const struct wire_metadata_response_metadata_response_topic *topic;
    struct console_place *starts; /* of each partition */
    struct console_place *ends;
    struct console_place *goals;
};

/* The parameter `to`: earliest, latest, time or offset; the last two have a parameter of that name.
 */
static enum err goals_find(struct reset *r)
{
    size_t count = (size_t)r->topic->partitions_count;
    int64_t number = -1;
    struct slice to;
    enum err e = console_text(r->job, "to", &to);
    bool is_time = e == E_OK && slice_equal_text(to, "time");

    if (e == E_OK && (is_time || slice_equal_text(to, "offset")))
        e = console_number(r->job, is_time ? "time" : "offset", INT64_MAX, &number);
    else if (e == E_OK && (slice_equal_text(to, "earliest") || slice_equal_text(to, "latest")))
        number = to.at[0] == 'e' ? 0 : INT64_MAX;
    if (e == E_OK && number < 0)
        e = console_fail(r->job, HTTP_BAD_REQUEST,
                         "say where to: earliest, latest, a time or an offset");
    if (e == E_OK && is_time)
        e = console_offsets(r->job, r->goals, count, number);
    for (size_t i = 0; i < count && e == E_OK; i++) {
        int64_t start = r->starts[i].offset, end = r->ends[i].offset;
        int64_t goal = !is_time ? number : r->goals[i].offset < 0 ? end : r->goals[i].offset;

        if (start < 0 || end < 0)
            return console_fail(r->job, HTTP_UNAVAILABLE,
                                "partition %zu has no leader that answers", i);
        r->goals[i].offset = goal < start ? start : goal > end ? end : goal;
    }
    return e;
}

static void plan_write(const struct reset *r, const int64_t *committed)
{
    struct jsonw *j = &r->job->json;

    jsonw_open(j, '[');
    for (int32_t i = 0; i < r->topic->partitions_count; i++) {
        jsonw_open(j, '{');
        jsonw_put_string(j, "topic", r->topic->name);
        jsonw_put_i64(j, "partition", i);
        console_put_known(j, "committed", committed[i]);
        jsonw_put_i64(j, "new", r->goals[i].offset);
        jsonw_put_i64(j, "start", r->starts[i].offset);
        jsonw_put_i64(j, "end", r->ends[i].offset);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
}

/* Work out the new offsets, and write them beside the old. */
static enum err plan(struct reset *r)
{
    struct console_committed *all;
    size_t count, committed_count = 0;
    int64_t *committed;
    enum err e = console_named_group(r->job, &r->group);

    if (e == E_OK)
        e = console_named_topic(r->job, &r->topic);
    if (e != E_OK)
        return e;
    count = (size_t)r->topic->partitions_count;
    r->starts = console_partitions(r->job, r->topic);
    r->ends = console_partitions(r->job, r->topic);
    r->goals = console_partitions(r->job, r->topic);
    committed = console_items(r->job, count, sizeof(*committed));
    if (r->starts == NULL || r->ends == NULL || r->goals == NULL || committed == NULL)
        return E_NOMEM;
    e = console_offsets(r->job, r->starts, count, CONSOLE_START);
    if (e == E_OK)
        e = console_offsets(r->job, r->ends, count, CONSOLE_END);
    if (e == E_OK)
        e = goals_find(r);
    if (e == E_OK)
        e = console_committed_ask(r->job, &r->group, 1, &all, &committed_count);
    for (size_t i = 0; i < count; i++)
        committed[i] = -1;
    for (size_t i = 0; i < committed_count; i++) {
        if (slice_equal(all[i].topic, r->topic->name) && (size_t)all[i].partition < count)
            committed[all[i].partition] = all[i].offset;
    }
    if (e == E_OK)
        plan_write(r, committed);
    return e;
}

enum err console_page_reset_preview(struct console_job *job)
{
    return plan(&(struct reset){.job = job});
}

enum err console_page_reset(struct console_job *job)
{
    struct wire_offset_commit_request_offset_commit_request_topic topic = {0};
    struct wire_offset_commit_request in = {.generation_id_or_member_epoch = -1,
                                            .member_id = slice_of_text(""),
                                            .topics = &topic,
                                            .topics_count = 1};
    struct console_call call = CONSOLE_CALL(OFFSET_COMMIT, 8, &in);
    struct wire_offset_commit_response out;
    struct reset r = {.job = job};
    enum err e = plan(&r);

    if (e != E_OK)
        return e;
    in.group_id = r.group.name;
    call.node_id = r.group.node_id;
    topic.name = r.topic->name;
    topic.partitions_count = r.topic->partitions_count;
    topic.partitions =
        console_items(job, (size_t)topic.partitions_count, sizeof(*topic.partitions));
    if (topic.partitions == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < topic.partitions_count; i++)
        topic.partitions[i] = (struct wire_offset_commit_request_offset_commit_request_partition){
            .partition_index = i,
            .committed_offset = r.goals[i].offset,
            .committed_leader_epoch = -1};
    e = console_ask(job, call, &out);
    for (int32_t i = 0; e == E_OK && out.topics_count == 1 && i < out.topics[0].partitions_count;
         i++) {
        int16_t code = out.topics[0].partitions[i].error_code;

        e = console_check(job, code,
                          slice_of_text(code == WIRE_ERROR_UNKNOWN_MEMBER_ID
                                            ? "the group has members: stop its consumers first"
                                            : NULL));
    }
    return e;
}
