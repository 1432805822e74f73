#include <string.h>

#include "client/client_priv.h"
#include "tls/guard.h"
#include "wire/api.h"
#include "wire/api_versions.h"
#include "wire/error.h"

enum {
    CONNECT_MS_MAX = 2000, /* of one attempt, to the end of the greeting */
    GREETING_VERSION = 3,  /* what every Kafka since 2.4 knows */
    PREFIX_SIZE = 4,
};

static void start_timer(struct client *client, int64_t in_ms)
{
    struct loop *loop = client->options.loop;

    loop_timer_start(loop, &client->timer, loop_now_ms(loop) + in_ms);
}

static void trace_path(struct client *client, enum trace_level level, const char *event, enum err e)
{
    trace_event(client->options.trace, level, TRACE_CLIENT, event,
                TRACE_FIELDS(trace_text("host", client->to.host),
                             trace_i64("port", client->to.port), trace_error(e)));
}

static void detach(struct client *client)
{
    struct conn *conn = client->conn;

    client_login_end(client);
    client->conn = NULL; /* its on_close is none of our business any more */
    if (conn != NULL)
        conn_abort(conn); /* what is asked again must not come twice */
}

static void connect_next(struct client *client);

/* An attempt came to nothing: the next address, or a pause. */
static void fail_attempt(struct client *client, enum err e)
{
    bool is_refused = e == E_CLOSED && client->state != CLIENT_GREETING;

    detach(client);
    client->sent_count = 0; /* at most a request of the greeting */
    client->sent_bytes = 0;
    if (client->address_next < client->address_count) {
        connect_next(client);
        return;
    }
    counter_add(&client->meter->failures, 1);
    if (client->pause_ms == CLIENT_PAUSE_MS_MIN)
        trace_path(client, TRACE_INFO, "node_unreachable", e);
    client->state = CLIENT_PAUSED;
    start_timer(client, client->pause_ms);
    client->pause_ms *= 2;
    if (client->pause_ms > CLIENT_PAUSE_MS_MAX)
        client->pause_ms = CLIENT_PAUSE_MS_MAX;
    client_fail_waiting(client, is_refused);
}

static size_t on_data(struct conn *conn, void *ctx, uint8_t *at, size_t size)
{
    struct client *client = ctx;
    struct reader r = reader_init(at, size);
    size_t frame;

    if (conn != client->conn)
        return size;
    if (size < PREFIX_SIZE) {
        conn_expect(conn, PREFIX_SIZE);
        return 0;
    }
    frame = reader_u32(&r);
    if (frame > client->options.answer_bytes_max) {
        trace_path(client, TRACE_WARN, "answer_refused", E_TOO_BIG);
        client_path_drop(client);
        return size;
    }
    if (size < PREFIX_SIZE + frame) {
        conn_expect(conn, PREFIX_SIZE + frame);
        return 0;
    }
    counter_add(&client->meter->bytes_in, PREFIX_SIZE + frame);
    client_ref(client);
    if (!client_take_answer(client, slice_of(at + PREFIX_SIZE, frame)) && !client->is_closed) {
        if (!client->is_refusal_told)
            trace_path(client, TRACE_WARN, "answer_refused", E_CORRUPT);
        client_path_drop(client);
    }
    client_unref(client);
    return PREFIX_SIZE + frame;
}

static void on_connected(struct conn *conn, void *ctx)
{
    struct client *client = ctx;
    struct wire_api_versions_request request;

    if (conn != client->conn)
        return;
    wire_api_versions_request_init(&request);
    request.client_software_name = slice_of_text("dlogd");
    request.client_software_version = slice_of_text(DLOG_VERSION);
    client->state = CLIENT_GREETING;
    if (client_queue(client, WIRE_API_VERSIONS_KEY, GREETING_VERSION, &request) != E_OK)
        fail_attempt(client, E_NOMEM);
}

static void on_close(struct conn *conn, void *ctx, enum err why)
{
    struct client *client = ctx;

    if (conn == client->conn) {
        client->conn = NULL;
        if (client->state == CLIENT_READY)
            client_path_drop(client);
        else
            fail_attempt(client, why);
    }
    client_unref(client); /* that of the connection */
}

static const struct conn_events events = {
    .on_data = on_data,
    .on_connected = on_connected,
    .on_close = on_close,
};

static void connect_next(struct client *client)
{
    struct conn_options options = {
        .receive_bytes_max = PREFIX_SIZE + client->options.answer_bytes_max,
        .budget = client->options.budget,
        .guard = client->to.guard,
        .host = client->to.host,
    };
    struct conn_handler handler = {.events = &events, .ctx = client};
    const struct net_endpoint *to = &client->addresses[client->address_next++];
    enum err e = conn_connect(client->options.loop, to, &options, handler, &client->conn);

    if (e != E_OK) {
        client->conn = NULL;
        fail_attempt(client, e);
        return;
    }
    client_ref(client);
    client->state = CLIENT_CONNECTING;
    start_timer(client, CONNECT_MS_MAX);
}

void client_path_found(struct client *client, const struct net_endpoint *addresses, size_t count)
{
    memcpy(client->addresses, addresses, count * sizeof(*addresses));
    client->address_count = count;
    client->address_next = 0;
    if (count == 0)
        fail_attempt(client, E_NOT_FOUND);
    else
        connect_next(client);
}

static enum err versions_take(struct client *client, struct reader *r)
{
    struct wire_api_versions_response answer;
    struct reader first = *r;
    int16_t version = reader_i16(&first) == WIRE_ERROR_UNSUPPORTED_VERSION ? 0 : GREETING_VERSION;
    enum err e = wire_api_versions_response_decode(r, version, &client->arena, &answer);

    if (e != E_OK)
        return e;
    for (int i = 0; i < CLIENT_APIS_MAX; i++)
        client->versions[i] = (struct client_versions){0, -1};
    for (int32_t i = 0; i < answer.api_keys_count; i++) {
        int16_t key = answer.api_keys[i].api_key;

        if (key >= 0 && key < CLIENT_APIS_MAX)
            client->versions[key] = (struct client_versions){answer.api_keys[i].min_version,
                                                             answer.api_keys[i].max_version};
    }
    return E_OK;
}

enum err client_path_greeted(struct client *client, int16_t key, struct reader *r)
{
    bool is_versions = key == WIRE_API_VERSIONS_KEY;
    struct client_greeting next = {0};
    enum err e = is_versions ? versions_take(client, r) : client_login_take(client, key, r, &next);

    if (e == E_OK && is_versions && tls_guard_wants_login(client->to.guard) &&
        !client->options.skips_login)
        e = client_login_begin(client, &next);
    if (e != E_OK)
        return e == E_AGAIN ? client_queue(client, next.key, CLIENT_LOGIN_VERSION, next.request)
                            : e;
    client_login_end(client);
    client->is_refusal_told = false;
    loop_timer_stop(client->options.loop, &client->timer);
    client->state = CLIENT_READY;
    client->pause_ms = CLIENT_PAUSE_MS_MIN;
    counter_add(&client->meter->connections, 1);
    trace_path(client, TRACE_DEBUG, "node_connected", E_OK);
    client_pump(client);
    return E_OK;
}

void client_path_drop(struct client *client)
{
    detach(client);
    if (client->state != CLIENT_READY) {
        fail_attempt(client, E_CLOSED);
        return;
    }
    client->state = CLIENT_IDLE;
    if (client_lose_sent(client))
        client_path_wake_later(client);
}

void client_path_wake_later(struct client *client)
{
    if (client->state == CLIENT_IDLE || client->state == CLIENT_READY)
        start_timer(client, 0);
}

void client_path_on_timer(struct client *client)
{
    if (client->state == CLIENT_CONNECTING || client->state == CLIENT_GREETING) {
        fail_attempt(client, E_TIMEOUT);
        return;
    }
    if (client->state == CLIENT_PAUSED)
        client->state = CLIENT_IDLE;
    if (client->state == CLIENT_IDLE && !list_is_empty(&client->waiting)) {
        client->state = CLIENT_LOOKUP;
        client_lookup_start(client);
    }
}

void client_path_close(struct client *client)
{
    detach(client);
}
