#include "console/page/committed_priv.h"

#include "base/sort.h"
#include "base/vec.h"
#include "wire/consumer_group_describe.h"
#include "wire/consumer_protocol_assignment.h"
#include "wire/describe_groups.h"
#include "wire/error.h"
#include "wire/list_groups.h"

/* Groups, their members and their lag. */

static enum err ends_ask(struct console_job *job, const struct console_committed *all, size_t count,
                         struct console_place **ends_out)
{
    struct console_place *ends = console_items(job, count, sizeof(*ends));

    if (ends == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count; i++)
        ends[i] = (struct console_place){.name = all[i].topic, .partition = all[i].partition};
    *ends_out = ends;
    return console_offsets(job, ends, count, CONSOLE_END);
}

/* -1: not known. */
static int64_t lag_of(int64_t committed, int64_t end)
{
    if (committed < 0 || end < 0)
        return -1;
    return end > committed ? end - committed : 0;
}

/* ---- the list ---- */

static enum err groups_list(struct console_job *job, struct console_list *list)
{
    const struct wire_list_groups_request in = {0};
    struct console_call *calls;
    size_t count = 0, total = 0;
    enum err e = console_ask_brokers(job, CONSOLE_CALL(LIST_GROUPS, 5, &in), &calls, &count);

    for (size_t i = 0; i < count && e == E_OK; i++) {
        const struct wire_list_groups_response *out = calls[i].response;

        total += (size_t)out->groups_count;
        e = console_check(job, out->error_code, slice_of(NULL, 0));
    }
    if (e == E_OK)
        e = console_list_init(job, list, total);
    for (size_t i = 0; i < count && e == E_OK; i++) {
        const struct wire_list_groups_response *out = calls[i].response;

        for (int32_t k = 0; k < out->groups_count; k++)
            console_list_add(list, (struct console_row){.name = out->groups[k].group_id,
                                                        .item = &out->groups[k],
                                                        .node_id = calls[i].node_id});
    }
    return e;
}

/* Leave the groups that have an offset in that topic. */
static enum err readers_keep(struct console_job *job, struct console_list *list, struct slice topic)
{
    struct console_committed *all;
    size_t count = 0, kept = 0, last = SIZE_MAX;
    enum err e = console_committed_ask(job, list->rows, list->count, &all, &count);

    for (size_t i = 0; i < count; i++) {
        if (all[i].row != last && slice_equal(all[i].topic, topic)) {
            last = all[i].row;
            list->rows[kept++] = list->rows[last];
        }
    }
    list->count = kept;
    return e;
}

enum err console_page_groups(struct console_job *job)
{
    struct console_committed *all = NULL;
    struct console_place *ends = NULL;
    struct jsonw *j = &job->json;
    struct console_list list;
    struct slice topic;
    size_t count = 0;
    enum err e = console_text(job, "topic", &topic);

    if (e == E_OK)
        e = groups_list(job, &list);
    if (e == E_OK && topic.size > 0)
        e = readers_keep(job, &list, topic);
    if (e != E_OK)
        return e;
    console_list_cut(&list);
    e = console_committed_ask(job, list.rows, list.count, &all, &count);
    if (e == E_OK)
        e = ends_ask(job, all, count, &ends);
    if (e != E_OK)
        return e;
    console_list_begin(j, &list);
    for (size_t row = 0, i = 0; row < list.count; row++) {
        const struct wire_list_groups_response_listed_group *g = list.rows[row].item;
        int64_t sum = -1;

        for (; i < count && all[i].row == row; i++) {
            int64_t lag = lag_of(all[i].offset, ends[i].offset);

            if (lag >= 0 && (topic.size == 0 || slice_equal(all[i].topic, topic)))
                sum = lag + (sum < 0 ? 0 : sum);
        }
        jsonw_open(j, '{');
        jsonw_put_string(j, "group", g->group_id);
        jsonw_put_string(j, "state", g->group_state);
        jsonw_put_string(j, "type", g->group_type);
        jsonw_put_string(j, "protocol", g->protocol_type);
        console_put_known(j, "lag", sum);
        jsonw_close(j, '}');
    }
    console_list_end(j);
    return E_OK;
}

/* ---- one group ---- */

enum { PARTS_MAX = 1000 * 1000 };

struct member {
    struct slice id;
    struct slice client;
    struct slice host;
};

/* A partition that the group has an offset in, or that a member has; at first it may be both. */
struct part {
    struct slice topic;
    int32_t partition;
    int64_t committed;           /* -1: nothing */
    const struct member *member; /* NULL: nobody */
};

struct group {
    struct console_job *job;
    struct console_row row;
    struct slice state;
    const char *type;
    struct member *members;
    int32_t member_count;
    struct vec parts;
};

static enum err parts_add(struct group *g, struct slice topic, const int32_t *partitions,
                          int32_t count)
{
    enum err e = E_OK;

    for (int32_t i = 0; i < count && e == E_OK; i++)
        e = vec_push(&g->parts,
                     &(struct part){topic, partitions[i], -1, &g->members[g->member_count - 1]});
    return e;
}

/* E_NOT_FOUND: it is no group of KIP-848. */
static enum err consumer_describe(struct group *g)
{
    const struct wire_consumer_group_describe_request in = {.group_ids = &g->row.name,
                                                            .group_ids_count = 1};
    struct console_call call = CONSOLE_CALL(CONSUMER_GROUP_DESCRIBE, 1, &in);
    const struct wire_consumer_group_describe_response_described_group *d;
    struct wire_consumer_group_describe_response out;
    enum err e;

    call.node_id = g->row.node_id;
    e = console_ask(g->job, call, &out);
    if (e != E_OK || out.groups_count != 1 || out.groups[0].error_code != WIRE_ERROR_NONE)
        return e != E_OK ? e : E_NOT_FOUND;
    d = &out.groups[0];
    g->state = d->group_state;
    g->type = "consumer";
    g->members = console_items(g->job, (size_t)d->members_count, sizeof(*g->members));
    e = g->members == NULL ? E_NOMEM : E_OK;
    for (int32_t i = 0; i < d->members_count && e == E_OK; i++) {
        const struct wire_consumer_group_describe_response_member *m = &d->members[i];

        g->members[g->member_count++] = (struct member){m->member_id, m->client_id, m->client_host};
        for (int32_t t = 0; t < m->assignment.topic_partitions_count && e == E_OK; t++)
            e = parts_add(g, m->assignment.topic_partitions[t].topic_name,
                          m->assignment.topic_partitions[t].partitions,
                          m->assignment.topic_partitions[t].partitions_count);
    }
    return e;
}

/* Later versions of an assignment begin like version 0. Connect's and others' are no partitions. */
static enum err assignment_add(struct group *g, struct slice bytes)
{
    struct reader r = reader_init(bytes.at, bytes.size);
    struct wire_consumer_protocol_assignment a;
    enum err e = E_OK;

    reader_i16(&r);
    if (wire_consumer_protocol_assignment_decode(&r, 0, &g->job->arena, &a) != E_OK)
        return E_OK;
    for (int32_t i = 0; i < a.assigned_partitions_count && e == E_OK; i++)
        e = parts_add(g, a.assigned_partitions[i].topic, a.assigned_partitions[i].partitions,
                      a.assigned_partitions[i].partitions_count);
    return e;
}

static enum err classic_describe(struct group *g)
{
    const struct wire_describe_groups_request in = {.groups = &g->row.name, .groups_count = 1};
    struct console_call call = CONSOLE_CALL(DESCRIBE_GROUPS, 6, &in);
    const struct wire_describe_groups_response_described_group *d;
    struct wire_describe_groups_response out;
    enum err e;

    call.node_id = g->row.node_id;
    e = console_ask(g->job, call, &out);
    if (e != E_OK || out.groups_count != 1)
        return e != E_OK ? e : E_CORRUPT;
    d = &out.groups[0];
    g->state = d->group_state;
    g->type = "classic";
    g->members = console_items(g->job, (size_t)d->members_count, sizeof(*g->members));
    e = g->members == NULL ? E_NOMEM : console_check(g->job, d->error_code, d->error_message);
    for (int32_t i = 0; i < d->members_count && e == E_OK; i++) {
        const struct wire_describe_groups_response_described_group_member *m = &d->members[i];

        g->members[g->member_count++] = (struct member){m->member_id, m->client_id, m->client_host};
        if (slice_equal_text(d->protocol_type, "consumer"))
            e = assignment_add(g, m->member_assignment);
    }
    return e;
}

static int by_partition(const void *a, const void *b)
{
    const struct part *x = a;
    const struct part *y = b;
    int order = slice_compare(x->topic, y->topic);

    return order != 0 ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

/* Add the offsets, and make one part of those that are the same partition. */
static enum err parts_merge(struct group *g)
{
    struct console_committed *all;
    struct part *parts;
    size_t count = 0, kept = 0;
    enum err e = console_committed_ask(g->job, &g->row, 1, &all, &count);

    for (size_t i = 0; i < count && e == E_OK; i++)
        e = vec_push(&g->parts,
                     &(struct part){all[i].topic, all[i].partition, all[i].offset, NULL});
    parts = g->parts.at;
    sort_array(parts, g->parts.count, sizeof(*parts), by_partition);
    for (size_t i = 0; i < g->parts.count; i++) {
        if (kept == 0 || by_partition(&parts[kept - 1], &parts[i]) != 0)
            parts[kept++] = parts[i];
        else if (parts[i].member != NULL)
            parts[kept - 1].member = parts[i].member;
        else
            parts[kept - 1].committed = parts[i].committed;
    }
    g->parts.count = kept;
    return e;
}

static void member_write(struct jsonw *j, const struct member *m)
{
    static const struct member NOBODY = {0};

    m = m != NULL ? m : &NOBODY;
    jsonw_put_string(j, "member", m->id);
    jsonw_put_string(j, "client", m->client);
    jsonw_put_string(j, "host", m->host);
}

static void group_write(const struct group *g, const struct console_place *ends)
{
    const struct part *parts = g->parts.at;
    struct jsonw *j = &g->job->json;

    jsonw_open(j, '{');
    jsonw_put_string(j, "group", g->row.name);
    jsonw_put_string(j, "state", g->state);
    jsonw_put_text(j, "type", g->type);
    jsonw_put_open(j, "members", '[');
    for (int32_t i = 0; i < g->member_count; i++) {
        jsonw_open(j, '{');
        member_write(j, &g->members[i]);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    jsonw_put_open(j, "offsets", '[');
    for (size_t i = 0; i < g->parts.count; i++) {
        jsonw_open(j, '{');
        jsonw_put_string(j, "group", g->row.name);
        jsonw_put_string(j, "topic", parts[i].topic);
        jsonw_put_i64(j, "partition", parts[i].partition);
        console_put_known(j, "committed", parts[i].committed);
        console_put_known(j, "end", ends[i].offset);
        console_put_known(j, "lag", lag_of(parts[i].committed, ends[i].offset));
        member_write(j, parts[i].member);
        jsonw_close(j, '}');
    }
    jsonw_close(j, ']');
    jsonw_close(j, '}');
}

enum err console_page_group(struct console_job *job)
{
    struct group g = {.job = job};
    struct console_place *ends;
    enum err e = console_named_group(job, &g.row);

    vec_init(&g.parts, sizeof(struct part), PARTS_MAX);
    if (e == E_OK)
        e = consumer_describe(&g);
    if (e == E_NOT_FOUND)
        e = classic_describe(&g);
    if (e == E_OK)
        e = parts_merge(&g);
    ends = console_items(job, g.parts.count, sizeof(*ends));
    if (e == E_OK && ends == NULL)
        e = E_NOMEM;
    for (size_t i = 0; i < g.parts.count && e == E_OK; i++) {
        const struct part *part = vec_at(&g.parts, i);

        ends[i] = (struct console_place){.name = part->topic, .partition = part->partition};
    }
    if (e == E_OK)
        e = console_offsets(job, ends, g.parts.count, CONSOLE_END);
    if (e == E_OK)
        group_write(&g, ends);
    vec_release(&g.parts);
    return e;
}
