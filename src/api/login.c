#include "broker/login.h"
#include "api/api_priv.h"
#include "api/call_priv.h"

/* The gate of listeners that ask for a login: the metadata `authorization`, as Basic of HTTP. */

struct attempt {
    struct broker_login login;
    struct grpc_call *call;
};

static void refuse(struct grpc_call *call, const char *text)
{
    grpc_call_finish(call, GRPC_UNAUTHENTICATED, text, slice_of(NULL, 0));
}

static void on_verdict(struct broker_login *login, bool is_in)
{
    struct grpc_call *call = LIST_ENTRY(login, struct attempt, login)->call;

    if (!is_in)
        refuse(call, "wrong user name or password");
    else if (!grpc_call_pass(call, login->principal))
        refuse(call, "this connection belongs to another user: open one for each");
}

void api_login(struct grpc_call *call)
{
    const struct api_shard *shard = grpc_call_ctx(call);
    struct slice field = grpc_call_authorization(call);
    struct attempt *a;

    if (field.at == NULL) {
        refuse(call, "log in with the metadata authorization: Basic BASE64(user:password)");
        return;
    }
    a = api_items(call, 1, sizeof(*a));
    if (a == NULL)
        return;
    a->call = call;
    a->login = (struct broker_login){.broker = shard->broker,
                                     .shard = shard->index,
                                     .guard = grpc_call_guard(call),
                                     .mechanism = "Basic",
                                     .peer = grpc_call_peer(call),
                                     .done = on_verdict};
    grpc_call_set_state(call, a);
    broker_login_check(&a->login, sasl_password_of_basic(field, &a->login.given));
}

void api_login_cancel(struct grpc_call *call)
{
    broker_login_cancel(&((struct attempt *)grpc_call_state(call))->login);
}
