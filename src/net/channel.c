#include "net/channel_priv.h"

#include <errno.h>
#include <sys/socket.h>

#include "net/conn_priv.h"
#include "tls/guard.h"

enum {
    /* After a record as small as this there is rarely another one: epoll says if there is. */
    SMALL_RECORD_SIZE = 1024,
    HEAD_SIZE = 8
};

/* After a result that is not TLS_DONE. What the system said is still there, if it said anything. */
static ssize_t fail(enum tls_result result, enum tls_result wait)
{
    if (result == wait)
        errno = EAGAIN;
    else if (errno == 0 || errno == EAGAIN)
        errno = EPROTO; /* also when it wants the other direction: there are no new handshakes */
    return -1;
}

/* Fill one part; false: there is nothing more now, or nothing more at all. */
static bool fill(struct tls_session *tls, const struct iovec *part, size_t *total,
                 enum tls_result *result_out)
{
    size_t done = 0;
    size_t count = 0;

    while (done < part->iov_len) {
        *result_out =
            tls_session_read(tls, (uint8_t *)part->iov_base + done, part->iov_len - done, &count);
        if (*result_out != TLS_DONE)
            return false;
        done += count;
        *total += count;
        if (count < SMALL_RECORD_SIZE && tls_session_pending(tls) == 0)
            return false;
    }
    return true;
}

ssize_t channel_receive(struct conn *conn, const struct iovec *parts, int count)
{
    enum tls_result result = TLS_DONE;
    size_t total = 0;

    if (conn->tls == NULL)
        return count == 1 ? recv(conn->fd, parts[0].iov_base, parts[0].iov_len, 0)
                          : readv(conn->fd, parts, count);
    errno = 0;
    for (int i = 0; i < count && fill(conn->tls, &parts[i], &total, &result); i++)
        continue;
    if (total > 0 || result == TLS_END)
        return (ssize_t)total;
    return fail(result, TLS_WANT_READ);
}

ssize_t channel_send(struct conn *conn, const void *at, size_t size)
{
    size_t count = 0;
    enum tls_result result;

    errno = 0;
    result = tls_session_write(conn->tls, at, size, &count);
    if (result == TLS_DONE)
        return (ssize_t)count;
    return fail(result, TLS_WANT_WRITE);
}

bool channel_has_more(const struct conn *conn)
{
    return conn->tls != NULL && tls_session_pending(conn->tls) > 0;
}

/* Nothing is allocated for a client before it has sent something that may be TLS. */
enum tls_result channel_greet(struct conn *conn, const char **why_out)
{
    char head[HEAD_SIZE];
    ssize_t count = recv(conn->fd, head, sizeof(head), MSG_PEEK);

    if (count < 0 && (errno == EAGAIN || errno == EINTR))
        return TLS_WANT_READ;
    if (count <= 0)
        return TLS_FAILED; /* it only looked whether somebody listens */
    *why_out = tls_plain_fault(head, (size_t)count);
    if (*why_out != NULL) /* the connection stays without a session, if it may */
        return tls_guard_accepts_plain(conn->options.guard) ? TLS_DONE : TLS_FAILED;
    if (tls_session_new(conn->options.guard, conn->fd, NULL, conn->options.alpn, &conn->tls) ==
        E_OK)
        return TLS_DONE;
    *why_out = "out of memory";
    return TLS_FAILED;
}

bool channel_is_mixed_up(const struct conn *conn, const void *first, size_t size)
{
    return conn->options.guard != NULL && conn->tls == NULL && tls_is_hello(first, size);
}

void channel_close(struct conn *conn)
{
    if (conn->tls == NULL)
        return;
    if (!conn->is_aborted)
        tls_session_end(conn->tls);
    tls_session_free(conn->tls);
    conn->tls = NULL;
}
