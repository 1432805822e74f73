#include "replica/fetcher_priv.h"

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "config/config.h"
#include "meta/control.h"
#include "os/os.h"
#include "replica/address.h"
#include "replica/manager_priv.h"
#include "replica/partition_priv.h"
#include "replica/throttle.h"
#include "trace/trace.h"
#include "wire/fetch.h"

enum {
    ANSWER_MS = 5 * 1000, /* beyond what the leader may wait on purpose */
    PAUSE_MS = 20,        /* of a partition, the first; replica.fetch.backoff.ms is the longest */
    HURRY_MS = 10,
    FORGOTTEN_MAX = META_PARTITIONS_MAX,
    REQUEST_BYTES_MAX = 64 * 1024 * 1024,
    TOPIC_ID_VERSION_MIN = 13,
};

static void ask(struct replica_fetcher *f);

static int64_t now_ms(const struct replica_fetcher *f)
{
    return loop_now_ms(f->manager->loop);
}

static int64_t backoff_ms(const struct replica_fetcher *f)
{
    return config_i64(f->manager->options.config, CONFIG_REPLICA_BACKOFF_MS);
}

/* At that time, or sooner if that was wanted before. */
static void wake(struct replica_fetcher *f, int64_t at_ms)
{
    if (f->timer.is_started && f->wake_ms <= at_ms)
        return;
    f->wake_ms = at_ms;
    loop_timer_start(f->manager->loop, &f->timer, at_ms);
}

static void put(struct replica_follow *follow, struct list_node *list)
{
    list_remove(&follow->node);
    list_push_back(list, &follow->node);
}

/* Nobody there knows of a session, or we do not know what it thinks. */
static void session_reset(struct replica_fetcher *f)
{
    struct list_node *lists[] = {&f->quiet, &f->changed, &f->paused};

    f->session_epoch = 0;
    vec_clear(&f->forgotten);
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        for (struct list_node *n = lists[i]->next; n != lists[i]; n = n->next)
            LIST_ENTRY(n, struct replica_follow, node)->is_in_session = false;
    }
    list_splice_back(&f->changed, &f->quiet);
}

/* The session, if there is one, does not serve it any more. */
static void leave_session(struct replica_follow *follow)
{
    struct replica_fetcher *f = follow->fetcher;
    struct partition_id id = follow->entry->id;

    if (!follow->is_in_session)
        return;
    follow->is_in_session = false;
    if (vec_push(&f->forgotten, &id) != E_OK)
        session_reset(f);
}

static int64_t paused_until_ms(struct list_node *node)
{
    return LIST_ENTRY(node, struct replica_follow, node)->paused_until_ms;
}

/* The paused ones lie in the order in which they go on. */
static void pause_for(struct replica_follow *follow, int64_t ms)
{
    struct list_node *paused = &follow->fetcher->paused;
    struct list_node *before;

    leave_session(follow);
    list_remove(&follow->node);
    follow->paused_until_ms = now_ms(follow->fetcher) + ms;
    before = paused->prev;
    while (before != paused && paused_until_ms(before) > follow->paused_until_ms)
        before = before->prev;
    list_insert_after(before, &follow->node);
}

/*
 * Longer each time: mostly the leader will soon know what we know, and a new partition takes no
 * record with acks=all before we have asked for it.
 */
static void pause_one(struct replica_follow *follow)
{
    int64_t max_ms = backoff_ms(follow->fetcher);

    follow->pause_ms = follow->pause_ms == 0 ? PAUSE_MS : 2 * follow->pause_ms;
    if (follow->pause_ms > max_ms)
        follow->pause_ms = max_ms;
    pause_for(follow, follow->pause_ms);
}

/* Is it held up by follower.replication.throttled.rate? Not when it is in sync. */
static bool is_throttled(const struct replica_follow *follow)
{
    const struct replica_manager *m = follow->fetcher->manager;
    const struct replica_manager_options *o = &m->options;
    const struct partition_id *id = &follow->entry->id;
    const struct meta_topic *topic = meta_image_topic_by_id(m->image, id->topic_id);

    return topic != NULL &&
           replica_is_throttled(o->config, m->image, REPLICA_FLOW_IN,
                                &(struct replica_place){topic->name, id->index, o->node_id}) &&
           !meta_ids_have(meta_partition_ids(meta_topic_partition(topic, id->index), META_ISR),
                          o->node_id);
}

/* What it copied is counted; how long it has to wait. */
static int64_t throttle(const struct replica_follow *follow)
{
    const struct replica_manager_options *o = &follow->fetcher->manager->options;
    int64_t at_ms = now_ms(follow->fetcher);

    if (!is_throttled(follow))
        return 0;
    replica_throttle_use(o->throttle, o->config, REPLICA_FLOW_IN, follow->copy_bytes, at_ms);
    return replica_throttle_wait_ms(o->throttle, o->config, REPLICA_FLOW_IN, at_ms);
}

/* The request. */

static bool name_one(struct replica_fetcher *f, struct replica_follow *follow,
                     struct wire_fetch_request_fetch_topic *topic)
{
    struct wire_fetch_request_fetch_partition *part = arena_alloc(&f->arena, sizeof(*part));
    struct partition *p = follow->entry->partition;

    if (part == NULL)
        return false;
    wire_fetch_request_fetch_topic_init(topic);
    topic->topic_id = follow->entry->id.topic_id;
    topic->partitions = part;
    topic->partitions_count = 1;
    follow->asked_epoch = partition_leader_epoch(p);
    follow->asked_offset = partition_own_end(p);
    wire_fetch_request_fetch_partition_init(part);
    part->partition = follow->entry->id.index;
    part->current_leader_epoch = follow->asked_epoch;
    part->fetch_offset = follow->asked_offset;
    part->last_fetched_epoch = log_last_epoch(partition_log(p));
    follow->asked_start = log_start_offset(partition_log(p));
    part->log_start_offset = follow->asked_start;
    part->is_survey = p->is_survey;
    part->partition_max_bytes =
        (int32_t)config_i64(f->manager->options.config, CONFIG_REPLICA_FETCH_BYTES);
    return true;
}

static bool name_changed(struct replica_fetcher *f, struct wire_fetch_request *request)
{
    size_t count = list_count(&f->changed);

    request->topics = arena_alloc_array(&f->arena, count + 1, sizeof(*request->topics));
    if (request->topics == NULL)
        return false;
    for (struct list_node *n = f->changed.next; n != &f->changed; n = n->next) {
        struct replica_follow *follow = LIST_ENTRY(n, struct replica_follow, node);

        if (!name_one(f, follow, &request->topics[request->topics_count++]))
            return false;
    }
    return true;
}

static struct replica_follow *follow_find(const struct replica_fetcher *f, struct uuid topic_id,
                                          int32_t index)
{
    struct partition_id id = {.topic_id = topic_id, .index = index};
    struct replica_entry *entry = map_slice_find(&f->manager->entries, slice_of(&id, sizeof(id)));

    return entry != NULL && entry->follow != NULL && entry->follow->fetcher == f ? entry->follow
                                                                                 : NULL;
}

/* One that was to leave may be back already, and is named: the leader would forget it at once. */
static bool is_back(const struct replica_fetcher *f, const struct partition_id *id)
{
    const struct replica_follow *follow = follow_find(f, id->topic_id, id->index);

    return follow != NULL && follow->paused_until_ms <= now_ms(f);
}

static bool name_forgotten(struct replica_fetcher *f, struct wire_fetch_request *request)
{
    request->forgotten_topics_data = arena_alloc_array(&f->arena, f->forgotten.count + 1,
                                                       sizeof(*request->forgotten_topics_data));
    if (request->forgotten_topics_data == NULL)
        return false;
    for (size_t i = 0; i < f->forgotten.count; i++) {
        const struct partition_id *id = vec_at(&f->forgotten, i);
        struct wire_fetch_request_forgotten_topic *topic =
            &request->forgotten_topics_data[request->forgotten_topics_data_count];
        int32_t *index = arena_alloc(&f->arena, sizeof(*index));

        if (index == NULL)
            return false;
        if (is_back(f, id))
            continue;
        *index = id->index;
        wire_fetch_request_forgotten_topic_init(topic);
        topic->topic_id = id->topic_id;
        topic->partitions = index;
        topic->partitions_count = 1;
        request->forgotten_topics_data_count++;
    }
    return true;
}

/* How long may the leader wait for news? Until somebody who is not in the request wants to ask. */
static int64_t wait_ms(const struct replica_fetcher *f)
{
    int64_t wait_ms = config_i64(f->manager->options.config, CONFIG_REPLICA_WAIT_MS);
    int64_t pause_ms =
        list_is_empty(&f->paused) ? wait_ms : paused_until_ms(f->paused.next) - now_ms(f);

    return pause_ms < wait_ms ? pause_ms : wait_ms;
}

static struct wire_fetch_request *request_make(struct replica_fetcher *f)
{
    const struct replica_manager_options *o = &f->manager->options;
    const struct meta_broker *self = meta_image_broker(f->manager->image, o->node_id);
    struct wire_fetch_request *request = arena_alloc(&f->arena, sizeof(*request));

    if (request == NULL)
        return NULL;
    wire_fetch_request_init(request);
    request->replica_id = o->node_id;
    request->replica_state.replica_id = o->node_id;
    request->replica_state.replica_epoch = self == NULL ? META_NO_BROKER_EPOCH : self->epoch;
    request->max_wait_ms = (int32_t)wait_ms(f);
    request->min_bytes = 1;
    request->max_bytes = (int32_t)config_i64(o->config, CONFIG_REPLICA_RESPONSE_BYTES);
    request->session_id = f->session_id;
    request->session_epoch = f->session_epoch;
    return name_changed(f, request) && name_forgotten(f, request) ? request : NULL;
}

/* The answer. */

static void failed(struct replica_follow *follow, struct replica_trouble trouble)
{
    struct replica_manager *m = follow->fetcher->manager;

    if (trouble.err == E_CORRUPT) /* nothing that passes by itself */
        trouble.level = TRACE_ERROR;
    if (trace_limit_pass(&m->follow_limit, m->options.trace, trouble.level, TRACE_REPLICA,
                         trouble.event))
        replica_trace_entry(m, follow->entry, &trouble);
    pause_one(follow);
}

static void on_copied(struct partition_append *op)
{
    struct replica_follow *follow = LIST_ENTRY(op, struct replica_follow, copy);
    struct replica_fetcher *f = follow->fetcher;
    int64_t wait_ms;

    follow->is_copying = false;
    if (f == NULL) {
        mem_free(follow);
        return;
    }
    wait_ms = op->err == E_OK ? throttle(follow) : 0;
    if (op->err == E_OK)
        follow->pause_ms = 0;
    if (wait_ms > 0)
        pause_for(follow, wait_ms);
    else if (op->err == E_OK)
        put(follow, &f->changed);
    else
        failed(follow, (struct replica_trouble){TRACE_WARN, "copy_failed", .err = op->err});
    if (--f->copying == 0)
        ask(f);
}

/* Append, and be told when all that is in the log is synced. */
static void copy(struct replica_follow *follow, struct slice batches)
{
    struct replica_fetcher *f = follow->fetcher;

    follow->copy = (struct partition_append){
        .may_use_reserve = meta_topic_is_internal(slice_of_text(follow->entry->topic)),
        .wall_ms = loop_wall_ms(f->manager->loop),
        .done = on_copied};
    follow->copy_bytes = batches.size;
    follow->is_copying = true;
    f->copying++;
    partition_copy(follow->entry->partition, batches, &follow->copy);
}

/*
 * It has nothing at our offset: all that we have was deleted there, or never was. When our log ends
 * below its high watermark, it is our last epoch that never was: epochs are not in the checksum of
 * a batch, and a bit of one has flipped. That epoch goes.
 */
static enum err out_of_range(struct partition *p,
                             const struct wire_fetch_response_partition_data *data)
{
    if (data->log_start_offset < 0)
        return E_OUT_OF_RANGE;
    if (data->log_start_offset > log_end_offset(partition_log(p)) || p->is_survey)
        return partition_begin_anew(p, data->log_start_offset);
    if (log_end_offset(partition_log(p)) <= data->high_watermark)
        return partition_diverge(p, log_last_epoch(partition_log(p)) - 1,
                                 log_start_offset(partition_log(p)));
    return partition_diverge(p, log_last_epoch(partition_log(p)), data->high_watermark);
}

/* The answer comes from a log, though perhaps from one that ends before ours. */
static bool has_log(const struct wire_fetch_response_partition_data *data)
{
    return data->error_code == WIRE_ERROR_NONE ||
           data->error_code == WIRE_ERROR_OFFSET_OUT_OF_RANGE ||
           data->error_code == WIRE_ERROR_OFFSET_NOT_AVAILABLE; /* the same, of a follower */
}

static void take(struct replica_follow *follow,
                 const struct wire_fetch_response_partition_data *data)
{
    struct partition *p = follow->entry->partition;
    bool is_cut = false;
    enum err e = E_OK;

    if (!follow->is_copying && has_log(data))
        e = partition_drop_damage(p, &is_cut);
    if (e != E_OK) {
        failed(follow, (struct replica_trouble){TRACE_WARN, "follow_failed", .err = e});
        return;
    }
    if (is_cut || partition_leader_epoch(p) != follow->asked_epoch || follow->is_copying ||
        partition_own_end(p) != follow->asked_offset) {
        put(follow, &follow->fetcher->changed); /* an answer to another question */
        return;
    }
    if (data->error_code == WIRE_ERROR_OFFSET_OUT_OF_RANGE)
        e = out_of_range(p, data);
    else if (data->error_code != WIRE_ERROR_NONE)
        e = E_AGAIN;
    else if (data->diverging_epoch.epoch >= 0 && p->is_survey &&
             !replica_survey_yields(follow->entry))
        e = E_AGAIN;
    else if (data->diverging_epoch.epoch >= 0)
        e = partition_diverge(p, data->diverging_epoch.epoch, data->diverging_epoch.end_offset);
    else
        e = partition_told(p, data->high_watermark, data->log_start_offset);
    if (e == E_AGAIN)
        pause_one(follow); /* mostly: the metadata of one of us are older */
    else if (e != E_OK)
        failed(follow, (struct replica_trouble){TRACE_WARN, "follow_failed", .err = e});
    else if (data->error_code == WIRE_ERROR_NONE && data->records.size > 0)
        copy(follow, slice_of(data->records.at, (size_t)data->records.size));
    else
        follow->pause_ms = 0;
    if (e == E_OK && (partition_own_end(p) != follow->asked_offset ||
                      log_start_offset(partition_log(p)) != follow->asked_start))
        put(follow, &follow->fetcher->changed);
}

static void answer_take(struct replica_fetcher *f, const struct wire_fetch_response *answer)
{
    for (int32_t t = 0; t < answer->responses_count; t++) {
        const struct wire_fetch_response_fetchable_topic_response *topic = &answer->responses[t];

        for (int32_t i = 0; i < topic->partitions_count; i++) {
            struct replica_follow *follow =
                follow_find(f, topic->topic_id, topic->partitions[i].partition_index);

            if (follow != NULL)
                take(follow, &topic->partitions[i]);
        }
    }
    f->session_id = answer->session_id;
    f->session_epoch = f->session_epoch == INT32_MAX ? 1 : f->session_epoch + 1;
    if (f->session_id == 0) /* it has no room for our session: everything is named each time */
        session_reset(f);
}

static void on_answer(struct client_call *call)
{
    struct replica_fetcher *f = LIST_ENTRY(call, struct replica_fetcher, call);
    const struct wire_fetch_response *answer = call->answer;

    f->is_asking = false;
    arena_clear(&f->arena);
    if (call->err != E_OK || call->version < TOPIC_ID_VERSION_MIN) {
        session_reset(f);
        wake(f, now_ms(f) + backoff_ms(f));
        return;
    }
    if (answer->error_code != WIRE_ERROR_NONE) { /* mostly: it has forgotten our session */
        wake(f, f->session_epoch > 0 ? now_ms(f) : now_ms(f) + backoff_ms(f));
        session_reset(f);
        return;
    }
    answer_take(f, answer);
    if (f->copying == 0)
        ask(f);
}

/* Steps. */

static void resume_paused(struct replica_fetcher *f)
{
    struct list_node *node;

    while ((node = list_first(&f->paused)) != NULL) {
        if (paused_until_ms(node) > now_ms(f))
            break;
        put(LIST_ENTRY(node, struct replica_follow, node), &f->changed);
    }
}

/* All that is named is in the session from now on. */
static void note_asked(struct replica_fetcher *f)
{
    for (struct list_node *n = f->changed.next; n != &f->changed; n = n->next)
        LIST_ENTRY(n, struct replica_follow, node)->is_in_session = true;
    list_splice_back(&f->quiet, &f->changed);
    vec_clear(&f->forgotten);
}

static void ask(struct replica_fetcher *f)
{
    const struct wire_fetch_request *request;

    if (f->is_asking || f->copying > 0 || f->client == NULL)
        return;
    resume_paused(f);
    if (list_is_empty(&f->changed) && list_is_empty(&f->quiet)) {
        if (!list_is_empty(&f->paused))
            wake(f, paused_until_ms(f->paused.next));
        return;
    }
    request = request_make(f);
    if (request == NULL) {
        arena_clear(&f->arena);
        wake(f, now_ms(f) + backoff_ms(f));
        return;
    }
    note_asked(f);
    f->is_asking = true;
    f->is_hurried = false;
    f->call = (struct client_call){.key = WIRE_FETCH_KEY,
                                   .timeout_ms = request->max_wait_ms + ANSWER_MS,
                                   .request = request,
                                   .done = on_answer};
    client_send(f->client, &f->call);
}

/* Whom to ask. */

static void disconnect(struct replica_fetcher *f)
{
    if (f->is_asking)
        client_cancel(&f->call);
    f->is_asking = false;
    arena_clear(&f->arena);
    client_close(f->client);
    f->client = NULL;
    session_reset(f);
}

struct client *replica_client(const struct replica_manager *m, int32_t broker_id)
{
    const struct client_options options = {.loop = m->loop,
                                           .pool = m->options.pool,
                                           .trace = m->options.trace,
                                           .client_id = "dlog-replica"};
    struct net_endpoint to;

    return replica_address(meta_image_broker(m->image, broker_id), m->options.config,
                           m->options.guards, &to)
               ? client_open(&options, &to)
               : NULL;
}

/* To where the leader is now. */
static void connect(struct replica_fetcher *f)
{
    const struct meta_broker *b = meta_image_broker(f->manager->image, f->leader_id);

    f->leader_broker_epoch = b == NULL ? META_NO_BROKER_EPOCH : b->epoch;
    f->client = replica_client(f->manager, f->leader_id);
    if (f->client == NULL && b != NULL) /* memory, or a listener that it lacks */
        wake(f, now_ms(f) + backoff_ms(f));
}

static void fetcher_free(struct replica_fetcher *f)
{
    disconnect(f);
    loop_timer_stop(f->manager->loop, &f->timer);
    list_remove(&f->node);
    vec_release(&f->forgotten);
    arena_release(&f->arena);
    mem_free(f);
}

static void on_timer(struct loop_timer *timer)
{
    struct replica_fetcher *f = LIST_ENTRY(timer, struct replica_fetcher, timer);

    if (list_is_empty(&f->quiet) && list_is_empty(&f->changed) && list_is_empty(&f->paused)) {
        fetcher_free(f);
        return;
    }
    /* The leader answers when something comes; until then it would not hear of the new one. */
    if (f->is_asking && f->is_hurried && !list_is_empty(&f->changed))
        disconnect(f);
    if (f->client == NULL)
        connect(f);
    ask(f);
}

static struct replica_fetcher *fetcher_get(struct replica_manager *m, int32_t leader_id)
{
    struct replica_fetcher *f;

    for (struct list_node *n = m->fetchers.next; n != &m->fetchers; n = n->next) {
        f = LIST_ENTRY(n, struct replica_fetcher, node);
        if (f->leader_id == leader_id)
            return f;
    }
    f = mem_alloc_zero(sizeof(*f));
    if (f == NULL)
        return NULL;
    f->manager = m;
    f->leader_id = leader_id;
    f->timer.fire = on_timer;
    list_init(&f->quiet);
    list_init(&f->changed);
    list_init(&f->paused);
    vec_init(&f->forgotten, sizeof(struct partition_id), FORGOTTEN_MAX);
    arena_init(&f->arena, REQUEST_BYTES_MAX);
    list_push_back(&m->fetchers, &f->node);
    return f;
}

/* Partitions come and go. */

void replica_follow_end(struct replica_entry *entry)
{
    struct replica_follow *follow = entry->follow;
    struct replica_fetcher *f;

    if (follow == NULL)
        return;
    f = follow->fetcher;
    entry->follow = NULL;
    leave_session(follow);
    list_remove(&follow->node);
    follow->fetcher = NULL;
    if (follow->is_copying)
        f->copying--; /* on_copied frees it */
    else
        mem_free(follow);
    wake(f, now_ms(f)); /* to go on, or to end */
}

void replica_follow(struct replica_manager *m, struct replica_entry *entry)
{
    struct partition *p = entry->partition;
    struct replica_follow *follow = entry->follow;
    struct replica_fetcher *f;

    if (follow != NULL &&
        (p->role == PARTITION_LEADS || follow->fetcher->leader_id != p->leader_id))
        replica_follow_end(entry);
    if (p->role == PARTITION_LEADS || p->leader_id == META_NO_LEADER)
        return;
    if (entry->follow == NULL) {
        f = fetcher_get(m, p->leader_id);
        follow = f == NULL ? NULL : mem_alloc_zero(sizeof(*follow));
        if (follow == NULL)
            return; /* out of sync, until the metadata change */
        follow->fetcher = f;
        follow->entry = entry;
        entry->follow = follow;
    }
    f = follow->fetcher;
    if (follow->is_copying || (follow->is_in_session && follow->asked_epoch == p->leader_epoch))
        return;
    follow->paused_until_ms = 0;
    follow->pause_ms = 0;
    put(follow, &f->changed);
    if (partition_own_end(p) != log_end_offset(p->log)) /* what we appended as its leader */
        copy(follow, slice_of("", 0));
    f->is_hurried = true;
    wake(f, now_ms(f) + (f->is_asking ? HURRY_MS : 0));
}

void replica_fetchers_look(struct replica_manager *m, int32_t broker_id)
{
    const struct meta_broker *b = meta_image_broker(m->image, broker_id);

    for (struct list_node *n = m->fetchers.next; n != &m->fetchers; n = n->next) {
        struct replica_fetcher *f = LIST_ENTRY(n, struct replica_fetcher, node);

        if (f->leader_id != broker_id || (b != NULL && b->epoch == f->leader_broker_epoch))
            continue;
        disconnect(f);
        wake(f, now_ms(f));
    }
}

void replica_fetchers_close(struct replica_manager *m)
{
    struct list_node *node;

    while ((node = list_first(&m->fetchers)) != NULL)
        fetcher_free(LIST_ENTRY(node, struct replica_fetcher, node));
}
