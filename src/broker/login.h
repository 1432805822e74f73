#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "base/list.h"
#include "net/conn.h"
#include "net/loop.h"
#include "sasl/password.h"

struct broker;
struct broker_shard;
struct tls_guard;

/*
 * Login: the verdict on one attempt to log in, for every door. It is counted and audited here, and
 * a refusal waits for connection.failed.authentication.delay.ms, counted from the attempt: so
 * neither its time nor its text tells an unknown user from a wrong password.
 *
 * A password takes milliseconds to check. That is done on a thread of its own, one login of a shard
 * at a time, and passwords that were right lately are known without it.
 *
 * Owner:  the door; valid until done() or broker_login_cancel().
 * Thread: the loop of `shard`.
 */
enum { BROKER_PRINCIPAL_SIZE = sizeof("User:") + SASL_USER_SIZE_MAX };

struct broker_login {
    struct broker *broker;
    int shard;
    const struct tls_guard *guard; /* of the listener */
    const char *mechanism;         /* for the audit: "PLAIN", "Basic"; a constant */
    const char *peer;              /* borrowed */
    bool is_repeated;              /* with each request of its connection: one success is audited */
    struct sasl_password given;    /* the password is wiped when it is not needed any more */

    /* Once, and never inside the functions below. */
    void (*done)(struct broker_login *login, bool is_in);
    char principal[BROKER_PRINCIPAL_SIZE]; /* "User:ann", for who is in */

    struct list_node node; /* from here on: private */
    struct loop_timer timer;
    int64_t begun_ms;
    bool is_in;
};

/* Check `given`. `parsed` is what sasl/password.h said when it filled that. */
void broker_login_check(struct broker_login *login, enum err parsed);

/* The door has a verdict of its own about `given.user`: `refusal` says why not; NULL: let it in. */
void broker_login_decide(struct broker_login *login, const char *refusal);

/* done() will not be called. Nothing happens when it was, or the login never began. */
void broker_login_cancel(struct broker_login *login);

/* For the audit: why a message that sasl/ answered with `e` lets nobody in. NULL for E_OK. */
const char *broker_login_refusal(enum err e);

/* The shard for doors on the controller's loop: the one on that loop, if there is one. */
int broker_login_shard(const struct broker *broker);
