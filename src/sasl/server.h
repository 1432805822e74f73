#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "sasl/scram.h"

/*
 * Sasl_server: one login by SCRAM (RFC 5802), from the side that has the credential. It knows
 * neither a connection nor the users. Each function is called once, in this order:
 *
 *     n,,n=ann,r=NONCE              ->  sasl_server_begin      `user` is known
 *     r=NONCE+MORE,s=SALT,i=4096    <-  sasl_server_challenge  with that user's credential
 *     c=biws,r=NONCE+MORE,p=PROOF   ->  sasl_server_finish
 *     v=SIGNATURE                   <-
 *
 * There is no channel binding, as in Kafka. Answers are appended to `out`. Errors:
 *
 *   E_CORRUPT      the message is not that of its step
 *   E_UNSUPPORTED  the client wants to act as another user, binds the channel or has a token
 *   E_DENIED       a wrong password, or the proof of another login
 *   E_TOO_BIG, E_NOMEM
 */
struct sasl_server {
    char user[SASL_USER_SIZE_MAX + 1];
    struct sasl_credential credential;
    struct buf said;    /* the client's first message and our answer */
    size_t header_size; /* of its "n,,", which the signatures do not cover */
    size_t nonce_pos;   /* in `said`: the client's, and then the whole one */
    size_t nonce_size;
};

void sasl_server_init(struct sasl_server *s);
void sasl_server_release(struct sasl_server *s);

NODISCARD enum err sasl_server_begin(struct sasl_server *s, struct slice message);
NODISCARD enum err sasl_server_challenge(struct sasl_server *s,
                                         const struct sasl_credential *credential,
                                         const uint8_t random[SASL_RANDOM_SIZE], struct buf *out);
NODISCARD enum err sasl_server_finish(struct sasl_server *s, struct slice message, struct buf *out);
