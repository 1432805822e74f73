#include "console/page/pages_priv.h"

#include "meta/rights.h"
#include "meta/scram.h"
#include "wire/acl.h"
#include "wire/describe_acls.h"
#include "wire/describe_transactions.h"
#include "wire/describe_user_scram_credentials.h"
#include "wire/error.h"
#include "wire/list_transactions.h"

/* Transactions, users and access control entries. */

static enum err transactions_list(struct console_job *job, struct console_list *list)
{
    const struct wire_list_transactions_request in = {0};
    struct console_call *calls;
    size_t count = 0, total = 0;
    enum err e = console_ask_brokers(job, CONSOLE_CALL(LIST_TRANSACTIONS, 0, &in), &calls, &count);

    for (size_t i = 0; i < count && e == E_OK; i++) {
        const struct wire_list_transactions_response *out = calls[i].response;

        total += (size_t)out->transaction_states_count;
        e = console_check(job, out->error_code, slice_of(NULL, 0));
    }
    if (e == E_OK)
        e = console_list_init(job, list, total);
    for (size_t i = 0; i < count && e == E_OK; i++) {
        const struct wire_list_transactions_response *out = calls[i].response;

        for (int32_t k = 0; k < out->transaction_states_count; k++)
            console_list_add(
                list, (struct console_row){.name = out->transaction_states[k].transactional_id,
                                           .node_id = calls[i].node_id});
    }
    return e;
}

static void transaction_write(struct jsonw *j, const struct console_call *call)
{
    const struct wire_describe_transactions_response *out = call->response;
    const struct wire_describe_transactions_response_transaction_state *t = out->transaction_states;

    if (out->transaction_states_count != 1 || t->error_code != 0)
        return; /* it has gone meanwhile */
    jsonw_open(j, '{');
    jsonw_put_string(j, "transactional_id", t->transactional_id);
    jsonw_put_string(j, "state", t->transaction_state);
    jsonw_put_i64(j, "producer_id", t->producer_id);
    jsonw_put_i64(j, "producer_epoch", t->producer_epoch);
    console_put_known(j, "began_ms", t->transaction_start_time_ms);
    jsonw_put_i64(j, "timeout_ms", t->transaction_timeout_ms);
    jsonw_put_i64(j, "coordinator", call->node_id);
    jsonw_put_open(j, "topics", '[');
    for (int32_t i = 0; i < t->topics_count; i++)
        jsonw_string(j, t->topics[i].topic);
    jsonw_close(j, ']');
    jsonw_close(j, '}');
}

enum err console_page_transactions(struct console_job *job)
{
    struct wire_describe_transactions_request requests[CONSOLE_PAGE_SIZE];
    struct console_call calls[CONSOLE_PAGE_SIZE];
    struct console_list list;
    enum err e = transactions_list(job, &list);

    if (e != E_OK)
        return e;
    console_list_cut(&list);
    for (size_t i = 0; i < list.count; i++) {
        requests[i] = (struct wire_describe_transactions_request){
            .transactional_ids = &list.rows[i].name, .transactional_ids_count = 1};
        calls[i] = CONSOLE_CALL(DESCRIBE_TRANSACTIONS, 0, &requests[i]);
        calls[i].node_id = list.rows[i].node_id;
    }
    e = console_ask_all(job, calls, list.count);
    console_list_begin(&job->json, &list);
    for (size_t i = 0; i < list.count && e == E_OK; i++)
        transaction_write(&job->json, &calls[i]);
    console_list_end(&job->json);
    return e;
}

static bool has_mechanism(
    const struct
    wire_describe_user_scram_credentials_response_describe_user_scram_credentials_result *user,
    int8_t mechanism)
{
    for (int32_t i = 0; i < user->credential_infos_count; i++) {
        if (user->credential_infos[i].mechanism == mechanism)
            return true;
    }
    return false;
}

enum err console_page_users(struct console_job *job)
{
    const struct wire_describe_user_scram_credentials_request in = {.users_count = -1};
    struct wire_describe_user_scram_credentials_response out;
    struct jsonw *j = &job->json;
    struct console_list list;
    enum err e = console_ask(job, CONSOLE_CALL(DESCRIBE_USER_SCRAM_CREDENTIALS, 0, &in), &out);

    if (e == E_OK)
        e = console_check(job, out.error_code, out.error_message);
    if (e == E_OK)
        e = console_list_init(job, &list, (size_t)out.results_count);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < out.results_count; i++)
        console_list_add(
            &list, (struct console_row){.name = out.results[i].user, .item = &out.results[i]});
    console_list_cut(&list);
    console_list_begin(j, &list);
    for (size_t i = 0; i < list.count; i++) {
        const struct
            wire_describe_user_scram_credentials_response_describe_user_scram_credentials_result
                *user = list.rows[i].item;

        jsonw_open(j, '{');
        jsonw_put_string(j, "name", user->user);
        jsonw_put_bool(j, "scram_sha_256", has_mechanism(user, META_SCRAM_SHA_256));
        jsonw_put_bool(j, "scram_sha_512", has_mechanism(user, META_SCRAM_SHA_512));
        jsonw_close(j, '}');
    }
    console_list_end(j);
    return E_OK;
}

static void acl_write(struct jsonw *j, const struct console_row *row)
{
    const struct wire_describe_acls_response_acl_description *acl = row->item;
    const struct wire_describe_acls_response_describe_acls_resource *resource = row->more;

    jsonw_open(j, '{');
    jsonw_put_string(j, "principal", acl->principal);
    jsonw_put_text(j, "permission", acl->permission_type == META_ACL_DENY ? "deny" : "allow");
    jsonw_put_text(j, "operation", wire_acl_operation_name(acl->operation));
    jsonw_put_text(j, "resource", wire_acl_resource_name(resource->resource_type));
    jsonw_put_string(j, "name", resource->resource_name);
    jsonw_put_text(j, "pattern",
                   resource->pattern_type == META_ACL_PREFIXED ? "prefixed" : "literal");
    jsonw_put_string(j, "host", acl->host);
    jsonw_close(j, '}');
}

enum err console_page_acls(struct console_job *job)
{
    enum { ANY = 1 };
    const struct wire_describe_acls_request in = {.resource_type_filter = ANY,
                                                  .pattern_type_filter = ANY,
                                                  .operation = ANY,
                                                  .permission_type = ANY};
    struct wire_describe_acls_response out;
    struct console_list list;
    size_t total = 0;
    enum err e = console_ask(job, CONSOLE_CALL(DESCRIBE_ACLS, 3, &in), &out);

    if (e == E_OK && out.error_code != WIRE_ERROR_SECURITY_DISABLED) /* then there are none */
        e = console_check(job, out.error_code, out.error_message);
    for (int32_t i = 0; e == E_OK && i < out.resources_count; i++)
        total += (size_t)out.resources[i].acls_count;
    if (e == E_OK)
        e = console_list_init(job, &list, total);
    if (e != E_OK)
        return e;
    for (int32_t i = 0; i < out.resources_count; i++) {
        for (int32_t k = 0; k < out.resources[i].acls_count; k++)
            console_list_add(&list, (struct console_row){.name = out.resources[i].acls[k].principal,
                                                         .item = &out.resources[i].acls[k],
                                                         .more = &out.resources[i]});
    }
    console_list_cut(&list);
    console_list_begin(&job->json, &list);
    for (size_t i = 0; i < list.count; i++)
        acl_write(&job->json, &list.rows[i]);
    console_list_end(&job->json);
    return E_OK;
}
