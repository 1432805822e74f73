#include "meta/scram.h"

#include <string.h>

#include "base/sort.h"
#include "base/writer.h"
#include "meta/control_priv.h"
#include "meta/image_priv.h"
#include "meta/level_priv.h"
#include "wire/alter_user_scram_credentials.h"
#include "wire/describe_user_scram_credentials.h"
#include "wire/error.h"
#include "wire/metadata_record.h"
#include "wire/remove_user_scram_credential_record.h"
#include "wire/user_scram_credential_record.h"

struct credential {
    struct slice user;
    struct wire_describe_user_scram_credentials_response_credential_info info;
};

struct credentials {
    struct credential *at; /* by user, then mechanism */
    size_t count;
};

static int by_user(const void *a, const void *b)
{
    const struct credential *x = a;
    const struct credential *y = b;
    int order = slice_compare(x->user, y->user);

    return order != 0 ? order : x->info.mechanism - y->info.mechanism;
}

static int by_name(const void *a, const void *b)
{
    const struct slice *x = a;
    const struct slice *y = b;

    return slice_compare(*x, *y);
}

/* What the image keeps was decoded once before. */
static enum err record_read(struct slice record, struct arena *arena,
                            struct wire_user_scram_credential_record *m)
{
    struct reader r = reader_init(record.at, record.size);
    struct wire_metadata_frame frame;
    enum err e = wire_metadata_frame_decode(&r, &frame);

    return e == E_OK ? wire_user_scram_credential_record_decode(&r, frame.version, arena, m) : e;
}

static enum err credentials_read(const struct meta_image *image, struct arena *arena,
                                 struct credentials *out)
{
    const int16_t key = WIRE_METADATA_USER_SCRAM_CREDENTIAL_RECORD;
    struct map_iter it = {0};
    struct slice record;
    enum err e = E_OK;

    out->count = 0;
    out->at = arena_alloc_array(arena, meta_image_kept_count(image, key) + 1, sizeof(*out->at));
    if (out->at == NULL)
        return E_NOMEM;
    while (e == E_OK && (record = meta_image_next_kept(image, key, &it)).at != NULL) {
        struct wire_user_scram_credential_record m;

        e = record_read(record, arena, &m);
        if (e != E_OK)
            break;
        out->at[out->count++] = (struct credential){
            .user = m.name, .info = {.mechanism = m.mechanism, .iterations = m.iterations}};
    }
    sort_array(out->at, out->count, sizeof(*out->at), by_user);
    return e;
}

/* Whom to answer for, sorted; twins stand side by side. */
static struct slice *names_of(struct arena *arena,
                              const struct wire_describe_user_scram_credentials_request *request,
                              const struct credentials *all, size_t *count_out)
{
    bool is_all = request->users_count <= 0;
    size_t count = is_all ? all->count : (size_t)request->users_count;
    struct slice *names = arena_alloc_array(arena, count + 1, sizeof(*names));

    for (size_t i = 0; i < count && names != NULL; i++)
        names[i] = is_all ? all->at[i].user : request->users[i].name;
    if (names != NULL)
        sort_array(names, count, sizeof(*names), by_name);
    *count_out = count;
    return names;
}

/* The credentials of a user, from `*pos` on, which goes behind them. */
static enum err describe(
    struct arena *arena, const struct credentials *all, size_t *pos,
    struct wire_describe_user_scram_credentials_response_describe_user_scram_credentials_result
        *out)
{
    size_t from;

    while (*pos < all->count && slice_compare(all->at[*pos].user, out->user) < 0)
        (*pos)++;
    from = *pos;
    while (*pos < all->count && slice_equal(all->at[*pos].user, out->user))
        (*pos)++;
    if (*pos == from) {
        out->error_code = WIRE_ERROR_RESOURCE_NOT_FOUND;
        out->error_message = slice_of_text("the user has no SCRAM credential");
        return E_OK;
    }
    out->credential_infos = arena_alloc_array(arena, *pos - from, sizeof(*out->credential_infos));
    if (out->credential_infos == NULL)
        return E_NOMEM;
    out->credential_infos_count = (int32_t)(*pos - from);
    for (size_t i = from; i < *pos; i++)
        out->credential_infos[i - from] = all->at[i].info;
    return E_OK;
}

enum err meta_describe_scram(const struct meta_image *image, struct arena *arena,
                             const struct wire_describe_user_scram_credentials_request *request,
                             struct wire_describe_user_scram_credentials_response *response)
{
    struct credentials all;
    struct slice *names;
    size_t count, end;
    size_t pos = 0;
    enum err e = credentials_read(image, arena, &all);

    if (e != E_OK)
        return e;
    names = names_of(arena, request, &all, &count);
    response->results =
        arena_alloc_array(arena, count + 1, sizeof(*response->results)); /* zeroed */
    if (names == NULL || response->results == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count && e == E_OK; i = end) {
        struct wire_describe_user_scram_credentials_response_describe_user_scram_credentials_result
            *out = &response->results[response->results_count++];

        for (end = i + 1; end < count && slice_equal(names[i], names[end]);)
            end++;
        out->user = names[i];
        if (end == i + 1 || request->users_count <= 0) {
            e = describe(arena, &all, &pos, out);
        } else {
            out->error_code = WIRE_ERROR_DUPLICATE_RESOURCE;
            out->error_message = slice_of_text("the request names this user twice");
        }
    }
    return e;
}

/* ---- one credential ---- */

bool meta_scram_is_mechanism(int8_t mechanism)
{
    return mechanism == META_SCRAM_SHA_256 || mechanism == META_SCRAM_SHA_512;
}

struct slice meta_scram_key(struct arena *arena, int8_t mechanism, struct slice user)
{
    uint8_t *key = arena_alloc(arena, user.size + 1);

    if (key == NULL)
        return slice_of(NULL, 0);
    key[0] = (uint8_t)mechanism;
    if (user.size > 0)
        memcpy(key + 1, user.at, user.size);
    return slice_of(key, user.size + 1);
}

enum err meta_find_scram(const struct meta_image *image, struct arena *arena, struct slice user,
                         int8_t mechanism, struct meta_scram *scram_out)
{
    struct slice key = meta_scram_key(arena, mechanism, user);
    struct wire_user_scram_credential_record m;
    struct slice record;
    enum err e;

    if (key.at == NULL)
        return E_NOMEM;
    record = meta_image_kept(image, META_KEPT_SCRAM, key);
    e = record.at == NULL ? E_NOT_FOUND : record_read(record, arena, &m);
    if (e == E_OK)
        *scram_out = (struct meta_scram){m.iterations, m.salt, m.stored_key, m.server_key};
    return e;
}

/* ---- changes ---- */

static int by_credential(const void *a, const void *b)
{
    const struct meta_scram_change *x = a;
    const struct meta_scram_change *y = b;
    int order = slice_compare(x->user, y->user);

    return order != 0 ? order : x->mechanism - y->mechanism;
}

/* The texts are Kafka's. */
static struct meta_result change_check(struct meta_control *control,
                                       const struct meta_scram_change *c, bool is_twin)
{
    struct meta_scram old;

    if (meta_metadata_version(control->image) < META_VERSION_SCRAM)
        return (struct meta_result){WIRE_ERROR_UNSUPPORTED_VERSION,
                                    "The current metadata.version does not support SCRAM"};
    if (c->user.size == 0)
        return (struct meta_result){WIRE_ERROR_UNACCEPTABLE_CREDENTIAL,
                                    "Username must not be empty"};
    if (!meta_scram_is_mechanism(c->mechanism))
        return (struct meta_result){WIRE_ERROR_UNSUPPORTED_SASL_MECHANISM,
                                    "Unknown SCRAM mechanism"};
    if (is_twin)
        return (struct meta_result){
            WIRE_ERROR_DUPLICATE_RESOURCE,
            "A user credential cannot be altered twice in the same request"};
    if (c->fault != NULL)
        return (struct meta_result){WIRE_ERROR_UNACCEPTABLE_CREDENTIAL, c->fault};
    if (c->is_removal &&
        meta_find_scram(control->image, control->arena, c->user, c->mechanism, &old) != E_OK)
        return (struct meta_result){WIRE_ERROR_RESOURCE_NOT_FOUND,
                                    "Attempt to delete a user credential that does not exist"};
    return (struct meta_result){WIRE_ERROR_NONE, NULL};
}

static enum err change_add(struct meta_control *control, const struct meta_scram_change *c)
{
    struct writer w = writer_init(&control->records->bytes);

    if (c->is_removal) {
        const struct wire_remove_user_scram_credential_record m = {.name = c->user,
                                                                   .mechanism = c->mechanism};

        meta_record_begin(&w, WIRE_METADATA_REMOVE_USER_SCRAM_CREDENTIAL_RECORD, 0);
        wire_remove_user_scram_credential_record_encode(&w, 0, &m);
    } else {
        const struct wire_user_scram_credential_record m = {.name = c->user,
                                                            .mechanism = c->mechanism,
                                                            .salt = c->to.salt,
                                                            .stored_key = c->to.stored_key,
                                                            .server_key = c->to.server_key,
                                                            .iterations = c->to.iterations};

        meta_record_begin(&w, WIRE_METADATA_USER_SCRAM_CREDENTIAL_RECORD, 0);
        wire_user_scram_credential_record_encode(&w, 0, &m);
    }
    return meta_record_end(control, &w);
}

enum err meta_alter_scram(struct meta_control *control, struct meta_scram_change *changes,
                          size_t count, struct wire_alter_user_scram_credentials_response *out)
{
    enum err e = E_OK;

    wire_alter_user_scram_credentials_response_init(out);
    out->results = arena_alloc_array(control->arena, count + 1, sizeof(*out->results));
    if (out->results == NULL)
        return E_NOMEM;
    sort_array(changes, count, sizeof(*changes), by_credential);
    for (size_t from = 0, end; from < count && e == E_OK; from = end) {
        struct meta_result result = {WIRE_ERROR_NONE, NULL};

        for (end = from; end < count && slice_equal(changes[end].user, changes[from].user); end++) {
            bool is_twin = end + 1 < count && by_credential(&changes[end], &changes[end + 1]) == 0;

            if (result.error == WIRE_ERROR_NONE)
                result = change_check(control, &changes[end], is_twin);
        }
        for (size_t i = from; i < end && result.error == WIRE_ERROR_NONE && e == E_OK; i++)
            e = change_add(control, &changes[i]);
        out->results[out->results_count].user = changes[from].user;
        out->results[out->results_count].error_code = (int16_t)result.error;
        out->results[out->results_count++].error_message = slice_of_text(result.message);
    }
    return e;
}
