#include "config/login.h"
#include "base/mem.h"
#include "client/client_priv.h"
#include "os/os.h"
#include "sasl/client.h"
#include "tls/guard.h"
#include "wire/error.h"
#include "wire/sasl_authenticate.h"
#include "wire/sasl_handshake.h"

/* The login at a listener that asks for one: SaslHandshake, then SaslAuthenticate until it ends. */

struct client_login {
    struct sasl_client sasl;
    struct buf message;
    struct wire_sasl_handshake_request handshake;
    struct wire_sasl_authenticate_request authenticate;
};

/* The other node refuses us for a reason that waiting will not mend. */
static enum err refused(struct client *client, const char *reason)
{
    if (!client->is_refusal_told)
        trace_event(client->options.trace, TRACE_ERROR, TRACE_CLIENT, "node_login_failed",
                    TRACE_FIELDS(trace_text("host", client->to.host),
                                 trace_i64("port", client->to.port),
                                 trace_text("user", tls_guard_login(client->to.guard)->user),
                                 trace_text("reason", reason)));
    client->is_refusal_told = true;
    return E_DENIED;
}

enum err client_login_begin(struct client *client, struct client_greeting *next_out)
{
    const struct config_login *own = tls_guard_login(client->to.guard);
    const struct sasl_account account = {sasl_mechanism_find(slice_of_text(own->mechanism)),
                                         slice_of_text(own->user), slice_of_text(own->password)};
    uint8_t random[SASL_RANDOM_SIZE];
    struct client_login *login;

    if (account.mechanism == SASL_MECHANISMS)
        return refused(client, "this node has no username and password in sasl.jaas.config");
    login = mem_must_alloc(sizeof(*login));
    os_random(loop_os(client->options.loop), random, sizeof(random));
    sasl_client_init(&login->sasl, &account, random);
    buf_init(&login->message, SASL_MESSAGE_SIZE_MAX);
    login->handshake.mechanism = slice_of_text(own->mechanism);
    client->login = login;
    *next_out = (struct client_greeting){WIRE_SASL_HANDSHAKE_KEY, &login->handshake};
    return E_AGAIN;
}

static enum err step(struct client *client, struct slice answer, struct client_greeting *next_out)
{
    struct client_login *login = client->login;
    enum err e = sasl_client_step(&login->sasl, answer, &login->message);

    if (e == E_AGAIN) {
        login->authenticate.auth_bytes = buf_slice(&login->message);
        *next_out = (struct client_greeting){WIRE_SASL_AUTHENTICATE_KEY, &login->authenticate};
    }
    return e == E_DENIED ? refused(client, "the other node does not know the password") : e;
}

enum err client_login_take(struct client *client, int16_t key, struct reader *r,
                           struct client_greeting *next_out)
{
    struct wire_sasl_handshake_response shaken;
    struct wire_sasl_authenticate_response answer;
    enum err e;

    if (key == WIRE_SASL_HANDSHAKE_KEY) {
        e = wire_sasl_handshake_response_decode(r, CLIENT_LOGIN_VERSION, &client->arena, &shaken);
        if (e == E_OK && shaken.error_code != WIRE_ERROR_NONE)
            return refused(client, shaken.error_code == WIRE_ERROR_UNSUPPORTED_SASL_MECHANISM
                                       ? "its sasl.enabled.mechanisms lacks the one of this node"
                                       : "its listener asks for no login");
        return e == E_OK ? step(client, slice_of(NULL, 0), next_out) : e;
    }
    e = wire_sasl_authenticate_response_decode(r, CLIENT_LOGIN_VERSION, &client->arena, &answer);
    if (e == E_OK && answer.error_code != WIRE_ERROR_NONE)
        return refused(client, "it refuses the username or password of sasl.jaas.config");
    return e == E_OK ? step(client, answer.auth_bytes, next_out) : e;
}

void client_login_end(struct client *client)
{
    if (client->login == NULL)
        return;
    sasl_client_release(&client->login->sasl);
    buf_release(&client->login->message);
    mem_free(client->login);
    client->login = NULL;
}
