/*
 * Handshakes of TLS. A step can take milliseconds, fifty times as long as a request. So a loop
 * that has a pool lends it one connection at a time and serves the others meanwhile. A loop without
 * one takes a step itself, last in a turn, when the answers have left.
 *
 * While a connection is lent, its session and its socket are the pool's. If it ends meanwhile, its
 * protocol is told at once, and those two go when it is back.
 */
#include <sys/epoll.h>

#include "net/channel_priv.h"
#include "net/conn_priv.h"
#include "tls/guard.h"

enum {
    SHAKES_MAX = 256,         /* at once, on one loop: they hold memory */
    SHAKE_PATIENCE_MS = 1000, /* if there are that many, one this long silent gives way */
    SHAKE_RETRY_MS = 100
};

/* It can go on; one that is under way before one that is not. */
static void shake_soon(struct conn *conn)
{
    struct loop_shakes *shakes = &conn->loop->shakes;

    conn->shake_events = 0;
    conn_update_interest(conn);
    list_remove(&conn->shake);
    if (conn->tls != NULL)
        list_push_front(&shakes->due, &conn->shake);
    else
        list_push_back(&shakes->due, &conn->shake);
}

void conn_shake_begin(struct conn *conn)
{
    conn->state = CONN_SHAKING;
    conn->received_ms = conn->loop->now_ms;
    conn->shake_events = EPOLLIN;
    conn_arm_timer(conn);
    if (conn->tls != NULL)
        shake_soon(conn); /* who connects speaks first */
}

void conn_shake_ready(struct conn *conn)
{
    if (conn->shake_events != 0)
        shake_soon(conn);
    else if (conn->tls == NULL)    /* with a session, its next step finds out why */
        conn_fail(conn, E_CLOSED); /* the peer has gone meanwhile */
}

void conn_shake_leave(struct conn *conn)
{
    list_remove(&conn->shake);
    if (conn->is_shaking)
        conn->loop->shakes.count--;
    conn->is_shaking = false;
}

/* What a step came to; `why` is for people, or NULL. */
static void conclude(struct conn *conn, enum tls_result result, const char *why)
{
    conn->active_ms = conn->loop->now_ms;
    if (result == TLS_DONE) {
        conn_shake_leave(conn);
        conn_begin_protocol(conn);
        return;
    }
    if (result == TLS_FAILED) {
        if (why != NULL)
            tls_guard_refuse(conn->options.guard, conn->peer, why);
        conn_fail(conn, why != NULL ? E_DENIED : E_CLOSED);
        return;
    }
    conn->shake_events = result == TLS_WANT_WRITE ? EPOLLOUT : EPOLLIN;
    conn_update_interest(conn);
    if (conn->is_shaking)
        list_push_back(&conn->loop->shakes.silent, &conn->shake);
}

/* Lending. */

static void step_run(struct os_job *job)
{
    struct loop_shakes *shakes = LIST_ENTRY(job, struct loop_shakes, job);

    shakes->result = tls_session_shake(shakes->lent->tls);
}

static void step_done(struct os_job *job)
{
    struct loop *loop = LIST_ENTRY(job, struct loop, shakes.job);

    loop_post(loop, &loop->shakes.back);
}

void conn_shake_take_back(struct loop *loop)
{
    struct conn *conn = loop->shakes.lent;

    if (conn == NULL)
        return;
    loop->shakes.lent = NULL;
    if (conn->state == CONN_SHAKING)
        conclude(conn, loop->shakes.result, tls_session_fault(conn->tls));
    else if (conn->state == CONN_GONE)
        conn_let_go(conn);
}

static void on_back(struct loop_task *task)
{
    conn_shake_take_back(LIST_ENTRY(task, struct loop, shakes.back));
}

static void step(struct conn *conn)
{
    struct loop_shakes *shakes = &conn->loop->shakes;

    shakes->lent = conn;
    if (shakes->pool != NULL) {
        os_pool_submit(shakes->pool, &shakes->job);
        return;
    }
    step_run(&shakes->job);
    conn_shake_take_back(conn->loop);
}

void loop_lend_handshakes(struct loop *loop, struct os_pool *pool)
{
    loop->shakes.pool = pool;
    loop->shakes.job = (struct os_job){.run = step_run, .done = step_done};
    loop->shakes.back.run = on_back;
}

/* Whose turn it is. */

/* May one more client begin? The one that was silent for longest gives way to it. */
static bool has_room(struct loop *loop)
{
    struct list_node *first = list_first(&loop->shakes.silent);
    struct conn *oldest = first == NULL ? NULL : LIST_ENTRY(first, struct conn, shake);

    if (loop->shakes.count < SHAKES_MAX)
        return true;
    if (oldest == NULL || loop->now_ms - oldest->active_ms < SHAKE_PATIENCE_MS)
        return false;
    tls_guard_refuse(oldest->options.guard, oldest->peer,
                     "it paused in the handshake of TLS while others waited for theirs");
    conn_fail(oldest, E_TOO_SLOW);
    conn_shake_leave(oldest);
    return true;
}

/* The first bytes of a client: they get it a session, if they are of TLS. */
static void greet(struct conn *conn)
{
    const char *why = NULL;
    enum tls_result result = channel_greet(conn, &why);

    if (conn->tls == NULL) {
        conclude(conn, result, why);
        return;
    }
    conn->is_shaking = true;
    conn->loop->shakes.count++;
    step(conn);
}

static void on_retry(struct loop_timer *timer)
{
    /* the turn that it began looks again */
}

void conn_shake_next(struct loop *loop)
{
    struct loop_shakes *shakes = &loop->shakes;
    struct conn *conn;

    if (list_is_empty(&shakes->due) || shakes->lent != NULL)
        return;
    conn = LIST_ENTRY(list_first(&shakes->due), struct conn, shake);
    if (conn->tls == NULL && !has_room(loop)) {
        shakes->retry.fire = on_retry;
        loop_timer_start(loop, &shakes->retry, loop->now_ms + SHAKE_RETRY_MS);
        return;
    }
    list_remove(&conn->shake);
    if (conn->state == CONN_SHAKING && conn->tls == NULL)
        greet(conn);
    else if (conn->state == CONN_SHAKING)
        step(conn);
    if (shakes->lent == NULL && !list_is_empty(&shakes->due))
        loop->is_again = true;
}
