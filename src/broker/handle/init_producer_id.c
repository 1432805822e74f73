#include "broker/handle/handlers_priv.h"

#include "broker/authorise_priv.h"
#include "broker/producer_ids_priv.h"
#include "broker/request_priv.h"
#include "broker/route/transacted_priv.h"
#include "broker/shard_priv.h"
#include "wire/init_producer_id.h"

/*
 * InitProducerId (key 22): an id for an idempotent producer, from the block that the shard has; or
 * an id and an epoch for a transactional one, from its coordinator (txn/init.c).
 */

enum { KNOWS_FENCED_SINCE = 4 };

struct init {
    struct request *req;
    struct shard_id_wait wait;
};

static void answer(struct request *req, struct writer *w, const struct coord_txn_call *result)
{
    struct wire_init_producer_id_response out;

    wire_init_producer_id_response_init(&out);
    out.error_code = (int16_t)transacted_error(req, result->error, KNOWS_FENCED_SINCE);
    out.producer_id = result->producer_id;
    out.producer_epoch = result->producer_epoch;
    wire_init_producer_id_response_encode(w, request_version(req), &out);
}

/* ---- idempotent ---- */

static void init_answer(struct request *req, enum wire_error error, int64_t producer_id)
{
    const struct coord_txn_call result = {
        .error = error,
        .producer_id = producer_id,
        .producer_epoch = error == WIRE_ERROR_NONE ? 0 : -1,
    };
    struct writer w = request_answer_begin(req);

    answer(req, &w, &result);
    request_answer_finish(req, &w);
}

static void init_idempotent(struct init *init)
{
    int64_t id = shard_take_producer_id(init->req->shard);

    if (id >= 0)
        init_answer(init->req, WIRE_ERROR_NONE, id);
    else
        shard_await_producer_id(init->req->shard, &init->wait);
}

static void ids_came(struct shard_id_wait *wait, enum wire_error error)
{
    struct init *init = LIST_ENTRY(wait, struct init, wait);

    if (error != WIRE_ERROR_NONE)
        init_answer(init->req, error, -1);
    else
        init_idempotent(init);
}

static void handle_idempotent(struct request *req, const struct wire_init_producer_id_request *in)
{
    struct init *init = arena_alloc(&req->arena, sizeof(*init));

    if (init == NULL) {
        request_drop_no_memory(req);
    } else if ((in->producer_id == -1) != (in->producer_epoch == -1)) {
        init_answer(req, WIRE_ERROR_INVALID_REQUEST, -1);
    } else if (!authorise_any(req, AUTHORISE_WRITE, AUTHORISE_TOPIC) &&
               !authorise_cluster(req, AUTHORISE_IDEMPOTENT_WRITE)) {
        init_answer(req, WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED, -1);
    } else {
        init->req = req;
        init->wait.ready = ids_came;
        init_idempotent(init);
    }
}

/* ---- transactional ---- */

static void handle_transactional(struct request *req,
                                 const struct wire_init_producer_id_request *in)
{
    struct transacted_single *s = transacted_single_new(req, COORD_TXN_INIT);

    if (s == NULL)
        return;
    s->encode = answer;
    s->t.txn.request.init = in;
    if (in->transactional_id.size == 0 || (in->producer_id == -1) != (in->producer_epoch == -1))
        transacted_single_refuse(s, WIRE_ERROR_INVALID_REQUEST);
    else if (authorise(req, AUTHORISE_WRITE, AUTHORISE_TRANSACTIONAL_ID, in->transactional_id))
        transacted_single_start(s, in->transactional_id);
    else
        transacted_single_refuse(s, WIRE_ERROR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
}

void handle_init_producer_id(struct request *req, const struct wire_init_producer_id_request *in)
{
    if (in->transactional_id.at != NULL)
        handle_transactional(req, in);
    else
        handle_idempotent(req, in);
}
