#include "controller/controller_priv.h"
#include "os/dir.h"
#include "os/os.h"
#include "replica/manager.h"
#include "storage/log_pulse.h"
#include "trace/trace.h"

/*
 * A disk that hangs: this node asks to be fenced, so that others lead its partitions (life.c). When
 * it is the disk of the metadata log, the node also takes no part in the quorum until the disk
 * answers: a vote or a batch could not be synced, and this loop would wait for it in vain. Its
 * peers are refused, as by a node whose disk failed, and a leader resigns first.
 *
 * What was missed meanwhile is made up for like after any other absence.
 */
static int64_t now_ms(const struct controller *ctl)
{
    return os_mono_ms(loop_os(ctl->loop));
}

static void on_timer(struct loop_timer *timer)
{
    struct controller *ctl = LIST_ENTRY(timer, struct controller, hang_timer);
    bool was_hanging = ctl->has_hanging_disk;
    bool is_suspended;

    ctl->has_hanging_disk = replica_hang_look(&ctl->hang, now_ms(ctl));
    is_suspended = log_root_is_hanging(quorum_root(ctl->quorum));
    if (is_suspended && !quorum_is_suspended(ctl->quorum) && !quorum_is_broken(ctl->quorum))
        quorum_suspend(ctl->quorum);
    else if (!is_suspended && quorum_is_suspended(ctl->quorum))
        quorum_resume(ctl->quorum);
    if (ctl->has_hanging_disk != was_hanging)
        controller_life_hurry(ctl);
    atomic_store(&ctl->has_others, !controller_is_alone(ctl));
    controller_clock_look(ctl);
    loop_timer_start(ctl->loop, timer, loop_now_ms(ctl->loop) + REPLICA_HANG_LOOK_MS);
}

bool controller_has_others(const struct controller *ctl)
{
    return atomic_load(&ctl->has_others);
}

static void unsafe_syncs_tell(const struct controller *ctl)
{
    for (size_t i = 0; i < replica_roots_count(ctl->roots); i++) {
        struct log_root *root = replica_roots_at(ctl->roots, i);

        if (!log_root_is_broken(root) && os_dir_skips_flushes(log_root_dir(root)))
            trace_event(
                ctl->trace, TRACE_WARN, TRACE_STORAGE, "sync_unsafe",
                TRACE_FIELDS(trace_text("directory", log_root_path(root)),
                             trace_text("text",
                                        "on ext4 without a journal this Linux can lose synced "
                                        "records in a power cut: add a journal (tune2fs -j)")));
    }
}

void controller_hang_init(struct controller *ctl)
{
    unsafe_syncs_tell(ctl);
    replica_hang_init(&ctl->hang, ctl->roots, ctl->config, ctl->trace);
    ctl->hang_timer.fire = on_timer;
    loop_timer_start(ctl->loop, &ctl->hang_timer, loop_now_ms(ctl->loop) + REPLICA_HANG_LOOK_MS);
}

void controller_hang_release(struct controller *ctl)
{
    loop_timer_stop(ctl->loop, &ctl->hang_timer);
}
