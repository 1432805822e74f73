#include "lib/played_net.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { TIMERS_MAX = 64, LEFT_MAX = 1 << 24 };

struct played_net played;

static struct loop_hook *the_hook;
static struct conn *const THE_CONN = (struct conn *)(void *)&played;
static struct {
    struct loop_timer *timer; /* NULL: free */
    int64_t at_ms;
} timers[TIMERS_MAX];

void played_reset(void)
{
    buf_release(&played.left);
    memset(&played, 0, sizeof(played));
    memset(timers, 0, sizeof(timers));
    buf_init(&played.left, LEFT_MAX);
    played.now_ms = 1;
}

void played_turn(void)
{
    for (int i = 0; i < LOOP_HOOK_ROUNDS_MAX && the_hook != NULL && the_hook->run(the_hook); i++)
        ;
    if (played.queued > 0 && !played.is_closed) {
        played.queued = 0;
        if (played.handler.events->on_drained != NULL)
            played.handler.events->on_drained(THE_CONN, played.handler.ctx);
    }
}

/* In memory that ends where the bytes do, for the sanitizers. */
static size_t hand_over(struct slice bytes)
{
    uint8_t *copy = malloc(bytes.size);
    size_t done = 0;

    if (copy != NULL) {
        memcpy(copy, bytes.at, bytes.size);
        done = played.handler.events->on_data(THE_CONN, played.handler.ctx, copy, bytes.size);
    }
    free(copy);
    return done;
}

void played_receive(const void *bytes, size_t size)
{
    size_t done = 1;

    if (buf_append(&played.left, bytes, size) != E_OK)
        abort();
    while (done > 0 && played.left.size > 0 && !played.is_closed) {
        done = hand_over(buf_slice(&played.left));
        buf_drop(&played.left, done);
    }
    played_turn();
}

void played_connect(void)
{
    played.handler.events->on_connected(THE_CONN, played.handler.ctx);
    played_turn();
}

void played_end(enum err why)
{
    struct conn_handler handler = played.handler;

    buf_release(&played.left);
    played.handler = (struct conn_handler){0};
    played.is_closed = true;
    played.queued = 0;
    handler.events->on_close(THE_CONN, handler.ctx, why);
}

void played_wait(int64_t ms)
{
    int64_t until_ms = played.now_ms + ms;

    for (;;) {
        int next = -1;

        for (int i = 0; i < TIMERS_MAX; i++) {
            if (timers[i].timer != NULL && timers[i].at_ms <= until_ms &&
                (next < 0 || timers[i].at_ms < timers[next].at_ms))
                next = i;
        }
        if (next < 0 || played.is_closed)
            break;
        if (timers[next].at_ms > played.now_ms)
            played.now_ms = timers[next].at_ms;
        timers[next].timer->is_started = false;
        timers[next].timer->fire(timers[next].timer);
        if (timers[next].timer != NULL && !timers[next].timer->is_started)
            timers[next].timer = NULL;
        played_turn();
    }
    played.now_ms = until_ms;
}

/* ---- loop.h ---- */

struct os *loop_os(const struct loop *loop)
{
    return NULL; /* only a login asks, and nobody logs in here */
}

int64_t loop_now_ms(const struct loop *loop)
{
    return played.now_ms;
}

void loop_timer_stop(struct loop *loop, struct loop_timer *timer)
{
    timer->is_started = false;
    for (int i = 0; i < TIMERS_MAX; i++) {
        if (timers[i].timer == timer)
            timers[i].timer = NULL;
    }
}

void loop_timer_start(struct loop *loop, struct loop_timer *timer, int64_t at_ms)
{
    int i = 0;

    loop_timer_stop(loop, timer);
    while (i < TIMERS_MAX && timers[i].timer != NULL)
        i++;
    if (i == TIMERS_MAX)
        return; /* a fuzzer's; it does not wait for them */
    timers[i].timer = timer;
    timers[i].at_ms = at_ms;
    timer->is_started = true;
}

void loop_hook_add(struct loop *loop, struct loop_hook *hook)
{
    the_hook = hook;
}

void loop_hook_remove(struct loop *loop, struct loop_hook *hook)
{
    the_hook = NULL;
}

void loop_turn_again(struct loop *loop)
{
}

/* ---- conn.h ---- */

void net_socket_close(struct net_socket *socket)
{
}

const char *conn_principal(const struct conn *conn)
{
    return "User:ANONYMOUS";
}

enum err conn_open(struct loop *loop, struct net_socket *socket, const struct conn_options *options,
                   struct conn_handler handler, struct conn **conn_out)
{
    played.handler = handler;
    *conn_out = THE_CONN;
    return E_OK;
}

enum err conn_connect(struct loop *loop, const struct net_endpoint *to,
                      const struct conn_options *options, struct conn_handler handler,
                      struct conn **conn_out)
{
    played.is_closed = false;
    return conn_open(loop, NULL, options, handler, conn_out);
}

bool net_is_address(const struct net_endpoint *endpoint)
{
    return true;
}

/* There are only addresses, so these are never asked. */
size_t net_resolve_name(const struct net_endpoint *name, struct net_endpoint *addresses_out,
                        size_t max)
{
    abort();
}

void loop_post(struct loop *loop, struct loop_task *task)
{
    abort();
}

void conn_expect(struct conn *conn, size_t size)
{
}

void conn_send(struct conn *conn, struct buf *bytes)
{
    conn_send_copy(conn, buf_slice(bytes));
    buf_release(bytes);
}

void conn_send_copy(struct conn *conn, struct slice bytes)
{
    size_t room = sizeof(played.sent) - played.sent_size;
    size_t size = bytes.size < room ? bytes.size : room;

    if (size > 0)
        memcpy(played.sent + played.sent_size, bytes.at, size);
    played.sent_size += size;
    played.queued += bytes.size;
}

size_t conn_queued_bytes(const struct conn *conn)
{
    return played.queued;
}

void conn_close(struct conn *conn)
{
    played.is_closed = true;
}

void conn_abort(struct conn *conn)
{
    played.is_closed = true;
}

void conn_close_when_sent(struct conn *conn)
{
    played.is_closed = true;
}

const char *conn_peer(const struct conn *conn)
{
    return "played";
}
