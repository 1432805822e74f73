#include "group/consumer_priv.h"

#include <string.h>

#include "base/hash.h"
#include "base/search.h"
#include "base/sort.h"
#include "group/assignor_priv.h"
#include "meta/image.h"

/*
 * The target assignment: who is subscribed to which topics there are, what their assignor makes of
 * it, and records for those whose part changed.
 */

struct consumer_plan {
    const struct consumer_group *cg;
    struct consumer_roster roster;
    const struct consumer_info **classes; /* of each its first member */
    struct assignor assignor;
    struct assignor_topic *topics;
    struct assignor_class *assignor_classes;
    struct assignor_member *members;
};

static bool is_same_subscription(const struct consumer_info *a, const struct consumer_info *b)
{
    return slice_equal(a->regex, b->regex) && group_names_equal(&a->topics, &b->topics);
}

/* ---- which topics ---- */

static const struct group_names *resolved(const struct consumer_group *cg, struct slice pattern)
{
    const struct consumer_regex *regex =
        pattern.at == NULL ? NULL : map_slice_find(&cg->regexes, pattern);

    return regex == NULL ? NULL : &regex->topics;
}

static void find_class(struct consumer_plan *plan, int32_t member)
{
    const struct consumer_info *info = plan->roster.at[member].info;
    int32_t *count = &plan->assignor.class_count;
    int32_t i = 0;

    while (i < *count && !is_same_subscription(plan->classes[i], info))
        i++;
    if (i == *count)
        plan->classes[(*count)++] = info;
    plan->members[member].class_index = i;
}

static int compare_topics(const void *a, const void *b)
{
    return memcmp(((const struct assignor_topic *)a)->id.bytes,
                  ((const struct assignor_topic *)b)->id.bytes, sizeof(struct uuid));
}

static int32_t find_topic(const struct consumer_plan *plan, struct uuid id)
{
    struct search s = search_init(plan->assignor.topic_count);

    while (search_next(&s))
        search_tell(&s, memcmp(plan->topics[s.at].id.bytes, id.bytes, sizeof(id.bytes)) < 0);
    if (s.at == plan->assignor.topic_count || !uuid_equal(plan->topics[s.at].id, id))
        return -1;
    return (int32_t)s.at;
}

static int32_t drop_twins(struct assignor_topic *topics, int32_t count)
{
    int32_t kept = 0;

    for (int32_t i = 0; i < count; i++) {
        if (kept == 0 || compare_topics(&topics[kept - 1], &topics[i]) != 0)
            topics[kept++] = topics[i];
    }
    return kept;
}

struct class_topics {
    struct assignor_topic *at;
    int32_t count;
};

/* The topics of one class that there are, by rising id. */
static enum err list_topics(struct group_step *st, const struct consumer_plan *plan,
                            const struct consumer_info *info, struct class_topics *out)
{
    const struct group_names *sets[2] = {&info->topics, resolved(plan->cg, info->regex)};
    size_t most = (size_t)sets[0]->count + (sets[1] == NULL ? 0 : (size_t)sets[1]->count);
    struct assignor_topic *topics = arena_alloc_array(st->update->arena, most + 1, sizeof(*topics));
    int32_t count = 0;

    if (topics == NULL)
        return E_NOMEM;
    for (int s = 0; s < 2 && sets[s] != NULL; s++) {
        for (int32_t i = 0; i < sets[s]->count; i++) {
            const struct meta_topic *topic =
                st->groups->image == NULL ? NULL
                                          : meta_image_topic(st->groups->image, sets[s]->at[i]);

            if (topic != NULL)
                topics[count++] = (struct assignor_topic){
                    .id = topic->id, .partition_count = topic->partition_count};
        }
    }
    sort_array(topics, (size_t)count, sizeof(*topics), compare_topics);
    *out = (struct class_topics){topics, drop_twins(topics, count)};
    return E_OK;
}

static enum err join_topics(struct group_step *st, struct consumer_plan *plan,
                            const struct class_topics *of_classes)
{
    struct assignor *a = &plan->assignor;
    size_t total = 0;

    for (int32_t c = 0; c < a->class_count; c++)
        total += (size_t)of_classes[c].count;
    plan->topics = arena_alloc_array(st->update->arena, total + 1, sizeof(*plan->topics));
    if (plan->topics == NULL)
        return E_NOMEM;
    for (int32_t c = 0; c < a->class_count; c++) {
        if (of_classes[c].count > 0)
            memcpy(&plan->topics[a->topic_count], of_classes[c].at,
                   (size_t)of_classes[c].count * sizeof(*plan->topics));
        a->topic_count += of_classes[c].count;
    }
    if (a->class_count > 1)
        sort_array(plan->topics, total, sizeof(*plan->topics), compare_topics);
    a->topic_count = drop_twins(plan->topics, a->topic_count);
    for (int32_t t = 0; t < a->topic_count; t++) {
        plan->topics[t].first = a->partition_count;
        a->partition_count += plan->topics[t].partition_count;
    }
    return E_OK;
}

static enum err number_topics(struct group_step *st, struct consumer_plan *plan,
                              const struct class_topics *of_classes)
{
    for (int32_t c = 0; c < plan->assignor.class_count; c++) {
        int32_t *numbers =
            arena_alloc_array(st->update->arena, (size_t)of_classes[c].count + 1, sizeof(*numbers));

        if (numbers == NULL)
            return E_NOMEM;
        for (int32_t t = 0; t < of_classes[c].count; t++)
            numbers[t] = find_topic(plan, of_classes[c].at[t].id);
        plan->assignor_classes[c] =
            (struct assignor_class){.topics = numbers, .topic_count = of_classes[c].count};
    }
    return E_OK;
}

enum err consumer_plan_new(struct group_step *st, const struct consumer_group *cg,
                           const struct consumer_roster *roster, struct consumer_plan **plan_out)
{
    struct arena *arena = st->update->arena;
    struct consumer_plan *plan = arena_alloc(arena, sizeof(*plan));
    size_t count = (size_t)roster->count + 1;
    struct class_topics *of_classes = arena_alloc_array(arena, count, sizeof(*of_classes));
    enum err e = E_OK;

    if (plan == NULL || of_classes == NULL)
        return E_NOMEM;
    plan->cg = cg;
    plan->roster = *roster;
    plan->classes = arena_alloc_array(arena, count, sizeof(*plan->classes));
    plan->assignor_classes = arena_alloc_array(arena, count, sizeof(*plan->assignor_classes));
    plan->members = arena_alloc_array(arena, count, sizeof(*plan->members));
    if (plan->classes == NULL || plan->assignor_classes == NULL || plan->members == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < roster->count; i++) {
        plan->members[i].id = roster->at[i].id;
        plan->members[i].instance_id = roster->at[i].info->instance_id;
        find_class(plan, i);
    }
    for (int32_t c = 0; c < plan->assignor.class_count && e == E_OK; c++)
        e = list_topics(st, plan, plan->classes[c], &of_classes[c]);
    if (e == E_OK)
        e = join_topics(st, plan, of_classes);
    if (e == E_OK)
        e = number_topics(st, plan, of_classes);
    if (e == E_OK)
        *plan_out = plan;
    return e;
}

/* Over ids and sizes: a topic that came, grew, went or was made again changes it. */
int64_t consumer_plan_hash(const struct consumer_plan *plan)
{
    static const struct hash_key key = {{0x636f6e73756d6572u, 0x2067726f75707320u}};
    uint64_t hash = 0;

    for (int32_t t = 0; t < plan->assignor.topic_count; t++) {
        uint8_t bytes[sizeof(hash) + sizeof(struct uuid) + sizeof(uint32_t)];
        uint32_t count = (uint32_t)plan->topics[t].partition_count;
        size_t at = 0;

        for (int shift = 56; shift >= 0; shift -= 8)
            bytes[at++] = (uint8_t)(hash >> shift);
        memcpy(bytes + at, plan->topics[t].id.bytes, sizeof(struct uuid));
        at += sizeof(struct uuid);
        for (int shift = 24; shift >= 0; shift -= 8)
            bytes[at++] = (uint8_t)(count >> shift);
        hash = hash_sip128(slice_of(bytes, at), key).words[0];
    }
    return (int64_t)hash;
}

/* ---- who gets what ---- */

/* Of the old targets what is still wanted by whom it belongs to. */
static void enter_owners(struct consumer_plan *plan)
{
    struct assignor *a = &plan->assignor;

    for (int32_t p = 0; p < a->partition_count; p++)
        a->owners[p] = ASSIGNOR_NOBODY;
    for (int32_t i = 0; i < plan->roster.count; i++) {
        const struct group_parts *target = plan->roster.at[i].target;
        const struct assignor_class *c = &a->classes[a->members[i].class_index];
        int32_t of_class = 0;

        /* Both rise by topic id. */
        for (int32_t k = 0; k < target->count; k++) {
            const struct group_part *part = &target->at[k];
            const struct assignor_topic *topic;

            while (of_class < c->topic_count && memcmp(a->topics[c->topics[of_class]].id.bytes,
                                                       part->topic.bytes, sizeof(struct uuid)) < 0)
                of_class++;
            if (of_class == c->topic_count)
                break;
            topic = &a->topics[c->topics[of_class]];
            if (uuid_equal(topic->id, part->topic) && part->partition >= 0 &&
                part->partition < topic->partition_count)
                a->owners[topic->first + part->partition] = i;
        }
    }
}

/* For range, or against. */
static int32_t vote_of(const struct consumer_info *info)
{
    return slice_equal_text(info->assignor, "range") - slice_equal_text(info->assignor, "uniform");
}

static bool is_range(const struct groups *groups, int32_t votes)
{
    return votes == 0 ? groups->options.is_range_first : votes > 0;
}

static bool wants_range(const struct groups *groups, const struct consumer_roster *roster)
{
    int32_t votes = 0;

    for (int32_t i = 0; i < roster->count; i++)
        votes += vote_of(roster->at[i].info);
    return is_range(groups, votes);
}

const char *consumer_assignor_name(const struct groups *groups, const struct consumer_group *cg)
{
    int32_t votes = 0;

    for (struct list_node *n = cg->members.next; n != &cg->members; n = n->next)
        votes += vote_of(&LIST_ENTRY(n, struct consumer_member, node)->info);
    return is_range(groups, votes) ? "range" : "uniform";
}

/* The new parts of all members, each sorted as the topics are. */
static struct group_parts *collect(struct group_step *st, const struct consumer_plan *plan)
{
    const struct assignor *a = &plan->assignor;
    size_t count = (size_t)plan->roster.count + 1;
    struct group_parts *parts = arena_alloc_array(st->update->arena, count, sizeof(*parts));
    struct group_parts all;

    if (parts == NULL ||
        group_parts_begin(st->update->arena, (size_t)a->partition_count, &all) != E_OK)
        return NULL;
    for (int32_t p = 0; p < a->partition_count; p++) {
        if (a->owners[p] != ASSIGNOR_NOBODY)
            parts[a->owners[p]].count++;
    }
    for (int32_t i = 0; i < plan->roster.count; i++) {
        parts[i].at = all.at;
        all.at += parts[i].count;
        parts[i].count = 0;
    }
    for (int32_t t = 0; t < a->topic_count; t++) {
        for (int32_t p = 0; p < a->topics[t].partition_count; p++) {
            int32_t owner = a->owners[a->topics[t].first + p];

            if (owner != ASSIGNOR_NOBODY)
                parts[owner].at[parts[owner].count++] = (struct group_part){a->topics[t].id, p};
        }
    }
    return parts;
}

enum err consumer_plan_assign(struct group_step *st, struct consumer_plan *plan,
                              const struct consumer_assignment *assignment,
                              struct group_parts *mine_out)
{
    struct assignor *a = &plan->assignor;
    struct group_parts *parts;
    enum err e;

    a->arena = st->update->arena;
    a->topics = plan->topics;
    a->classes = plan->assignor_classes;
    a->members = plan->members;
    a->member_count = plan->roster.count;
    a->owners = arena_alloc_array(a->arena, (size_t)a->partition_count + 1, sizeof(*a->owners));
    if (a->owners == NULL)
        return E_NOMEM;
    enter_owners(plan);
    e = wants_range(st->groups, &plan->roster) ? assignor_range(a) : assignor_uniform(a);
    parts = e == E_OK ? collect(st, plan) : NULL;
    if (parts == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < plan->roster.count && e == E_OK; i++) {
        const struct consumer_entry *entry = &plan->roster.at[i];

        if (!entry->has_target || !group_parts_equal(entry->target, &parts[i]))
            e = consumer_encode_target(st, &(struct consumer_name){assignment->group_id, entry->id},
                                       &parts[i]);
    }
    if (e == E_OK)
        e = consumer_encode_assignment_epoch(st, assignment->group_id, assignment->epoch);
    if (e == E_OK)
        *mine_out = parts[assignment->mine];
    return e;
}
