#include "broker/dispatch_priv.h"

#include <stdio.h>

#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/request_priv.h"
#include "broker/shard_priv.h"
#include "wire/api.h"
#include "wire/codecs.h"

const struct handler *dispatch_find(const struct broker_shard *shard, const struct wire_api *api)
{
    const struct handlers *all = shard->broker->handlers;

    if (api == NULL || (size_t)api->key >= all->count || (api->listeners & shard->serves) == 0)
        return NULL;
    if (api->key == WIRE_API_FETCH && shard->serves == WIRE_ON_CONTROLLER)
        return all->quorum_fetch;
    return all->at[api->key].run == NULL ? NULL : &all->at[api->key];
}

/* Move the body out of the connection's buffer, so that it lives until the answer. */
static bool body_keep(struct request *req)
{
    struct slice copy = arena_copy(&req->arena, slice_of(req->body, req->body_size));

    if (copy.at == NULL)
        return false;
    req->body += copy.at - req->body;
    return true;
}

/* The request as its handler wants it, in the arena; NULL: it was dropped. */
static const void *request_decode(struct request *req)
{
    const struct wire_codec *codec = wire_codec_find(req->api->key);
    struct reader r = reader_init(req->body, req->body_size);
    void *in = arena_alloc(&req->arena, codec->request_size);
    char reason[sizeof(req->api->name) + sizeof(" request does not decode")];

    if (in == NULL) {
        request_drop_no_memory(req);
        return NULL;
    }
    if (codec->request_decode(&r, request_version(req), &req->arena, in) == E_OK)
        return in;
    snprintf(reason, sizeof(reason), "%s request does not decode", req->api->name);
    request_drop(req, reason);
    return NULL;
}

void dispatch(struct request *req)
{
    const struct handler *handler = req->handler;
    const void *in = NULL;
    bool is_served;

    if (handler == NULL) {
        request_drop(req, "an API that is not served");
        return;
    }
    is_served = wire_api_serves(req->api, request_version(req));
    /* ApiVersions answers any version: that is how a client finds out. */
    if (!is_served && req->api->key != WIRE_API_API_VERSIONS) {
        request_drop(req, "a version that is not served");
        return;
    }
    if ((handler->facts & BORROWS) == 0 && !body_keep(req)) {
        request_drop_no_memory(req);
        return;
    }
    if (is_served && (in = request_decode(req)) == NULL)
        return;
    if ((handler->facts & AUDITED) != 0 && !audit_begin(req)) {
        request_drop_no_memory(req);
        return;
    }
    if (handler->right == AUTHORISE_NONE || authorise_cluster(req, handler->right))
        handler->run(req, in);
    else
        request_refuse(req, WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED);
}
