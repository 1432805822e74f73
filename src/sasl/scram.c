#include "sasl/scram.h"

#include <assert.h>
#include <string.h>

#include "sasl/scram_priv.h"

enum tls_hash sasl_hash_of(enum sasl_mechanism mechanism)
{
    assert(mechanism == SASL_SCRAM_SHA_256 || mechanism == SASL_SCRAM_SHA_512);
    return mechanism == SASL_SCRAM_SHA_256 ? TLS_SHA_256 : TLS_SHA_512;
}

size_t sasl_key_size(enum sasl_mechanism mechanism)
{
    return tls_hash_size(sasl_hash_of(mechanism));
}

/* Credentials */

void sasl_credential_init(struct sasl_credential *c, enum sasl_mechanism mechanism,
                          const uint8_t random[SASL_RANDOM_SIZE])
{
    /* Java writes a random number in base 36. */
    static const char DIGITS[] = "0123456789abcdefghijklmnopqrstuvwxyz";

    *c = (struct sasl_credential){
        .mechanism = mechanism, .iterations = SASL_ITERATIONS_MIN, .salt_size = SASL_SALT_SIZE};
    for (size_t i = 0; i < SASL_SALT_SIZE; i++)
        c->salt[i] = (uint8_t)DIGITS[random[i] % (sizeof(DIGITS) - 1)];
}

enum err sasl_salt_password(const struct sasl_credential *c, struct slice password,
                            uint8_t salted_out[SASL_KEY_SIZE_MAX])
{
    return tls_pbkdf2(sasl_hash_of(c->mechanism), password, slice_of(c->salt, c->salt_size),
                      c->iterations, salted_out);
}

enum err sasl_client_key(enum sasl_mechanism mechanism, struct slice salted,
                         uint8_t key_out[SASL_KEY_SIZE_MAX])
{
    return tls_hmac(sasl_hash_of(mechanism), salted, slice_of_text("Client Key"), key_out);
}

enum err sasl_credential_set_salted(struct sasl_credential *c, struct slice salted)
{
    enum tls_hash hash = sasl_hash_of(c->mechanism);
    uint8_t key[SASL_KEY_SIZE_MAX];
    enum err e = sasl_client_key(c->mechanism, salted, key);

    if (e == E_OK)
        e = tls_hash(hash, slice_of(key, tls_hash_size(hash)), c->stored_key);
    if (e == E_OK)
        e = tls_hmac(hash, salted, slice_of_text("Server Key"), c->server_key);
    tls_secret_wipe(key, sizeof(key));
    return e;
}

enum err sasl_credential_set_password(struct sasl_credential *c, struct slice password)
{
    uint8_t salted[SASL_KEY_SIZE_MAX];
    enum err e = sasl_salt_password(c, password, salted);

    if (e == E_OK)
        e = sasl_credential_set_salted(c, slice_of(salted, sasl_key_size(c->mechanism)));
    tls_secret_wipe(salted, sizeof(salted));
    return e;
}

enum err sasl_credential_check(const struct sasl_credential *c, struct slice password)
{
    struct sasl_credential tried = *c;
    enum err e = sasl_credential_set_password(&tried, password);

    if (e == E_OK &&
        !tls_secret_equal(tried.stored_key, c->stored_key, sasl_key_size(c->mechanism)))
        e = E_DENIED;
    return e;
}

/* Messages */

enum err sasl_mask(const struct sasl_credential *c, struct slice said,
                   uint8_t key[SASL_KEY_SIZE_MAX])
{
    size_t size = sasl_key_size(c->mechanism);
    uint8_t signature[SASL_KEY_SIZE_MAX];
    enum err e =
        tls_hmac(sasl_hash_of(c->mechanism), slice_of(c->stored_key, size), said, signature);

    for (size_t i = 0; e == E_OK && i < size; i++)
        key[i] ^= signature[i];
    return e;
}

enum err sasl_put_verifier(struct buf *out, const struct sasl_credential *c, struct slice said)
{
    size_t size = sasl_key_size(c->mechanism);
    uint8_t signature[SASL_KEY_SIZE_MAX];
    enum err e =
        tls_hmac(sasl_hash_of(c->mechanism), slice_of(c->server_key, size), said, signature);

    return e == E_OK ? sasl_put_base64(out, "v=", slice_of(signature, size)) : e;
}

enum err sasl_put_base64(struct buf *out, const char *front, struct slice bytes)
{
    char text[BASE64_SIZE(SASL_SALT_SIZE_MAX)];

    assert(bytes.size <= SASL_SALT_SIZE_MAX);
    return buf_printf(out, "%s%.*s", front, (int)base64_encode(bytes, text), text);
}

enum err sasl_put_nonce(struct buf *out, const uint8_t random[SASL_RANDOM_SIZE])
{
    /* Letters and digits, as Kafka's: some clients take other characters badly. */
    static const char DIGITS[] = "0123456789abcdefghijklmnopqrstuv";
    char text[SASL_NONCE_SIZE];

    for (size_t i = 0; i < sizeof(text); i++)
        text[i] = DIGITS[random[i] % (sizeof(DIGITS) - 1)];
    return buf_append(out, text, sizeof(text));
}

struct slice sasl_take_field(struct slice *rest)
{
    const uint8_t *comma = rest->size == 0 ? NULL : memchr(rest->at, ',', rest->size);
    struct slice field = *rest;

    if (comma == NULL) {
        *rest = slice_of(NULL, 0);
        return field;
    }
    field.size = (size_t)(comma - field.at);
    *rest = slice_of(comma + 1, rest->size - field.size - 1);
    return field;
}

bool sasl_take_attribute(struct slice *rest, char name, struct slice *value_out)
{
    struct slice field = sasl_take_field(rest);

    if (field.size < 2 || field.at[0] != (uint8_t)name || field.at[1] != '=')
        return false;
    *value_out = slice_of(field.at + 2, field.size - 2);
    return true;
}
