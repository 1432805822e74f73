#include "api/bundle_priv.h"

#include "api/batches_priv.h"
#include "api/produce_priv.h"
#include "api/route_priv.h"
#include "base/mem.h"
#include "os/os.h"
#include "wire/api.h"
#include "wire/error.h"
#include "wire/produce.h"

enum {
    FULL_BYTES = 64 * 1024,
    OPEN_MAX = 64,
    KEPT_MAX = 64,
    BUILDER_BYTES_MAX = FULL_BYTES + 4 * API_BUNDLE_REQUEST_BYTES_MAX,
    ARENA_BYTES_MAX = 64 * 1024,
};

struct bundle {
    struct list_node node; /* among the open or the free ones */
    struct api_ask ask;
    struct api_shard *shard;
    struct list_node produces; /* never empty while it is in use */
    int32_t partition;
    struct batch_builder builder;
    struct arena arena; /* of the answer */
};

/* ---- life ---- */

void api_bundles_init(struct bundles *all)
{
    list_init(&all->open);
    list_init(&all->free);
}

static void release(struct bundle *b)
{
    batch_builder_release(&b->builder);
    arena_release(&b->arena);
    mem_free(b);
}

void api_bundles_release(struct api_shard *shard)
{
    struct list_node *node;

    loop_timer_stop(shard->loop, &shard->bundles.timer);
    while ((node = list_pop_front(&shard->bundles.free)) != NULL)
        release(LIST_ENTRY(node, struct bundle, node));
}

static void bundle_free(struct bundle *b)
{
    struct bundles *all = &b->shard->bundles;

    api_ask_cancel(&b->ask);
    if (list_is_linked(&b->node)) {
        list_remove(&b->node);
        all->open_count--;
    }
    if (all->free_count >= KEPT_MAX) {
        release(b);
        return;
    }
    batch_builder_clear(&b->builder);
    arena_clear(&b->arena);
    list_push_front(&all->free, &b->node);
    all->free_count++;
}

void api_bundle_leave(struct produce *p)
{
    struct bundle *b = p->bundle;

    list_remove(&p->node);
    p->bundle = NULL;
    if (b != NULL && list_is_empty(&b->produces))
        bundle_free(b);
}

/* ---- the answer ---- */

/* From here on the bundle does not go with the last of its calls. */
static void detach(struct bundle *b)
{
    for (struct list_node *n = b->produces.next; n != &b->produces; n = n->next)
        LIST_ENTRY(n, struct produce, node)->bundle = NULL;
}

static void on_failure(struct api_ask *ask, enum err e)
{
    struct bundle *b = LIST_ENTRY(ask, struct bundle, ask);
    struct list_node *node;

    detach(b);
    while ((node = list_pop_front(&b->produces)) != NULL)
        api_produce_take(LIST_ENTRY(node, struct produce, node), e, NULL, 0);
    bundle_free(b);
}

static void on_answer(struct api_ask *ask, struct slice body)
{
    struct bundle *b = LIST_ENTRY(ask, struct bundle, ask);
    struct wire_produce_response_partition_produce_response result;
    struct reader r = reader_init(body.at, body.size);
    struct wire_produce_response out;
    enum err e = wire_produce_response_decode(&r, API_PRODUCE_VERSION, &b->arena, &out);
    struct list_node *node;
    bool is_alone;

    if (e == E_OK && (out.responses_count != 1 || out.responses[0].partition_responses_count != 1))
        e = E_CORRUPT;
    if (e != E_OK) {
        on_failure(ask, e);
        return;
    }
    result = out.responses[0].partition_responses[0];
    is_alone = b->produces.next == b->produces.prev;
    detach(b);
    while ((node = list_pop_front(&b->produces)) != NULL) {
        struct produce *p = LIST_ENTRY(node, struct produce, node);

        if (result.error_code != 0 && !is_alone && !api_is_passing(result.error_code, E_OK)) {
            api_produce_alone(p);
            continue;
        }
        result.base_offset = out.responses[0].partition_responses[0].base_offset + p->first;
        api_produce_take(p, E_OK, &result, out.throttle_time_ms);
    }
    bundle_free(b);
}

/* ---- the request ---- */

static void bundle_send(struct bundle *b)
{
    struct api_shard *shard = b->shard;
    const struct produce *first = LIST_ENTRY(b->produces.next, struct produce, node);
    struct wire_produce_request_partition_produce_data part;
    struct writer w;
    enum err e;

    list_remove(&b->node);
    shard->bundles.open_count--;
    shard->next_partition++;
    buf_clear(&shard->batches);
    e = batch_builder_finish(&b->builder, &shard->batches);
    if (e != E_OK) {
        on_failure(&b->ask, e);
        return;
    }
    wire_produce_request_partition_produce_data_init(&part);
    part.index = b->partition;
    part.records.at = shard->batches.at;
    part.records.size = (int32_t)shard->batches.size;
    w = api_ask_begin(&b->ask, first->call, WIRE_API_PRODUCE, API_PRODUCE_VERSION);
    b->ask.ask.node_id = api_leader(first->call, first->in.topic, b->partition);
    b->ask.ask.has_built = true;
    b->ask.answered = on_answer;
    b->ask.failed = on_failure;
    api_produce_encode(&w, &first->in, &part, 1);
    api_ask_send(&b->ask, &w);
}

static void send_all(struct loop_timer *timer)
{
    struct bundles *all = LIST_ENTRY(timer, struct bundles, timer);
    struct list_node *node;

    while ((node = list_first(&all->open)) != NULL)
        bundle_send(LIST_ENTRY(node, struct bundle, node));
}

static bool is_like(const struct produce *a, const struct produce *b)
{
    return grpc_call_client(a->call) == grpc_call_client(b->call) &&
           a->in.compression == b->in.compression && a->in.acks == b->in.acks &&
           slice_equal(a->in.topic, b->in.topic) &&
           slice_equal(grpc_call_client_id(a->call), grpc_call_client_id(b->call)) &&
           slice_equal(grpc_call_authorization(a->call), grpc_call_authorization(b->call));
}

static struct bundle *bundle_find(const struct produce *p, int32_t partition)
{
    struct bundles *all = &p->shard->bundles;

    for (struct list_node *n = all->open.next; n != &all->open; n = n->next) {
        struct bundle *b = LIST_ENTRY(n, struct bundle, node);

        if (b->partition == partition &&
            is_like(p, LIST_ENTRY(b->produces.next, struct produce, node)))
            return b;
    }
    return NULL;
}

static struct bundle *bundle_open(const struct produce *p, int32_t partition)
{
    struct bundles *all = &p->shard->bundles;
    struct batch_options options = api_batches_options(&p->in);
    struct list_node *node = list_pop_front(&all->free);
    struct bundle *b;

    options.size_max = BUILDER_BYTES_MAX;
    if (node != NULL) {
        b = LIST_ENTRY(node, struct bundle, node);
        all->free_count--;
        b->builder.options = options;
    } else {
        b = mem_alloc_zero(sizeof(*b));
        if (b == NULL)
            return NULL;
        batch_builder_init(&b->builder, &options);
        arena_init(&b->arena, ARENA_BYTES_MAX);
        list_init(&b->produces);
    }
    b->shard = p->shard;
    b->partition = partition;
    if (all->open_count == OPEN_MAX)
        send_all(&all->timer);
    if (list_is_empty(&all->open)) {
        all->timer.fire = send_all;
        loop_timer_start(b->shard->loop, &all->timer, loop_now_ms(b->shard->loop));
    }
    list_push_back(&all->open, &b->node);
    all->open_count++;
    return b;
}

bool api_bundle_join(struct produce *p, int32_t partition)
{
    struct bundle *b = bundle_find(p, partition);
    enum err e;

    if (b == NULL)
        b = bundle_open(p, partition);
    if (b == NULL)
        return false;
    p->first = b->builder.record_count;
    e = api_batches_add(&b->builder, &p->arena, &p->in,
                        os_stamp_ms(loop_os(p->shard->loop), loop_wall_ms(p->shard->loop)));
    if (e != E_OK) { /* it will be told when it comes alone */
        if (list_is_empty(&b->produces))
            bundle_free(b);
        return false;
    }
    p->record_count = b->builder.record_count - p->first;
    p->bundle = b;
    list_push_back(&b->produces, &p->node);
    if (batch_builder_size(&b->builder) >= FULL_BYTES)
        bundle_send(b);
    return true;
}
