#include "tls/issue.h"

#include <string.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/address.h"
#include "config/config.h"
#include "config/encoding.h"
#include "tls/pem.h"

enum { SERIAL_BITS = 127, NAMES_SIZE_MAX = 16 * 1024 };

struct identity {
    EVP_PKEY *key;
    X509 *certificate;
};

struct extension {
    int nid; /* NID_undef ends a table */
    const char *value;
};

static void identity_release(struct identity *id)
{
    EVP_PKEY_free(id->key);
    X509_free(id->certificate);
    ERR_clear_error();
}

/* A new key, and a certificate for it that has no issuer yet. Release `id` whatever the result. */
static bool identity_begin(struct identity *id, const struct tls_issue *wanted)
{
    X509 *c = id->certificate = X509_new();
    time_t now = (time_t)wanted->now_s;
    BIGNUM *serial = BN_new();
    bool is_made;

    id->key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
    is_made = c != NULL && id->key != NULL && serial != NULL &&
              BN_rand(serial, SERIAL_BITS, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
              BN_to_ASN1_INTEGER(serial, X509_get_serialNumber(c)) != NULL &&
              X509_set_version(c, X509_VERSION_3) == 1 && X509_set_pubkey(c, id->key) == 1 &&
              X509_time_adj_ex(X509_getm_notBefore(c), -1, 0, &now) != NULL &&
              X509_time_adj_ex(X509_getm_notAfter(c), wanted->days, 0, &now) != NULL &&
              X509_NAME_add_entry_by_NID(X509_get_subject_name(c), NID_commonName, MBSTRING_UTF8,
                                         (const uint8_t *)wanted->name, -1, -1, 0) == 1;
    BN_free(serial);
    return is_made;
}

static bool sign(X509 *c, const struct identity *issuer, const struct extension *extensions)
{
    bool is_good = X509_set_issuer_name(c, X509_get_subject_name(issuer->certificate)) == 1;
    X509V3_CTX context;

    X509V3_set_ctx(&context, issuer->certificate, c, NULL, NULL, 0);
    for (; is_good && extensions->nid != NID_undef; extensions++) {
        X509_EXTENSION *made =
            X509V3_EXT_nconf_nid(NULL, &context, extensions->nid, extensions->value);

        is_good = made != NULL && X509_add_ext(c, made, -1) == 1;
        X509_EXTENSION_free(made);
    }
    return is_good && X509_sign(c, issuer->key, EVP_sha256()) > 0;
}

static enum err bio_drain(BIO *bio, struct buf *out)
{
    char *bytes;
    long size = BIO_get_mem_data(bio, &bytes);
    enum err e = buf_append(out, bytes, (size_t)size);

    (void)BIO_reset(bio);
    return e;
}

static enum err identity_put(const struct identity *id, struct buf *key_out,
                             struct buf *certificate_out)
{
    BIO *bio = BIO_new(BIO_s_mem());
    enum err e = E_NOMEM;

    if (bio != NULL && PEM_write_bio_PrivateKey(bio, id->key, NULL, NULL, 0, NULL, NULL) == 1)
        e = bio_drain(bio, key_out);
    if (e == E_OK)
        e = PEM_write_bio_X509(bio, id->certificate) == 1 ? bio_drain(bio, certificate_out)
                                                          : E_NOMEM;
    BIO_free(bio);
    return e;
}

enum err tls_issue_authority(const struct tls_issue *wanted, struct buf *key_out,
                             struct buf *certificate_out)
{
    static const struct extension EXTENSIONS[] = {
        {NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
        {NID_key_usage, "critical,keyCertSign,cRLSign"},
        {NID_subject_key_identifier, "hash"},
        {NID_undef, NULL},
    };
    struct identity own = {0};
    enum err e = identity_begin(&own, wanted) && sign(own.certificate, &own, EXTENSIONS)
                     ? identity_put(&own, key_out, certificate_out)
                     : E_NOMEM;

    identity_release(&own);
    return e;
}

/* ---- nodes ---- */

/* Without it OpenSSL would ask at the terminal. */
static int give_no_password(char *to, int size, int is_writing, void *ctx)
{
    return -1;
}

static void identity_parse(struct identity *id, struct slice text)
{
    struct buf room, pem;
    BIO *bio = NULL;

    buf_init(&room, TLS_PEM_SIZE_MAX);
    buf_init(&pem, TLS_PEM_SIZE_MAX);
    if (config_encoding_undo(text, &room, &text) == E_OK && tls_pem_tidy(text, &pem) == E_OK)
        bio = BIO_new_mem_buf(pem.at, (int)pem.size);
    if (bio != NULL) {
        id->key = PEM_read_bio_PrivateKey(bio, NULL, give_no_password, NULL);
        (void)BIO_reset(bio);
        id->certificate = PEM_read_bio_X509(bio, NULL, give_no_password, NULL);
    }
    BIO_free(bio);
    buf_release(&room);
    buf_release(&pem);
}

/* NULL: it can sign. */
static const char *authority_fault(const struct identity *id, time_t now)
{
    if (id->key == NULL)
        return "its private key is missing, damaged or encrypted";
    if (id->certificate == NULL)
        return "its certificate is missing or damaged";
    if (X509_check_private_key(id->certificate, id->key) != 1)
        return "its key belongs to another certificate";
    if (X509_check_ca(id->certificate) == 0)
        return "its certificate is not that of a CA";
    if (X509_cmp_time(X509_get0_notAfter(id->certificate), &now) <= 0)
        return "its certificate has expired";
    return NULL;
}

static bool is_host_name(struct slice host)
{
    static const char LETTERS[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.*";

    for (size_t i = 0; i < host.size; i++) {
        if (strchr(LETTERS, host.at[i]) == NULL)
            return false;
    }
    return true;
}

/* "a,10.0.0.1" as "DNS:a,IP:10.0.0.1", with a NUL. */
static enum err names_put(const char *hosts, struct buf *out, struct report *report)
{
    struct address_range range;
    struct slice host;
    enum err e = E_OK;

    for (size_t pos = 0; e == E_OK && config_list_next(hosts, &pos, &host);) {
        bool is_address =
            memchr(host.at, '/', host.size) == NULL && address_parse(host, &range) == E_OK;

        if (!is_address && !is_host_name(host)) {
            report_set(report, "'%.*s' is neither a host name nor an address", (int)host.size,
                       (const char *)host.at);
            return E_INVAL;
        }
        e = buf_printf(out, "%s%s:%.*s", out->size > 0 ? "," : "", is_address ? "IP" : "DNS",
                       (int)host.size, (const char *)host.at);
    }
    return e == E_OK ? buf_append(out, "", 1) : e;
}

static enum err node_put(const struct identity *authority, const struct tls_issue *wanted,
                         const char *names, struct buf *out)
{
    const struct extension extensions[] = {
        {NID_basic_constraints, "critical,CA:FALSE"},
        {NID_key_usage, "critical,digitalSignature"},
        {NID_ext_key_usage, "serverAuth,clientAuth"},
        {NID_subject_key_identifier, "hash"},
        {NID_authority_key_identifier, "keyid,issuer"},
        {NID_subject_alt_name, names},
        {NID_undef, NULL},
    };
    const ASN1_TIME *end = X509_get0_notAfter(authority->certificate);
    struct identity own = {0};
    bool is_made = identity_begin(&own, wanted);
    enum err e;

    if (is_made && ASN1_TIME_compare(X509_get0_notAfter(own.certificate), end) > 0)
        is_made = X509_set1_notAfter(own.certificate, end) == 1;
    e = is_made && sign(own.certificate, authority, extensions) ? identity_put(&own, out, out)
                                                                : E_NOMEM;
    identity_release(&own);
    return e;
}

enum err tls_issue_node(struct slice authority, const struct tls_issue *wanted, struct buf *out,
                        struct report *report)
{
    struct identity signer = {0};
    const char *fault;
    struct buf names;
    enum err e;

    buf_init(&names, NAMES_SIZE_MAX);
    identity_parse(&signer, authority);
    fault = authority_fault(&signer, (time_t)wanted->now_s);
    if (fault != NULL)
        report_set(report, "the CA cannot sign: %s", fault);
    e = fault != NULL ? E_INVAL : names_put(wanted->hosts, &names, report);
    if (e == E_OK)
        e = node_put(&signer, wanted, (const char *)names.at, out);
    identity_release(&signer);
    buf_release(&names);
    return e;
}
