#pragma once

#include "base/slice.h"

/* The ways to log in. The numbers of SCRAM are those of Kafka's records and requests. */
enum sasl_mechanism {
    SASL_PLAIN,
    SASL_SCRAM_SHA_256,
    SASL_SCRAM_SHA_512,
    SASL_MECHANISMS, /* none of them */
};

/* Limits in bytes. Kafka has none; these fit every user of it that we know. */
enum {
    SASL_USER_SIZE_MAX = 255,
    SASL_PASSWORD_SIZE_MAX = 1024,
    SASL_MESSAGE_SIZE_MAX = 4096,
};

/* "SCRAM-SHA-256" */
const char *sasl_mechanism_name(enum sasl_mechanism mechanism);

/* By that name; SASL_MECHANISMS: there is none. */
enum sasl_mechanism sasl_mechanism_find(struct slice name);

/* May a user be called so? 1 to SASL_USER_SIZE_MAX bytes, none of them NUL. */
bool sasl_user_is_valid(struct slice user);
