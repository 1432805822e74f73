#include "admin/visit_priv.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "broker/ask.h"
#include "broker/broker.h"
#include "tls/guard.h"

bool admin_visit_foresee(const struct broker *broker, const struct http_request *request,
                         const struct http_reply *reply, enum http_status *status_out)
{
    const char *peer = http_reply_peer(reply);
    bool is_local = strncmp(peer, "127.", 4) == 0 || strncmp(peer, "[::1]", 5) == 0;

    if (tls_guard_wants_login(http_reply_guard(reply))) {
        *status_out = HTTP_UNAUTHORIZED;
        return http_request_field(request, "authorization").at == NULL;
    }
    *status_out = HTTP_OK;
    return is_local || !broker_enforces_rights(broker);
}

static void on_home(struct loop_task *task)
{
    struct admin_visit *v = LIST_ENTRY(task, struct admin_visit, task);

    mem_free(v->principal);
    v->principal = NULL;
    v->done(v);
}

/* On the shard; NULL: the login failed. */
static void judge(struct admin_visit *v, const char *principal)
{
    if (principal == NULL)
        v->status = HTTP_UNAUTHORIZED;
    else if (broker_may_watch(v->broker, v->login.shard, principal, v->peer, "/metrics"))
        v->status = HTTP_OK;
    else
        v->status = HTTP_FORBIDDEN;
    v->task.run = on_home;
    loop_post(v->home, &v->task);
}

static void on_verdict(struct broker_login *login, bool is_in)
{
    judge(LIST_ENTRY(login, struct admin_visit, login), is_in ? login->principal : NULL);
}

static void on_shard(struct loop_task *task)
{
    struct admin_visit *v = LIST_ENTRY(task, struct admin_visit, task);

    if (v->principal != NULL)
        judge(v, v->principal);
    else
        broker_login_check(&v->login, v->parsed);
}

void admin_visit_start(struct admin_visit *v, const struct http_request *request,
                       const struct http_reply *reply)
{
    snprintf(v->peer, sizeof(v->peer), "%s", http_reply_peer(reply));
    v->login = (struct broker_login){.broker = v->broker,
                                     .shard = broker_login_shard(v->broker),
                                     .guard = http_reply_guard(reply),
                                     .mechanism = "Basic",
                                     .peer = v->peer,
                                     .is_repeated = true,
                                     .done = on_verdict};
    if (tls_guard_wants_login(v->login.guard)) {
        v->parsed =
            sasl_password_of_basic(http_request_field(request, "authorization"), &v->login.given);
    } else {
        size_t size = strlen(http_reply_principal(reply)) + 1;

        v->principal = memcpy(mem_must_alloc(size), http_reply_principal(reply), size);
    }
    v->task.run = on_shard;
    loop_post(broker_loop(v->broker, v->login.shard), &v->task);
}

void admin_visit_cancel(struct admin_visit *v)
{
    broker_login_cancel(&v->login);
    list_remove(&v->task.node);
    mem_free(v->principal);
}
