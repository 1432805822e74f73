#include "tls/guard.h"

#include <string.h>

#include "base/mem.h"
#include "config/config.h"
#include "tls/guard_priv.h"

enum { LINES_MAX = 10, LINES_MS = 10 * 1000 };

static void guard_release(struct tls_guard *guard)
{
    SSL_CTX_free(guard->context);
    tls_rules_free(guard->rules);
    CRYPTO_THREAD_lock_free(guard->lock);
}

/* When the certificate does that a context shows, since 1970; 0: it has none. */
static int64_t context_expires_s(const SSL_CTX *context)
{
    const X509 *own = SSL_CTX_get0_certificate(context);
    ASN1_TIME *begin = ASN1_TIME_set(NULL, 0);
    int days = 0;
    int seconds = 0;

    if (own != NULL && begin != NULL)
        ASN1_TIME_diff(&days, &seconds, begin, X509_get0_notAfter(own));
    ASN1_TIME_free(begin);
    return (int64_t)days * 86400 + seconds;
}

enum err tls_guard_load(struct tls_guard *guard, const struct tls_source *source,
                        struct report *report)
{
    const struct config *config = source->config;
    struct tls_rules *rules = NULL;
    SSL_CTX *context = NULL;
    struct tls_guard old;
    enum err e = tls_context_new(source, guard->is_served, &context, report);

    if (e == E_OK)
        e = tls_rules_new(
            slice_of_text(config_text_at(config, guard->listener, CONFIG_SSL_PRINCIPAL_RULES)),
            &rules, report);
    if (e != E_OK) {
        SSL_CTX_free(context);
        return e;
    }
    guard->expires_s = context_expires_s(context);
    guard->checks_host =
        config_text_at(config, guard->listener, CONFIG_SSL_IDENTIFICATION)[0] != '\0';
    guard->knows_all =
        config_listener_client_auth(config, guard->listener) == CONFIG_CLIENT_AUTH_REQUIRED;
    CRYPTO_THREAD_write_lock(guard->lock);
    old = (struct tls_guard){.context = guard->context, .rules = guard->rules};
    guard->context = context;
    guard->rules = rules;
    CRYPTO_THREAD_unlock(guard->lock);
    SSL_CTX_free(old.context); /* connections that use it hold it */
    tls_rules_free(old.rules);
    return E_OK;
}

int64_t tls_guard_expires_s(const struct tls_guard *guard)
{
    return guard->expires_s;
}

/* Who makes guards, and from what. */
struct making {
    struct tls_guards *guards;
    const struct config *config;
    struct trace *trace;
    bool is_served; /* clients come here; else this node only connects there */
};

/* Unless there is one of that name. */
static enum err guard_open(const struct making *m, const char *listener, struct report *report)
{
    struct tls_guards *guards = m->guards;
    const struct config *config = m->config;
    struct tls_guard *guard = &guards->at[guards->count];
    struct tls_source source = {.os = guards->os, .config = config, .listener = listener};
    enum err e = E_OK;

    if (tls_guards_find(guards, listener) != NULL)
        return E_OK;
    if (guards->count == TLS_GUARDS_MAX)
        return E_TOO_BIG;
    *guard = (struct tls_guard){.trace = m->trace, .lock = CRYPTO_THREAD_lock_new()};
    if (guard->lock == NULL)
        return E_NOMEM;
    guards->count++;
    slice_to_text(slice_of_text(listener), guard->listener, sizeof(guard->listener));
    trace_limit_init(&guard->limits, LINES_MAX, LINES_MS);
    guard->protocol = config_listener_protocol(config, listener);
    guard->is_on = config_protocol_has_tls(guard->protocol);
    if (tls_guard_wants_login(guard))
        config_own_login(config, listener, &guard->login);
    guard->is_served = m->is_served;
    if (config_list_has(config_text(config, CONFIG_CONTROLLER_LISTENERS), slice_of_text(listener)))
        guard->mode = config_choice(config, CONFIG_QUORUM_SSL_MODE);
    if (guard->is_on)
        e = tls_guard_load(guard, &source, report);
    if (e != E_OK)
        report_prefix(report, "listener %s", listener);
    return e;
}

/* Those of one setting with listeners. One without a name is plain. */
static enum err door_open(const struct making *m, enum config_id id, struct report *report)
{
    struct config_listener listeners[CONFIG_LISTENERS_MAX];
    size_t count = 0;
    enum err e = config_listeners_parse(config_text(m->config, id), listeners, &count, report);

    for (size_t i = 0; i < count && e == E_OK; i++)
        e = guard_open(m, listeners[i].name, report);
    return e;
}

/* Those of other nodes. */
static enum err others_open(struct making *m, struct report *report)
{
    static const enum config_id NAMES[] = {CONFIG_CONTROLLER_LISTENERS,
                                           CONFIG_INTER_BROKER_LISTENER};
    char name[CONFIG_LISTENER_NAME_SIZE];
    struct slice item;
    enum err e = E_OK;

    m->is_served = false;
    for (size_t i = 0; i < sizeof(NAMES) / sizeof(NAMES[0]); i++) {
        size_t pos = 0;

        while (e == E_OK && config_list_next(config_text(m->config, NAMES[i]), &pos, &item)) {
            if (item.size >= sizeof(name))
                continue;
            slice_to_text(item, name, sizeof(name));
            e = guard_open(m, name, report);
            if (NAMES[i] == CONFIG_CONTROLLER_LISTENERS && m->guards->controllers == NULL)
                m->guards->controllers = tls_guards_find(m->guards, name);
        }
    }
    return e;
}

enum err tls_guards_open(struct os *os, const struct config *config, struct trace *trace,
                         struct tls_guards **guards_out, struct report *report)
{
    static const enum config_id DOORS[] = {CONFIG_LISTENERS, CONFIG_HTTP_LISTENERS,
                                           CONFIG_GRPC_LISTENERS};
    struct tls_guards *guards = mem_alloc_zero(sizeof(*guards));
    struct making m = {guards, config, trace, true};
    enum err e = E_OK;

    if (guards == NULL)
        return E_NOMEM;
    guards->os = os;
    guards->lock = CRYPTO_THREAD_lock_new();
    if (guards->lock == NULL)
        e = E_NOMEM;
    if (e == E_OK)
        e = config_copy(config, &guards->config);
    for (size_t i = 0; i < sizeof(DOORS) / sizeof(DOORS[0]) && e == E_OK; i++)
        e = door_open(&m, DOORS[i], report);
    if (e == E_OK)
        e = others_open(&m, report);
    if (e != E_OK) {
        tls_guards_close(guards);
        return e;
    }
    tls_guards_begin(guards);
    *guards_out = guards;
    return E_OK;
}

void tls_guards_close(struct tls_guards *guards)
{
    if (guards == NULL)
        return;
    for (size_t i = 0; i < guards->count; i++)
        guard_release(&guards->at[i]);
    config_free(guards->config);
    config_free(guards->next);
    CRYPTO_THREAD_lock_free(guards->lock);
    mem_free(guards);
}

struct tls_guard *tls_guards_find(struct tls_guards *guards, const char *listener)
{
    for (size_t i = 0; guards != NULL && i < guards->count; i++) {
        if (strcmp(guards->at[i].listener, listener) == 0)
            return &guards->at[i];
    }
    return NULL;
}

struct tls_guard *tls_guards_find_to(struct tls_guards *guards, const char *listener,
                                     enum config_protocol protocol)
{
    struct tls_guard *guard = tls_guards_find(guards, listener);

    if (guard != NULL && guard->protocol == protocol)
        return guard;
    for (size_t i = 0; protocol != CONFIG_PLAINTEXT && guards != NULL && i < guards->count; i++) {
        if (guards->at[i].protocol == protocol)
            return &guards->at[i];
    }
    return NULL;
}

struct tls_guard *tls_guards_controllers(struct tls_guards *guards)
{
    return guards == NULL ? NULL : guards->controllers;
}

bool tls_guards_are_on(const struct tls_guards *guards)
{
    for (size_t i = 0; guards != NULL && i < guards->count; i++) {
        if (guards->at[i].is_on)
            return true;
    }
    return false;
}

bool tls_guards_stats(struct tls_guards *guards, size_t index, struct tls_guard_stats *stats_out)
{
    for (size_t i = 0; guards != NULL && i < guards->count; i++) {
        const struct tls_guard *guard = &guards->at[i];

        if (!guard->is_on || index-- > 0)
            continue;
        *stats_out = (struct tls_guard_stats){
            .listener = guard->listener,
            .expires_s = guard->expires_s,
            .handshakes = guard->handshakes,
            .failures = guard->failures,
        };
        return true;
    }
    return false;
}

bool tls_guard_is_on(const struct tls_guard *guard)
{
    return guard != NULL && guard->is_on;
}

bool tls_guard_accepts_plain(const struct tls_guard *guard)
{
    return !tls_guard_is_on(guard) || guard->mode != CONFIG_SSL_MODE_REQUIRED;
}

bool tls_guard_connects_plain(const struct tls_guard *guard)
{
    return !tls_guard_is_on(guard) || guard->mode == CONFIG_SSL_MODE_ALLOWED;
}

SSL_CTX *tls_guard_context(struct tls_guard *guard)
{
    SSL_CTX *context;

    CRYPTO_THREAD_read_lock(guard->lock);
    context = guard->context;
    SSL_CTX_up_ref(context);
    CRYPTO_THREAD_unlock(guard->lock);
    return context;
}

bool tls_guard_knows_all(const struct tls_guard *guard)
{
    return guard != NULL &&
           ((guard->knows_all && !tls_guard_accepts_plain(guard)) || tls_guard_wants_login(guard));
}

bool tls_guard_wants_login(const struct tls_guard *guard)
{
    return guard != NULL && config_protocol_has_login(guard->protocol);
}

const struct config_login *tls_guard_login(const struct tls_guard *guard)
{
    return &guard->login;
}

const char *tls_guard_listener(const struct tls_guard *guard)
{
    return guard->listener;
}

enum err tls_guard_name(struct tls_guard *guard, struct slice name, struct buf *out)
{
    enum err e;

    CRYPTO_THREAD_write_lock(guard->lock); /* an expression can be used by one at a time */
    e = tls_rules_apply(guard->rules, name, out);
    CRYPTO_THREAD_unlock(guard->lock);
    return e;
}

void tls_guard_refuse(struct tls_guard *guard, const char *peer, const char *why)
{
    bool is_told;

    atomic_fetch_add(&guard->failures, 1);
    CRYPTO_THREAD_write_lock(guard->lock);
    is_told =
        trace_limit_pass(&guard->limits, guard->trace, TRACE_WARN, TRACE_NET, "handshake_failed");
    CRYPTO_THREAD_unlock(guard->lock);
    if (is_told)
        trace_event(guard->trace, TRACE_WARN, TRACE_NET, "handshake_failed",
                    TRACE_FIELDS(trace_text("peer", peer), trace_text("listener", guard->listener),
                                 trace_text("reason", why)));
}
