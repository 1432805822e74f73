#pragma once

#include "base/err.h"
#include "base/slice.h"
#include "sasl/mechanism.h"

/*
 * Sasl_password: a name and a password as a client sends them in the clear. Whoever has read one
 * wipes it after use (tls_secret_wipe). `out` may be written on failure, too.
 *
 *   E_CORRUPT      not of that form, or longer than the limits
 *   E_UNSUPPORTED  the client wants to act as another user
 */
struct sasl_password {
    char user[SASL_USER_SIZE_MAX + 1];
    char password[SASL_PASSWORD_SIZE_MAX + 1];
};

/* The message of SASL PLAIN (RFC 4616): [acting user] NUL user NUL password. */
NODISCARD enum err sasl_password_of_plain(struct slice message, struct sasl_password *out);

/* The field `authorization` of HTTP and gRPC (RFC 7617): "Basic " and user:password in base64. */
NODISCARD enum err sasl_password_of_basic(struct slice field, struct sasl_password *out);
