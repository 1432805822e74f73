#include "broker/login.h"

#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/mem.h"
#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/door_priv.h"
#include "broker/users_priv.h"
#include "config/config.h"
#include "config/login.h"
#include "os/os.h"
#include "os/thread.h"
#include "tls/guard.h"

enum { KNOWN_MAX = 1024, AUDITED_MAX = 256, MARK_SIZE = 32, CREDENTIALS = 2 };

/*
 * A password, and the credentials of its user. Each that is missing has a stand-in, so that a wrong
 * password takes as long as an unknown user, also when a queue makes that longer than the delay.
 */
struct trial {
    char password[SASL_PASSWORD_SIZE_MAX + 1];
    struct sasl_credential credentials[CREDENTIALS];
    bool is_known;
    uint8_t mark[MARK_SIZE]; /* of all that: another password or credential has another one */
};

/* Of one shard, from its first password on. */
struct broker_logins {
    struct broker_shard *shard;
    struct list_node waiting;
    struct broker_login *tried; /* NULL: none, or it was cancelled */
    bool is_busy;               /* `trial` and `result` are the pool's */
    struct trial trial;
    enum err result;
    struct os_job job;
    struct loop_task task;
    uint8_t secret[MARK_SIZE];
    uint8_t known[KNOWN_MAX][MARK_SIZE]; /* marks of trials that succeeded */
    uint64_t audited[AUDITED_MAX]; /* hashes of the connections and users of repeated logins */
};

static struct broker_shard *shard_at(const struct broker_login *login)
{
    return &login->broker->shards[login->shard];
}

int broker_login_shard(const struct broker *broker)
{
    return broker->door != NULL ? broker->door->index : 0;
}

/* ---- verdicts ---- */

const char *broker_login_refusal(enum err e)
{
    switch (e) {
    case E_OK:
        return NULL;
    case E_DENIED:
        return "wrong password";
    case E_NOT_FOUND:
        return "unknown user, or no password for this mechanism";
    case E_UNSUPPORTED:
        return "the client wants to act as another user, or to use a token or channel binding";
    case E_CORRUPT:
        return "the message is not that of its mechanism";
    default:
        return err_text(e);
    }
}

static void on_time(struct loop_timer *timer)
{
    struct broker_login *login = LIST_ENTRY(timer, struct broker_login, timer);

    login->done(login, login->is_in);
}

/* Has this user just logged in on this very connection? */
static bool was_audited(const struct broker_login *login)
{
    struct broker_logins *all = shard_at(login)->logins;
    uint64_t seed, hash;
    bool is_there;

    memcpy(&seed, all->secret, sizeof(seed));
    hash =
        hash_bytes(slice_of_text(login->peer), hash_bytes(slice_of_text(login->given.user), seed));
    is_there = all->audited[hash % AUDITED_MAX] == hash;
    all->audited[hash % AUDITED_MAX] = hash;
    return is_there;
}

static void conclude(struct broker_login *login, const char *refusal)
{
    struct broker_shard *shard = shard_at(login);
    int64_t delay_ms = refusal == NULL ? 0 : config_i64(shard->config, CONFIG_LOGIN_DELAY_MS);

    tls_secret_wipe(login->given.password, sizeof(login->given.password));
    login->is_in = refusal == NULL;
    if (login->is_in)
        snprintf(login->principal, sizeof(login->principal), "User:%s", login->given.user);
    if (!login->is_in || !login->is_repeated || !was_audited(login))
        audit_login(shard, &(struct audit_login){.peer = login->peer,
                                                 .listener = tls_guard_listener(login->guard),
                                                 .mechanism = login->mechanism,
                                                 .user = login->given.user,
                                                 .refusal = refusal});
    login->timer.fire = on_time;
    loop_timer_start(shard->loop, &login->timer, login->begun_ms + delay_ms);
}

void broker_login_decide(struct broker_login *login, const char *refusal)
{
    login->begun_ms = loop_now_ms(shard_at(login)->loop);
    conclude(login, refusal);
}

/* ---- passwords ---- */

/* Hashed first, so that the time tells nothing of the size either. */
static bool is_same(const char *a, const char *b)
{
    uint8_t x[MARK_SIZE], y[MARK_SIZE];

    return tls_hash(TLS_SHA_256, slice_of_text(a), x) == E_OK &&
           tls_hash(TLS_SHA_256, slice_of_text(b), y) == E_OK && tls_secret_equal(x, y, sizeof(x));
}

/* Do the listener's settings have this user and password? Why controllers differ: handle/sasl.c */
static bool is_configured(const struct broker_login *login)
{
    const struct sasl_password *given = &login->given;
    const struct config_login *own = tls_guard_login(login->guard);
    const char *listener = tls_guard_listener(login->guard);
    char password[CONFIG_PASSWORD_SIZE];

    if (door_has_name(login->broker, listener) && strcmp(own->user, given->user) == 0 &&
        is_same(own->password, given->password))
        return true;
    return config_plain_password(login->broker->config, listener, given->user, password) &&
           is_same(password, given->password);
}

static enum err trial_fill(const struct broker_logins *all, const struct sasl_password *given,
                           struct trial *t)
{
    enum err e = E_OK;

    *t = (struct trial){0};
    memcpy(t->password, given->password, strlen(given->password));
    for (int i = 0; i < CREDENTIALS; i++) {
        enum sasl_mechanism m = i == 0 ? SASL_SCRAM_SHA_256 : SASL_SCRAM_SHA_512;

        e = broker_user_credential(all->shard, given->user, m, &t->credentials[i]);
        if (e != E_OK && e != E_NOT_FOUND)
            return e;
        t->is_known = t->is_known || e == E_OK;
    }
    memcpy(t->mark, all->secret, sizeof(t->mark));
    e = tls_hmac(TLS_SHA_256, slice_of(t->mark, MARK_SIZE), slice_of_text(t->password), t->mark);
    for (int i = 0; i < CREDENTIALS && e == E_OK; i++)
        e = tls_hmac(TLS_SHA_256, slice_of(t->mark, MARK_SIZE),
                     slice_of(t->credentials[i].stored_key, SASL_KEY_SIZE_MAX), t->mark);
    return e;
}

static uint8_t *known_slot(struct broker_logins *all, const struct trial *t)
{
    return all->known[bytes_u16(t->mark) % KNOWN_MAX];
}

/* True: the login has its verdict. Else `t` has to be tried. */
static bool conclude_quickly(struct broker_logins *all, struct broker_login *login, struct trial *t)
{
    enum err e = trial_fill(all, &login->given, t);

    if (e == E_OK && !tls_secret_equal(known_slot(all, t), t->mark, MARK_SIZE))
        return false;
    tls_secret_wipe(t, sizeof(*t));
    conclude(login, broker_login_refusal(e));
    return true;
}

static void job_run(struct os_job *job)
{
    struct broker_logins *all = LIST_ENTRY(job, struct broker_logins, job);
    const struct trial *t = &all->trial;

    all->result = E_DENIED;
    for (int i = 0; i < CREDENTIALS && all->result == E_DENIED; i++)
        all->result = sasl_credential_check(&t->credentials[i], slice_of_text(t->password));
}

static void job_done(struct os_job *job)
{
    struct broker_logins *all = LIST_ENTRY(job, struct broker_logins, job);

    loop_post(all->shard->loop, &all->task);
}

static void try_next(struct broker_logins *all)
{
    struct os_pool *pool = all->shard->broker->login_pool;
    struct list_node *node;

    while (!all->is_busy && (node = list_pop_front(&all->waiting)) != NULL) {
        struct broker_login *login = LIST_ENTRY(node, struct broker_login, node);

        if (conclude_quickly(all, login, &all->trial)) /* one before it had the same password */
            continue;
        all->tried = login;
        all->is_busy = true;
        all->job = (struct os_job){.run = job_run, .done = job_done};
        os_pool_submit(pool, &all->job);
    }
}

static void on_tried(struct loop_task *task)
{
    struct broker_logins *all = LIST_ENTRY(task, struct broker_logins, task);

    /* A client that has left is not audited: a quick answer next time must not be its verdict. */
    if (all->result == E_OK && all->tried != NULL)
        memcpy(known_slot(all, &all->trial), all->trial.mark, MARK_SIZE);
    if (all->tried != NULL)
        conclude(all->tried, broker_login_refusal(all->trial.is_known ? all->result : E_NOT_FOUND));
    tls_secret_wipe(&all->trial, sizeof(all->trial));
    all->tried = NULL;
    all->is_busy = false;
    try_next(all);
}

static struct broker_logins *logins_of(struct broker_shard *shard)
{
    struct broker_logins *all = shard->logins;

    if (all != NULL)
        return all;
    all = mem_must_alloc(sizeof(*all));
    all->shard = shard;
    all->task.run = on_tried;
    list_init(&all->waiting);
    os_random(shard->broker->os, all->secret, sizeof(all->secret));
    shard->logins = all;
    return all;
}

void broker_login_check(struct broker_login *login, enum err parsed)
{
    struct broker_shard *shard = shard_at(login);
    struct broker_logins *all = logins_of(shard);
    struct trial trial;

    login->begun_ms = loop_now_ms(shard->loop);
    if (parsed != E_OK || is_configured(login)) {
        conclude(login, broker_login_refusal(parsed));
    } else if (!conclude_quickly(all, login, &trial)) {
        tls_secret_wipe(&trial, sizeof(trial));
        list_push_back(&all->waiting, &login->node);
        try_next(all);
    }
}

void broker_login_cancel(struct broker_login *login)
{
    struct broker_shard *shard = shard_at(login);

    tls_secret_wipe(login->given.password, sizeof(login->given.password));
    loop_timer_stop(shard->loop, &login->timer);
    list_remove(&login->node);
    if (shard->logins != NULL && shard->logins->tried == login)
        shard->logins->tried = NULL;
}
