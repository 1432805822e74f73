#include "broker/handle/handlers_priv.h"

#include "broker/authorise_priv.h"
#include "broker/request_priv.h"
#include "broker/route/transacted_priv.h"
#include "wire/describe_transactions.h"

/* DescribeTransactions (key 65, KIP-664): each id is asked for at its coordinator. */

enum { ITEM_ARENA_MAX = 64 * 1024 * 1024 };

struct describing;

struct item {
    struct transacted asked;
    struct describing *describing;
    struct arena arena; /* of the answer, filled on the coordinator's shard */
    struct slice id;
    enum wire_error refusal;
};

struct describing {
    struct request *req;
    struct item *items;
    int32_t count;
    int32_t pending;
};

/* Topics that the client may not see are left out. */
static void hide_topics(struct request *req,
                        struct wire_describe_transactions_response_transaction_state *state)
{
    int32_t kept = 0;

    for (int32_t i = 0; i < state->topics_count; i++) {
        if (authorise_quietly(req, AUTHORISE_DESCRIBE, AUTHORISE_TOPIC, state->topics[i].topic))
            state->topics[kept++] = state->topics[i];
    }
    state->topics_count = kept;
}

static void fill(struct describing *d, struct wire_describe_transactions_response *out)
{
    out->transaction_states_count = d->count;
    for (int32_t i = 0; i < d->count; i++) {
        struct wire_describe_transactions_response_transaction_state *state =
            &out->transaction_states[i];
        const struct item *item = &d->items[i];
        enum wire_error error =
            item->refusal != WIRE_ERROR_NONE ? item->refusal : item->asked.txn.error;

        wire_describe_transactions_response_transaction_state_init(state);
        state->transactional_id = item->id;
        state->error_code = (int16_t)error;
        if (error != WIRE_ERROR_NONE)
            continue;
        *state = *item->asked.txn.described;
        hide_topics(d->req, state);
    }
}

static void put_back(struct describing *d)
{
    struct wire_describe_transactions_response out;
    struct writer w;

    if (--d->pending > 0)
        return;
    w = request_answer_begin(d->req);
    wire_describe_transactions_response_init(&out);
    out.transaction_states =
        arena_alloc_array(&d->req->arena, (size_t)d->count + 1, sizeof(*out.transaction_states));
    if (out.transaction_states == NULL) {
        writer_fail(&w, E_NOMEM);
    } else {
        fill(d, &out);
        wire_describe_transactions_response_encode(&w, request_version(d->req), &out);
    }
    for (int32_t i = 0; i < d->count; i++)
        arena_release(&d->items[i].arena);
    request_answer_finish(d->req, &w);
}

static void item_back(struct transacted *asked)
{
    put_back(LIST_ENTRY(asked, struct item, asked)->describing);
}

static void item_start(struct describing *d, struct item *item, struct slice id)
{
    item->describing = d;
    item->id = id;
    arena_init(&item->arena, ITEM_ARENA_MAX);
    if (!authorise(d->req, AUTHORISE_DESCRIBE, AUTHORISE_TRANSACTIONAL_ID, id)) {
        item->refusal = WIRE_ERROR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        return;
    }
    item->asked.txn.kind = COORD_TXN_DESCRIBE;
    item->asked.txn.request.transactional_id = id;
    item->asked.txn.arena = &item->arena;
    item->asked.back = item_back;
    d->pending++;
    transact(&item->asked, d->req->shard, id);
}

void handle_describe_transactions(struct request *req,
                                  const struct wire_describe_transactions_request *in)
{
    struct describing *d = arena_alloc(&req->arena, sizeof(*d));

    if (d == NULL) {
        request_drop_no_memory(req);
        return;
    }
    d->req = req;
    d->items =
        arena_alloc_array(&req->arena, (size_t)in->transactional_ids_count + 1, sizeof(*d->items));
    if (d->items == NULL) {
        request_drop_no_memory(req);
        return;
    }
    d->count = in->transactional_ids_count;
    d->pending = 1; /* ours, so that nothing ends under us */
    for (int32_t i = 0; i < d->count; i++)
        item_start(d, &d->items[i], in->transactional_ids[i]);
    put_back(d);
}
