/*
 * A storm of TLS handshakes: all clients connect at once, as after a restart of their fleet.
 *
 *     storm PORT COUNT
 *
 * Prints one line of JSON when each of them has finished its handshake.
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <time.h>
#include <unistd.h>

#include "stream.h"

enum { COUNT_MAX = 10000, WAIT_MS = 30 * 1000 };

static _Noreturn void die(const char *what)
{
    perror(what);
    _exit(1);
}

static double now_s(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* True: its handshake is over. */
static bool step(int epoll, struct stream *s)
{
    int result = SSL_do_handshake(s->ssl);

    if (result != 1 && SSL_get_error(s->ssl, result) != SSL_ERROR_WANT_READ)
        die("handshake");
    return result == 1 && epoll_ctl(epoll, EPOLL_CTL_DEL, s->fd, NULL) == 0;
}

int main(int count, char **args)
{
    static struct stream streams[COUNT_MAX];
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    long total = count == 3 ? strtol(args[2], NULL, 10) : 0;
    SSL_CTX *context = stream_context(NULL);
    int epoll = epoll_create1(EPOLL_CLOEXEC);
    double began_s = now_s();
    long done = 0;

    if (total < 1 || total > COUNT_MAX) {
        fprintf(stderr, "usage: storm PORT COUNT\n");
        return 2;
    }
    to.sin_port = htons((uint16_t)strtol(args[1], NULL, 10));
    SSL_CTX_set_default_read_buffer_len(context, 0);
    for (long i = 0; i < total; i++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &streams[i]};
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

        if (fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof(to)) != 0 ||
            fcntl(fd, F_SETFL, O_NONBLOCK) != 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) != 0)
            die("connect");
        streams[i] = stream_open(fd, context, false);
    }
    for (long next = 0; done < total;) { /* each hello, and between them what has been answered */
        struct epoll_event events[64];
        int ready = epoll_wait(epoll, events, 64, next < total ? 0 : WAIT_MS);

        if (ready <= 0 && next == total)
            die("no answer");
        for (int i = 0; i < ready; i++)
            done += step(epoll, events[i].data.ptr);
        for (int i = 0; i < 64 && next < total; i++)
            done += step(epoll, &streams[next++]);
    }
    printf("{\"handshakes\": %ld, \"seconds\": %.3f}\n", total, now_s() - began_s);
    return 0;
}
