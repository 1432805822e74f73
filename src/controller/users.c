#include "config/config.h"
#include "controller/controller_priv.h"
#include "meta/scram.h"
#include "os/os.h"
#include "sasl/first.h"
#include "wire/metadata_record.h"

/* Users and their passwords: the keys are worked out here, because meta/ has no hash functions. */

/* A real one has the size of its hash. Kafka stores any other, too, and no password matches it. */
enum { SALTED_SIZE_MAX = 256 };

/* Kafka's texts, where it has the same rule. NULL: it may be stored. */
static const char *fault_of(
    const struct wire_alter_user_scram_credentials_request_scram_credential_upsertion *in)
{
    if (in->iterations < SASL_ITERATIONS_MIN)
        return "Too few iterations";
    if (in->iterations > SASL_ITERATIONS_MAX)
        return "Too many iterations";
    if (in->name.size > 0 && !sasl_user_is_valid(in->name))
        return "A user's name has at most 255 bytes, and no NUL";
    if (in->salt.size == 0 || in->salt.size > SASL_SALT_SIZE_MAX)
        return "A salt has 1 to 256 bytes";
    if (in->salted_password.size == 0 || in->salted_password.size > SALTED_SIZE_MAX)
        return "A salted password has 1 to 256 bytes";
    return NULL;
}

/* The keys of `c` go into the arena. */
static enum err keys_keep(struct arena *arena, const struct sasl_credential *c,
                          struct meta_scram *out)
{
    out->stored_key = arena_copy(arena, slice_of(c->stored_key, sasl_key_size(c->mechanism)));
    out->server_key = arena_copy(arena, slice_of(c->server_key, sasl_key_size(c->mechanism)));
    return out->stored_key.at == NULL || out->server_key.at == NULL ? E_NOMEM : E_OK;
}

static enum err upsertion_read(
    struct arena *arena,
    const struct wire_alter_user_scram_credentials_request_scram_credential_upsertion *in,
    struct meta_scram_change *out)
{
    struct sasl_credential c = {.mechanism = (enum sasl_mechanism)in->mechanism};
    enum err e;

    *out = (struct meta_scram_change){.user = in->name,
                                      .mechanism = in->mechanism,
                                      .to = {.iterations = in->iterations, .salt = in->salt}};
    if (!meta_scram_is_mechanism(in->mechanism))
        return E_OK; /* and meta/ refuses it */
    out->fault = fault_of(in);
    if (out->fault != NULL)
        return E_OK;
    e = sasl_credential_set_salted(&c, in->salted_password);
    return e == E_OK ? keys_keep(arena, &c, &out->to) : e;
}

enum err controller_alter_users(struct meta_control *control,
                                const struct wire_alter_user_scram_credentials_request *in,
                                struct wire_alter_user_scram_credentials_response *out)
{
    struct meta_scram_change *changes = arena_alloc_array(
        control->arena, (size_t)in->deletions_count + (size_t)in->upsertions_count + 1,
        sizeof(*changes));
    size_t count = 0;
    enum err e = changes == NULL ? E_NOMEM : E_OK;

    for (int32_t i = 0; i < in->deletions_count && e == E_OK; i++)
        changes[count++] = (struct meta_scram_change){.user = in->deletions[i].name,
                                                      .mechanism = in->deletions[i].mechanism,
                                                      .is_removal = true};
    for (int32_t i = 0; i < in->upsertions_count && e == E_OK; i++)
        e = upsertion_read(control->arena, &in->upsertions[i], &changes[count++]);
    return e == E_OK ? meta_alter_scram(control, changes, count, out) : e;
}

static enum err first_add(struct meta_control *control, struct sasl_first *first)
{
    struct sasl_credential *c = &first->credential;
    struct meta_scram_change change = {
        .user = first->user,
        .mechanism = (int8_t)c->mechanism,
        .to = {.iterations = c->iterations, .salt = slice_of(c->salt, c->salt_size)}};
    struct wire_alter_user_scram_credentials_response unread;
    enum err e =
        first->password.at != NULL
            ? sasl_credential_set_password(c, first->password)
            : sasl_credential_set_salted(c, slice_of(first->salted, sasl_key_size(c->mechanism)));

    if (e == E_OK)
        e = keys_keep(control->arena, c, &change.to);
    return e == E_OK ? meta_alter_scram(control, &change, 1, &unread) : e;
}

enum err controller_first_users(struct controller *ctl, struct meta_control *control)
{
    const char *text =
        ctl->config == NULL ? NULL : config_text(ctl->config, CONFIG_SASL_FIRST_USERS);
    uint8_t random[SASL_RANDOM_SIZE];
    struct sasl_first first;
    size_t pos = 0;
    enum err e = E_OK;

    if (text == NULL ||
        meta_image_kept_count(ctl->image, WIRE_METADATA_USER_SCRAM_CREDENTIAL_RECORD) > 0)
        return E_OK;
    while (e == E_OK) {
        os_random(loop_os(ctl->loop), random, sizeof(random));
        e = sasl_first_next(slice_of_text(text), &pos, random, &first, &ctl->report);
        if (e == E_OK)
            e = first_add(control, &first);
    }
    return e == E_NOT_FOUND ? E_OK : e;
}
