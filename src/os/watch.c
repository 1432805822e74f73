#include "os/watch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/inotify.h>
#include <unistd.h>

#include "base/mem.h"
#include "os/errno.h"

enum { EVENTS_BYTES = 16 * 1024, FIRST_FREE_FD = 3 };

struct os_watch {
    int wakes;
    int changes; /* -1: none, which poll(2) ignores */
};

/* Never the number of a standard stream, as in os_open_at(). */
static int above_streams(int fd)
{
    int moved;

    if (fd < 0 || fd >= FIRST_FREE_FD)
        return fd;
    moved = fcntl(fd, F_DUPFD_CLOEXEC, FIRST_FREE_FD);
    close(fd);
    return moved;
}

enum err os_watch_open(struct os_watch **watch_out)
{
    struct os_watch *watch = mem_alloc(sizeof(*watch));

    if (watch == NULL)
        return E_NOMEM;
    watch->changes = -1;
    watch->wakes = above_streams(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (watch->wakes < 0) {
        enum err e = os_err_from_errno(errno);

        mem_free(watch);
        return e;
    }
    *watch_out = watch;
    return E_OK;
}

void os_watch_close(struct os_watch *watch)
{
    if (watch == NULL)
        return;
    if (watch->changes >= 0)
        close(watch->changes);
    close(watch->wakes);
    mem_free(watch);
}

bool os_watch_dir(struct os_watch *watch, const char *path)
{
    const uint32_t kinds = IN_MODIFY | IN_CREATE | IN_MOVED_TO | IN_DELETE | IN_ONLYDIR;

    if (watch->changes < 0)
        watch->changes = above_streams(inotify_init1(IN_CLOEXEC | IN_NONBLOCK));
    return watch->changes >= 0 && inotify_add_watch(watch->changes, path, kinds) >= 0;
}

/* What the events say does not matter: the caller looks at the files themselves. */
static void drain(int fd)
{
    uint8_t events[EVENTS_BYTES];

    while (read(fd, events, sizeof(events)) > EVENTS_BYTES / 2)
        continue;
}

void os_watch_wait(struct os_watch *watch, int timeout_ms)
{
    struct pollfd fds[] = {{.fd = watch->wakes, .events = POLLIN},
                           {.fd = watch->changes, .events = POLLIN}};
    const nfds_t count = sizeof(fds) / sizeof(fds[0]);

    if (poll(fds, count, timeout_ms) <= 0)
        return;
    for (nfds_t i = 0; i < count; i++) {
        if (fds[i].revents != 0)
            drain(fds[i].fd);
    }
}

void os_watch_wake(struct os_watch *watch)
{
    (void)eventfd_write(watch->wakes, 1); /* fails only when very many wakes are pending */
}
