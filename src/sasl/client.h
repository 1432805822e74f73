#pragma once

#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "sasl/scram.h"

/*
 * Sasl_client: one login, from the side that has the password. It knows no connection:
 *
 *     struct slice answer = {0};
 *
 *     sasl_client_init(&c, &(struct sasl_account){SASL_SCRAM_SHA_256, user, password}, random);
 *     while ((e = sasl_client_step(&c, answer, &message)) == E_AGAIN)
 *         send `message` in SaslAuthenticate, and let `answer` be the bytes that come back
 *     sasl_client_release(&c);
 */
struct sasl_account {
    enum sasl_mechanism mechanism;
    struct slice user; /* borrowed until sasl_client_release(), like the password */
    struct slice password;
};

struct sasl_client {
    struct sasl_account account;
    uint8_t random[SASL_RANDOM_SIZE];
    int steps;
    struct buf said; /* what both signatures cover; after the proof, what the server must say */
};

void sasl_client_init(struct sasl_client *c, const struct sasl_account *account,
                      const uint8_t random[SASL_RANDOM_SIZE]);
void sasl_client_release(struct sasl_client *c);

/*
 * `message` is cleared first. The second step of SCRAM takes milliseconds.
 *
 *   E_AGAIN    send `message`, and come back with the answer
 *   E_OK       logged in
 *   E_DENIED   the server does not know the password: it is not who it claims to be
 *   E_CORRUPT  the answer is no SCRAM, or asks for too few or too many iterations
 *   E_TOO_BIG, E_NOMEM
 */
NODISCARD enum err sasl_client_step(struct sasl_client *c, struct slice answer,
                                    struct buf *message);
