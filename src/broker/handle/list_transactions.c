#include "broker/handle/handlers_priv.h"

#include "broker/authorise_priv.h"
#include "broker/request_priv.h"
#include "broker/route/gathered_priv.h"
#include "broker/shard_priv.h"
#include "coord/txns.h"
#include "regex/regex.h"
#include "wire/list_transactions.h"

/*
 * ListTransactions (key 66, KIP-664): the transactional ids whose coordinators are here and that
 * pass the filters: of state, producer, duration (KIP-994) and name (KIP-1152).
 */

struct listing {
    struct gathered gathered; /* of struct txn_listed */
    const struct wire_list_transactions_request *in;
    struct regex *pattern; /* NULL: any name */
};

static enum wire_error list(struct gathered_part *part, struct broker_shard *shard)
{
    const struct listing *listing = LIST_ENTRY(part->gathered, struct listing, gathered);
    enum wire_error error = shard->txns == NULL
                                ? WIRE_ERROR_COORDINATOR_NOT_AVAILABLE
                                : coord_txns_list(shard->txns, listing->in, &part->items);

    for (size_t i = 0; i < part->items.count; i++) {
        struct txn_listed *txn = vec_at(&part->items, i);

        txn->transactional_id = arena_copy(&part->arena, txn->transactional_id);
        if (txn->transactional_id.at == NULL) {
            vec_clear(&part->items);
            return WIRE_ERROR_COORDINATOR_NOT_AVAILABLE;
        }
    }
    return error;
}

static bool is_shown(const struct listing *listing, struct slice id)
{
    return (listing->pattern == NULL || regex_matches(listing->pattern, id)) &&
           authorise_quietly(listing->gathered.req, AUTHORISE_DESCRIBE, AUTHORISE_TRANSACTIONAL_ID,
                             id);
}

static bool fill(const struct listing *listing, size_t count,
                 struct wire_list_transactions_response *out)
{
    const struct wire_list_transactions_request *in = listing->in;
    struct arena *arena = &listing->gathered.req->arena;
    struct slice *unknown =
        arena_alloc_array(arena, (size_t)in->state_filters_count + 1, sizeof(*unknown));
    const struct txn_listed *txn;

    out->error_code = (int16_t)gathered_error(&listing->gathered);
    out->transaction_states = arena_alloc_array(arena, count + 1, sizeof(*out->transaction_states));
    if (unknown == NULL || out->transaction_states == NULL)
        return false;
    for (int32_t i = 0; i < in->state_filters_count; i++) {
        if (!txn_is_state_name(in->state_filters[i]))
            unknown[out->unknown_state_filters_count++] = in->state_filters[i];
    }
    out->unknown_state_filters = unknown;
    for (size_t at = 0; (txn = gathered_next(&listing->gathered, &at)) != NULL;) {
        if (is_shown(listing, txn->transactional_id))
            out->transaction_states[out->transaction_states_count++] =
                (struct wire_list_transactions_response_transaction_state){
                    .transactional_id = txn->transactional_id,
                    .producer_id = txn->producer_id,
                    .transaction_state = slice_of_text(txn->state)};
    }
    return true;
}

static void write(struct gathered *gathered, size_t count, struct writer *w)
{
    struct listing *listing = LIST_ENTRY(gathered, struct listing, gathered);
    struct wire_list_transactions_response out;

    wire_list_transactions_response_init(&out);
    if (fill(listing, count, &out))
        wire_list_transactions_response_encode(w, request_version(gathered->req), &out);
    else
        writer_fail(w, E_NOMEM);
    regex_free(listing->pattern);
}

void handle_list_transactions(struct request *req, const struct wire_list_transactions_request *in)
{
    struct listing *listing = arena_alloc(&req->arena, sizeof(*listing));

    if (listing == NULL) {
        request_drop_no_memory(req);
        return;
    }
    listing->in = in;
    listing->gathered = (struct gathered){
        .req = req, .item_size = sizeof(struct txn_listed), .list = list, .write = write};
    if (listing->in->transactional_id_pattern.size > 0 &&
        regex_new(listing->in->transactional_id_pattern, &listing->pattern) != E_OK)
        request_refuse(req, WIRE_ERROR_INVALID_REGULAR_EXPRESSION);
    else if (!gathered_start(&listing->gathered)) {
        regex_free(listing->pattern);
        request_drop_no_memory(req);
    }
}
