#pragma once

#include "base/base64.h"
#include "base/buf.h"
#include "sasl/scram.h"

/* What both sides of SCRAM share. A message is a list of attributes: "n=ann,r=abc". */

enum { SASL_NONCE_SIZE = SASL_RANDOM_SIZE }; /* of the part that one side adds */

enum tls_hash sasl_hash_of(enum sasl_mechanism mechanism);

NODISCARD enum err sasl_client_key(enum sasl_mechanism mechanism, struct slice salted,
                                   uint8_t key_out[SASL_KEY_SIZE_MAX]);

/* XOR with the client's signature of `said`: a client key becomes the proof, and back. */
NODISCARD enum err sasl_mask(const struct sasl_credential *c, struct slice said,
                             uint8_t key[SASL_KEY_SIZE_MAX]);

/* Append the server's last message, "v=...", its signature of `said`. */
NODISCARD enum err sasl_put_verifier(struct buf *out, const struct sasl_credential *c,
                                     struct slice said);

/* Append `front`, then a salt or a key in base64. */
NODISCARD enum err sasl_put_base64(struct buf *out, const char *front, struct slice bytes);

/* Append SASL_NONCE_SIZE characters. */
NODISCARD enum err sasl_put_nonce(struct buf *out, const uint8_t random[SASL_RANDOM_SIZE]);

/* Take the text up to the next comma off `rest`, and the comma. */
struct slice sasl_take_field(struct slice *rest);

/* The same, if it is the attribute `name`; else false. */
bool sasl_take_attribute(struct slice *rest, char name, struct slice *value_out);
