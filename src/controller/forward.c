#include "base/mem.h"
#include "controller/controller_priv.h"
#include "wire/allocate_producer_ids.h"
#include "wire/alter_client_quotas.h"
#include "wire/alter_configs.h"
#include "wire/create_acls.h"
#include "wire/create_partitions.h"
#include "wire/create_topics.h"
#include "wire/delete_acls.h"
#include "wire/delete_topics.h"
#include "wire/incremental_alter_configs.h"

/*
 * An op is the active controller's to decide. When that is another node the op goes there as the
 * Kafka request that it is, and the answer becomes its result. While nobody leads it waits; an
 * answer NOT_CONTROLLER, or a connection that was lost before the request left, sends it again.
 */

enum { RETRY_MS = 30 };

struct forward {
    struct client_call call;
    struct loop_timer timer; /* until it is tried again */
    struct list_node node;   /* of all that are under way */
    struct controller *controller;
    struct controller_op *op;
    const struct form *form;
    int64_t deadline_ms;
};

/* How a kind of op travels. */
struct form {
    int16_t key;
    enum quorum_line line;
    bool is_repeatable; /* asking twice does no harm: a lost answer is asked for again */
    const void *(*request)(const struct controller_op *op);
    enum wire_error (*result)(struct controller_op *op, const void *answer);
};

/* Ops whose request and result are Kafka's messages as they stand. */
#define SAME(name, field)                                                              \
    static const void *name##_request(const struct controller_op *op)                  \
    {                                                                                  \
        return op->request.field;                                                      \
    }                                                                                  \
    static enum wire_error name##_result(struct controller_op *op, const void *answer) \
    {                                                                                  \
        op->result.field = *(const struct wire_##name##_response *)answer;             \
        return op->result.field.error_code;                                            \
    }
SAME(alter_partition, alter_partition)
SAME(broker_registration, register_broker)
SAME(broker_heartbeat, heartbeat)
SAME(unregister_broker, unregister_broker)
SAME(controller_registration, register_controller)
SAME(elect_leaders, elect_leaders)
SAME(alter_partition_reassignments, reassign)
SAME(assign_replicas_to_dirs, assign_directories)
SAME(update_features, update_features)
SAME(add_raft_voter, add_voter)
SAME(remove_raft_voter, remove_voter)
SAME(update_raft_voter, update_voter)
SAME(describe_quorum, describe)

/* The same where only items of the answer have errors. */
#define ITEMS(name, items)                                                             \
    static const void *name##_request(const struct controller_op *op)                  \
    {                                                                                  \
        return op->request.name;                                                       \
    }                                                                                  \
    static enum wire_error name##_result(struct controller_op *op, const void *answer) \
    {                                                                                  \
        const struct wire_##name##_response *m = answer;                               \
                                                                                       \
        op->result.name = *m;                                                          \
        return m->items##_count > 0 ? m->items[0].error_code : WIRE_ERROR_NONE;        \
    }
ITEMS(create_acls, results)
ITEMS(delete_acls, filter_results)
ITEMS(alter_user_scram_credentials, results)

/* The others have results of their own: one for each item. */

static struct meta_result result_of(struct controller_op *op, int16_t error, struct slice message)
{
    struct slice text = message.at == NULL ? message : arena_copy(op->arena, message);

    return (struct meta_result){error, (const char *)text.at};
}

static enum wire_error first_error(const struct meta_topic_result *results, int32_t count)
{
    return count > 0 ? results[0].result.error : WIRE_ERROR_NONE;
}

static const void *create_topics_request(const struct controller_op *op)
{
    return op->request.create_topics;
}

static struct meta_topic_result *topic_results(struct controller_op *op, int32_t count)
{
    op->result.topics = arena_alloc_array(op->arena, (size_t)count + 1, sizeof(*op->result.topics));
    return op->result.topics;
}

static enum wire_error create_topics_result(struct controller_op *op, const void *answer)
{
    const struct wire_create_topics_response *m = answer;
    struct meta_topic_result *results = topic_results(op, m->topics_count);

    if (results == NULL || m->topics_count != op->request.create_topics->topics_count)
        return WIRE_ERROR_UNKNOWN_SERVER_ERROR;
    for (int32_t i = 0; i < m->topics_count; i++)
        results[i] = (struct meta_topic_result){
            .result = result_of(op, m->topics[i].error_code, m->topics[i].error_message),
            .name = m->topics[i].name,
            .topic_id = m->topics[i].topic_id,
            .partition_count = m->topics[i].num_partitions,
            .replication_factor = m->topics[i].replication_factor,
        };
    return first_error(results, m->topics_count);
}

/* Names are asked for in another field since version 6. */
static const void *delete_topics_request(const struct controller_op *op)
{
    const struct wire_delete_topics_request *asked = op->request.delete_topics;
    struct wire_delete_topics_request *m = arena_alloc(op->arena, sizeof(*m));

    if (m == NULL || asked->topics_count > 0)
        return m == NULL ? NULL : asked;
    *m = *asked;
    m->topics =
        arena_alloc_array(op->arena, (size_t)asked->topic_names_count + 1, sizeof(*m->topics));
    if (m->topics == NULL)
        return NULL;
    for (int32_t i = 0; i < asked->topic_names_count; i++)
        m->topics[i].name = asked->topic_names[i];
    m->topics_count = asked->topic_names_count;
    return m;
}

static enum wire_error delete_topics_result(struct controller_op *op, const void *answer)
{
    const struct wire_delete_topics_request *asked = op->request.delete_topics;
    const struct wire_delete_topics_response *m = answer;
    struct meta_topic_result *results = topic_results(op, m->responses_count);
    int32_t count = asked->topics_count > 0 ? asked->topics_count : asked->topic_names_count;

    if (results == NULL || m->responses_count != count)
        return WIRE_ERROR_UNKNOWN_SERVER_ERROR;
    for (int32_t i = 0; i < count; i++)
        results[i] = (struct meta_topic_result){
            .result = result_of(op, m->responses[i].error_code, m->responses[i].error_message),
            .name = m->responses[i].name,
            .topic_id = m->responses[i].topic_id,
        };
    return first_error(results, count);
}

static const void *create_partitions_request(const struct controller_op *op)
{
    return op->request.create_partitions;
}

static enum wire_error create_partitions_result(struct controller_op *op, const void *answer)
{
    const struct wire_create_partitions_response *m = answer;
    struct meta_topic_result *results = topic_results(op, m->results_count);

    if (results == NULL || m->results_count != op->request.create_partitions->topics_count)
        return WIRE_ERROR_UNKNOWN_SERVER_ERROR;
    for (int32_t i = 0; i < m->results_count; i++)
        results[i] = (struct meta_topic_result){
            .result = result_of(op, m->results[i].error_code, m->results[i].error_message),
            .name = m->results[i].name,
        };
    return first_error(results, m->results_count);
}

/* Both forms of altering settings lie the same way in memory but for the operation. */
#define ALTER_REQUEST(api, set_operation)                                                          \
    static const void *api##_request(const struct controller_op *op)                               \
    {                                                                                              \
        const struct meta_alter_configs *asked = &op->request.alter_configs;                       \
        struct wire_##api##_request *m = arena_alloc(op->arena, sizeof(*m));                       \
                                                                                                   \
        if (m == NULL)                                                                             \
            return NULL;                                                                           \
        m->validate_only = asked->validate_only;                                                   \
        m->resources_count = asked->resource_count;                                                \
        m->resources = arena_alloc_array(op->arena, (size_t)asked->resource_count + 1,             \
                                         sizeof(*m->resources));                                   \
        for (int32_t i = 0; m->resources != NULL && i < asked->resource_count; i++) {              \
            const struct meta_alter_resource *from = &asked->resources[i];                         \
            struct wire_##api##_request_alter_configs_resource *to = &m->resources[i];             \
                                                                                                   \
            to->resource_type = from->type;                                                        \
            to->resource_name = from->name;                                                        \
            to->configs_count = from->alter_count;                                                 \
            to->configs =                                                                          \
                arena_alloc_array(op->arena, (size_t)from->alter_count + 1, sizeof(*to->configs)); \
            for (int32_t k = 0; to->configs != NULL && k < from->alter_count; k++) {               \
                to->configs[k].name = from->alters[k].name;                                        \
                to->configs[k].value = from->alters[k].value;                                      \
                set_operation;                                                                     \
            }                                                                                      \
            if (to->configs == NULL)                                                               \
                return NULL;                                                                       \
        }                                                                                          \
        return m->resources == NULL ? NULL : m;                                                    \
    }
ALTER_REQUEST(incremental_alter_configs,
              to->configs[k].config_operation = (int8_t)from->alters[k].kind)
ALTER_REQUEST(alter_configs, (void)0)

/* One result for each of what was altered. */
#define RESOURCES_RESULT(name, items, asked_count)                                         \
    static enum wire_error name##_result(struct controller_op *op, const void *answer)     \
    {                                                                                      \
        const struct wire_##name##_response *m = answer;                                   \
        struct meta_result *results =                                                      \
            arena_alloc_array(op->arena, (size_t)m->items##_count + 1, sizeof(*results));  \
                                                                                           \
        if (results == NULL || m->items##_count != (asked_count))                          \
            return WIRE_ERROR_UNKNOWN_SERVER_ERROR;                                        \
        for (int32_t i = 0; i < m->items##_count; i++)                                     \
            results[i] = result_of(op, m->items[i].error_code, m->items[i].error_message); \
        op->result.resources = results;                                                    \
        return m->items##_count > 0 ? results[0].error : WIRE_ERROR_NONE;                  \
    }
RESOURCES_RESULT(incremental_alter_configs, responses, op->request.alter_configs.resource_count)
RESOURCES_RESULT(alter_configs, responses, op->request.alter_configs.resource_count)
RESOURCES_RESULT(alter_client_quotas, entries, op->request.alter_quotas->entries_count)

static const void *alter_client_quotas_request(const struct controller_op *op)
{
    return op->request.alter_quotas;
}

static const void *allocate_producer_ids_request(const struct controller_op *op)
{
    struct wire_allocate_producer_ids_request *m = arena_alloc(op->arena, sizeof(*m));

    if (m == NULL)
        return NULL;
    m->broker_id = op->controller->identity->node_id;
    m->broker_epoch = op->controller->broker_epoch;
    return m;
}

static enum wire_error allocate_producer_ids_result(struct controller_op *op, const void *answer)
{
    const struct wire_allocate_producer_ids_response *m = answer;

    op->result.first_producer_id = m->producer_id_start;
    if (m->error_code == 0 && m->producer_id_len < META_PRODUCER_ID_BLOCK)
        return WIRE_ERROR_UNKNOWN_SERVER_ERROR;
    return m->error_code;
}

#define FORM(NAME, name, line, is_repeatable)                                               \
    {                                                                                       \
        WIRE_##NAME##_KEY, QUORUM_LINE_##line, is_repeatable, name##_request, name##_result \
    }

static const struct form *form_of(const struct controller_op *op)
{
    static const struct form forms[] = {
        [CONTROLLER_CREATE_TOPICS] = FORM(CREATE_TOPICS, create_topics, OPS, false),
        [CONTROLLER_DELETE_TOPICS] = FORM(DELETE_TOPICS, delete_topics, OPS, false),
        [CONTROLLER_CREATE_PARTITIONS] = FORM(CREATE_PARTITIONS, create_partitions, OPS, false),
        [CONTROLLER_ALTER_CONFIGS] =
            FORM(INCREMENTAL_ALTER_CONFIGS, incremental_alter_configs, OPS, true),
        [CONTROLLER_ALTER_QUOTAS] = FORM(ALTER_CLIENT_QUOTAS, alter_client_quotas, OPS, true),
        [CONTROLLER_CREATE_ACLS] = FORM(CREATE_ACLS, create_acls, OPS, true),
        [CONTROLLER_DELETE_ACLS] = FORM(DELETE_ACLS, delete_acls, OPS, false),
        [CONTROLLER_ALTER_USERS] =
            FORM(ALTER_USER_SCRAM_CREDENTIALS, alter_user_scram_credentials, OPS, false),
        [CONTROLLER_PRODUCER_IDS] = FORM(ALLOCATE_PRODUCER_IDS, allocate_producer_ids, OPS, true),
        [CONTROLLER_ALTER_PARTITION] = FORM(ALTER_PARTITION, alter_partition, OPS, true),
        [CONTROLLER_REGISTER_BROKER] = FORM(BROKER_REGISTRATION, broker_registration, LIFE, true),
        [CONTROLLER_HEARTBEAT] = FORM(BROKER_HEARTBEAT, broker_heartbeat, LIFE, true),
        [CONTROLLER_UNREGISTER_BROKER] = FORM(UNREGISTER_BROKER, unregister_broker, OPS, false),
        [CONTROLLER_REGISTER_CONTROLLER] =
            FORM(CONTROLLER_REGISTRATION, controller_registration, LIFE, true),
        [CONTROLLER_ELECT_LEADERS] = FORM(ELECT_LEADERS, elect_leaders, OPS, true),
        [CONTROLLER_REASSIGN] =
            FORM(ALTER_PARTITION_REASSIGNMENTS, alter_partition_reassignments, OPS, true),
        [CONTROLLER_ASSIGN_DIRECTORIES] =
            FORM(ASSIGN_REPLICAS_TO_DIRS, assign_replicas_to_dirs, OPS, true),
        [CONTROLLER_UPDATE_FEATURES] = FORM(UPDATE_FEATURES, update_features, OPS, true),
        [CONTROLLER_ADD_VOTER] = FORM(ADD_RAFT_VOTER, add_raft_voter, OPS, false),
        [CONTROLLER_REMOVE_VOTER] = FORM(REMOVE_RAFT_VOTER, remove_raft_voter, OPS, false),
        [CONTROLLER_UPDATE_VOTER] = FORM(UPDATE_RAFT_VOTER, update_raft_voter, OPS, true),
        [CONTROLLER_DESCRIBE] = FORM(DESCRIBE_QUORUM, describe_quorum, OPS, true),
    };
    static const struct form replace = FORM(ALTER_CONFIGS, alter_configs, OPS, true);

    if (op->kind == CONTROLLER_ALTER_CONFIGS && op->request.alter_configs.replace)
        return &replace;
    return &forms[op->kind];
}

static void forward_end(struct forward *f, enum wire_error error)
{
    struct controller_op *op = f->op;

    if (error == WIRE_ERROR_REQUEST_TIMED_OUT && op->kind == CONTROLLER_DESCRIBE &&
        quorum_describe_leaderless(f->controller->quorum, op->arena, &op->result.describe) == E_OK)
        error = WIRE_ERROR_NONE;
    loop_timer_stop(f->controller->loop, &f->timer);
    list_remove(&f->node);
    mem_free(f);
    controller_finish_op(op, error);
}

static void forward_later(struct forward *f)
{
    int64_t now_ms = loop_now_ms(f->controller->loop);

    if (now_ms >= f->deadline_ms || f->controller->is_closing)
        forward_end(f, WIRE_ERROR_REQUEST_TIMED_OUT);
    else
        loop_timer_start(f->controller->loop, &f->timer, now_ms + RETRY_MS);
}

static void on_answer(struct client_call *call)
{
    struct forward *f = LIST_ENTRY(call, struct forward, call);
    enum wire_error error;

    if (call->err != E_OK) {
        if (call->is_sent && !f->form->is_repeatable)
            forward_end(f, WIRE_ERROR_REQUEST_TIMED_OUT); /* nobody knows what became of it */
        else
            forward_later(f);
        return;
    }
    error = f->form->result(f->op, call->answer);
    if (error == WIRE_ERROR_NOT_CONTROLLER)
        forward_later(f);
    else
        forward_end(f, f->op->error); /* errors of items are in the result */
}

static void forward_try(struct loop_timer *timer)
{
    struct forward *f = LIST_ENTRY(timer, struct forward, timer);
    struct controller *ctl = f->controller;
    int64_t left_ms = f->deadline_ms - loop_now_ms(ctl->loop);
    struct client *client = NULL;

    if (ctl->is_active || quorum_is_broken(ctl->quorum)) { /* it is ours to decide now */
        struct controller_op *op = f->op;

        list_remove(&f->node);
        mem_free(f);
        controller_submit(ctl, op);
        return;
    }
    /* controller_forwards_move() cancels what was sent before the new leader is noted. */
    if (ctl->status->leader_id >= 0 && ctl->status->leader_id != ctl->identity->node_id &&
        ctl->status->leader_id == ctl->known_id && ctl->status->epoch == ctl->known_epoch)
        client = quorum_peer_line(ctl->quorum, ctl->status->leader_id, f->form->line);
    if (client == NULL || left_ms <= 0) {
        forward_later(f);
        return;
    }
    f->call = (struct client_call){
        .key = f->form->key,
        .timeout_ms = (int32_t)left_ms,
        .request = f->form->request(f->op),
        .arena = f->op->arena,
        .done = on_answer,
    };
    if (f->call.request == NULL)
        forward_end(f, WIRE_ERROR_UNKNOWN_SERVER_ERROR);
    else
        client_send(client, &f->call);
}

void controller_forward(struct controller *ctl, struct controller_op *op)
{
    struct forward *f = mem_must_alloc(sizeof(*f));

    f->controller = ctl;
    f->op = op;
    f->form = form_of(op);
    f->deadline_ms =
        loop_now_ms(ctl->loop) + (op->timeout_ms > 0 ? op->timeout_ms : CONTROLLER_OP_MS);
    f->timer.fire = forward_try;
    list_push_back(&ctl->forwards, &f->node);
    forward_try(&f->timer);
}

void controller_forwards_move(struct controller *ctl)
{
    struct list_node *next;

    for (struct list_node *n = ctl->forwards.next; n != &ctl->forwards; n = next) {
        struct forward *f = LIST_ENTRY(n, struct forward, node);
        bool is_lost = f->call.client != NULL && f->call.is_sent && !f->form->is_repeatable;

        next = n->next;
        client_cancel(&f->call);
        if (is_lost)
            forward_end(f, WIRE_ERROR_REQUEST_TIMED_OUT); /* nobody knows what became of it */
        else
            loop_timer_start(ctl->loop, &f->timer, loop_now_ms(ctl->loop));
    }
}

void controller_forwards_end(struct controller *ctl)
{
    struct list_node *node;

    while ((node = list_first(&ctl->forwards)) != NULL) {
        struct forward *f = LIST_ENTRY(node, struct forward, node);

        client_cancel(&f->call);
        forward_end(f, WIRE_ERROR_REQUEST_TIMED_OUT);
    }
}
