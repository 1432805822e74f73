#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "sasl/scram.h"

struct broker_shard;

/*
 * Users: the credential that a login is checked against, on the shard's loop.
 *
 *   E_OK         the user's own
 *   E_NOT_FOUND  a stand-in that no password fits. It is the same each time and on every node, so
 *                that a stranger cannot tell from its salt whether the user exists
 *   E_NOMEM      none
 */
NODISCARD enum err broker_user_credential(const struct broker_shard *shard, const char *user,
                                          enum sasl_mechanism mechanism,
                                          struct sasl_credential *credential_out);
