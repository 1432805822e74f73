#include "sasl/client.h"

#include <string.h>

#include "base/parse.h"
#include "sasl/scram_priv.h"

void sasl_client_init(struct sasl_client *c, const struct sasl_account *account,
                      const uint8_t random[SASL_RANDOM_SIZE])
{
    *c = (struct sasl_client){.account = *account};
    memcpy(c->random, random, sizeof(c->random));
    buf_init(&c->said, (size_t)3 * SASL_MESSAGE_SIZE_MAX);
}

void sasl_client_release(struct sasl_client *c)
{
    buf_release(&c->said);
}

/* RFC 4616: NUL user NUL password. */
static enum err say_password(const struct sasl_client *c, struct buf *message)
{
    const struct slice parts[] = {slice_of("", 1), c->account.user, slice_of("", 1),
                                  c->account.password};
    enum err e = E_OK;

    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]) && e == E_OK; i++)
        e = buf_append(message, parts[i].at, parts[i].size);
    return e;
}

/* n,,n=USER,r=NONCE */
static enum err say_name(struct sasl_client *c, struct buf *message)
{
    struct slice user = c->account.user;
    enum err e = buf_printf(&c->said, "n=");

    for (size_t i = 0; i < user.size && e == E_OK; i++) {
        if (user.at[i] == ',' || user.at[i] == '=')
            e = buf_printf(&c->said, "=%02X", user.at[i]);
        else
            e = buf_append(&c->said, &user.at[i], 1);
    }
    if (e == E_OK)
        e = buf_printf(&c->said, ",r=");
    if (e == E_OK)
        e = sasl_put_nonce(&c->said, c->random);
    return e == E_OK ? buf_printf(message, "n,,%.*s", (int)c->said.size, (char *)c->said.at) : e;
}

/* r=NONCE,s=SALT,i=ITERATIONS, where the nonce goes on from ours. */
static enum err challenge_read(const struct sasl_client *c, struct slice answer,
                               struct sasl_credential *credential, struct slice *nonce_out)
{
    const uint8_t *own_nonce = c->said.at + c->said.size - SASL_NONCE_SIZE;
    struct slice salt, count;
    uint64_t iterations;

    if (!sasl_take_attribute(&answer, 'r', nonce_out) || nonce_out->size <= SASL_NONCE_SIZE ||
        memcmp(nonce_out->at, own_nonce, SASL_NONCE_SIZE) != 0 ||
        !sasl_take_attribute(&answer, 's', &salt) || !sasl_take_attribute(&answer, 'i', &count))
        return E_CORRUPT;
    if (base64_decode(salt, credential->salt, SASL_SALT_SIZE_MAX, &credential->salt_size) != E_OK ||
        parse_u64(count, &iterations) != E_OK || iterations < SASL_ITERATIONS_MIN ||
        iterations > SASL_ITERATIONS_MAX)
        return E_CORRUPT;
    credential->iterations = (int32_t)iterations;
    return E_OK;
}

/* Append ",p=PROOF" to `message`, and turn `said` into what the server has to answer. */
static enum err prove(struct sasl_client *c, struct sasl_credential *credential,
                      struct buf *message)
{
    size_t size = sasl_key_size(credential->mechanism);
    size_t said_size = c->said.size;
    uint8_t salted[SASL_KEY_SIZE_MAX];
    uint8_t key[SASL_KEY_SIZE_MAX];
    enum err e = sasl_salt_password(credential, c->account.password, salted);

    if (e == E_OK)
        e = sasl_credential_set_salted(credential, slice_of(salted, size));
    if (e == E_OK)
        e = sasl_client_key(credential->mechanism, slice_of(salted, size), key);
    if (e == E_OK)
        e = sasl_mask(credential, buf_slice(&c->said), key);
    if (e == E_OK)
        e = sasl_put_base64(message, ",p=", slice_of(key, size));
    if (e == E_OK)
        e = sasl_put_verifier(&c->said, credential, buf_slice(&c->said));
    if (e == E_OK)
        buf_drop(&c->said, said_size);
    tls_secret_wipe(salted, sizeof(salted));
    return e;
}

/* c=biws,r=NONCE,p=PROOF; "biws" is the "n,," of the first message. */
static enum err say_proof(struct sasl_client *c, struct slice answer, struct buf *message)
{
    struct sasl_credential credential = {.mechanism = c->account.mechanism};
    struct slice nonce;
    enum err e = answer.size > SASL_MESSAGE_SIZE_MAX
                     ? E_CORRUPT
                     : challenge_read(c, answer, &credential, &nonce);

    if (e == E_OK)
        e = buf_printf(message, "c=biws,r=%.*s", (int)nonce.size, (const char *)nonce.at);
    if (e == E_OK)
        e = buf_printf(&c->said, ",%.*s,%.*s", (int)answer.size, (const char *)answer.at,
                       (int)message->size, (char *)message->at);
    return e == E_OK ? prove(c, &credential, message) : e;
}

enum err sasl_client_step(struct sasl_client *c, struct slice answer, struct buf *message)
{
    bool is_plain = c->account.mechanism == SASL_PLAIN;
    int step = c->steps++;
    enum err e;

    buf_clear(message);
    if (step == 0)
        e = is_plain ? say_password(c, message) : say_name(c, message);
    else if (is_plain)
        return E_OK;
    else if (step == 1)
        e = say_proof(c, answer, message);
    else
        return slice_equal(sasl_take_field(&answer), buf_slice(&c->said)) ? E_OK : E_DENIED;
    return e == E_OK ? E_AGAIN : e;
}
