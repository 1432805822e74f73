#pragma once

#include "base/arena.h"
#include "base/err.h"
#include "meta/control.h"
#include "meta/image.h"

struct wire_alter_user_scram_credentials_response;
struct wire_describe_user_scram_credentials_request;
struct wire_describe_user_scram_credentials_response;

/*
 * The SCRAM credentials of users (KIP-554). A user has at most one for each mechanism, and exists
 * as long as it has one.
 *
 * Pure. Results borrow from the arguments, the image and the arena. E_NOMEM: the arena is full.
 */
enum { META_SCRAM_SHA_256 = 1, META_SCRAM_SHA_512 = 2 };

struct meta_scram {
    int32_t iterations;
    struct slice salt;
    struct slice stored_key;
    struct slice server_key;
};

bool meta_scram_is_mechanism(int8_t mechanism);

/* Under which the image keeps a credential; the null slice: the arena is full. */
struct slice meta_scram_key(struct arena *arena, int8_t mechanism, struct slice user);

/* E_NOT_FOUND: the user has none for that mechanism. */
NODISCARD enum err meta_find_scram(const struct meta_image *image, struct arena *arena,
                                   struct slice user, int8_t mechanism,
                                   struct meta_scram *scram_out);

/* The mechanisms and iterations of the users that are named, or of all; never the keys. */
NODISCARD enum err meta_describe_scram(
    const struct meta_image *image, struct arena *arena,
    const struct wire_describe_user_scram_credentials_request *request,
    struct wire_describe_user_scram_credentials_response *response);

struct meta_scram_change {
    struct slice user;
    int8_t mechanism;
    bool is_removal;
    struct meta_scram to;
    const char *fault; /* why `to` is unacceptable; NULL: it is fine */
};

/* One result for each user, whose changes are made all or not at all. Sorts `changes`. */
NODISCARD enum err meta_alter_scram(struct meta_control *control, struct meta_scram_change *changes,
                                    size_t count,
                                    struct wire_alter_user_scram_credentials_response *out);
