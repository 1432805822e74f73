#include "broker/handle/handlers_priv.h"

#include "broker/authorise_priv.h"
#include "broker/request_priv.h"
#include "broker/route/gathered_priv.h"
#include "broker/shard_priv.h"
#include "coord/coord.h"
#include "wire/list_groups.h"

/* ListGroups (key 16): the groups of all shards that pass the filters of state and type. */

struct listing {
    struct gathered gathered; /* of struct group_listed */
    const struct wire_list_groups_request *in;
};

static enum wire_error list(struct gathered_part *part, struct broker_shard *shard)
{
    const struct listing *listing = LIST_ENTRY(part->gathered, struct listing, gathered);
    enum wire_error error = shard->coord == NULL
                                ? WIRE_ERROR_COORDINATOR_NOT_AVAILABLE
                                : coord_list(shard->coord, listing->in, &part->items);

    for (size_t i = 0; i < part->items.count; i++) {
        struct group_listed *g = vec_at(&part->items, i);

        g->group_id = arena_copy(&part->arena, g->group_id);
        g->protocol_type = g->protocol_type.at == NULL ? slice_of("", 0)
                                                       : arena_copy(&part->arena, g->protocol_type);
        if (g->group_id.at == NULL || g->protocol_type.at == NULL) {
            vec_clear(&part->items);
            return WIRE_ERROR_COORDINATOR_NOT_AVAILABLE;
        }
    }
    return error;
}

static void write(struct gathered *gathered, size_t count, struct writer *w)
{
    struct request *req = gathered->req;
    struct wire_list_groups_response out;
    const struct group_listed *g;
    bool may_see_all;

    wire_list_groups_response_init(&out);
    out.error_code = (int16_t)gathered_error(gathered);
    out.groups = arena_alloc_array(&req->arena, count + 1, sizeof(*out.groups));
    if (out.groups == NULL) {
        writer_fail(w, E_NOMEM);
        return;
    }
    may_see_all = authorise_cluster_quietly(req, AUTHORISE_DESCRIBE);
    for (size_t at = 0; (g = gathered_next(gathered, &at)) != NULL;) {
        if (may_see_all || authorise_quietly(req, AUTHORISE_DESCRIBE, AUTHORISE_GROUP, g->group_id))
            out.groups[out.groups_count++] = (struct wire_list_groups_response_listed_group){
                .group_id = g->group_id,
                .protocol_type = g->protocol_type,
                .group_state = slice_of_text(g->state),
                .group_type = slice_of_text(g->type),
            };
    }
    wire_list_groups_response_encode(w, request_version(req), &out);
}

void handle_list_groups(struct request *req, const struct wire_list_groups_request *in)
{
    struct listing *listing = arena_alloc(&req->arena, sizeof(*listing));

    if (listing == NULL) {
        request_drop_no_memory(req);
        return;
    }
    listing->in = in;
    listing->gathered = (struct gathered){
        .req = req, .item_size = sizeof(struct group_listed), .list = list, .write = write};
    if (!gathered_start(&listing->gathered))
        request_drop_no_memory(req);
}
