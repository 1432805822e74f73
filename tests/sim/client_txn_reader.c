#include "client.h"

#include "base/bytes.h"
#include "base/mem.h"
#include "record/batch.h"
#include "record/control.h"
#include "record/record.h"
#include "wire/error.h"
#include "wire/fetch.h"
#include "wire/metadata.h"

/*
 * A reader of committed records: passes over what the answer says was aborted, as clients do, and
 * tells all the rest.
 */
enum {
    FETCH_VERSION = 12,
    ARENA_MAX = 1 << 20,
    WAIT_MS = 100,
    BYTES_MAX = 16 << 10,
    TICK_MS = 40,
    ABORTED_MAX = 512,
    VALUE_SIZE = 12,
};

struct part {
    int64_t pos;
    int64_t high_watermark;
    int64_t stable;
};

struct txn_reader {
    struct client_world *world;
    struct loop *loop;
    struct client_link *link;
    struct loop_timer timer;
    int number;
    bool has_topic;
    bool is_asking;
    int64_t asked_at_ns; /* the question whose answer came last */
    int64_t asks_at_ns;
    struct part parts[TXN_PARTITIONS];
};

/* The aborted transactions of one answer: to come, under way, ended by their marker. */
struct aborted {
    const struct wire_fetch_response_aborted_transaction *list;
    int32_t count;
    enum { TO_COME, UNDER_WAY, ENDED } state[ABORTED_MAX];
};

static void aborted_reach(struct aborted *a, int64_t offset)
{
    for (int32_t i = 0; i < a->count; i++) {
        if (a->state[i] == TO_COME && a->list[i].first_offset <= offset)
            a->state[i] = UNDER_WAY;
    }
}

static bool aborted_has(struct aborted *a, int64_t producer_id, bool ends)
{
    bool has = false;

    for (int32_t i = 0; i < a->count; i++) {
        if (a->state[i] != UNDER_WAY || a->list[i].producer_id != producer_id)
            continue;
        has = true;
        if (ends)
            a->state[i] = ENDED;
    }
    return has;
}

static bool is_abort(const struct batch_view *batch)
{
    struct record_control_key key;
    struct record_view record;
    struct record_iter it;

    return record_iter_init(&it, batch->bytes, NULL) == E_OK && record_iter_next(&it, &record) &&
           record_control_decode_key(record.key, &key) == E_OK && key.type == RECORD_CONTROL_ABORT;
}

static void record_read(struct txn_reader *c, int index, const int32_t *value)
{
    int copied = value[0] - CLIENT_COPIES;

    if (c->world->copies != NULL && copied >= 0 && copied < CHECK_PARTITIONS)
        group_check_copied(c->world->copies, c->number, copied, value[1]);
    else if (c->world->txns != NULL)
        txn_check_served(c->world->txns, c->number, (struct txn_name){value[0], value[1]}, index,
                         value[2]);
    else
        check_fail(c->world->check, "a record that no transaction has");
}

static void batch_read(struct txn_reader *c, int index, const struct batch_view *batch)
{
    struct record_view record;
    struct record_iter it;
    int32_t value[VALUE_SIZE / sizeof(int32_t)];
    enum err e = record_iter_init(&it, batch->bytes, NULL);

    while (e == E_OK && record_iter_next(&it, &record)) {
        if (record.offset < c->parts[index].pos)
            continue;
        if (record.value.size != VALUE_SIZE) {
            check_fail(c->world->check, "a record that no transaction has");
            return;
        }
        memcpy(value, record.value.at, VALUE_SIZE);
        record_read(c, index, value);
    }
}

static void part_read(struct txn_reader *c, const struct wire_fetch_response_partition_data *in)
{
    struct aborted aborted = {.list = in->aborted_transactions,
                              .count = in->aborted_transactions_count};
    struct part *part = &c->parts[in->partition_index];
    struct batch_iter it = batch_iter_init(slice_of(in->records.at, (size_t)in->records.size));
    struct batch_view batch;

    if (in->error_code != WIRE_ERROR_NONE) {
        client_link_astray(c->link);
        if (!client_is_retriable(in->error_code))
            check_fail(c->world->check, "fetch of committed records says %s",
                       wire_error_name(in->error_code));
        return;
    }
    part->high_watermark = in->high_watermark;
    part->stable = in->last_stable_offset;
    if (aborted.count > ABORTED_MAX)
        check_fail(c->world->check, "%d aborted transactions in one answer", aborted.count);
    while (in->records.size > 0 && aborted.count <= ABORTED_MAX && batch_iter_next(&it, &batch)) {
        int64_t last = batch.header.base_offset + batch.header.last_offset_delta;

        aborted_reach(&aborted, last);
        if (last >= in->last_stable_offset)
            check_fail(c->world->check, "partition %d: offset %lld is served, stable is %lld",
                       in->partition_index, (long long)last, (long long)in->last_stable_offset);
        if (batch_is_control(&batch.header)) {
            if (is_abort(&batch))
                (void)aborted_has(&aborted, batch.header.producer_id, true);
        } else if (!aborted_has(&aborted, batch.header.producer_id, false)) {
            batch_read(c, in->partition_index, &batch);
        }
        if (last >= part->pos)
            part->pos = last + 1;
    }
}

static void fetch_send(struct txn_reader *c)
{
    struct wire_fetch_request_fetch_partition parts[TXN_PARTITIONS];
    struct wire_fetch_request_fetch_topic topic;
    struct wire_fetch_request m;
    struct writer w;

    wire_fetch_request_init(&m);
    wire_fetch_request_fetch_topic_init(&topic);
    m.max_wait_ms = WAIT_MS;
    m.min_bytes = 1;
    m.max_bytes = BYTES_MAX;
    m.isolation_level = 1;
    m.session_epoch = -1;
    m.topics = &topic;
    m.topics_count = 1;
    topic.topic = client_topic_name(CLIENT_TXN_TOPIC);
    topic.partitions = parts;
    topic.partitions_count = c->world->partition_count;
    for (int i = 0; i < c->world->partition_count; i++) {
        wire_fetch_request_fetch_partition_init(&parts[i]);
        parts[i].partition = i;
        parts[i].fetch_offset = c->parts[i].pos;
        parts[i].partition_max_bytes = BYTES_MAX;
    }
    client_link_begin(c->link, WIRE_FETCH_KEY, FETCH_VERSION, &w);
    wire_fetch_request_encode(&w, FETCH_VERSION, &m);
    client_link_send(c->link, &w, NULL);
}

static void pump(struct txn_reader *c)
{
    if (!client_link_is_up(c->link) || c->is_asking)
        return;
    c->is_asking = true;
    c->asks_at_ns = sim_now_ns(c->world->world);
    if (c->has_topic)
        fetch_send(c);
    else
        client_metadata_ask(c->link, CLIENT_TXN_TOPIC);
}

static void on_up(void *ctx)
{
    pump(ctx);
}

static void on_answer(void *ctx, int16_t api, int16_t version, void *request, struct reader *r)
{
    struct txn_reader *c = ctx;
    struct wire_fetch_response m;
    struct arena arena;
    struct uuid id;

    c->is_asking = false;
    arena_init(&arena, ARENA_MAX);
    if (api == WIRE_METADATA_KEY)
        c->has_topic = client_metadata_read(c->link, CLIENT_TXN_TOPIC, version, r, &id);
    else if (wire_fetch_response_decode(r, version, &arena, &m) != E_OK ||
             m.error_code != WIRE_ERROR_NONE)
        check_fail(c->world->check, "a fetch of committed records is not answered");
    else {
        c->asked_at_ns = c->asks_at_ns;
        for (int32_t i = 0; m.responses_count == 1 && i < m.responses[0].partitions_count; i++)
            part_read(c, &m.responses[0].partitions[i]);
    }
    arena_release(&arena);
}

static void on_lost(void *ctx, int16_t api, void *request)
{
    ((struct txn_reader *)ctx)->is_asking = false;
}

static const struct client_events events = {
    .on_up = on_up, .on_answer = on_answer, .on_lost = on_lost};

static void on_tick(struct loop_timer *timer)
{
    struct txn_reader *c = LIST_ENTRY(timer, struct txn_reader, timer);

    pump(c);
    loop_timer_start(c->loop, timer, loop_now_ms(c->loop) + TICK_MS);
}

struct txn_reader *txn_reader_new(struct client_world *world, struct loop *loop, int number)
{
    struct txn_reader *c = mem_must_alloc(sizeof(*c));

    c->world = world;
    c->loop = loop;
    c->number = number;
    for (int i = 0; i < TXN_PARTITIONS; i++)
        c->parts[i].high_watermark = -1;
    c->timer.fire = on_tick;
    c->link = client_link_new(world, loop, &events, c);
    client_link_aim(c->link, CLIENT_TXN_TOPIC);
    loop_timer_start(loop, &c->timer, loop_now_ms(loop) + TICK_MS);
    return c;
}

bool txn_reader_is_at_end(const struct txn_reader *c, int64_t since_ns)
{
    if (c->asked_at_ns < since_ns)
        return false;
    for (int i = 0; i < c->world->partition_count; i++) {
        if (c->parts[i].pos != c->parts[i].high_watermark ||
            c->parts[i].stable != c->parts[i].high_watermark)
            return false;
        if (c->world->txns != NULL && c->parts[i].pos < txn_check_floor(c->world->txns, i))
            return false;
    }
    return true;
}

int64_t txn_reader_position(const struct txn_reader *c)
{
    return c->parts[0].pos;
}
