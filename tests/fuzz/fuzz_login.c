/* All that a login reads. The first byte says which message the rest is. */
#include "config/jaas.h"
#include "sasl/client.h"
#include "sasl/first.h"
#include "sasl/password.h"
#include "sasl/server.h"

#include "fuzz.h"

static const uint8_t RANDOM[SASL_RANDOM_SIZE] = {0};

/* Nobody knows the password of this credential, so no message may get in. */
static void as_server(struct slice first, struct slice last, struct buf *out)
{
    struct sasl_credential credential;
    struct sasl_server s;

    sasl_credential_init(&credential, SASL_SCRAM_SHA_256, RANDOM);
    sasl_server_init(&s);
    if (sasl_server_begin(&s, first) == E_OK) {
        FUZZ_CHECK(sasl_user_is_valid(slice_of_text(s.user)));
        FUZZ_CHECK(sasl_server_challenge(&s, &credential, RANDOM, out) == E_OK);
        FUZZ_CHECK(sasl_server_finish(&s, last, out) != E_OK);
    }
    sasl_server_release(&s);
}

static void as_client(struct slice answer, struct buf *out)
{
    const struct sasl_account account = {SASL_SCRAM_SHA_256, slice_of("a", 1), slice_of("b", 1)};
    struct sasl_client c;
    enum err e;

    sasl_client_init(&c, &account, RANDOM);
    do
        e = sasl_client_step(&c, answer, out);
    while (e == E_AGAIN);
    FUZZ_CHECK(e != E_OK);
    sasl_client_release(&c);
}

static void as_password(struct slice text)
{
    struct sasl_password p;

    if (sasl_password_of_plain(text, &p) == E_OK || sasl_password_of_basic(text, &p) == E_OK)
        FUZZ_CHECK(p.user[0] != '\0' && p.password[0] != '\0');
}

static void as_setting(struct slice text)
{
    struct sasl_first first;
    char line[256], value[16];
    size_t pos = 0;

    slice_to_text(text, line, sizeof(line));
    if (config_jaas_find(line, "x", value, sizeof(value)))
        FUZZ_CHECK(slice_of_text(value).size < sizeof(value));
    while (sasl_first_next(text, &pos, RANDOM, &first, NULL) == E_OK)
        FUZZ_CHECK(sasl_user_is_valid(first.user) && pos <= text.size);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct slice text;
    struct buf out;

    if (size == 0)
        return 0;
    text = slice_of(bytes + 1, size - 1);
    buf_init(&out, (size_t)2 * SASL_MESSAGE_SIZE_MAX);
    switch (bytes[0] % 5) {
    case 0:
        as_server(text, text, &out);
        break;
    case 1:
        as_server(slice_of_text("n,,n=a,r=x"), text, &out);
        break;
    case 2:
        as_client(text, &out);
        break;
    case 3:
        as_password(text);
        break;
    default:
        as_setting(text);
    }
    buf_release(&out);
    return 0;
}
