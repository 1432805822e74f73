#include "broker/handle/handlers_priv.h"

#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/request_priv.h"
#include "controller/controller.h"
#include "meta/acls.h"
#include "wire/acl.h"
#include "wire/create_acls.h"
#include "wire/delete_acls.h"
#include "wire/describe_acls.h"
#include "wire/error.h"

/*
 * DescribeAcls, CreateAcls and DeleteAcls (keys 29 to 31). Without authorizer.class.name no rule
 * would hold, and the answer is that of an Apache Kafka without an authorizer: tools that copy
 * rules to another cluster take it as nothing to do, and any other error as a failure.
 */
static enum wire_error refusal(const struct request *req, enum authorise_operation operation)
{
    if (!authorise_cluster(req, operation))
        return WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED;
    return req->shard->broker->rules.is_on ? WIRE_ERROR_NONE : WIRE_ERROR_SECURITY_DISABLED;
}

static struct slice reason(enum wire_error error)
{
    return error == WIRE_ERROR_SECURITY_DISABLED
               ? slice_of_text("No Authorizer is configured: set authorizer.class.name")
               : slice_of(NULL, 0);
}

void handle_describe_acls(struct request *req, const struct wire_describe_acls_request *in)
{
    enum wire_error error = refusal(req, AUTHORISE_DESCRIBE);
    struct wire_describe_acls_response out;

    wire_describe_acls_response_init(&out);
    out.error_code = (int16_t)error;
    out.error_message = reason(error);
    if (error == WIRE_ERROR_NONE &&
        meta_describe_acls(req->shard->image, &req->arena, in, &out) != E_OK)
        request_drop_no_memory(req);
    else
        answer_describe_acls(req, &out);
}

/* A creation and a filter have the same fields under other names. */
#define AUDIT_ACL(req, verb, a, type, name, pattern, principal, host)                        \
    audit_change((req)->audit, verb " %s %.*s from %.*s %s on %s:%.*s%s",                    \
                 (a)->permission_type == META_ACL_DENY    ? "deny"                           \
                 : (a)->permission_type == META_ACL_ALLOW ? "allow"                          \
                                                          : "any",                           \
                 AUDIT_TEXT((a)->principal), AUDIT_TEXT((a)->host),                          \
                 wire_acl_operation_name((a)->operation), wire_acl_resource_name((a)->type), \
                 AUDIT_TEXT((a)->name), (a)->pattern == META_ACL_PREFIXED ? "*" : "")

/* A change that the controller decides. */
struct change {
    struct request *req;
    struct controller_op op;
};

static void submit(struct request *req, const struct controller_op *op)
{
    struct change *change = arena_alloc(&req->arena, sizeof(*change));

    if (change == NULL) {
        request_drop_no_memory(req);
        return;
    }
    change->req = req;
    change->op = *op;
    change->op.loop = req->shard->loop;
    change->op.arena = &req->arena;
    controller_submit(req->shard->broker->controller, &change->op);
}

/* ---- create ---- */

static void refuse_creations(struct request *req, int32_t count, enum wire_error error)
{
    struct wire_create_acls_response out;

    wire_create_acls_response_init(&out);
    out.results = arena_alloc_array(&req->arena, (size_t)count + 1, sizeof(*out.results));
    if (out.results == NULL) {
        request_drop_no_memory(req);
        return;
    }
    out.results_count = count;
    for (int32_t i = 0; i < count; i++) {
        wire_create_acls_response_acl_creation_result_init(&out.results[i]);
        out.results[i].error_code = (int16_t)error;
        out.results[i].error_message = reason(error);
    }
    answer_create_acls(req, &out);
}

static void created(struct controller_op *op)
{
    struct request *req = LIST_ENTRY(op, struct change, op)->req;

    if (op->error == WIRE_ERROR_NONE)
        answer_create_acls(req, &op->result.create_acls);
    else
        refuse_creations(req, op->request.create_acls->creations_count, op->error);
}

void handle_create_acls(struct request *req, const struct wire_create_acls_request *in)
{
    enum wire_error error = refusal(req, AUTHORISE_ALTER);

    for (int32_t i = 0; i < in->creations_count; i++)
        AUDIT_ACL(req, "add", &in->creations[i], resource_type, resource_name,
                  resource_pattern_type, principal, host);
    if (error == WIRE_ERROR_NONE)
        submit(req, &(struct controller_op){.kind = CONTROLLER_CREATE_ACLS,
                                            .done = created,
                                            .request.create_acls = in});
    else
        refuse_creations(req, in->creations_count, error);
}

/* ---- delete ---- */

static void refuse_filters(struct request *req, int32_t count, enum wire_error error)
{
    struct wire_delete_acls_response out;

    wire_delete_acls_response_init(&out);
    out.filter_results =
        arena_alloc_array(&req->arena, (size_t)count + 1, sizeof(*out.filter_results));
    if (out.filter_results == NULL) {
        request_drop_no_memory(req);
        return;
    }
    out.filter_results_count = count;
    for (int32_t i = 0; i < count; i++) {
        wire_delete_acls_response_delete_acls_filter_result_init(&out.filter_results[i]);
        out.filter_results[i].error_code = (int16_t)error;
        out.filter_results[i].error_message = reason(error);
    }
    answer_delete_acls(req, &out);
}

static void deleted(struct controller_op *op)
{
    struct request *req = LIST_ENTRY(op, struct change, op)->req;

    if (op->error == WIRE_ERROR_NONE)
        answer_delete_acls(req, &op->result.delete_acls);
    else
        refuse_filters(req, op->request.delete_acls->filters_count, op->error);
}

void handle_delete_acls(struct request *req, const struct wire_delete_acls_request *in)
{
    enum wire_error error = refusal(req, AUTHORISE_ALTER);

    for (int32_t i = 0; i < in->filters_count; i++)
        AUDIT_ACL(req, "remove", &in->filters[i], resource_type_filter, resource_name_filter,
                  pattern_type_filter, principal_filter, host_filter);
    if (error == WIRE_ERROR_NONE)
        submit(req, &(struct controller_op){.kind = CONTROLLER_DELETE_ACLS,
                                            .done = deleted,
                                            .request.delete_acls = in});
    else
        refuse_filters(req, in->filters_count, error);
}
