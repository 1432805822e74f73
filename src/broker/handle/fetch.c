#include "broker/handle/handlers_priv.h"

#include "base/bytes.h"
#include "broker/authorise_priv.h"
#include "broker/broker_priv.h"
#include "broker/fetch_session_priv.h"
#include "broker/handle/fetch_priv.h"
#include "broker/request_priv.h"
#include "broker/session_priv.h"
#include "config/config.h"
#include "os/file.h"
#include "record/batch.h"

/*
 * Fetch (key 1): ranges of log files for many partitions, with a long poll.
 *
 *   reading --> enough, an error, or time is up --> answer
 *      ^   \--> waiting: watches on all partitions, and a timer
 *      |           | a partition moved, the timer fired, or hurry()
 *      +--------- recalling: until every watch of other shards is back
 *
 * Records are not copied: the answer holds cuts, which the connection fills from
 * the segment files. While waiting no file is held.
 */

enum {
    RACK_VERSION_MIN = 11,
    REPLICA_STATE_VERSION_MIN = 15,
    /* Answer requests above this size at once: waiting would hold their memory too long. */
    WAITING_BYTES_MAX = 16 * 1024 * 1024,
    WAITING_BYTES_SMALL = 64 * 1024,
};

static void fetch_read(struct fetch *f);

static void owned_read(struct call *call)
{
    struct fetch_owned *owned = LIST_ENTRY(call, struct fetch_owned, call);

    if (fetch_warm(owned))
        return;
    for (struct fetch_part *part = owned->parts; part != NULL; part = part->next)
        fetch_part_read(owned->fetch, part, call->to);
    owned->size = 0;
    owned->has_records = false;
    call_return(call);
}

/* ---- watching partitions, on the shard that owns them ---- */

static void watch_end(struct fetch_owned *owned)
{
    owned->is_watching = false;
    for (struct fetch_part *part = owned->parts; part != NULL; part = part->next)
        partition_unwatch(&part->watch);
    call_return(&owned->call);
}

static void part_moved(struct partition_watch *watch)
{
    struct fetch_part *part = LIST_ENTRY(watch, struct fetch_part, watch);

    if (part->owned->is_watching)
        watch_end(part->owned);
}

static void owned_watch(struct call *call)
{
    struct fetch_owned *owned = LIST_ENTRY(call, struct fetch_owned, call);
    bool has_moved = false;

    owned->is_watching = true;
    for (struct fetch_part *part = owned->parts; part != NULL; part = part->next) {
        part->watch.moved = part_moved;
        has_moved = fetch_part_watch(owned->fetch, part, call->to) || has_moved;
    }
    if (has_moved)
        watch_end(owned);
}

static void owned_recall(struct call *call)
{
    struct fetch_owned *owned = LIST_ENTRY(call, struct fetch_owned, recall);

    if (owned->is_watching)
        watch_end(owned);
    call_return(call);
}

/* ---- reading, waiting and deciding, on the shard of the request ---- */

static void call_done(struct call *call);

static void owned_call(struct fetch *f, void (*run)(struct call *call))
{
    int shards = broker_shard_count(f->req->shard->broker);

    f->is_starting = true;
    f->pending = 1; /* ours, until all are started; the caller's to take back */
    for (int i = 0; i < shards; i++) {
        struct fetch_owned *owned = f->owned[i];

        if (owned == NULL)
            continue;
        f->pending++;
        owned->call.run = run;
        owned->call.done = call_done;
        call_start(&owned->call, f->req->shard, &f->req->shard->broker->shards[i]);
    }
    f->is_starting = false;
}

static void recall_done(struct call *call)
{
    call_done(&LIST_ENTRY(call, struct fetch_owned, recall)->call);
}

/* Bring every watch back; the last one to return starts the next read. */
static void fetch_recall(struct fetch *f)
{
    int shards = broker_shard_count(f->req->shard->broker);

    if (f->state != FETCH_WAITING)
        return;
    f->state = FETCH_RECALLING;
    f->pending++;
    for (int i = 0; i < shards; i++) {
        struct fetch_owned *owned = f->owned[i];

        if (owned == NULL)
            continue;
        f->pending++;
        owned->recall.run = owned_recall;
        owned->recall.done = recall_done;
        call_start(&owned->recall, f->req->shard, &f->req->shard->broker->shards[i]);
    }
    if (--f->pending == 0)
        fetch_read(f);
}

static void ranges_release(struct fetch *f)
{
    for (size_t i = 0; i < f->part_count; i++)
        fetch_part_release(&f->parts[i]);
}

/* Leave of a range what there is room for, if that is a batch at least; it may end within one. */
static void range_trim(struct fetch_part *part, int64_t room)
{
    uint8_t prefix[BATCH_PREFIX_SIZE];
    size_t size;

    if (room > BATCH_PREFIX_SIZE &&
        os_file_read(part->range.file, part->range.pos, prefix, sizeof(prefix), &size) == E_OK &&
        size == sizeof(prefix) &&
        BATCH_PREFIX_SIZE + (int64_t)bytes_u32(prefix + BATCH_POS_SIZE) <= room)
        part->range.size = (size_t)room;
    else
        fetch_part_release(part);
}

/* The first partition with records gets a whole batch at least; others only what their own limit
 * and the total leave (KIP-74). */
static int64_t ranges_limit(struct fetch *f)
{
    int64_t total = 0;

    f->is_cut = false;
    for (size_t i = 0; i < f->part_count; i++) {
        struct log_range *range = &f->parts[i].range;
        int64_t room = f->size_max - total;

        if (room > f->parts[i].size_max)
            room = f->parts[i].size_max;
        f->is_cut = f->is_cut || range->has_more;
        if (total > 0 && (int64_t)range->size > room) {
            range_trim(&f->parts[i], room);
            f->is_cut = true;
        }
        total += (int64_t)range->size;
    }
    return total;
}

/* Is it still being found out whether a part is out of range? Nothing else is answered before. */
static bool has_doubts(struct fetch *f)
{
    for (size_t i = 0; i < f->part_count; i++) {
        if (!f->parts[i].is_doubtful)
            continue;
        if (f->doubt_end_ms == 0)
            f->doubt_end_ms = loop_now_ms(f->req->shard->loop) + PARTITION_DOUBT_MS;
        return true;
    }
    return false;
}

/* Nobody could say: the consumer looks for the leader, and asks again. */
static void doubts_end(struct fetch *f)
{
    for (size_t i = 0; i < f->part_count; i++) {
        if (f->parts[i].is_doubtful)
            f->parts[i].error = WIRE_ERROR_NOT_LEADER_OR_FOLLOWER;
    }
}

static bool is_enough(struct fetch *f, int64_t total)
{
    if (f->is_cut || f->part_count == 0 || total >= f->min_bytes ||
        loop_now_ms(f->req->shard->loop) >= f->deadline_ms)
        return true;
    for (size_t i = 0; i < f->part_count; i++) {
        const struct fetch_part *part = &f->parts[i];

        if (part->error != WIRE_ERROR_NONE || part->diverging_epoch >= 0 ||
            part->preferred_replica >= 0 || part->is_called)
            return true;
        if (f->wants_news && part->high_watermark > part->told_high_watermark)
            return true;
        if (f->replica_id >= 0 && part->told_log_start >= 0 &&
            part->log_start > part->told_log_start) /* somebody waits until all have deleted */
            return true;
    }
    return false;
}

/* All reads are back. */
static void fetch_decide(struct fetch *f)
{
    int64_t total = ranges_limit(f);
    bool is_unsure = has_doubts(f);

    if (f->is_last || (!is_unsure && is_enough(f, total))) {
        doubts_end(f);
        fetch_answer(f);
        return;
    }
    ranges_release(f);
    f->req->is_patient = true;
    f->state = FETCH_WAITING;
    f->has_moved = false;
    loop_timer_start(f->req->shard->loop, &f->timer, is_unsure ? f->doubt_end_ms : f->deadline_ms);
    owned_call(f, owned_watch);
    f->pending--;
    if (f->has_moved)
        fetch_recall(f);
}

static void call_done(struct call *call)
{
    struct fetch *f = LIST_ENTRY(call, struct fetch_owned, call)->fetch;

    f->pending--;
    if (f->state == FETCH_WAITING) {
        f->has_moved = true;
        if (!f->is_starting)
            fetch_recall(f);
    } else if (f->pending == 0) {
        if (f->state == FETCH_READING)
            fetch_decide(f);
        else
            fetch_read(f);
    }
}

static void fetch_read(struct fetch *f)
{
    for (size_t i = 0; i < f->part_count; i++)
        f->parts[i].error = f->parts[i].fixed_error;
    f->state = FETCH_READING;
    owned_call(f, owned_read);
    if (--f->pending == 0)
        fetch_decide(f);
}

static void timer_fire(struct loop_timer *timer)
{
    struct fetch *f = LIST_ENTRY(timer, struct fetch, timer);

    f->is_last = true;
    fetch_recall(f);
}

static void fetch_hurry(struct request *req)
{
    struct fetch *f = req->work;

    f->is_last = true;
    fetch_recall(f);
}

/* ---- from the request to its parts ---- */

static bool may_read(const struct fetch *f, struct slice topic)
{
    if (f->replica_id >= 0)
        return authorise_cluster(f->req, AUTHORISE_CLUSTER_ACTION);
    return authorise(f->req, AUTHORISE_READ, AUTHORISE_TOPIC, topic);
}

static void part_resolve(struct fetch *f, struct fetch_part *part)
{
    const struct meta_image *image = f->req->shard->image;
    bool by_id = request_version(f->req) >= FETCH_TOPIC_ID_VERSION_MIN;
    const struct meta_topic *topic = by_id ? meta_image_topic_by_id(image, part->topic_id)
                                           : meta_image_topic(image, part->topic);

    part->diverging_epoch = -1;
    part->preferred_replica = -1;
    part->high_watermark = -1;
    part->last_stable_offset = -1;
    part->log_start = -1;
    if (by_id && topic == NULL) {
        part->fixed_error = WIRE_ERROR_UNKNOWN_TOPIC_ID;
    } else if (!may_read(f, topic == NULL ? part->topic : topic->name)) {
        part->fixed_error = WIRE_ERROR_TOPIC_AUTHORIZATION_FAILED;
    } else if (topic == NULL) {
        part->fixed_error = WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION;
    } else if (part->index < 0 || part->index >= topic->partition_count) {
        part->fixed_error = WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION;
    } else {
        part->topic_id = topic->id;
    }
}

static bool part_route(struct fetch *f, struct fetch_part *part)
{
    struct broker_shard *owner;
    struct fetch_owned *owned;

    if (part->fixed_error != WIRE_ERROR_NONE)
        return true;
    owner = shard_of(f->req->shard, part->topic_id, part->index);
    owned = f->owned[owner->index];
    if (owned == NULL) {
        owned = arena_alloc(&f->req->arena, sizeof(*owned));
        if (owned == NULL)
            return false;
        owned->fetch = f;
        owned->tail = &owned->parts;
        f->owned[owner->index] = owned;
    }
    part->owned = owned;
    *owned->tail = part;
    owned->tail = &part->next;
    return true;
}

/* The parts as the request names them. */
static bool parts_of_request(struct fetch *f)
{
    const struct wire_fetch_request *in = f->in;
    size_t count = 0;

    for (int32_t t = 0; t < in->topics_count; t++)
        count += (size_t)in->topics[t].partitions_count;
    f->parts = arena_alloc_array(&f->req->arena, count, sizeof(*f->parts));
    if (f->parts == NULL)
        return false;
    for (int32_t t = 0; t < in->topics_count; t++) {
        for (int32_t i = 0; i < in->topics[t].partitions_count; i++) {
            const struct wire_fetch_request_fetch_partition *p = &in->topics[t].partitions[i];

            f->parts[f->part_count++] = (struct fetch_part){
                .topic = in->topics[t].topic,
                .topic_id = in->topics[t].topic_id,
                .topic_number = t,
                .index = p->partition,
                .current_leader_epoch = p->current_leader_epoch,
                .last_fetched_epoch = p->last_fetched_epoch,
                .size_max = p->partition_max_bytes,
                .fetch_offset = p->fetch_offset,
                .follower_start = p->log_start_offset,
                .is_survey = p->is_survey,
                .told_high_watermark = -1,
                .told_log_start = -1,
            };
        }
    }
    return true;
}

static bool is_same_topic(const struct fetch_want *a, const struct fetch_part *b)
{
    return uuid_equal(a->topic_id, b->topic_id) && slice_equal(a->topic, b->topic);
}

/* The parts as the session remembers them. */
static bool parts_of_session(struct fetch *f, struct fetch_session *session)
{
    int32_t topic_number = 0;

    f->parts = arena_alloc_array(&f->req->arena, (size_t)session->want_count, sizeof(*f->parts));
    if (f->parts == NULL)
        return false;
    for (struct list_node *n = session->wants.next; n != &session->wants; n = n->next) {
        const struct fetch_want *want = LIST_ENTRY(n, struct fetch_want, node);
        struct fetch_part *part = &f->parts[f->part_count];

        if (f->part_count > 0 && !is_same_topic(want, part - 1))
            topic_number++;
        *part = (struct fetch_part){
            .topic = arena_copy(&f->req->arena, want->topic),
            .topic_id = want->topic_id,
            .topic_number = topic_number,
            .index = want->index,
            .current_leader_epoch = want->current_leader_epoch,
            .last_fetched_epoch = want->last_fetched_epoch,
            .size_max = want->size_max,
            .fetch_offset = want->fetch_offset,
            .follower_start = want->log_start,
            .is_survey = want->is_survey,
            .told_high_watermark = want->told_high_watermark,
            .told_log_start = want->told_log_start,
        };
        if (want->topic.at != NULL && part->topic.at == NULL)
            return false;
        f->part_count++;
    }
    return true;
}

/* Is the reader a consumer or a follower, and how far may it read? */
static void reader_set(struct fetch *f)
{
    const struct config *config = f->req->shard->broker->config;
    int16_t version = request_version(f->req);

    f->replica_id = f->in->replica_id;
    f->replica_epoch = -1;
    if (version >= REPLICA_STATE_VERSION_MIN) {
        f->replica_id = f->in->replica_state.replica_id;
        f->replica_epoch = f->in->replica_state.replica_epoch;
    }
    f->heard_ms = f->req->session->answered_ms;
    f->may_follow = f->replica_id < 0 && version >= RACK_VERSION_MIN;
    /* A follower's consumers should not wait for the next record to see this one. */
    f->wants_news = f->replica_id >= 0 && config_text(config, CONFIG_REPLICA_SELECTOR) != NULL;
    if (f->replica_id >= 0)
        f->isolation = PARTITION_READ_REPLICA;
    else if (f->in->isolation_level == 1)
        f->isolation = PARTITION_READ_COMMITTED;
    else
        f->isolation = PARTITION_READ_UNCOMMITTED;
}

static void limits_set(struct fetch *f)
{
    struct broker_shard *shard = f->req->shard;
    int64_t broker_max = config_i64(shard->broker->config, CONFIG_FETCH_MAX_BYTES);
    int64_t wait_ms = f->in->max_wait_ms > 0 ? f->in->max_wait_ms : 0;

    f->size_max = f->in->max_bytes < broker_max ? f->in->max_bytes : broker_max;
    if (f->replica_id < 0 && f->size_max > broker_quota_most(f->req->session, BROKER_QUOTA_FETCH))
        f->size_max = broker_quota_most(f->req->session, BROKER_QUOTA_FETCH);
    if (f->size_max < 0)
        f->size_max = 0;
    f->min_bytes = f->in->min_bytes < f->size_max ? f->in->min_bytes : f->size_max;
    f->deadline_ms = loop_now_ms(shard->loop) + wait_ms;
    f->timer.fire = timer_fire;
}

/*
 * What a fetch holds while it waits was chosen by its client. Small ones always may; of the others
 * all together hold no more than requests that are not complete.
 */
static bool may_wait(struct request *req)
{
    struct broker_shard *shard = req->shard;
    size_t size = req->arena.total;

    if (size <= WAITING_BYTES_SMALL)
        return true;
    if (size > WAITING_BYTES_MAX || shard->waiting_bytes + size > shard->budget.limit_bytes)
        return false;
    req->waiting_bytes = size;
    shard->waiting_bytes += size;
    return true;
}

void handle_fetch(struct request *req, const struct wire_fetch_request *in)
{
    struct fetch *f = arena_alloc(&req->arena, sizeof(*f));
    struct fetch_session *session = NULL;
    enum wire_error error;
    bool is_made;

    if (f == NULL) {
        request_drop_no_memory(req);
        return;
    }
    f->req = req;
    f->in = in;
    error = fetch_session_begin(req->shard->fetch_sessions, f->in, request_version(req),
                                loop_now_ms(req->shard->loop), &session);
    if (error != WIRE_ERROR_NONE) {
        request_refuse(req, error);
        return;
    }
    reader_set(f);
    limits_set(f);
    f->session_id = session == NULL ? FETCH_SESSION_NONE : session->id;
    f->is_incremental = session != NULL && f->in->session_epoch > FETCH_SESSION_EPOCH_FULL;
    is_made = session == NULL ? parts_of_request(f) : parts_of_session(f, session);
    f->owned = arena_alloc_array(&req->arena, (size_t)broker_shard_count(req->shard->broker),
                                 sizeof(struct fetch_owned *));
    is_made = is_made && f->owned != NULL;
    for (size_t i = 0; is_made && i < f->part_count; i++) {
        part_resolve(f, &f->parts[i]);
        is_made = part_route(f, &f->parts[i]);
    }
    if (!is_made) {
        request_drop_no_memory(req);
        return;
    }
    f->is_last = !may_wait(req);
    req->work = f;
    req->hurry = fetch_hurry;
    fetch_read(f);
}
