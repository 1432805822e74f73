#include "broker/audit_priv.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "broker/broker_priv.h"
#include "broker/request_priv.h"
#include "broker/session_priv.h"
#include "broker/shard_priv.h"
#include "trace/trace.h"
#include "wire/acl.h"
#include "wire/error.h"

static bool is_change(enum authorise_operation operation)
{
    return operation == AUTHORISE_CREATE || operation == AUTHORISE_DELETE ||
           operation == AUTHORISE_ALTER || operation == AUTHORISE_ALTER_CONFIGS ||
           operation == AUTHORISE_CLUSTER_ACTION;
}

/* Count an item that does not fit. */
static void list_add(struct audit *a, struct audit_list *list, const char *item)
{
    size_t left = sizeof(list->text) - list->size;
    int size = snprintf(list->text + list->size, left, "%s%s", list->size > 0 ? "," : "", item);

    if (size < 0 || (size_t)size >= left) {
        list->text[list->size] = '\0';
        a->more++;
    } else {
        list->size += (size_t)size;
    }
}

bool audit_begin(struct request *req)
{
    struct audit *a = arena_alloc(&req->arena, sizeof(*a));

    if (a == NULL)
        return false;
    a->principal = arena_copy(&req->arena, slice_of_text(session_principal(req->session)));
    a->peer = arena_copy(&req->arena, slice_of_text(session_peer(req->session)));
    if (a->principal.at == NULL || a->peer.at == NULL)
        return false;
    req->audit = a;
    return true;
}

void audit_note(struct audit *a, enum authorise_operation operation,
                enum authorise_resource resource, struct slice name)
{
    char item[AUDIT_LIST_SIZE + 1];

    if (a == NULL || !is_change(operation))
        return;
    snprintf(item, sizeof(item), "%s:%.*s", wire_acl_resource_name((int)resource),
             AUDIT_TEXT(name));
    list_add(a, &a->names, item);
}

void audit_change(struct audit *a, const char *format, ...)
{
    char item[AUDIT_LIST_SIZE + 1];
    va_list arguments;

    if (a == NULL)
        return;
    va_start(arguments, format);
    vsnprintf(item, sizeof(item), format, arguments);
    va_end(arguments);
    list_add(a, &a->changes, item);
}

void audit_trace(const struct request *req)
{
    const struct audit *a = req->audit;

    trace_event(req->shard->broker->trace, TRACE_INFO, TRACE_AUDIT, "admin_action",
                TRACE_FIELDS(trace_text("api", req->api->name), trace_slice("peer", a->peer),
                             trace_slice("principal", a->principal),
                             trace_slice("client_id", req->header.client_id),
                             trace_text("resources", a->names.text), trace_i64("more", a->more),
                             trace_text("error", wire_error_name(req->error_code)),
                             trace_text("changes", a->changes.text)));
}

void audit_login(struct broker_shard *shard, const struct audit_login *l)
{
    struct trace *trace = shard->broker->trace;

    counter_add(l->refusal == NULL ? &shard->meter.logins : &shard->meter.logins_failed, 1);
    if (l->refusal == NULL) {
        if (trace_limit_pass(&shard->logins_limit, trace, TRACE_INFO, TRACE_AUDIT, "login"))
            trace_event(trace, TRACE_INFO, TRACE_AUDIT, "login",
                        TRACE_FIELDS(trace_text("user", l->user), trace_text("peer", l->peer),
                                     trace_text("listener", l->listener),
                                     trace_text("mechanism", l->mechanism)));
    } else if (trace_limit_pass(&shard->failed_logins_limit, trace, TRACE_WARN, TRACE_AUDIT,
                                "login_failed")) {
        trace_event(trace, TRACE_WARN, TRACE_AUDIT, "login_failed",
                    TRACE_FIELDS(trace_text("user", l->user), trace_text("peer", l->peer),
                                 trace_text("listener", l->listener),
                                 trace_text("mechanism", l->mechanism),
                                 trace_text("reason", l->refusal)));
    }
}

void audit_denial(struct broker_shard *shard, const struct audit_denial *d)
{
    struct trace *trace = shard->broker->trace;

    counter_add(&shard->meter.denials, 1);
    if (trace_limit_pass(&shard->denials_limit, trace, TRACE_WARN, TRACE_AUDIT, "access_denied"))
        trace_event(
            trace, TRACE_WARN, TRACE_AUDIT, "access_denied",
            TRACE_FIELDS(trace_text("principal", d->principal), trace_text("peer", d->peer),
                         trace_text("api", d->api),
                         trace_text("operation", wire_acl_operation_name((int)d->operation)),
                         trace_text("resource", wire_acl_resource_name((int)d->resource)),
                         trace_slice("name", d->name)));
}
