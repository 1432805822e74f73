#include "broker/handle/handlers_priv.h"

#include <string.h>

#include "base/sort.h"
#include "broker/authorise_priv.h"
#include "broker/request_priv.h"
#include "broker/route/replicas_priv.h"
#include "broker/shard_priv.h"
#include "config/config.h"
#include "meta/control.h"
#include "wire/describe_topic_partitions.h"

/*
 * DescribeTopicPartitions (key 75): partitions with their eligible leader replicas (KIP-966), a
 * page at a time. Topics come in the order of their names; the cursor says where the next page
 * begins.
 */
struct page {
    struct request *req;
    const struct wire_describe_topic_partitions_request *in;
    struct wire_describe_topic_partitions_response out;
    struct slice *names; /* by name, each once, from the cursor's on */
    size_t name_count;
    int32_t left; /* partitions that still fit */
};

static int by_name(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b);
}

/* False: memory is out. */
static bool collect_names(struct page *page)
{
    const struct wire_describe_topic_partitions_request *in = page->in;
    const struct meta_image *image = page->req->shard->image;
    bool is_all = in->topics_count == 0;
    size_t count = is_all ? meta_image_topic_count(image) : (size_t)in->topics_count;
    const struct meta_topic *topic;
    struct map_iter it = {0};
    size_t kept = 0;

    page->names = arena_alloc_array(&page->req->arena, count + 1, sizeof(*page->names));
    if (page->names == NULL)
        return false;
    for (size_t i = 0; i < count; i++) {
        topic = is_all ? meta_image_next_topic(image, &it) : NULL;
        page->names[i] = is_all ? topic->name : in->topics[i].name;
    }
    sort_array(page->names, count, sizeof(*page->names), by_name);
    for (size_t i = 0; i < count; i++) {
        bool is_before =
            in->cursor != NULL && slice_compare(page->names[i], in->cursor->topic_name) < 0;

        if (!is_before && (kept == 0 || !slice_equal(page->names[kept - 1], page->names[i])))
            page->names[kept++] = page->names[i];
    }
    page->name_count = kept;
    return true;
}

static bool is_cursor_valid(const struct page *page)
{
    const struct wire_describe_topic_partitions_request_cursor *cursor = page->in->cursor;

    if (cursor == NULL)
        return true;
    if (cursor->partition_index < 0)
        return false;
    /* With a list of topics the cursor's is one of them; among all it may be gone by now. */
    return page->in->topics_count == 0 ||
           (page->name_count > 0 && slice_equal(page->names[0], cursor->topic_name));
}

static bool add_partition(
    struct page *page, const struct meta_partition *p, int32_t index,
    struct wire_describe_topic_partitions_response_describe_topic_partitions_response_topic *t)
{
    struct wire_describe_topic_partitions_response_describe_topic_partitions_response_partition *o =
        &t->partitions[t->partitions_count++];
    struct meta_ids replicas = meta_partition_ids(p, META_REPLICAS);
    struct meta_ids isr = meta_partition_ids(p, META_ISR);
    struct meta_ids elr = meta_partition_ids(p, META_ELR);
    struct meta_ids last = meta_partition_ids(p, META_LAST_KNOWN_ELR);
    struct handle_replicas state;

    if (handle_replicas_find(page->req, p, &state) != E_OK)
        return false;
    wire_describe_topic_partitions_response_describe_topic_partitions_response_partition_init(o);
    o->partition_index = index;
    o->leader_id = state.leader;
    o->leader_epoch = p->leader_epoch;
    o->replica_nodes = replicas.at;
    o->replica_nodes_count = replicas.count;
    o->isr_nodes = isr.at;
    o->isr_nodes_count = isr.count;
    o->eligible_leader_replicas = elr.at;
    o->eligible_leader_replicas_count = elr.count;
    o->last_known_elr = last.at;
    o->last_known_elr_count = last.count;
    o->offline_replicas = state.offline.at;
    o->offline_replicas_count = state.offline.count;
    page->left--;
    return true;
}

/* The page is full: the next one begins here. */
static bool set_next(struct page *page, struct slice topic, int32_t index)
{
    struct wire_describe_topic_partitions_response_cursor *next =
        arena_alloc(&page->req->arena, sizeof(*next));

    if (next == NULL)
        return false;
    next->topic_name = topic;
    next->partition_index = index;
    page->out.next_cursor = next;
    return true;
}

static bool add_topic(struct page *page, const struct meta_topic *topic, int32_t first)
{
    struct wire_describe_topic_partitions_response_describe_topic_partitions_response_topic *t =
        &page->out.topics[page->out.topics_count++];
    int32_t count = topic->partition_count - first;

    if (count > page->left)
        count = page->left;
    t->name = topic->name;
    t->topic_id = topic->id;
    t->is_internal = meta_topic_is_internal(topic->name);
    t->topic_authorized_operations = authorise_operations(page->req, AUTHORISE_TOPIC, topic->name);
    if (count <= 0)
        return true;
    t->partitions = arena_alloc_array(&page->req->arena, (size_t)count, sizeof(*t->partitions));
    if (t->partitions == NULL)
        return false;
    for (int32_t i = first; i < first + count; i++) {
        const struct meta_partition *p = meta_topic_partition(topic, i);

        if (p != NULL && !add_partition(page, p, i, t))
            return false;
    }
    return first + count == topic->partition_count || set_next(page, topic->name, first + count);
}

static void add_missing(struct page *page, struct slice name, enum wire_error error)
{
    struct wire_describe_topic_partitions_response_describe_topic_partitions_response_topic *t =
        &page->out.topics[page->out.topics_count++];

    t->error_code = (int16_t)error;
    t->name = name;
}

/* Topic number `i` of the page; false when memory is out. */
static bool add_named(struct page *page, size_t i)
{
    const struct wire_describe_topic_partitions_request_cursor *cursor = page->in->cursor;
    struct slice name = page->names[i];
    const struct meta_topic *topic = meta_image_topic(page->req->shard->image, name);
    bool is_all = page->in->topics_count == 0;
    int32_t first = 0;

    if (!(is_all ? authorise_quietly : authorise)(page->req, AUTHORISE_DESCRIBE, AUTHORISE_TOPIC,
                                                  name)) {
        if (!is_all)
            add_missing(page, name, WIRE_ERROR_TOPIC_AUTHORIZATION_FAILED);
        return true;
    }
    if (topic == NULL) {
        add_missing(page, name,
                    meta_topic_name_is_valid(name) ? WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION
                                                   : WIRE_ERROR_INVALID_TOPIC_EXCEPTION);
        page->out.topics[page->out.topics_count - 1].topic_authorized_operations =
            authorise_operations(page->req, AUTHORISE_TOPIC, name);
        return true;
    }
    if (page->left == 0)
        return set_next(page, name, 0);
    if (cursor != NULL && slice_equal(name, cursor->topic_name))
        first = cursor->partition_index;
    return add_topic(page, topic, first);
}

/* False: memory is out. */
static bool fill(struct page *page)
{
    struct request *req = page->req;
    int64_t left = config_i64(req->shard->config, CONFIG_REQUEST_PARTITIONS_MAX);
    size_t room;

    if (page->in->response_partition_limit < left)
        left = page->in->response_partition_limit;
    page->left = left < 1 ? 1 : (int32_t)left;
    if (!collect_names(page))
        return false;
    room = page->name_count + (size_t)page->in->topics_count;
    page->out.topics = arena_alloc_array(&req->arena, room + 1, sizeof(*page->out.topics));
    if (page->out.topics == NULL)
        return false;
    for (size_t i = 0; i < room; i++)
        wire_describe_topic_partitions_response_describe_topic_partitions_response_topic_init(
            &page->out.topics[i]);
    for (int32_t i = 0; !is_cursor_valid(page) && i < page->in->topics_count; i++)
        add_missing(page, page->in->topics[i].name, WIRE_ERROR_INVALID_REQUEST);
    for (size_t i = 0; is_cursor_valid(page) && i < page->name_count; i++) {
        if (page->out.next_cursor == NULL && !add_named(page, i))
            return false;
    }
    return true;
}

void handle_describe_topic_partitions(struct request *req,
                                      const struct wire_describe_topic_partitions_request *in)
{
    struct page page = {.req = req};

    page.in = in;
    wire_describe_topic_partitions_response_init(&page.out);
    if (!fill(&page)) {
        request_drop_no_memory(req);
        return;
    }
    answer_describe_topic_partitions(req, &page.out);
}
