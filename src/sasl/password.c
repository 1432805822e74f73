#include "sasl/password.h"

#include <string.h>

#include "base/base64.h"
#include "tls/hash.h"

/* Cut `rest` at the first `c`; false: there is none. */
static bool take_until(struct slice *rest, char c, struct slice *front_out)
{
    const uint8_t *found = rest->size == 0 ? NULL : memchr(rest->at, c, rest->size);

    if (found == NULL)
        return false;
    *front_out = slice_of(rest->at, (size_t)(found - rest->at));
    *rest = slice_of(found + 1, rest->size - front_out->size - 1);
    return true;
}

static enum err read_pair(struct slice pair, char separator, struct sasl_password *out)
{
    struct slice user;

    if (!take_until(&pair, separator, &user) || !sasl_user_is_valid(user) || pair.size == 0 ||
        pair.size > SASL_PASSWORD_SIZE_MAX || memchr(pair.at, '\0', pair.size) != NULL)
        return E_CORRUPT;
    slice_to_text(user, out->user, sizeof(out->user));
    slice_to_text(pair, out->password, sizeof(out->password));
    return E_OK;
}

enum err sasl_password_of_plain(struct slice message, struct sasl_password *out)
{
    struct slice acting;
    enum err e = take_until(&message, '\0', &acting) ? read_pair(message, '\0', out) : E_CORRUPT;

    /* CVE-2017-12610: one user's password must not make another user. */
    if (e == E_OK && acting.size > 0 && !slice_equal_text(acting, out->user))
        return E_UNSUPPORTED;
    return e;
}

enum err sasl_password_of_basic(struct slice field, struct sasl_password *out)
{
    static const char SCHEME[] = "basic";
    uint8_t pair[sizeof(*out)];
    struct slice scheme;
    size_t size;
    enum err e = E_CORRUPT;

    if (!take_until(&field, ' ', &scheme) || scheme.size != strlen(SCHEME))
        return E_CORRUPT;
    for (size_t i = 0; i < scheme.size; i++) {
        if ((scheme.at[i] | 0x20) != SCHEME[i]) /* in any case */
            return E_CORRUPT;
    }
    while (field.size > 0 && field.at[0] == ' ')
        field = slice_of(field.at + 1, field.size - 1);
    if (base64_decode(field, pair, sizeof(pair), &size) == E_OK)
        e = read_pair(slice_of(pair, size), ':', out);
    tls_secret_wipe(pair, sizeof(pair));
    return e;
}
