#include "client/client.h"

#include <assert.h>

#include "base/mem.h"
#include "client/client_priv.h"
#include "wire/api.h"
#include "wire/codecs.h"
#include "wire/header.h"

enum {
    ANSWER_ARENA_MAX = 512 * 1024 * 1024,
    REQUEST_BYTES_MAX = 512 * 1024 * 1024,
    PREFIX_SIZE = 4,
};

/* The end of a call */

static void end_call(struct client_call *call, enum err e)
{
    loop_timer_stop(call->client->options.loop, &call->timer);
    list_remove(&call->node);
    call->client = NULL;
    call->err = e;
    call->done(call);
}

/*
 * Calls that cannot be answered are gathered in `refused` first and told one by one: each done()
 * may send, cancel and close, and finds everything in order.
 */
static void refuse(struct client *client, struct client_call *call, enum err e)
{
    loop_timer_stop(client->options.loop, &call->timer);
    list_remove(&call->node);
    call->err = e;
    list_push_back(&client->refused, &call->node);
}

static void refuse_waiting(struct client *client, enum err e)
{
    struct list_node *node;

    while ((node = list_first(&client->waiting)) != NULL)
        refuse(client, LIST_ENTRY(node, struct client_call, node), e);
}

static struct client_sent *sent_at(struct client *client, uint32_t i)
{
    return &client->sent[(client->sent_first + i) % CLIENT_SENT_MAX];
}

static void refuse_sent(struct client *client, enum err e)
{
    for (uint32_t i = 0; i < client->sent_count; i++) {
        struct client_call *call = sent_at(client, i)->call;

        if (call != NULL)
            refuse(client, call, e);
    }
    client->sent_count = 0;
    client->sent_bytes = 0;
}

static void tell_refused(struct client *client)
{
    struct list_node *node;

    while ((node = list_first(&client->refused)) != NULL) {
        struct client_call *call = LIST_ENTRY(node, struct client_call, node);

        end_call(call, call->err);
    }
}

bool client_lose_sent(struct client *client)
{
    for (uint32_t i = 0; i < client->sent_count; i++)
        counter_add(&client->meter->lost, sent_at(client, i)->call != NULL);
    refuse_sent(client, E_CLOSED);
    tell_refused(client);
    return !client->is_closed;
}

void client_fail_waiting(struct client *client, bool is_refused)
{
    for (struct list_node *n = client->waiting.next; n != &client->waiting; n = n->next)
        LIST_ENTRY(n, struct client_call, node)->is_refused = is_refused;
    refuse_waiting(client, E_CLOSED);
    tell_refused(client);
}

/* Sending */

enum err client_queue(struct client *client, int16_t key, int16_t version, const void *request)
{
    struct wire_request_header header = {
        .api_key = key,
        .api_version = version,
        .correlation_id = client->correlation_id,
        .client_id = slice_of_text(client->options.client_id),
    };
    struct buf bytes;
    struct writer w;
    size_t size;
    enum err e;

    assert(client->sent_count < CLIENT_SENT_MAX);
    buf_init(&bytes, REQUEST_BYTES_MAX);
    w = writer_init(&bytes);
    writer_i32(&w, 0);
    wire_request_header_encode(&w, &header);
    wire_codec_find(key)->request_encode(&w, version, request);
    e = writer_done(&w);
    size = bytes.size;
    if (e != E_OK) {
        buf_release(&bytes);
        return e;
    }
    writer_i32_at(&w, 0, (int32_t)(size - PREFIX_SIZE));
    conn_send(client->conn, &bytes);
    *sent_at(client, client->sent_count++) = (struct client_sent){
        .key = key,
        .correlation_id = client->correlation_id++,
        .version = version,
        .size = size,
    };
    client->sent_bytes += size;
    counter_add(&client->meter->bytes_out, size);
    return E_OK;
}

/* The highest version that both sides know and the caller wants. */
static enum err choose_version(const struct client *client, const struct client_call *call,
                               int16_t *version_out)
{
    const struct wire_api *api = wire_api_find(call->key);
    const struct client_versions *served = &client->versions[call->key];
    int16_t version = api->advertised_max;

    if (served->max < version)
        version = served->max;
    if (call->version_max > 0 && call->version_max < version)
        version = call->version_max;
    if (version < served->min || version < api->version_min)
        return E_UNSUPPORTED;
    *version_out = version;
    return E_OK;
}

static enum err send_call(struct client *client, struct client_call *call)
{
    enum err e = choose_version(client, call, &call->version);

    if (e == E_OK)
        e = client_queue(client, call->key, call->version, call->request);
    if (e != E_OK)
        return e;
    list_remove(&call->node);
    call->is_sent = true;
    sent_at(client, client->sent_count - 1)->call = call;
    counter_add(&client->meter->requests, 1);
    return E_OK;
}

void client_pump(struct client *client)
{
    struct list_node *node;

    while (client->state == CLIENT_READY && client->sent_count < CLIENT_SENT_MAX &&
           client->sent_bytes < client->options.send_bytes_max &&
           (node = list_first(&client->waiting)) != NULL) {
        struct client_call *call = LIST_ENTRY(node, struct client_call, node);
        enum err e = send_call(client, call);

        if (e == E_OK)
            continue;
        refuse(client, call, e);
        client_path_wake_later(client);
    }
}

static void on_late(struct loop_timer *timer)
{
    struct client_call *call = LIST_ENTRY(timer, struct client_call, timer);
    struct client *client = call->client;

    counter_add(&client->meter->timeouts, 1);
    if (!call->is_sent) {
        end_call(call, E_TIMEOUT);
        return;
    }
    /* Answers come in order: whatever is behind this one is late as well. */
    for (uint32_t i = 0; i < client->sent_count; i++) {
        if (sent_at(client, i)->call == call)
            sent_at(client, i)->call = NULL;
    }
    client_ref(client);
    refuse(client, call, E_TIMEOUT);
    client_path_drop(client);
    client_unref(client);
}

void client_send(struct client *client, struct client_call *call)
{
    struct loop *loop = client->options.loop;

    assert(!client->is_closed && call->timeout_ms > 0 && wire_codec_find(call->key) != NULL);
    call->err = E_OK;
    call->is_sent = false;
    call->is_refused = false;
    call->version = -1;
    call->answer = NULL;
    call->client = client;
    call->node = (struct list_node){0};
    call->timer = (struct loop_timer){.fire = on_late};
    loop_timer_start(loop, &call->timer, loop_now_ms(loop) + call->timeout_ms);
    list_push_back(&client->waiting, &call->node);
    if (client->state == CLIENT_READY)
        client_pump(client);
    else
        client_path_wake_later(client);
}

void client_cancel(struct client_call *call)
{
    struct client *client = call->client;

    if (client == NULL)
        return;
    loop_timer_stop(client->options.loop, &call->timer);
    list_remove(&call->node);
    for (uint32_t i = 0; i < client->sent_count; i++) {
        if (sent_at(client, i)->call == call)
            sent_at(client, i)->call = NULL;
    }
    call->client = NULL;
}

/* Answers */

static bool answer_call(struct client *client, const struct client_sent *sent, struct reader *r)
{
    struct client_call *call = sent->call;
    const struct wire_codec *codec = wire_codec_find(sent->key);
    struct arena *arena = call->arena == NULL ? &client->arena : call->arena;
    void *answer = arena_alloc(arena, codec->response_size);
    struct slice body = reader_slice(r, reader_left(r));
    enum err e = E_NOMEM;

    if (call->arena != NULL) /* texts of the answer lie in its bytes */
        body = arena_copy(arena, body);
    *r = reader_init(body.at, body.size);
    if (answer != NULL && body.at != NULL)
        e = codec->response_decode(r, sent->version, arena, answer);
    if (e == E_OK) {
        counter_add(&client->meter->answers, 1);
        call->answer = answer;
    }
    end_call(call, e == E_OK ? E_OK : E_CORRUPT);
    return e == E_OK;
}

bool client_take_answer(struct client *client, struct slice frame)
{
    struct client_sent sent = *sent_at(client, 0);
    struct reader r = reader_init(frame.at, frame.size);
    int32_t correlation_id;
    bool is_good = true;

    if (client->sent_count == 0 ||
        wire_response_header_decode(&r, sent.key, sent.version, &correlation_id) != E_OK ||
        correlation_id != sent.correlation_id)
        return false;
    client->sent_first++;
    client->sent_count--;
    client->sent_bytes -= sent.size;
    if (client->state == CLIENT_GREETING)
        is_good = client_path_greeted(client, sent.key, &r) == E_OK;
    else if (sent.call != NULL)
        is_good = answer_call(client, &sent, &r);
    arena_clear(&client->arena);
    if (is_good)
        client_pump(client);
    return is_good;
}

/* Life */

void client_ref(struct client *client)
{
    client->references++;
}

void client_unref(struct client *client)
{
    if (--client->references > 0)
        return;
    arena_release(&client->arena);
    mem_free(client);
}

static void on_timer(struct loop_timer *timer)
{
    struct client *client = LIST_ENTRY(timer, struct client, timer);

    client_ref(client);
    tell_refused(client);
    if (!client->is_closed)
        client_path_on_timer(client);
    client_unref(client);
}

struct client *client_open(const struct client_options *options, const struct net_endpoint *to)
{
    struct client *client = mem_must_alloc(sizeof(*client));

    client->options = *options;
    if (options->send_bytes_max == 0)
        client->options.send_bytes_max = CLIENT_SEND_BYTES_DEFAULT;
    if (options->answer_bytes_max == 0)
        client->options.answer_bytes_max = CLIENT_ANSWER_BYTES_DEFAULT;
    client->meter = options->meter != NULL ? options->meter : &client->own_meter;
    client->to = *to;
    client->references = 1;
    client->pause_ms = CLIENT_PAUSE_MS_MIN;
    client->timer.fire = on_timer;
    list_init(&client->waiting);
    list_init(&client->refused);
    arena_init(&client->arena, ANSWER_ARENA_MAX);
    return client;
}

void client_close(struct client *client)
{
    if (client == NULL)
        return;
    assert(!client->is_closed);
    client->is_closed = true;
    client_path_close(client);
    loop_timer_stop(client->options.loop, &client->timer);
    refuse_sent(client, E_CANCELLED);
    refuse_waiting(client, E_CANCELLED);
    tell_refused(client);
    client->meter = &client->own_meter; /* a connection may still end */
    client_unref(client);
}

const struct net_endpoint *client_endpoint(const struct client *client)
{
    return &client->to;
}
