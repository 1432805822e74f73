#include "sasl/server.h"

#include <string.h>

#include "sasl/scram_priv.h"

enum { NONCE_SIZE_MAX = 512, HEADER_SIZE_MAX = 3 * SASL_USER_SIZE_MAX + sizeof("n,a=,") };

void sasl_server_init(struct sasl_server *s)
{
    *s = (struct sasl_server){0};
    buf_init(&s->said, (size_t)3 * SASL_MESSAGE_SIZE_MAX);
}

void sasl_server_release(struct sasl_server *s)
{
    buf_release(&s->said);
}

/* In a name "=2C" is a comma and "=3D" an equals sign. */
static bool name_read(struct slice text, char name_out[SASL_USER_SIZE_MAX + 1])
{
    size_t size = 0;

    for (size_t i = 0; i < text.size; i++) {
        struct slice escape = slice_of(text.at + i, text.size - i < 3 ? 0 : 3);
        char c = (char)text.at[i];

        if (size == SASL_USER_SIZE_MAX)
            return false;
        if (c == '=') {
            if (!slice_equal_text(escape, "=2C") && !slice_equal_text(escape, "=3D"))
                return false;
            c = escape.at[1] == '2' ? ',' : '=';
            i += 2;
        }
        name_out[size++] = c;
    }
    name_out[size] = '\0';
    return size > 0;
}

enum err sasl_server_begin(struct sasl_server *s, struct slice message)
{
    struct slice rest = message;
    struct slice binding = sasl_take_field(&rest);
    struct slice acting = sasl_take_field(&rest);
    struct slice name, nonce, other;

    s->header_size = message.size - rest.size;
    if (message.size > SASL_MESSAGE_SIZE_MAX || !sasl_take_attribute(&rest, 'n', &name) ||
        memchr(message.at, '\0', message.size) != NULL || !name_read(name, s->user) ||
        !sasl_take_attribute(&rest, 'r', &nonce) || nonce.size == 0 || nonce.size > NONCE_SIZE_MAX)
        return E_CORRUPT;
    /* "y": the client could bind the channel, and sees that we cannot. */
    if (!slice_equal_text(binding, "n") && !slice_equal_text(binding, "y"))
        return E_UNSUPPORTED;
    /* CVE-2017-12610: one user's password must not make another user. */
    if (acting.size > 0 && !(sasl_take_attribute(&acting, 'a', &other) && slice_equal(other, name)))
        return E_UNSUPPORTED;
    while (rest.size > 0) {
        if (slice_equal_text(sasl_take_field(&rest), "tokenauth=true"))
            return E_UNSUPPORTED;
    }
    s->nonce_pos = (size_t)(nonce.at - message.at);
    s->nonce_size = nonce.size;
    return buf_append(&s->said, message.at, message.size);
}

enum err sasl_server_challenge(struct sasl_server *s, const struct sasl_credential *credential,
                               const uint8_t random[SASL_RANDOM_SIZE], struct buf *out)
{
    size_t from = out->size;
    enum err e = buf_printf(out, "r=%.*s", (int)s->nonce_size, (char *)s->said.at + s->nonce_pos);

    if (e == E_OK)
        e = sasl_put_nonce(out, random);
    if (e == E_OK)
        e = sasl_put_base64(out, ",s=", slice_of(credential->salt, credential->salt_size));
    if (e == E_OK)
        e = buf_printf(out, ",i=%d", (int)credential->iterations);
    if (e != E_OK)
        return e;
    s->credential = *credential;
    s->nonce_pos = s->said.size + strlen(",r=");
    s->nonce_size += SASL_NONCE_SIZE;
    return buf_printf(&s->said, ",%.*s", (int)(out->size - from), (char *)out->at + from);
}

/* CVE-2024-56128. Up to version 2.6.0 librdkafka puts its own part in front once more. */
static bool is_our_nonce(const struct sasl_server *s, struct slice nonce)
{
    struct slice whole = slice_of(s->said.at + s->nonce_pos, s->nonce_size);
    size_t own_size = whole.size - SASL_NONCE_SIZE;

    if (nonce.size == own_size + whole.size && memcmp(nonce.at, whole.at, own_size) == 0)
        nonce = slice_of(nonce.at + own_size, whole.size);
    return slice_equal(nonce, whole);
}

/* The last message repeats the header of the first, so that the proof covers it. */
static bool is_our_header(const struct sasl_server *s, struct slice text)
{
    uint8_t header[HEADER_SIZE_MAX];
    size_t size;

    return base64_decode(text, header, sizeof(header), &size) == E_OK &&
           slice_equal(slice_of(header, size), slice_of(s->said.at, s->header_size));
}

enum err sasl_server_finish(struct sasl_server *s, struct slice message, struct buf *out)
{
    const struct sasl_credential *c = &s->credential;
    uint8_t key[SASL_KEY_SIZE_MAX], stored[SASL_KEY_SIZE_MAX];
    struct slice rest = message;
    struct slice header, nonce, proof, said;
    bool has_proof = false;
    size_t size;
    enum err e;

    if (message.size > SASL_MESSAGE_SIZE_MAX || !sasl_take_attribute(&rest, 'c', &header) ||
        memchr(message.at, '\0', message.size) != NULL || !sasl_take_attribute(&rest, 'r', &nonce))
        return E_CORRUPT;
    while (rest.size > 0) /* extensions may stand before it */
        has_proof = sasl_take_attribute(&rest, 'p', &proof);
    if (!has_proof || base64_decode(proof, key, sizeof(key), &size) != E_OK ||
        size != sasl_key_size(c->mechanism))
        return E_CORRUPT;
    if (!is_our_header(s, header) || !is_our_nonce(s, nonce))
        return E_DENIED;
    e = buf_printf(&s->said, ",%.*s", (int)(proof.at - message.at) - (int)strlen(",p="),
                   (const char *)message.at);
    said = slice_of(s->said.at + s->header_size, s->said.size - s->header_size);
    if (e == E_OK)
        e = sasl_mask(c, said, key);
    if (e == E_OK)
        e = tls_hash(sasl_hash_of(c->mechanism), slice_of(key, size), stored);
    if (e == E_OK && !tls_secret_equal(stored, c->stored_key, size))
        e = E_DENIED;
    tls_secret_wipe(key, sizeof(key));
    return e == E_OK ? sasl_put_verifier(out, c, said) : e;
}
