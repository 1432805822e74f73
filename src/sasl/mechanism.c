#include "sasl/mechanism.h"

#include <assert.h>
#include <string.h>

static const char NAMES[SASL_MECHANISMS][16] = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"};

const char *sasl_mechanism_name(enum sasl_mechanism mechanism)
{
    assert(mechanism < SASL_MECHANISMS);
    return NAMES[mechanism];
}

enum sasl_mechanism sasl_mechanism_find(struct slice name)
{
    enum sasl_mechanism mechanism = SASL_PLAIN;

    while (mechanism < SASL_MECHANISMS && !slice_equal_text(name, NAMES[mechanism]))
        mechanism++;
    return mechanism;
}

bool sasl_user_is_valid(struct slice user)
{
    return user.size > 0 && user.size <= SASL_USER_SIZE_MAX &&
           memchr(user.at, '\0', user.size) == NULL;
}
