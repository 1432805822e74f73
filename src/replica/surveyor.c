#include "replica/surveyor_priv.h"

#include "base/mem.h"
#include "client/client.h"
#include "replica/manager_priv.h"
#include "replica/partition_priv.h"
#include "replica/survey.h"
#include "storage/care/log_repair.h"
#include "trace/trace.h"
#include "wire/offset_for_leader_epoch.h"

enum {
    ASK_MS = 100, /* between two rounds of questions */
    ANSWER_MS = 2000,
    ARENA_BYTES_MAX = 64 * 1024 * 1024,
    SURVEY_VERSION_MIN = 4, /* with room for a field of ours */
};

/* One partition that waits to lead; of its entry. */
struct replica_survey {
    struct survey survey;
    struct replica_entry *entry;
    struct list_node node; /* in the surveyor's surveys */
    int32_t follows;       /* as replica_survey() answered last */
    int64_t began_at;      /* our end then */
    int64_t copied_end;    /* our end when it last moved, or when it began to follow */
    int64_t copied_ms;
    bool is_told; /* that it waits for long */
};

/* A broker that is asked; gone when it is asked nothing more. */
struct peer {
    struct replica_surveyor *surveyor;
    struct list_node node;
    int32_t broker_id;
    struct client *client;
    struct client_call call;
    struct wire_offset_for_leader_epoch_request request;
    struct partition_id *asked; /* one a topic of the request; in the arena */
    struct arena arena;
    bool is_asking;
    int64_t next_ms; /* not to be asked before */
};

struct replica_surveyor {
    struct replica_manager *manager;
    struct list_node surveys;
    struct list_node peers;
    struct loop_timer timer;
};

static int64_t now_ms(const struct replica_surveyor *s)
{
    return loop_now_ms(s->manager->loop);
}

static struct survey_log own_log(const struct partition *p)
{
    struct survey_log own;

    own.end = partition_whole_end(p, &own.epoch);
    return own;
}

/* Answers. */

static void on_answer(struct client_call *call)
{
    struct peer *peer = LIST_ENTRY(call, struct peer, call);
    const struct wire_offset_for_leader_epoch_response *answer = call->answer;
    struct replica_surveyor *s = peer->surveyor;

    peer->is_asking = false;
    if (call->err != E_OK || call->version < SURVEY_VERSION_MIN ||
        answer->topics_count != peer->request.topics_count)
        return;
    for (int32_t i = 0; i < answer->topics_count; i++) {
        const struct wire_offset_for_leader_epoch_response_epoch_end_offset *part =
            answer->topics[i].partitions;
        struct slice key = slice_of(&peer->asked[i], sizeof(peer->asked[i]));
        struct replica_entry *entry = map_slice_find(&s->manager->entries, key);

        if (entry == NULL || entry->survey == NULL || answer->topics[i].partitions_count != 1 ||
            part->partition != peer->asked[i].index || part->error_code != WIRE_ERROR_NONE)
            continue;
        survey_answered(&entry->survey->survey, peer->broker_id,
                        &(struct survey_log){part->leader_epoch, part->end_offset}, now_ms(s));
    }
    loop_timer_start(s->manager->loop, &s->timer, now_ms(s));
}

/* Questions. */

static struct peer *peer_get(struct replica_surveyor *s, int32_t broker_id)
{
    struct peer *peer;

    for (struct list_node *n = s->peers.next; n != &s->peers; n = n->next) {
        peer = LIST_ENTRY(n, struct peer, node);
        if (peer->broker_id == broker_id)
            return peer;
    }
    peer = mem_alloc_zero(sizeof(*peer));
    if (peer == NULL)
        return NULL;
    peer->surveyor = s;
    peer->broker_id = broker_id;
    arena_init(&peer->arena, ARENA_BYTES_MAX);
    list_push_back(&s->peers, &peer->node);
    return peer;
}

static void peer_free(struct peer *peer)
{
    if (peer->is_asking)
        client_cancel(&peer->call);
    client_close(peer->client);
    arena_release(&peer->arena);
    list_remove(&peer->node);
    mem_free(peer);
}

static bool concerns(const struct replica_survey *survey, int32_t broker_id)
{
    for (int32_t i = 0; i < survey->survey.count; i++) {
        if (survey->survey.members[i].id == broker_id)
            return true;
    }
    return false;
}

static bool name_one(struct peer *peer, const struct replica_survey *survey)
{
    struct wire_offset_for_leader_epoch_request *request = &peer->request;
    struct wire_offset_for_leader_epoch_request_offset_for_leader_topic *topic =
        &request->topics[request->topics_count];
    struct wire_offset_for_leader_epoch_request_offset_for_leader_partition *part =
        arena_alloc(&peer->arena, sizeof(*part));

    if (part == NULL)
        return false;
    peer->asked[request->topics_count++] = survey->entry->id;
    wire_offset_for_leader_epoch_request_offset_for_leader_topic_init(topic);
    topic->topic = slice_of_text(survey->entry->topic);
    topic->partitions = part;
    topic->partitions_count = 1;
    wire_offset_for_leader_epoch_request_offset_for_leader_partition_init(part);
    part->partition = survey->entry->id.index;
    part->current_leader_epoch = survey->survey.leader_epoch;
    part->leader_epoch = survey->survey.leader_epoch;
    return true;
}

/* All that concerns that broker. False: nothing does, or memory is out. */
static bool request_make(struct peer *peer)
{
    struct replica_surveyor *s = peer->surveyor;
    size_t count = list_count(&s->surveys);

    arena_clear(&peer->arena);
    wire_offset_for_leader_epoch_request_init(&peer->request);
    peer->request.replica_id = s->manager->options.node_id;
    peer->request.is_survey = true;
    peer->request.topics =
        arena_alloc_array(&peer->arena, count + 1, sizeof(*peer->request.topics));
    peer->asked = arena_alloc_array(&peer->arena, count + 1, sizeof(*peer->asked));
    if (peer->request.topics == NULL || peer->asked == NULL)
        return false;
    for (struct list_node *n = s->surveys.next; n != &s->surveys; n = n->next) {
        struct replica_survey *survey = LIST_ENTRY(n, struct replica_survey, node);

        if (concerns(survey, peer->broker_id) && !name_one(peer, survey))
            return false;
    }
    return peer->request.topics_count > 0;
}

static void ask(struct peer *peer)
{
    if (peer->is_asking)
        return;
    /* It may have restarted elsewhere since the last answer failed. */
    if (peer->client != NULL && peer->call.err != E_OK) {
        client_close(peer->client);
        peer->client = NULL;
    }
    if (peer->client == NULL)
        peer->client = replica_client(peer->surveyor->manager, peer->broker_id);
    if (peer->client == NULL)
        return;
    peer->is_asking = true;
    peer->next_ms = now_ms(peer->surveyor) + ASK_MS;
    peer->call = (struct client_call){.key = WIRE_OFFSET_FOR_LEADER_EPOCH_KEY,
                                      .timeout_ms = ANSWER_MS,
                                      .request = &peer->request,
                                      .done = on_answer};
    client_send(peer->client, &peer->call);
}

/* Steps. */

/* An operator should know why a partition takes no records. */
static void tell_wait(struct replica_surveyor *s, struct replica_survey *survey)
{
    if (survey->is_told || now_ms(s) - survey->survey.began_ms < SURVEY_MOST_MS)
        return;
    survey->is_told = true;
    replica_trace_entry(
        s->manager, survey->entry,
        &(struct replica_trouble){TRACE_WARN, "leader_waits",
                                  .text = "for replicas that may have records which it lacks"});
}

static void tell_copied(const struct replica_survey *survey, struct partition *p)
{
    int64_t end = log_end_offset(p->log);

    if (end == survey->began_at)
        return;
    trace_event(p->shard->options.trace, TRACE_WARN, TRACE_REPLICA, "leader_caught_up",
                TRACE_FIELDS(trace_topic(slice_of_text(p->topic)), trace_partition(p->id.index),
                             trace_offset(end), trace_i64("from", survey->began_at),
                             trace_text("text", "it lacked records that another replica had")));
}

/*
 * Damage that reaches beyond what all others have cannot be repaired, and followers would come to a
 * stand at it. Nothing there was acknowledged: a second replica would have it.
 */
static void note_damage(const struct replica_surveyor *s, const struct replica_survey *survey)
{
    struct partition *p = survey->entry->partition;
    struct log_verify_range range;
    int64_t end;

    if (survey_is_complete(&survey->survey, now_ms(s), &end) &&
        log_find_damage(p->log, end, &range) == E_OK && range.offset < p->damaged_offset)
        p->damaged_offset = range.offset;
}

/* As replica_survey() answers. */
static int32_t decide(const struct replica_surveyor *s, const struct replica_survey *survey)
{
    const struct partition *p = survey->entry->partition;
    int32_t id = META_NO_LEADER;
    struct survey_log own;

    note_damage(s, survey);
    own = own_log(p);

    switch (survey_decide(&survey->survey, &own, p->has_lost, now_ms(s), &id)) {
    case SURVEY_LEAD:
        return s->manager->options.node_id;
    case SURVEY_COPY:
        return id;
    case SURVEY_ASK:
        break;
    }
    return META_NO_LEADER;
}

/* Is there still something to be had from whom it copies? */
static void watch_copy(struct replica_surveyor *s, struct replica_survey *survey)
{
    int64_t end = log_end_offset(survey->entry->partition->log);

    if (end != survey->copied_end)
        survey_moved(&survey->survey);
    if (survey->follows == META_NO_LEADER || end != survey->copied_end) {
        survey->copied_end = end;
        survey->copied_ms = now_ms(s);
    } else if (now_ms(s) - survey->copied_ms > SURVEY_MOST_MS) {
        survey_spent(&survey->survey, survey->follows, now_ms(s));
        survey->copied_ms = now_ms(s);
    }
}

/* Those whose answer has changed become what it says. */
static void settle(struct replica_surveyor *s)
{
    struct list_node *node = s->surveys.next;

    while (node != &s->surveys) {
        struct replica_survey *survey = LIST_ENTRY(node, struct replica_survey, node);

        node = node->next; /* standing ends the survey of a partition that leads */
        watch_copy(s, survey);
        if (decide(s, survey) != survey->follows)
            replica_entry_stand(s->manager, survey->entry);
        else
            tell_wait(s, survey);
    }
}

static bool ask_about(struct replica_surveyor *s, const struct replica_survey *survey)
{
    for (int32_t i = 0; i < survey->survey.count; i++) {
        if (peer_get(s, survey->survey.members[i].id) == NULL)
            return false;
    }
    return true;
}

static void on_timer(struct loop_timer *timer)
{
    struct replica_surveyor *s = LIST_ENTRY(timer, struct replica_surveyor, timer);
    struct list_node *node;

    settle(s);
    for (node = s->surveys.next; node != &s->surveys; node = node->next) {
        if (!ask_about(s, LIST_ENTRY(node, struct replica_survey, node)))
            break; /* the next round tries again */
    }
    node = s->peers.next;
    while (node != &s->peers) {
        struct peer *peer = LIST_ENTRY(node, struct peer, node);

        node = node->next;
        if (peer->is_asking || now_ms(s) < peer->next_ms)
            continue;
        if (request_make(peer))
            ask(peer);
        else if (peer->request.topics_count == 0)
            peer_free(peer);
    }
    if (!list_is_empty(&s->surveys))
        loop_timer_start(s->manager->loop, &s->timer, now_ms(s) + ASK_MS);
}

static struct replica_survey *begin(struct replica_surveyor *s, struct replica_entry *entry,
                                    const struct survey_state *state)
{
    struct replica_survey *survey = mem_alloc_zero(sizeof(*survey));

    if (survey == NULL)
        return NULL;
    survey_begin(&survey->survey, state, now_ms(s));
    survey->entry = entry;
    survey->began_at = log_end_offset(entry->partition->log);
    list_push_back(&s->surveys, &survey->node);
    loop_timer_start(s->manager->loop, &s->timer, now_ms(s));
    entry->survey = survey;
    return survey;
}

int32_t replica_survey(struct replica_manager *m, struct replica_entry *entry,
                       const struct survey_state *state)
{
    struct replica_survey *survey = entry->survey;
    bool is_cut;
    int64_t end;

    if (survey == NULL)
        survey = begin(m->surveyor, entry, state);
    else
        survey_apply(&survey->survey, state);
    if (survey == NULL)
        return META_NO_LEADER;
    survey->follows = decide(m->surveyor, survey);
    survey->copied_ms = now_ms(m->surveyor);
    if (survey->follows == m->options.node_id &&
        survey_is_complete(&survey->survey, now_ms(m->surveyor), &end) &&
        partition_drop_damage(entry->partition, &is_cut) != E_OK)
        survey->follows = META_NO_LEADER; /* the log is broken, or has no room: the next round */
    if (survey->follows == m->options.node_id)
        tell_copied(survey, entry->partition);
    return survey->follows;
}

bool replica_survey_yields(const struct replica_entry *entry)
{
    const struct replica_survey *survey = entry->survey;
    struct survey_log own = own_log(entry->partition);

    for (int32_t i = 0; survey != NULL && i < survey->survey.count; i++) {
        if (survey->survey.members[i].id == survey->follows)
            return survey->survey.members[i].log.epoch > own.epoch;
    }
    return false;
}

void replica_survey_end(struct replica_entry *entry)
{
    if (entry->survey == NULL)
        return;
    list_remove(&entry->survey->node);
    mem_free(entry->survey);
    entry->survey = NULL;
}

enum err replica_surveyor_open(struct replica_manager *manager,
                               struct replica_surveyor **surveyor_out)
{
    struct replica_surveyor *s = mem_alloc_zero(sizeof(*s));

    if (s == NULL)
        return E_NOMEM;
    s->manager = manager;
    list_init(&s->surveys);
    list_init(&s->peers);
    s->timer.fire = on_timer;
    *surveyor_out = s;
    return E_OK;
}

void replica_surveyor_close(struct replica_surveyor *s)
{
    struct list_node *node;

    if (s == NULL)
        return;
    loop_timer_stop(s->manager->loop, &s->timer);
    while ((node = list_first(&s->peers)) != NULL)
        peer_free(LIST_ENTRY(node, struct peer, node));
    mem_free(s);
}
