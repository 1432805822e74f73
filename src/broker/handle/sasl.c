#include "broker/handle/handlers_priv.h"

#include <string.h>

#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/login.h"
#include "broker/session_priv.h"
#include "broker/users_priv.h"
#include "config/login.h"
#include "os/os.h"
#include "tls/guard.h"
#include "wire/sasl_authenticate.h"
#include "wire/sasl_handshake.h"

/*
 * SaslHandshake and SaslAuthenticate (keys 17 and 36; KIP-43, KIP-152). The session lets nothing
 * else through before the login has ended, and these in their order (struct session_login).
 *
 * Where no login is under way a client is told so, as by Apache Kafka at a PLAINTEXT listener, and
 * can say what is wrong. A closed connection it would take for a broken network, and try again.
 */

void handle_sasl_handshake(struct request *req, const struct wire_sasl_handshake_request *in)
{
    struct session *s = req->session;
    enum sasl_mechanism wanted = sasl_mechanism_find(in->mechanism);
    struct wire_sasl_handshake_response out;
    struct slice names[SASL_MECHANISMS];

    if (s->login == NULL) {
        request_refuse(req, WIRE_ERROR_ILLEGAL_SASL_STATE);
        return;
    }
    wire_sasl_handshake_response_init(&out);
    out.mechanisms = names;
    for (enum sasl_mechanism m = 0; m < SASL_MECHANISMS; m++) {
        if (!config_has_mechanism(s->shard->config, s->listener->at.name, sasl_mechanism_name(m)))
            continue;
        names[out.mechanisms_count++] = slice_of_text(sasl_mechanism_name(m));
        if (m == wanted)
            s->login->mechanism = m;
    }
    s->login->is_raw = request_version(req) == 0;
    if (s->login->mechanism == SASL_MECHANISMS) {
        char name[CONFIG_MECHANISM_SIZE + 8];

        slice_to_text(in->mechanism, name, sizeof(name));
        audit_login(s->shard,
                    &(struct audit_login){.peer = session_peer(s),
                                          .listener = s->listener->at.name,
                                          .mechanism = name,
                                          .refusal = "the listener has not this mechanism"});
        out.error_code = WIRE_ERROR_UNSUPPORTED_SASL_MECHANISM;
        session_drain(s);
    }
    answer_sasl_handshake(req, &out);
}

/* One SaslAuthenticate, in the arena of its request. */
struct step {
    struct request *req;
    struct broker_login login;
    struct slice reply;
    bool is_raw;
};

static void reply(const struct step *step, enum wire_error error, const char *text)
{
    struct request *req = step->req;
    struct wire_sasl_authenticate_response out;

    if (step->is_raw && error != WIRE_ERROR_NONE) {
        request_answer_none(req); /* the end of the connection is all that it can be told */
    } else if (step->is_raw) {
        struct writer w = writer_init(&req->answer);

        writer_i32(&w, 0);
        writer_bytes(&w, step->reply.at, step->reply.size);
        request_answer_finish(req, &w);
    } else {
        wire_sasl_authenticate_response_init(&out);
        out.error_code = (int16_t)error;
        out.error_message = slice_of_text(text);
        out.auth_bytes = step->reply;
        answer_sasl_authenticate(req, &out);
    }
}

static void on_verdict(struct broker_login *login, bool is_in)
{
    struct step *step = LIST_ENTRY(login, struct step, login);
    struct request *req = step->req;

    req->hurry = NULL;
    if (is_in) {
        session_logged_in(req->session, login->principal);
        reply(step, WIRE_ERROR_NONE, NULL);
    } else {
        session_drain(req->session);
        reply(step, WIRE_ERROR_SASL_AUTHENTICATION_FAILED,
              "Authentication failed: Invalid username or password");
    }
}

/* Clients give up after a refusal, so a node that stops must not send one. */
static void hurry(struct request *req)
{
    broker_login_cancel(&((struct step *)req->work)->login);
    request_answer_none(req);
}

/*
 * Controllers cannot look up each other in the log that they are about to agree on (KAFKA-15513).
 * So at their listener a node also knows the user that it logs in as itself.
 */
static enum err credential_find(const struct session *s, struct sasl_credential *c)
{
    const struct config_login *own = tls_guard_login(s->listener->guard);
    const char *user = s->login->scram.user;
    enum err e = broker_user_credential(s->shard, user, s->login->mechanism, c);

    if ((e == E_OK || e == E_NOT_FOUND) && s->listener->is_door && strcmp(own->user, user) == 0)
        return sasl_credential_set_password(c, slice_of_text(own->password));
    return e;
}

/* E_AGAIN: `out` is the challenge. An unknown user gets one, too, and fails at the proof. */
static enum err scram_step(const struct session *s, struct slice message, struct buf *out)
{
    struct session_login *login = s->login;
    struct sasl_credential credential;
    uint8_t random[SASL_RANDOM_SIZE];
    enum err e;

    if (login->is_challenged) {
        e = sasl_server_finish(&login->scram, message, out);
        return e == E_DENIED && login->is_unknown ? E_NOT_FOUND : e;
    }
    e = sasl_server_begin(&login->scram, message);
    if (e == E_OK)
        e = credential_find(s, &credential);
    if (e != E_OK && e != E_NOT_FOUND)
        return e;
    login->is_unknown = e == E_NOT_FOUND;
    login->is_challenged = true;
    os_random(s->shard->broker->os, random, sizeof(random));
    e = sasl_server_challenge(&login->scram, &credential, random, out);
    return e == E_OK ? E_AGAIN : e;
}

static void scram(struct step *step, struct slice message)
{
    const struct session *s = step->req->session;
    struct buf out;
    enum err e;

    buf_init(&out, SASL_MESSAGE_SIZE_MAX);
    e = scram_step(s, message, &out);
    if (e == E_OK || e == E_AGAIN)
        step->reply = arena_copy(&step->req->arena, buf_slice(&out));
    buf_release(&out);
    memcpy(step->login.given.user, s->login->scram.user, sizeof(step->login.given.user));
    if (step->reply.at == NULL)
        request_drop_no_memory(step->req);
    else if (e == E_AGAIN)
        reply(step, WIRE_ERROR_NONE, NULL);
    else
        broker_login_decide(&step->login, broker_login_refusal(e));
}

void handle_sasl_authenticate(struct request *req, const struct wire_sasl_authenticate_request *in)
{
    const struct session *s = req->session;
    struct step *step = arena_alloc(&req->arena, sizeof(*step));
    enum err e;

    if (step == NULL) {
        request_drop_no_memory(req);
        return;
    }
    *step = (struct step){.req = req, .reply = slice_of_text("")};
    if (s->login == NULL) {
        reply(step, WIRE_ERROR_ILLEGAL_SASL_STATE,
              s->principal != NULL ? "this connection has logged in already"
                                   : "this listener asks for no login");
        return;
    }
    step->is_raw = s->login->is_raw;
    step->login = (struct broker_login){.broker = s->shard->broker,
                                        .shard = s->shard->index,
                                        .guard = s->listener->guard,
                                        .mechanism = sasl_mechanism_name(s->login->mechanism),
                                        .peer = session_peer(s),
                                        .done = on_verdict};
    req->work = step;
    req->hurry = hurry;
    req->is_patient = true;
    if (s->login->mechanism != SASL_PLAIN) {
        scram(step, in->auth_bytes);
        return;
    }
    e = sasl_password_of_plain(in->auth_bytes, &step->login.given);
    tls_secret_wipe(req->body, req->body_size);
    broker_login_check(&step->login, e);
}
