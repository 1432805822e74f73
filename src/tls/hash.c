#include "tls/hash.h"

#include <limits.h>

#include <openssl/crypto.h>
#include <openssl/evp.h>

static const char *name_of(enum tls_hash hash)
{
    return hash == TLS_SHA_256 ? "SHA256" : "SHA512";
}

/* To OpenSSL a key that is NULL means the one of the last call. */
static const uint8_t *bytes_of(struct slice s)
{
    return s.at == NULL ? (const uint8_t *)"" : s.at;
}

enum err tls_hash(enum tls_hash hash, struct slice bytes, uint8_t *out)
{
    return EVP_Q_digest(NULL, name_of(hash), NULL, bytes_of(bytes), bytes.size, out, NULL) == 1
               ? E_OK
               : E_NOMEM;
}

enum err tls_hmac(enum tls_hash hash, struct slice key, struct slice bytes, uint8_t *out)
{
    return EVP_Q_mac(NULL, "HMAC", NULL, name_of(hash), NULL, bytes_of(key), key.size,
                     bytes_of(bytes), bytes.size, out, tls_hash_size(hash), NULL) != NULL
               ? E_OK
               : E_NOMEM;
}

enum err tls_pbkdf2(enum tls_hash hash, struct slice password, struct slice salt,
                    int32_t iterations, uint8_t *out)
{
    if (password.size > INT_MAX || salt.size > INT_MAX)
        return E_NOMEM;
    return PKCS5_PBKDF2_HMAC((const char *)bytes_of(password), (int)password.size, bytes_of(salt),
                             (int)salt.size, iterations,
                             hash == TLS_SHA_256 ? EVP_sha256() : EVP_sha512(),
                             (int)tls_hash_size(hash), out) == 1
               ? E_OK
               : E_NOMEM;
}

bool tls_secret_equal(const uint8_t *a, const uint8_t *b, size_t size)
{
    return CRYPTO_memcmp(a, b, size) == 0;
}

void tls_secret_wipe(void *at, size_t size)
{
    OPENSSL_cleanse(at, size);
}
