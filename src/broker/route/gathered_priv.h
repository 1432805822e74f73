#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"
#include "base/vec.h"
#include "broker/route/call_priv.h"
#include "wire/error.h"

struct broker_shard;
struct request;
struct writer;

/*
 * Gathered: a list made of what every shard has, for one request.
 *
 *   each shard:  list(part) appends to part->items. Items borrow nothing from the shard, which
 *                may change before the answer is written
 *   home:        write(gathered, count, w) with the items of all parts
 *
 * Owner: the request, in its arena.
 */
struct gathered;

struct gathered_part {
    struct call call;
    struct gathered *gathered;
    struct arena arena; /* for copies */
    struct vec items;
    enum wire_error error;
};

struct gathered {
    struct request *req;
    struct gathered_part *parts; /* a shard each */
    int count;
    int pending;
    size_t item_size;
    enum wire_error (*list)(struct gathered_part *part, struct broker_shard *shard);
    void (*write)(struct gathered *gathered, size_t count, struct writer *w);
};

/* `req` and the last three fields are set. False: memory is out, and nothing has begun. */
NODISCARD bool gathered_start(struct gathered *gathered);

/* That of a part that could not tell; NONE: all did. */
enum wire_error gathered_error(const struct gathered *gathered);

/* All items in turn: `*at` begins at 0. NULL: that was the last. */
const void *gathered_next(const struct gathered *gathered, size_t *at);
