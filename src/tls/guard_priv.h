#pragma once

#include <stdatomic.h>

#include <openssl/ssl.h>

#include "config/listener.h"
#include "config/login.h"
#include "tls/guard.h"
#include "tls/rules.h"
#include "tls/store.h"
#include "trace/trace.h"

enum { TLS_DIGEST_SIZE = 32 };

struct tls_guard {
    char listener[CONFIG_LISTENER_NAME_SIZE];
    struct trace *trace;
    enum config_protocol protocol;
    struct config_login login; /* of this node, at that listener of others */
    bool is_on;
    unsigned mode;         /* CONFIG_SSL_MODE_; other than required for controllers only */
    bool is_served;        /* clients come here; else this node only connects there */
    atomic_bool knows_all; /* clients have certificates, or do not get in */
    atomic_bool checks_host;
    _Atomic int64_t expires_s;
    _Atomic uint64_t handshakes;
    _Atomic uint64_t failures;
    uint8_t seen[TLS_DIGEST_SIZE];  /* watch.c: of the last look */
    uint8_t tried[TLS_DIGEST_SIZE]; /* and of what was last made a context of */
    CRYPTO_RWLOCK *lock;
    SSL_CTX *context;          /* guarded by lock; NULL: plain */
    struct tls_rules *rules;   /* guarded by lock */
    struct trace_limit limits; /* guarded by lock */
};

struct tls_guards {
    struct os *os;
    struct tls_guard at[TLS_GUARDS_MAX];
    size_t count;
    struct tls_guard *controllers; /* NULL: none is named */
    struct config *config;         /* own; of who looks */
    CRYPTO_RWLOCK *lock;
    struct config *next; /* guarded by lock: what counts from the next look on */
};

/* watch.c: all was read just now. */
void tls_guards_begin(struct tls_guards *guards);

/* Read everything, and put it into service if it can be used. Errors as tls_guards_open(). */
NODISCARD enum err tls_guard_load(struct tls_guard *guard, const struct tls_source *source,
                                  struct report *report);
int64_t tls_guard_expires_s(const struct tls_guard *guard);

/* A reference to what counts now; SSL_CTX_free() gives it back. */
SSL_CTX *tls_guard_context(struct tls_guard *guard);

/* The user with that certificate is appended to `out`; errors as tls_rules_apply(). */
NODISCARD enum err tls_guard_name(struct tls_guard *guard, struct slice name, struct buf *out);

/*
 * context.c: all that the settings say; without a certificate only if nobody is served. Errors as
 * tls_guards_open().
 */
NODISCARD enum err tls_context_new(const struct tls_source *source, bool is_served,
                                   SSL_CTX **context_out, struct report *report);
