#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "sasl/scram.h"

struct cli;
struct cli_link;

/* Login: SASL PLAIN and SCRAM for a link, and the form in which a cluster is told a password. */

/*
 * Logs a new link in, with the properties sasl.mechanism, sasl.username and sasl.password.
 *
 *   E_INVAL   one is missing, or the mechanism is another
 *   E_DENIED  the broker refuses, or cannot prove that it knows the password; the report says what
 *             to do
 *   errors of a link
 */
NODISCARD enum err cli_login(const struct cli *cli, struct cli_link *link, struct report *report);

/* A password with a new salt. */
struct cli_salted {
    struct sasl_credential credential; /* mechanism, iterations and salt */
    uint8_t password[SASL_KEY_SIZE_MAX];
    size_t password_size;
};

/* `iterations` 0: the least that is allowed. E_NOMEM */
NODISCARD enum err cli_login_salt(enum sasl_mechanism mechanism, int32_t iterations,
                                  const char *password, struct cli_salted *salted_out);
