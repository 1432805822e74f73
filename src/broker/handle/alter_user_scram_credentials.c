#include "broker/handle/handlers_priv.h"

#include "base/sort.h"
#include "broker/audit_priv.h"
#include "broker/broker_priv.h"

/* AlterUserScramCredentials (key 51, KIP-554): the controller adds, changes and removes users. */

struct change {
    struct request *req;
    struct controller_op op;
};

typedef struct wire_alter_user_scram_credentials_response_alter_user_scram_credentials_result
    user_result;

static int by_user(const void *a, const void *b)
{
    return slice_compare(((const user_result *)a)->user, ((const user_result *)b)->user);
}

/* The answer has no error of its own: each user gets it, once. */
static void refuse(struct request *req, const struct wire_alter_user_scram_credentials_request *in,
                   enum wire_error error)
{
    int32_t count = in->deletions_count + in->upsertions_count;
    user_result *all = arena_alloc_array(&req->arena, (size_t)count + 1, sizeof(*all));
    struct wire_alter_user_scram_credentials_response out = {.results = all};

    if (all == NULL) {
        request_drop_no_memory(req);
        return;
    }
    for (int32_t i = 0; i < count; i++) {
        all[i].user = i < in->deletions_count ? in->deletions[i].name
                                              : in->upsertions[i - in->deletions_count].name;
        all[i].error_code = (int16_t)error;
    }
    sort_array(all, (size_t)count, sizeof(*all), by_user);
    for (int32_t i = 0; i < count; i++) {
        if (i == 0 || by_user(&all[i], &all[out.results_count - 1]) != 0)
            all[out.results_count++] = all[i];
    }
    answer_alter_user_scram_credentials(req, &out);
}

static void decided(struct controller_op *op)
{
    struct request *req = LIST_ENTRY(op, struct change, op)->req;

    if (op->error == WIRE_ERROR_NONE)
        answer_alter_user_scram_credentials(req, &op->result.alter_user_scram_credentials);
    else
        refuse(req, op->request.alter_user_scram_credentials, op->error);
}

void handle_alter_user_scram_credentials(struct request *req,
                                         const struct wire_alter_user_scram_credentials_request *in)
{
    struct change *change = arena_alloc(&req->arena, sizeof(*change));

    for (int32_t i = 0; i < in->deletions_count; i++)
        audit_change(req->audit, "remove password of %.*s", AUDIT_TEXT(in->deletions[i].name));
    for (int32_t i = 0; i < in->upsertions_count; i++)
        audit_change(req->audit, "set password of %.*s", AUDIT_TEXT(in->upsertions[i].name));
    if (change == NULL) {
        request_drop_no_memory(req);
    } else if (!authorise_cluster(req, AUTHORISE_ALTER)) {
        refuse(req, in, WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED);
    } else {
        change->req = req;
        change->op = (struct controller_op){.kind = CONTROLLER_ALTER_USERS,
                                            .loop = req->shard->loop,
                                            .arena = &req->arena,
                                            .done = decided,
                                            .request.alter_user_scram_credentials = in};
        controller_submit(req->shard->broker->controller, &change->op);
    }
}
