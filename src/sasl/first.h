#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "sasl/scram.h"

/*
 * Sasl_first: the setting sasl.first.users. Its items are those of Kafka's `kafka-storage.sh format
 * --add-scram` (KIP-900), with semicolons between them; a value may stand in double quotes.
 *
 *     SCRAM-SHA-256=[name=admin,password=secret];
 *     SCRAM-SHA-512=[name=ann,iterations=8192,salt="BASE64",saltedpassword="BASE64"]
 */
struct sasl_first {
    struct slice user;                 /* in the text, like the password */
    struct slice password;             /* null: `salted` is given */
    struct sasl_credential credential; /* mechanism, iterations and salt; no keys */
    uint8_t salted[SASL_KEY_SIZE_MAX];
};

/*
 * The item at `*pos`, which starts at 0. `random` is for a salt that the item does not give.
 *
 *   E_NOT_FOUND  there are no more
 *   E_INVAL      the report says what is wrong, and never quotes the text
 */
NODISCARD enum err sasl_first_next(struct slice text, size_t *pos,
                                   const uint8_t random[SASL_RANDOM_SIZE],
                                   struct sasl_first *first_out, struct report *report);

/* Are all items right? Errors as above. */
NODISCARD enum err sasl_first_check(struct slice text, struct report *report);
