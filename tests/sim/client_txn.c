#include "client.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "record/builder.h"
#include "wire/end_txn.h"
#include "wire/error.h"
#include "wire/find_coordinator.h"
#include "wire/init_producer_id.h"
#include "wire/metadata.h"
#include "wire/offset_fetch.h"
#include "wire/produce.h"
#include "wire/txn_offset_commit.h"

/*
 * A transactional producer of KIP-890: one request at a time, sent again until it is answered. Each
 * transaction writes records, and says with an offset of the client's own group which one it is.
 * Now and then the client forgets everything in the middle and begins anew, as a process that was
 * killed does: then that offset tells it what became of its last transaction. What it has sent may
 * still arrive; and some requests go twice, over two connections.
 *
 * In some worlds all of them leave in the middle of the faults, as soon as a commit is answered.
 * Nobody asks the coordinator again, which has to finish by itself.
 *
 *   METADATA -> COORDINATORS -> INIT -> RECALL -> WRITE ... -> OFFSET -> END -> WRITE ...
 *                                ^------------------+------------+--------+
 */
enum {
    BATCHES_MAX = 5, /* of a transaction */
    RECORDS_MAX = 4, /* of a batch */
    BATCH_BYTES_MAX = 4096,
    ARENA_MAX = 1 << 20,
    TICK_MS_MAX = 10,
    BACK_OFF_MS = 30,
    DIES = 80,   /* one step of so many */
    ECHOES = 10, /* one request of so many goes twice */
};

enum step {
    STEP_METADATA,
    STEP_GROUP_COORDINATOR,
    STEP_COORDINATOR,
    STEP_INIT,
    STEP_RECALL,
    STEP_WRITE,
    STEP_OFFSET,
    STEP_END,
    STEP_OVER,
};

struct txn_client {
    struct client_world *world;
    struct loop *loop;
    struct client_link *links[STEP_OVER]; /* by step; all the same one if there is one broker */
    struct client_link *echo;             /* for what goes twice; nobody listens to its answers */
    struct loop_timer timer;
    char id[16]; /* transactional, and of its group */
    enum step step;
    bool is_asking;
    bool is_last; /* nothing comes after this transaction */
    bool commits;
    bool has_asked; /* to commit, perhaps with success */
    struct client_txn txn;
    struct txn_name name; /* of the transaction */
    int32_t committed;    /* the last one that was; -1: none */
    int batches_left;
    int32_t sequences[TXN_PARTITIONS]; /* and records of this transaction */
    int partition;                     /* of the batch on its way */
    int32_t count;                     /* its records; 0: none is on its way */
};

static struct rng *rng_of(struct txn_client *c)
{
    return sim_rng(c->world->world);
}

static void begin(struct txn_client *c)
{
    c->step = STEP_OVER;
    if (c->is_last || ++c->name.number == TXN_COUNT_MAX)
        return;
    c->is_last = c->world->is_ending || c->world->is_leaving || c->name.number == TXN_COUNT_MAX - 1;
    c->step = STEP_WRITE;
    c->batches_left = 1 + (int)rng_below(rng_of(c), BATCHES_MAX);
    c->commits = c->is_last || rng_chance(rng_of(c), 2, 3);
    c->has_asked = false;
    c->count = 0;
    memset(c->sequences, 0, sizeof(c->sequences));
    txn_check_fate(c->world->txns, c->name, TXN_FATE_OPEN);
}

/* It was fenced, or has died: whoever comes next ends what is open. */
static void start_over(struct txn_client *c)
{
    if (!c->has_asked && c->name.number >= 0)
        txn_check_fate(c->world->txns, c->name, TXN_FATE_ABORTED);
    c->is_last = false; /* the last one has to be committed */
    c->step = STEP_INIT;
}

/* ---- questions ---- */

static void ask_metadata(struct txn_client *c, struct client_link *to)
{
    client_metadata_ask(to, CLIENT_TXN_TOPIC);
}

static void ask_coordinator(struct txn_client *c, struct client_link *to)
{
    client_ask_coordinator(to, c->id, c->step == STEP_COORDINATOR);
}

static void ask_init(struct txn_client *c, struct client_link *to)
{
    client_ask_init(to, &c->txn);
}

static void ask_end(struct txn_client *c, struct client_link *to)
{
    if (c->commits) {
        txn_check_fate(c->world->txns, c->name, TXN_FATE_ASKED);
        c->has_asked = true;
    }
    client_ask_end(to, &c->txn, c->commits);
}

/* The same bytes at every try. A record says which of its transaction it is. */
static void batch_encode(struct txn_client *c, struct buf *out)
{
    struct batch_options options = batch_options_init(0);
    struct batch_builder builder;
    enum err e = E_OK;

    options.producer_id = c->txn.producer_id;
    options.producer_epoch = c->txn.epoch;
    options.base_sequence = c->sequences[c->partition];
    options.transactional = true;
    batch_builder_init(&builder, &options);
    for (int32_t i = 0; e == E_OK && i < c->count; i++) {
        int32_t value[] = {c->name.client, c->name.number, c->sequences[c->partition] + i};

        e = batch_builder_add(&builder,
                              &(struct record_draft){.timestamp_ms = loop_wall_ms(c->loop),
                                                     .value = slice_of(value, sizeof(value))});
    }
    if (e == E_OK)
        e = batch_builder_finish(&builder, out);
    if (e != E_OK)
        check_fail(c->world->check, "a batch is not built: %s", err_text(e));
    batch_builder_release(&builder);
}

static void ask_write(struct txn_client *c, struct client_link *to)
{
    struct buf bytes;

    if (c->count == 0) {
        c->partition = (int)rng_below(rng_of(c), (uint64_t)c->world->partition_count);
        c->count = 1 + (int32_t)rng_below(rng_of(c), RECORDS_MAX);
    }
    buf_init(&bytes, BATCH_BYTES_MAX);
    batch_encode(c, &bytes);
    client_ask_write(to, &c->txn, c->partition, &bytes);
    buf_release(&bytes);
}

/* The offset of a transaction is its number and one. */
static struct client_position position_of(const struct txn_client *c)
{
    return (struct client_position){
        .group = c->id, .topic = CLIENT_TXN_TOPIC, .offset = c->name.number + 1};
}

static void ask_offset(struct txn_client *c, struct client_link *to)
{
    struct client_position at = position_of(c);

    client_ask_txn_offset(to, &c->txn, &at);
}

static void ask_recall(struct txn_client *c, struct client_link *to)
{
    struct client_position at = position_of(c);

    client_ask_position(to, &at);
}

static void ask(struct txn_client *c, struct client_link *to)
{
    static void (*const asks[])(struct txn_client *, struct client_link *) = {
        [STEP_METADATA] = ask_metadata,       [STEP_GROUP_COORDINATOR] = ask_coordinator,
        [STEP_COORDINATOR] = ask_coordinator, [STEP_INIT] = ask_init,
        [STEP_RECALL] = ask_recall,           [STEP_WRITE] = ask_write,
        [STEP_OFFSET] = ask_offset,           [STEP_END] = ask_end,
    };

    asks[c->step](c, to);
}

static void pump(struct txn_client *c)
{
    if (c->step == STEP_WRITE && c->count == 0 && c->batches_left == 0)
        c->step = STEP_OFFSET;
    if (c->step == STEP_OVER || c->is_asking || !client_link_is_up(c->links[c->step]))
        return;
    c->is_asking = true;
    ask(c, c->links[c->step]);
    if (!c->world->is_ending && client_link_is_up(c->echo) && rng_chance(rng_of(c), 1, ECHOES))
        ask(c, c->echo);
}

/* ---- answers ---- */

/* True: go on; else the next tick asks again, or everything starts over. */
static bool is_done(struct txn_client *c, const char *what, int16_t error)
{
    sim_trace(c->world->world, NULL, what, (uint64_t)c->name.client << 16 | (uint16_t)error,
              (uint64_t)c->name.number);
    if (error == WIRE_ERROR_NONE)
        return true;
    if (client_is_fenced(error))
        start_over(c);
    else if (!client_is_passing(error))
        check_fail(c->world->check, "client %d transaction %d: %s says %s", c->name.client,
                   c->name.number, what, wire_error_name(error));
    else
        client_link_astray(c->links[c->step]);
    return false;
}

static void on_init(struct txn_client *c, const struct wire_init_producer_id_response *m)
{
    if (!is_done(c, "init", m->error_code))
        return;
    c->txn.producer_id = m->producer_id;
    c->txn.epoch = m->producer_epoch;
    c->step = STEP_RECALL;
}

/* The offset that came with its last commit: of the last transaction, or of the one before. */
static void on_recall(struct txn_client *c, const struct wire_offset_fetch_response *m)
{
    int64_t offset = -1;
    int64_t number;

    if (!is_done(c, "recall", client_position_read(m, &offset)))
        return;
    number = offset < 0 ? -1 : offset - 1;
    if (number != c->committed && (number != c->name.number || !c->has_asked))
        check_fail(c->world->check, "client %d: its offset is of transaction %lld, not %d",
                   c->name.client, (long long)number, c->committed);
    else if (c->has_asked)
        txn_check_fate(c->world->txns, c->name,
                       number == c->name.number ? TXN_FATE_COMMITTED : TXN_FATE_ABORTED);
    c->committed = (int32_t)number;
    begin(c);
}

static void on_offset(struct txn_client *c, const struct wire_txn_offset_commit_response *m)
{
    if (m->topics_count != 1 || m->topics[0].partitions_count != 1) {
        check_fail(c->world->check, "client %d: no answer to its offset", c->name.client);
    } else if (is_done(c, "offset", m->topics[0].partitions[0].error_code)) {
        c->step = STEP_END;
        if (c->is_last && c->world->on_last_end != NULL)
            c->world->on_last_end(c->world->leader_ctx);
    }
}

static void on_written(struct txn_client *c, const struct wire_produce_response *m)
{
    int16_t error = m->responses_count == 1 && m->responses[0].partition_responses_count == 1
                        ? m->responses[0].partition_responses[0].error_code
                        : (int16_t)WIRE_ERROR_UNKNOWN_SERVER_ERROR;

    if (!is_done(c, "write", error))
        return;
    txn_check_written(c->world->txns, c->name, c->partition,
                      m->responses[0].partition_responses[0].base_offset, c->count);
    c->sequences[c->partition] += c->count;
    c->count = 0;
    c->batches_left--;
}

static void on_end(struct txn_client *c, const struct wire_end_txn_response *m)
{
    if (!is_done(c, "end", m->error_code))
        return;
    txn_check_fate(c->world->txns, c->name, c->commits ? TXN_FATE_COMMITTED : TXN_FATE_ABORTED);
    if (c->commits)
        c->committed = c->name.number;
    c->txn.producer_id = m->producer_id;
    c->txn.epoch = m->producer_epoch;
    begin(c);
}

static void on_answer(void *ctx, int16_t api, int16_t version, void *request, struct reader *r)
{
    struct txn_client *c = ctx;
    struct arena arena;
    struct uuid id;

    c->is_asking = false;
    arena_init(&arena, ARENA_MAX);
    if (api == WIRE_METADATA_KEY) {
        if (client_metadata_read(c->links[c->step], CLIENT_TXN_TOPIC, version, r, &id))
            c->step = STEP_GROUP_COORDINATOR;
    } else if (api == WIRE_FIND_COORDINATOR_KEY) {
        CLIENT_READ(c->world, find_coordinator, if (is_done(c, "find", m_.error_code)) c->step++);
    } else if (api == WIRE_INIT_PRODUCER_ID_KEY) {
        CLIENT_READ(c->world, init_producer_id, on_init(c, &m_));
    } else if (api == WIRE_OFFSET_FETCH_KEY) {
        CLIENT_READ(c->world, offset_fetch, on_recall(c, &m_));
    } else if (api == WIRE_TXN_OFFSET_COMMIT_KEY) {
        CLIENT_READ(c->world, txn_offset_commit, on_offset(c, &m_));
    } else if (api == WIRE_PRODUCE_KEY) {
        CLIENT_READ(c->world, produce, on_written(c, &m_));
    } else {
        CLIENT_READ(c->world, end_txn, on_end(c, &m_));
    }
    arena_release(&arena);
}

static void on_lost(void *ctx, int16_t api, void *request)
{
    ((struct txn_client *)ctx)->is_asking = false;
}

static void on_up(void *ctx)
{
    pump(ctx);
}

static const struct client_events events = {
    .on_up = on_up, .on_answer = on_answer, .on_lost = on_lost};

static void on_tick(struct loop_timer *timer)
{
    struct txn_client *c = LIST_ENTRY(timer, struct txn_client, timer);

    if (!c->world->is_ending && c->step > STEP_INIT && c->step < STEP_OVER &&
        rng_chance(rng_of(c), 1, DIES)) {
        client_link_reset(c->links[c->step]); /* what it sent may still be on its way */
        start_over(c);
    }
    pump(c);
    loop_timer_start(c->loop, timer, loop_now_ms(c->loop) + rng_between(rng_of(c), 1, TICK_MS_MAX));
}

/* To whom each step speaks. */
static void links_make(struct txn_client *c)
{
    struct client_link *partition = client_link_new(c->world, c->loop, &events, c);
    bool is_one = c->world->leader_of == NULL;
    struct client_link *group = is_one ? partition : client_link_new(c->world, c->loop, &events, c);
    struct client_link *coordinator =
        is_one ? partition : client_link_new(c->world, c->loop, &events, c);

    client_link_aim(partition, CLIENT_TXN_TOPIC);
    if (!is_one) {
        client_link_aim(group, CLIENT_OFFSETS_TOPIC);
        client_link_aim(coordinator, CLIENT_TXN_STATE_TOPIC);
    }
    c->links[STEP_METADATA] = c->links[STEP_WRITE] = partition;
    c->links[STEP_GROUP_COORDINATOR] = c->links[STEP_RECALL] = c->links[STEP_OFFSET] = group;
    c->links[STEP_COORDINATOR] = c->links[STEP_INIT] = c->links[STEP_END] = coordinator;
}

struct txn_client *txn_client_new(struct client_world *world, struct loop *loop, int number)
{
    struct txn_client *c = mem_must_alloc(sizeof(*c));

    c->world = world;
    c->loop = loop;
    c->name = (struct txn_name){.client = number, .number = -1};
    snprintf(c->id, sizeof(c->id), "txn-%d", number);
    c->txn.id = c->id;
    c->timer.fire = on_tick;
    c->committed = -1;
    links_make(c);
    c->echo = client_link_new(world, loop, &client_deaf, c);
    client_link_aim(c->echo, CLIENT_TXN_TOPIC);
    loop_timer_start(loop, &c->timer, loop_now_ms(loop) + TICK_MS_MAX);
    return c;
}

bool txn_client_is_over(const struct txn_client *c)
{
    return c->step == STEP_OVER;
}
