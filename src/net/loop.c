#include "net/loop.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/loop_priv.h"
#include "os/errno.h"
#include "os/os.h"

/* Sources. */

enum err loop_source_add(struct loop *loop, struct loop_source *source, int fd, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = source};

    if (epoll_ctl(loop->epoll, EPOLL_CTL_ADD, fd, &event) != 0)
        return os_err_from_errno(errno);
    source->fd = fd;
    pthread_mutex_lock(&loop->lock);
    list_push_back(&loop->sources, &source->entry);
    pthread_mutex_unlock(&loop->lock);
    return E_OK;
}

void loop_source_change(struct loop *loop, struct loop_source *source, int fd, uint32_t events)
{
    struct epoll_event event = {.events = events, .data.ptr = source};

    if (epoll_ctl(loop->epoll, EPOLL_CTL_MOD, fd, &event) != 0)
        abort(); /* of a descriptor that was added: cannot fail */
}

void loop_bury(struct loop *loop, struct loop_source *source)
{
    pthread_mutex_lock(&loop->lock);
    list_remove(&source->entry);
    pthread_mutex_unlock(&loop->lock);
    close(source->fd);
    list_remove(&source->dead);
    list_push_back(&loop->dead, &source->dead);
    loop->is_again = true;
}

int64_t loop_turn_ms(const struct loop *loop)
{
    int64_t began_ms = atomic_load_explicit(&loop->turn_ms, memory_order_relaxed);

    return began_ms == 0 ? 0 : os_mono_ms(loop->os) - began_ms;
}

/* A socket that is shut down reports it to the loop when that goes on; a listener stays as it is.
 */
static void cut_off(const struct loop_source *source)
{
    int fd;

    if (!source->is_listener) {
        shutdown(source->fd, SHUT_RDWR);
        return;
    }
    while ((fd = accept4(source->fd, NULL, NULL, SOCK_CLOEXEC)) >= 0)
        close(fd);
}

void loop_cut_off(struct loop *loop)
{
    pthread_mutex_lock(&loop->lock);
    for (struct list_node *n = loop->sources.next; n != &loop->sources; n = n->next)
        cut_off(LIST_ENTRY(n, struct loop_source, entry));
    pthread_mutex_unlock(&loop->lock);
}

/* From other threads; how no wake-up is lost: loop_turn.c */

static void wake(struct loop *loop)
{
    const uint64_t one = 1;

    if (!atomic_exchange(&loop->is_asleep, false))
        return;
    if (write(loop->wake, &one, sizeof(one)) < 0)
        assert(errno == EAGAIN); /* the counter is full: it is awake */
}

void loop_stop(struct loop *loop)
{
    int saved = errno; /* may be a signal handler */

    atomic_store(&loop->is_stopping, true);
    wake(loop);
    errno = saved;
}

void loop_post(struct loop *loop, struct loop_task *task)
{
    pthread_mutex_lock(&loop->lock);
    list_push_back(&loop->posted, &task->node);
    pthread_mutex_unlock(&loop->lock);
    atomic_store(&loop->is_posted, true);
    wake(loop);
}

void loop_turn_again(struct loop *loop)
{
    loop->is_again = true;
}

struct os *loop_os(const struct loop *loop)
{
    return loop->os;
}

int64_t loop_now_ms(const struct loop *loop)
{
    return loop->now_ms;
}

int64_t loop_now_ns(const struct loop *loop)
{
    return loop->woke_ns;
}

void loop_note_ns(struct loop *loop, int64_t now_ns)
{
    loop->noted_ns = now_ns;
}

int64_t loop_lately_ns(struct loop *loop)
{
    int64_t ns = loop->noted_ns;

    loop->noted_ns = 0;
    return ns != 0 ? ns : os_mono_ns(loop->os);
}

int64_t loop_wall_ms(const struct loop *loop)
{
    return loop->wall_ms;
}

uint64_t loop_busy_ns(const struct loop *loop)
{
    return counter_get(&loop->busy_ns);
}

/* Timers and hooks. */

void loop_timer_start(struct loop *loop, struct loop_timer *timer, int64_t at_ms)
{
    heap_remove(&loop->timers, &timer->node);
    heap_insert(&loop->timers, &timer->node, at_ms > loop->now_ms ? at_ms : loop->now_ms);
    timer->is_started = true;
}

void loop_timer_stop(struct loop *loop, struct loop_timer *timer)
{
    heap_remove(&loop->timers, &timer->node);
    timer->is_started = false;
}

void loop_hook_add(struct loop *loop, struct loop_hook *hook)
{
    list_push_back(&loop->hooks, &hook->node);
}

void loop_hook_remove(struct loop *loop, struct loop_hook *hook)
{
    list_remove(&hook->node);
}
