#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"

/*
 * Tls_hash: OpenSSL's hash functions, for passwords. Any thread.
 * Each writes tls_hash_size() bytes. E_NOMEM is the only error.
 */
enum tls_hash { TLS_SHA_256, TLS_SHA_512 };
enum { TLS_HASH_SIZE_MAX = 64 };

static inline size_t tls_hash_size(enum tls_hash hash)
{
    return hash == TLS_SHA_256 ? 32 : 64;
}

NODISCARD enum err tls_hash(enum tls_hash hash, struct slice bytes, uint8_t *out);

/* RFC 2104. */
NODISCARD enum err tls_hmac(enum tls_hash hash, struct slice key, struct slice bytes, uint8_t *out);

/* RFC 8018. Slow on purpose: 4,096 iterations take milliseconds. */
NODISCARD enum err tls_pbkdf2(enum tls_hash hash, struct slice password, struct slice salt,
                              int32_t iterations, uint8_t *out);

/* Compare in a time that does not depend on where the two differ. */
bool tls_secret_equal(const uint8_t *a, const uint8_t *b, size_t size);

/* Zero memory that held a secret, even if nobody reads it again. */
void tls_secret_wipe(void *at, size_t size);
