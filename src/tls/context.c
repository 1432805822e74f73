#include <string.h>

#include <openssl/err.h>

#include "config/config.h"
#include "tls/guard_priv.h"

/* An SSL_CTX from the settings of one listener, for both ends of a connection. */

enum { PEER_CHAIN_BYTES_MAX = 32 * 1024, SUITES_SIZE = 4096 };

static enum err keys_use(SSL_CTX *context, const struct tls_source *source, bool is_served,
                         struct report *report)
{
    struct tls_keys keys;
    enum err e = tls_store_keys(source, &keys, report);

    if (e != E_OK)
        return e;
    if (keys.key == NULL && !is_served)
        return E_OK;
    if (keys.key == NULL) {
        report_set(report, "speaks SSL and has no certificate: set ssl.keystore.location to a file "
                           "with the private key and the certificates, in PEM");
        return E_INVAL;
    }
    if (SSL_CTX_use_cert_and_key(context, keys.own, keys.key, keys.chain, 1) != 1) {
        report_set(report, "setting ssl.keystore.location: the certificate is refused: %s",
                   ERR_reason_error_string(ERR_peek_last_error()));
        ERR_clear_error();
        e = E_INVAL;
    }
    tls_keys_release(&keys);
    return e;
}

/*
 * As Java does it: whatever stands in the trust store is trusted, also when somebody else signed
 * it, and clients are told the names.
 */
static enum err trust_use(SSL_CTX *context, const struct tls_source *source, struct report *report)
{
    X509_STORE *store = SSL_CTX_get_cert_store(context);
    STACK_OF(X509) *certificates = NULL;
    unsigned auth = config_listener_client_auth(source->config, source->listener);
    enum err e = tls_store_trust(source, &certificates, report);

    if (e != E_OK)
        return e;
    if (certificates == NULL && auth != CONFIG_CLIENT_AUTH_NONE) {
        report_set(report, "setting ssl.client.auth: set ssl.truststore.location, too, to a file "
                           "with the certificates that sign those of clients");
        return E_INVAL;
    }
    for (int i = 0; i < sk_X509_num(certificates); i++) {
        X509_STORE_add_cert(store, sk_X509_value(certificates, i));
        if (auth != CONFIG_CLIENT_AUTH_NONE)
            SSL_CTX_add_client_CA(context, sk_X509_value(certificates, i));
    }
    if (certificates == NULL)
        SSL_CTX_set_default_verify_paths(context);
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    sk_X509_pop_free(certificates, X509_free);
    ERR_clear_error();
    return E_OK;
}

static enum err versions_use(SSL_CTX *context, const struct tls_source *source,
                             struct report *report)
{
    unsigned versions =
        config_choice_at(source->config, source->listener, CONFIG_SSL_ENABLED_PROTOCOLS);
    unsigned most = config_choice_at(source->config, source->listener, CONFIG_SSL_PROTOCOL);
    bool has_13 = (versions & CONFIG_SSL_VERSION_13) != 0 && most != CONFIG_SSL_PROTOCOL_12;
    bool has_12 = (versions & CONFIG_SSL_VERSION_12) != 0;

    if (!has_13 && !has_12) {
        report_set(report, "setting ssl.enabled.protocols: neither TLSv1.2 nor TLSv1.3 is left");
        return E_INVAL;
    }
    SSL_CTX_set_min_proto_version(context, has_12 ? TLS1_2_VERSION : TLS1_3_VERSION);
    SSL_CTX_set_max_proto_version(context, has_13 ? TLS1_3_VERSION : TLS1_2_VERSION);
    return E_OK;
}

/* Add `name` to a list with colons. */
static void suite_add(char list[SUITES_SIZE], const char *name)
{
    size_t size = strlen(list);

    if (size + strlen(name) + 2 > SUITES_SIZE)
        return;
    if (size > 0)
        list[size++] = ':';
    memcpy(list + size, name, strlen(name) + 1);
}

/* Java has one list; OpenSSL has one for TLS 1.3, and another one with names of its own. */
static enum err suites_use(SSL_CTX *context, const struct tls_source *source, struct report *report)
{
    const char *text = config_text_at(source->config, source->listener, CONFIG_SSL_CIPHER_SUITES);
    char new_ones[SUITES_SIZE] = "";
    char old_ones[SUITES_SIZE] = "";
    struct slice item;
    size_t pos = 0;

    while (config_list_next(text, &pos, &item)) {
        char name[80];
        const char *known;

        slice_to_text(slice_of(item.at, item.size < sizeof(name) ? item.size : sizeof(name) - 1),
                      name, sizeof(name));
        known = OPENSSL_cipher_name(name);
        if (strcmp(known, "(NONE)") == 0)
            known = name;
        suite_add(strncmp(known, "TLS_", 4) == 0 ? new_ones : old_ones, known);
    }
    if (new_ones[0] == '\0' && old_ones[0] == '\0')
        return E_OK;
    if ((new_ones[0] != '\0' && SSL_CTX_set_ciphersuites(context, new_ones) != 1) ||
        (old_ones[0] != '\0' && SSL_CTX_set_cipher_list(context, old_ones) != 1)) {
        ERR_clear_error();
        report_set(report, "setting ssl.cipher.suites: OpenSSL knows none, or not all, of them: "
                           "openssl ciphers -stdname lists what it has");
        return E_INVAL;
    }
    if (new_ones[0] == '\0')
        SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
    else if (old_ones[0] == '\0')
        SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION);
    return E_OK;
}

/* `wanted`: names with their size in front. */
static int choose_protocol(SSL *ssl, const uint8_t **name_out, uint8_t *size_out,
                           const uint8_t *wanted, unsigned wanted_size, void *ctx)
{
    const char *own = SSL_get_app_data(ssl);

    for (unsigned i = 0; own != NULL && i < wanted_size; i += 1u + wanted[i]) {
        if (!slice_equal_text(slice_of(wanted + i + 1, wanted[i]), own))
            continue;
        *name_out = wanted + i + 1;
        *size_out = wanted[i];
        return SSL_TLSEXT_ERR_OK;
    }
    return SSL_TLSEXT_ERR_NOACK;
}

static void habits_use(SSL_CTX *context, const struct tls_source *source)
{
    static const int VERIFY[] = {
        [CONFIG_CLIENT_AUTH_NONE] = SSL_VERIFY_NONE,
        [CONFIG_CLIENT_AUTH_REQUESTED] = SSL_VERIFY_PEER,
        [CONFIG_CLIENT_AUTH_REQUIRED] = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
    };
    unsigned auth = config_listener_client_auth(source->config, source->listener);

    /*
     * Without AUTO_RETRY a read returns after each record, so that a peer that sends nothing but
     * new keys does not keep the thread. Most clients end without the alert that TLS asks for, and
     * frames have lengths: nobody can cut one off unseen.
     */
    SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
    SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                  SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_IGNORE_UNEXPECTED_EOF |
                                     SSL_OP_CIPHER_SERVER_PREFERENCE);
    SSL_CTX_set_max_cert_list(context, PEER_CHAIN_BYTES_MAX);
    /* Sessions are resumed by tickets, which the clients keep: a cache would be memory of ours. */
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_session_id_context(context, (const uint8_t *)"dlogd", 5);
    SSL_CTX_set_alpn_select_cb(context, choose_protocol, NULL);
    SSL_CTX_set_verify(context, VERIFY[auth], NULL);
}

enum err tls_context_new(const struct tls_source *source, bool is_served, SSL_CTX **context_out,
                         struct report *report)
{
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    enum err e = context == NULL ? E_NOMEM : versions_use(context, source, report);

    if (e == E_OK)
        e = suites_use(context, source, report);
    if (e == E_OK)
        e = keys_use(context, source, is_served, report);
    if (e == E_OK)
        e = trust_use(context, source, report);
    if (e != E_OK) {
        SSL_CTX_free(context);
        return e;
    }
    habits_use(context, source);
    *context_out = context;
    return E_OK;
}
