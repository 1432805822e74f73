#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"
#include "sasl/mechanism.h"
#include "tls/hash.h"

/*
 * Sasl_credential: what a server keeps of a password (RFC 5802, section 3).
 *
 *     salted password = PBKDF2(password, salt, iterations)     a client sends this to set it
 *     client key      = HMAC(salted password, "Client Key")    a login proves to know this
 *     stored key      = H(client key)
 *     server key      = HMAC(salted password, "Server Key")
 *
 * Passwords are bytes: like Kafka, and unlike the RFC, we do not normalise them.
 * `mechanism` is one of SCRAM everywhere here. E_NOMEM is the only error unless others are named.
 */
enum {
    SASL_ITERATIONS_MIN = 4096, /* the default of Kafka's tools, too */
    SASL_ITERATIONS_MAX = 16384,
    SASL_SALT_SIZE = 25, /* of those that we make */
    SASL_SALT_SIZE_MAX = 256,
    SASL_KEY_SIZE_MAX = TLS_HASH_SIZE_MAX,
    SASL_RANDOM_SIZE = 32, /* unpredictable bytes for one salt or nonce */
};

struct sasl_credential {
    enum sasl_mechanism mechanism;
    int32_t iterations;
    size_t salt_size;
    uint8_t salt[SASL_SALT_SIZE_MAX];
    uint8_t stored_key[SASL_KEY_SIZE_MAX];
    uint8_t server_key[SASL_KEY_SIZE_MAX];
};

/* Of the salted password and of each key. */
size_t sasl_key_size(enum sasl_mechanism mechanism);

/*
 * Begin a credential: SASL_ITERATIONS_MIN, a salt made of `random`, and keys that no password has.
 * The salt looks like those of Kafka's tools. So this is also what an unknown user is shown, and
 * the stranger who asked cannot tell.
 */
void sasl_credential_init(struct sasl_credential *c, enum sasl_mechanism mechanism,
                          const uint8_t random[SASL_RANDOM_SIZE]);

/* The salted password for the salt and iterations of `c`. Takes milliseconds. */
NODISCARD enum err sasl_salt_password(const struct sasl_credential *c, struct slice password,
                                      uint8_t salted_out[SASL_KEY_SIZE_MAX]);

/* Set both keys; the second takes milliseconds. */
NODISCARD enum err sasl_credential_set_salted(struct sasl_credential *c, struct slice salted);
NODISCARD enum err sasl_credential_set_password(struct sasl_credential *c, struct slice password);

/* Takes milliseconds. E_DENIED: it is another password. */
NODISCARD enum err sasl_credential_check(const struct sasl_credential *c, struct slice password);
