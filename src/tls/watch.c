#include <string.h>

#include <openssl/evp.h>

#include "base/mem.h"
#include "config/config.h"
#include "tls/guard_priv.h"

/*
 * New certificates while the node runs: what the settings of a guard name is read again, and when
 * it is not what it was, a new context is made of it. If that works, it serves the next
 * connections; else the old one stays, and the log says why, once for each content.
 *
 * A change counts when two looks in a row see the same: somebody may be writing the files, and a
 * key and its certificate are often two.
 */

static bool is_content(enum config_id id)
{
    return id == CONFIG_SSL_KEYSTORE_LOCATION || id == CONFIG_SSL_KEYSTORE_KEY ||
           id == CONFIG_SSL_KEYSTORE_CHAIN || id == CONFIG_SSL_TRUSTSTORE_LOCATION ||
           id == CONFIG_SSL_TRUSTSTORE_CERTIFICATES;
}

/* Of all settings of that listener, and of the files that they name. */
static void digest(const struct tls_source *source, uint8_t digest_out[TLS_DIGEST_SIZE])
{
    EVP_MD_CTX *hash = EVP_MD_CTX_new();

    memset(digest_out, 0, TLS_DIGEST_SIZE);
    if (hash == NULL || EVP_DigestInit_ex(hash, EVP_sha256(), NULL) != 1) {
        EVP_MD_CTX_free(hash);
        return;
    }
    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST; id++) {
        const char *text;

        if (config_entry(id).scope != CONFIG_BL)
            continue;
        text = config_text_at(source->config, source->listener, id);
        EVP_DigestUpdate(hash, &id, sizeof(id));
        if (text != NULL)
            EVP_DigestUpdate(hash, text, strlen(text));
        if (text != NULL && is_content(id))
            tls_store_hash(source, id, hash);
    }
    EVP_DigestFinal_ex(hash, digest_out, NULL);
    EVP_MD_CTX_free(hash);
}

static void told(struct tls_guard *guard, enum err e, const char *reason)
{
    if (e != E_OK)
        trace_event(
            guard->trace, TRACE_ERROR, TRACE_NET, "certificates_refused",
            TRACE_FIELDS(trace_text("listener", guard->listener), trace_text("reason", reason)));
    else
        trace_event(guard->trace, TRACE_INFO, TRACE_NET, "certificates_changed",
                    TRACE_FIELDS(trace_text("listener", guard->listener),
                                 trace_i64("expires_s", tls_guard_expires_s(guard))));
}

static void look(struct tls_guards *guards, struct tls_guard *guard)
{
    struct tls_source source = {
        .os = guards->os, .config = guards->config, .listener = guard->listener};
    uint8_t now[TLS_DIGEST_SIZE];
    struct report report = {0};
    bool is_still;
    enum err e;

    digest(&source, now);
    is_still = memcmp(now, guard->seen, sizeof(now)) == 0;
    memcpy(guard->seen, now, sizeof(now));
    if (!is_still || memcmp(now, guard->tried, sizeof(now)) == 0)
        return;
    memcpy(guard->tried, now, sizeof(now));
    e = tls_guard_load(guard, &source, &report);
    told(guard, e, report.text[0] != '\0' ? report.text : err_text(e));
}

void tls_guards_look(struct tls_guards *guards)
{
    struct config *next;

    CRYPTO_THREAD_write_lock(guards->lock);
    next = guards->next;
    guards->next = NULL;
    CRYPTO_THREAD_unlock(guards->lock);
    if (next != NULL) {
        config_free(guards->config);
        guards->config = next;
    }
    for (size_t i = 0; i < guards->count; i++) {
        if (guards->at[i].is_on)
            look(guards, &guards->at[i]);
    }
}

enum err tls_guards_change(struct tls_guards *guards, const struct config *config)
{
    struct config *next, *old;
    enum err e;

    if (!tls_guards_are_on(guards))
        return E_OK;
    e = config_copy(config, &next);
    if (e != E_OK)
        return e;
    CRYPTO_THREAD_write_lock(guards->lock);
    old = guards->next;
    guards->next = next;
    CRYPTO_THREAD_unlock(guards->lock);
    config_free(old);
    return E_OK;
}

void tls_guards_begin(struct tls_guards *guards)
{
    for (size_t i = 0; i < guards->count; i++) {
        struct tls_guard *guard = &guards->at[i];
        struct tls_source source = {
            .os = guards->os, .config = guards->config, .listener = guard->listener};

        if (!guard->is_on)
            continue;
        digest(&source, guard->seen);
        memcpy(guard->tried, guard->seen, sizeof(guard->seen));
    }
}
