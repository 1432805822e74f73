#include "console/ask_priv.h"

#include <string.h>

#include "base/sort.h"
#include "broker/broker.h"
#include "wire/codecs.h"
#include "wire/list_offsets.h"
#include "wire/metadata.h"

enum { REQUEST_BYTES_MAX = 64 * 1024 * 1024, TIMEOUT_MS = 5000 };

/* ---- on the shard ---- */

static void one_less(struct console_job *job)
{
    if (--job->asks_left == 0)
        console_wake(job);
}

static void on_answer(struct broker_ask *ask, enum err e, struct slice body)
{
    struct console_ask *a = LIST_ENTRY(ask, struct console_ask, ask);

    if (e == E_OK)
        a->answer = arena_copy(&a->job->arena, body);
    a->err = e == E_OK && a->answer.at == NULL ? E_NOMEM : e;
    one_less(a->job);
}

static void asks_start(struct console_job *job, void *ctx)
{
    struct broker *broker = job->console->broker;

    if (job->guest == NULL)
        job->guest = broker_guest_new(broker, CONSOLE_SHARD, job->peer);
    job->asks_left = job->ask_count + 1; /* an answer may come at once */
    for (size_t i = 0; i < job->ask_count; i++) {
        struct console_ask *a = &job->asks[i];

        a->ask.guest = job->guest;
        if (job->guest == NULL || !broker_is_serving(broker))
            on_answer(&a->ask, job->guest == NULL ? E_NOMEM : E_CLOSED, slice_of(NULL, 0));
        else
            broker_ask(&a->ask, &a->request);
    }
    one_less(job);
}

/* ---- on the job's thread ---- */

static enum err ask_init(struct console_job *job, const struct console_call *call,
                         struct console_ask *a)
{
    struct writer w = writer_init(&a->request);

    a->job = job;
    a->ask = (struct broker_ask){.api_key = call->key,
                                 .version = call->version,
                                 .node_id = call->node_id,
                                 .waits = call->waits,
                                 .timeout_ms = call->timeout_ms > 0 ? call->timeout_ms : TIMEOUT_MS,
                                 .client_id = slice_of_text("console"),
                                 .principal = job->principal,
                                 .done = on_answer};
    buf_init(&a->request, REQUEST_BYTES_MAX);
    wire_codec_find(call->key)->request_encode(&w, call->version, call->request);
    return writer_done(&w);
}

static enum err answer_read(struct console_job *job, const struct console_ask *a,
                            struct console_call *call)
{
    const struct wire_codec *codec = wire_codec_find(call->key);
    struct reader r = reader_init(a->answer.at, a->answer.size);

    if (a->err != E_OK)
        return a->err;
    call->response = arena_alloc(&job->arena, codec->response_size);
    return call->response == NULL
               ? E_NOMEM
               : codec->response_decode(&r, call->version, &job->arena, call->response);
}

enum err console_ask_each(struct console_job *job, struct console_call *calls, size_t count)
{
    struct console_ask *asks = console_items(job, count, sizeof(*asks));
    enum err e = E_OK;

    if (asks == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count && e == E_OK; i++)
        e = ask_init(job, &calls[i], &asks[i]);
    if (e == E_OK) {
        job->asks = asks;
        job->ask_count = count;
        e = console_wait(job, console_shard_loop(job), asks_start, NULL);
    }
    if (e == E_OK)
        job->ask_count = 0;
    for (size_t i = 0; i < count; i++) {
        buf_release(&asks[i].request);
        calls[i].err = e == E_OK ? answer_read(job, &asks[i], &calls[i]) : e;
    }
    return e;
}

enum err console_ask_all(struct console_job *job, struct console_call *calls, size_t count)
{
    enum err e = console_ask_each(job, calls, count);

    for (size_t i = 0; i < count && e == E_OK; i++) {
        e = calls[i].err;
        if (e == E_AGAIN || e == E_TIMEOUT)
            e = console_fail(job, HTTP_UNAVAILABLE, "broker %d does not answer", calls[i].node_id);
    }
    return e;
}

enum err console_ask(struct console_job *job, struct console_call call, void *response_out)
{
    enum err e = console_ask_all(job, &call, 1);

    if (e == E_OK)
        memcpy(response_out, call.response, wire_codec_find(call.key)->response_size);
    return e;
}

/* ---- metadata ---- */

enum { METADATA_VERSION = 9 }; /* later ones name topics by their ids, too */

enum err console_ask_brokers(struct console_job *job, struct console_call call,
                             struct console_call **calls_out, size_t *count_out)
{
    const struct wire_metadata_request no_topics = {0};
    struct wire_metadata_response cluster;
    struct console_call *calls;
    enum err e = console_ask(job, CONSOLE_CALL(METADATA, METADATA_VERSION, &no_topics), &cluster);

    if (e != E_OK)
        return e;
    calls = console_items(job, (size_t)cluster.brokers_count, sizeof(*calls));
    if (calls == NULL)
        return E_NOMEM;
    for (int32_t i = 0; i < cluster.brokers_count; i++) {
        calls[i] = call;
        calls[i].node_id = cluster.brokers[i].node_id;
    }
    *calls_out = calls;
    *count_out = (size_t)cluster.brokers_count;
    return console_ask_all(job, calls, *count_out);
}

enum err console_metadata(struct console_job *job, struct slice name,
                          struct wire_metadata_response *out)
{
    struct wire_metadata_request_metadata_request_topic topic = {.name = name};
    const struct wire_metadata_request in = {.topics = &topic,
                                             .topics_count = name.at == NULL ? -1 : 1};

    return console_ask(job, CONSOLE_CALL(METADATA, METADATA_VERSION, &in), out);
}

enum err console_topic(struct console_job *job, struct slice name,
                       const struct wire_metadata_response_metadata_response_topic **topic_out)
{
    struct wire_metadata_response out;
    enum err e;

    if (name.size == 0)
        return console_fail(job, HTTP_BAD_REQUEST, "name a topic");
    e = console_metadata(job, name, &out);
    if (e == E_OK && out.topics_count != 1)
        e = E_CORRUPT;
    if (e == E_OK)
        e = console_check(job, out.topics[0].error_code, slice_of(NULL, 0));
    if (e == E_OK)
        *topic_out = &out.topics[0];
    return e;
}

struct places {
    struct console_place *at;
    size_t count;
};

static void places_find(struct console_job *job, void *ctx)
{
    const struct broker *broker = job->console->broker;
    const struct places *all = ctx;

    for (struct console_place *p = all->at; p < all->at + all->count; p++)
        p->node_id = p->partition == CONSOLE_GROUP
                         ? broker_coordinator(broker, CONSOLE_SHARD, p->name)
                         : broker_leader(broker, CONSOLE_SHARD, p->name, p->partition);
    console_wake(job);
}

enum err console_locate(struct console_job *job, struct console_place *places, size_t count)
{
    return console_wait(job, console_shard_loop(job), places_find, &(struct places){places, count});
}

/* ---- offsets ---- */

/* One entry of a request to the leader. A partition may be named only once there. */
struct question {
    struct console_place *place;
    const struct console_call *call;
    int32_t index; /* of its topic in the request, and so in the response */
};

static int by_leader(const void *a, const void *b)
{
    const struct console_place *x = ((const struct question *)a)->place;
    const struct console_place *y = ((const struct question *)b)->place;
    int order = x->node_id != y->node_id ? (x->node_id < y->node_id ? -1 : 1)
                                         : slice_compare(x->name, y->name);

    return order != 0 ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

static int64_t offset_of(const struct question *q)
{
    const struct wire_list_offsets_response *out = q->call->response;

    if (q->call->err != E_OK || q->index >= out->topics_count ||
        out->topics[q->index].partitions_count != 1 ||
        out->topics[q->index].partitions[0].error_code != 0)
        return -1;
    return out->topics[q->index].partitions[0].offset;
}

enum err console_offsets(struct console_job *job, struct console_place *places, size_t count,
                         int64_t time_ms)
{
    struct question *all = console_items(job, count, sizeof(*all));
    struct console_call *calls = console_items(job, count, sizeof(*calls));
    struct wire_list_offsets_request *requests = console_items(job, count, sizeof(*requests));
    struct wire_list_offsets_request_list_offsets_topic *topics =
        console_items(job, count, sizeof(*topics));
    struct wire_list_offsets_request_list_offsets_partition *parts =
        console_items(job, count, sizeof(*parts));
    size_t call_count = 0;
    enum err e;

    if (all == NULL || calls == NULL || requests == NULL || topics == NULL || parts == NULL)
        return E_NOMEM;
    e = console_locate(job, places, count);
    for (size_t i = 0; i < count; i++)
        all[i].place = &places[i];
    sort_array(all, count, sizeof(*all), by_leader);
    for (size_t i = 0; i < count; i++) {
        const struct console_place *p = all[i].place;
        struct wire_list_offsets_request *in;

        if (i == 0 || p->node_id != all[i - 1].place->node_id) {
            requests[call_count] =
                (struct wire_list_offsets_request){.replica_id = -1, .topics = &topics[i]};
            calls[call_count] = CONSOLE_CALL(LIST_OFFSETS, 7, &requests[call_count]);
            calls[call_count++].node_id = p->node_id;
        }
        in = &requests[call_count - 1];
        if (i == 0 || by_leader(&all[i - 1], &all[i]) != 0) {
            parts[i].partition_index = p->partition;
            parts[i].current_leader_epoch = -1;
            parts[i].timestamp = time_ms;
            in->topics[in->topics_count++] = (struct wire_list_offsets_request_list_offsets_topic){
                .name = p->name, .partitions = &parts[i], .partitions_count = 1};
        }
        all[i].call = &calls[call_count - 1];
        all[i].index = in->topics_count - 1;
    }
    if (e == E_OK)
        e = console_ask_each(job, calls, call_count);
    for (size_t i = 0; i < count && e == E_OK; i++)
        all[i].place->offset = offset_of(&all[i]);
    return e;
}
