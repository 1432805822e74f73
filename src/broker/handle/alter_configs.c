#include "broker/handle/handlers_priv.h"

#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/handle/loggers_priv.h"
#include "broker/request_priv.h"
#include "controller/controller.h"
#include "wire/alter_configs.h"
#include "wire/incremental_alter_configs.h"

/*
 * AlterConfigs (key 33): the settings of a resource become these, and no others.
 * IncrementalAlterConfigs (key 44): some settings of a resource change (KIP-339).
 *
 * Two ways to say the same thing to the controller, which decides: see meta/control.h. Only levels
 * of loggers are this broker's alone.
 */
struct alteration {
    struct request *req;
    struct controller_op op;
    struct meta_alter_configs asked; /* what may be altered, and the place of each in results */
    struct meta_alter_resource *resources;
    int32_t *places;
    struct wire_incremental_alter_configs_response_alter_configs_resource_response *results;
    int32_t count; /* results */
};

/* NULL: out of memory, and the request is dropped. */
static struct alteration *alteration_new(struct request *req, int32_t count)
{
    size_t room = (size_t)(count > 0 ? count : 0) + 1;
    struct alteration *a = arena_alloc_array(&req->arena, 1, sizeof(*a));

    if (a != NULL) {
        a->req = req;
        a->results = arena_alloc_array(&req->arena, room, sizeof(*a->results));
        a->resources = arena_alloc_array(&req->arena, room, sizeof(*a->resources));
        a->places = arena_alloc_array(&req->arena, room, sizeof(*a->places));
    }
    if (a == NULL || a->results == NULL || a->resources == NULL || a->places == NULL) {
        request_drop_no_memory(req);
        return NULL;
    }
    a->asked.resources = a->resources;
    return a;
}

static enum wire_error check(struct request *req, const struct meta_alter_resource *resource)
{
    switch (resource->type) {
    case META_RESOURCE_TOPIC:
        return authorise(req, AUTHORISE_ALTER_CONFIGS, AUTHORISE_TOPIC, resource->name)
                   ? WIRE_ERROR_NONE
                   : WIRE_ERROR_TOPIC_AUTHORIZATION_FAILED;
    case META_RESOURCE_GROUP:
        return authorise(req, AUTHORISE_ALTER_CONFIGS, AUTHORISE_GROUP, resource->name)
                   ? WIRE_ERROR_NONE
                   : WIRE_ERROR_GROUP_AUTHORIZATION_FAILED;
    default:
        return authorise_cluster(req, AUTHORISE_ALTER_CONFIGS)
                   ? WIRE_ERROR_NONE
                   : WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED;
    }
}

/*
 * One more resource, with room for what is altered of it; one whose settings may not be altered is
 * not asked for. NULL: out of memory, and the request is dropped.
 */
static struct meta_alter *alteration_add(struct alteration *a, int8_t type, struct slice name,
                                         int32_t alter_count)
{
    struct meta_alter *alters =
        arena_alloc_array(&a->req->arena, (size_t)alter_count + 1, sizeof(*alters));
    struct meta_alter_resource resource = {
        .type = type, .name = name, .alters = alters, .alter_count = alter_count};
    enum wire_error error = check(a->req, &resource);

    if (alters == NULL) {
        request_drop_no_memory(a->req);
        return NULL;
    }
    a->results[a->count].resource_type = type;
    a->results[a->count].resource_name = name;
    a->results[a->count].error_code = (int16_t)error;
    if (error == WIRE_ERROR_NONE) {
        a->places[a->asked.resource_count] = a->count;
        a->resources[a->asked.resource_count++] = resource;
    }
    a->count++;
    return alters;
}

/* Both answer in the same form; it is a flexible one from v2 of AlterConfigs on. */
static void answer(struct alteration *a)
{
    bool is_incremental = a->req->api->key == WIRE_INCREMENTAL_ALTER_CONFIGS_KEY;
    int16_t version = request_version(a->req);
    struct wire_incremental_alter_configs_response out;
    struct writer w = request_answer_begin(a->req);

    wire_incremental_alter_configs_response_init(&out);
    out.responses = a->results;
    out.responses_count = a->count;
    wire_incremental_alter_configs_response_encode(&w, is_incremental ? version : version / 2,
                                                   &out);
    request_answer_finish(a->req, &w);
}

static void result_set(struct alteration *a, int32_t resource, struct meta_result result)
{
    a->results[a->places[resource]].error_code = (int16_t)result.error;
    a->results[a->places[resource]].error_message = slice_of_text(result.message);
}

static void altered(struct controller_op *op)
{
    struct alteration *a = LIST_ENTRY(op, struct alteration, op);

    for (int32_t i = 0; i < a->asked.resource_count; i++) {
        struct meta_result result = {.error = op->error};

        if (op->error == WIRE_ERROR_NONE)
            result = op->result.resources[i];
        result_set(a, i, result);
    }
    answer(a);
}

/* What is altered here; the rest is left for the controller. */
static void loggers_take(struct alteration *a)
{
    int32_t count = a->asked.resource_count;

    a->asked.resource_count = 0;
    for (int32_t i = 0; i < count; i++) {
        int32_t left = a->asked.resource_count;

        if (a->resources[i].type == META_RESOURCE_BROKER_LOGGER) {
            result_set(
                a, i,
                handle_loggers_alter(a->req->shard, &a->resources[i], a->asked.validate_only));
            continue;
        }
        a->resources[left] = a->resources[i];
        a->places[left] = a->places[i];
        a->asked.resource_count++;
    }
}

/* Names only: a value may be a password. */
static void audit_settings(const struct alteration *a)
{
    for (int32_t i = 0; i < a->asked.resource_count; i++) {
        const struct meta_alter_resource *r = &a->resources[i];

        for (int32_t k = 0; k < r->alter_count; k++)
            audit_change(a->req->audit, "%s %.*s",
                         r->alters[k].kind == META_ALTER_DELETE ? "unset" : "set",
                         AUDIT_TEXT(r->alters[k].name));
    }
}

static void alteration_start(struct alteration *a)
{
    if (!a->asked.validate_only)
        audit_settings(a);
    if (a->asked.resource_count == 0) {
        answer(a);
        return;
    }
    a->op = (struct controller_op){
        .kind = CONTROLLER_ALTER_CONFIGS,
        .loop = a->req->shard->loop,
        .done = altered,
        .arena = &a->req->arena,
        .request.alter_configs = a->asked,
    };
    controller_submit(a->req->shard->broker->controller, &a->op);
}

void handle_alter_configs(struct request *req, const struct wire_alter_configs_request *in)
{
    struct alteration *a;

    a = alteration_new(req, in->resources_count);
    if (a == NULL)
        return;
    a->asked.replace = true;
    a->asked.validate_only = in->validate_only;
    for (int32_t i = 0; i < in->resources_count; i++) {
        const struct wire_alter_configs_request_alter_configs_resource *from = &in->resources[i];
        struct meta_alter *to =
            alteration_add(a, from->resource_type, from->resource_name, from->configs_count);

        if (to == NULL)
            return;
        for (int32_t k = 0; k < from->configs_count; k++)
            to[k] = (struct meta_alter){.name = from->configs[k].name,
                                        .kind = META_ALTER_SET,
                                        .value = from->configs[k].value};
    }
    alteration_start(a);
}

void handle_incremental_alter_configs(struct request *req,
                                      const struct wire_incremental_alter_configs_request *in)
{
    struct alteration *a;

    a = alteration_new(req, in->resources_count);
    if (a == NULL)
        return;
    a->asked.validate_only = in->validate_only;
    for (int32_t i = 0; i < in->resources_count; i++) {
        const struct wire_incremental_alter_configs_request_alter_configs_resource *from =
            &in->resources[i];
        struct meta_alter *to =
            alteration_add(a, from->resource_type, from->resource_name, from->configs_count);

        if (to == NULL)
            return;
        for (int32_t k = 0; k < from->configs_count; k++)
            to[k] =
                (struct meta_alter){.name = from->configs[k].name,
                                    .kind = (enum meta_alter_kind)from->configs[k].config_operation,
                                    .value = from->configs[k].value};
    }
    loggers_take(a);
    alteration_start(a);
}
