#include "broker/users_priv.h"

#include <stdio.h>
#include <string.h>

#include "broker/broker_priv.h"
#include "meta/scram.h"

enum { ARENA_BYTES_MAX = 64 * 1024 };

/* One that Apache Kafka stored may be beyond our limits: it is as good as none. */
static enum err stored_find(const struct broker_shard *shard, const char *user,
                            struct sasl_credential *c)
{
    size_t size = sasl_key_size(c->mechanism);
    struct meta_scram found;
    struct arena arena;
    enum err e;

    arena_init(&arena, ARENA_BYTES_MAX);
    e = meta_find_scram(shard->image, &arena, slice_of_text(user), (int8_t)c->mechanism, &found);
    if (e == E_OK && (found.salt.size == 0 || found.salt.size > sizeof(c->salt) ||
                      found.stored_key.size != size || found.server_key.size != size ||
                      found.iterations < 1 || found.iterations > SASL_ITERATIONS_MAX))
        e = E_NOT_FOUND;
    if (e == E_OK) {
        c->iterations = found.iterations;
        c->salt_size = found.salt.size;
        memcpy(c->salt, found.salt.at, found.salt.size);
        memcpy(c->stored_key, found.stored_key.at, size);
        memcpy(c->server_key, found.server_key.at, size);
    }
    arena_release(&arena);
    return e;
}

/*
 * What the salts of unknown users are made from. All nodes must agree on it, across restarts, and
 * strangers must not know it. The id of the cluster will not do: it may follow from the names of
 * the voters. Ids of directories are random. They are no passwords, so a salt helps to guess none.
 */
static struct slice stand_in_key(const struct broker_shard *shard)
{
    for (size_t i = 0; i < meta_image_broker_count(shard->image); i++) {
        const struct meta_broker *broker = meta_image_broker_at(shard->image, i);

        if (broker->log_dir_count > 0)
            return slice_of(broker->log_dirs[0].bytes, sizeof(broker->log_dirs[0].bytes));
    }
    return slice_of_text(controller_cluster_id(shard->broker->controller));
}

enum err broker_user_credential(const struct broker_shard *shard, const char *user,
                                enum sasl_mechanism mechanism,
                                struct sasl_credential *credential_out)
{
    char name[SASL_USER_SIZE_MAX + 8];
    uint8_t seed[SASL_RANDOM_SIZE];
    enum err e;

    snprintf(name, sizeof(name), "%d:%s", (int)mechanism, user);
    e = tls_hmac(TLS_SHA_256, stand_in_key(shard), slice_of_text(name), seed);
    if (e != E_OK)
        return e;
    sasl_credential_init(credential_out, mechanism, seed);
    return stored_find(shard, user, credential_out);
}
