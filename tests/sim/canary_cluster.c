#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "controller/controller_priv.h"
#include "os/os.h"
#include "quorum/quorum_priv.h"
#include "replica/hang.h"
#include "replica/partition_priv.h"
#include "replica/survey.h"
#include "storage/log_priv.h"
#include "txn/txn.h"

/*
 * Canaries of sim-cluster: bugs of replication, put in at link time and switched on by
 * DLOG_TEST_CANARY. Nothing of this is in the product.
 *
 *   truncate-by-watermark: a follower cuts its log at its own high watermark when the leader
 *       changes, and epochs do not count: Kafka before KIP-101
 *   count-unsynced: what is written and not synced counts as there
 *   window-forgotten: a new leader knows nothing of what producers sent to the one before it
 *   commit-alone: the leader commits what it has itself
 *   ask-any: who lags is in sync all the same
 *   first-leads: after a power cut a replica leads without asking the others what they have
 *   markers-forgotten: a coordinator that takes over leaves decided transactions alone (--txns)
 *   markers-dropped: a marker that failed waits for the next call to its coordinator (--txns)
 *   refusals-forgotten: a batch behind one that was just refused is called out of order (--cuts)
 *   synced-is-committed: readers of files are not told that the logs are replicated (--files)
 *   hang-unseen: nobody notices that a disk hangs
 *   clock-believed: a node believes its own clock, whatever the others say
 *   clock-refuses: a leader whose clock is behind refuses records with the right time
 *   copies-unused: a start does not look at the second copy of a damaged small file (--cuts)
 *   old-disk-believed: a node with an old image of its disk claims to have everything
 *   undecided-served: a replica serves readers of committed records what is undecided (--txns)
 */
static bool is_on(const char *name)
{
    const char *canary = getenv("DLOG_TEST_CANARY");

    return canary != NULL && strcmp(canary, name) == 0;
}

enum err __real_partition_apply(struct partition *p, const struct partition_state *state);
enum err __wrap_partition_apply(struct partition *p, const struct partition_state *state);
bool __real_replica_hang_look(struct replica_hang *hang, int64_t now_ms);
bool __wrap_replica_hang_look(struct replica_hang *hang, int64_t now_ms);
int64_t __real_os_earliest_ms(struct os *os);
int64_t __wrap_os_earliest_ms(struct os *os);
int64_t __real_os_latest_ms(struct os *os);
int64_t __wrap_os_latest_ms(struct os *os);
enum err __real_quorum_copy_read(struct os_dir *dir, const char *name, struct buf *text_out);
enum err __wrap_quorum_copy_read(struct os_dir *dir, const char *name, struct buf *text_out);
bool __real_controller_edition_is_old(const struct controller *ctl, const struct meta_broker *self);
bool __wrap_controller_edition_is_old(const struct controller *ctl, const struct meta_broker *self);
int32_t __real_log_last_epoch(const struct log *log);
int32_t __wrap_log_last_epoch(const struct log *log);
int64_t __real_log_synced_offset(const struct log *log);
int64_t __wrap_log_synced_offset(const struct log *log);
void __real_isr_moved(struct isr *isr, int64_t end, int64_t now_ms);
void __wrap_isr_moved(struct isr *isr, int64_t end, int64_t now_ms);
enum survey_verdict __real_survey_decide(const struct survey *s, const struct survey_log *own,
                                         bool has_lost, int64_t now_ms, int32_t *id_out);
enum survey_verdict __wrap_survey_decide(const struct survey *s, const struct survey_log *own,
                                         bool has_lost, int64_t now_ms, int32_t *id_out);
bool __real_isr_fetched(struct isr *isr, const struct isr_fetch *fetch, int64_t now_ms);
bool __wrap_isr_fetched(struct isr *isr, const struct isr_fetch *fetch, int64_t now_ms);

void __real_txns_loaded(struct txns *txns, int64_t now_ms, int64_t wall_ms);
void __wrap_txns_loaded(struct txns *txns, int64_t now_ms, int64_t wall_ms);
enum err __real_txn_marked(struct txns *txns, const struct txn_call *call,
                           const struct txn_marked *marked, size_t count,
                           struct txn_update *update);
enum err __wrap_txn_marked(struct txns *txns, const struct txn_call *call,
                           const struct txn_marked *marked, size_t count,
                           struct txn_update *update);
bool __real_producer_refusals_is_behind(const struct producer_refusals *rs,
                                        const struct producer_refusal *r);
bool __wrap_producer_refusals_is_behind(const struct producer_refusals *rs,
                                        const struct producer_refusal *r);
int64_t __real_txns_deadline_ms(const struct txns *txns);
int64_t __wrap_txns_deadline_ms(const struct txns *txns);
int64_t __real_log_first_unstable_offset(struct log *log, int64_t high_watermark);
int64_t __wrap_log_first_unstable_offset(struct log *log, int64_t high_watermark);

bool __wrap_producer_refusals_is_behind(const struct producer_refusals *rs,
                                        const struct producer_refusal *r)
{
    return !is_on("refusals-forgotten") && __real_producer_refusals_is_behind(rs, r);
}

static bool is_deaf; /* the last event of some coordinator was a marker's, and led to nothing */

enum err __wrap_txn_marked(struct txns *txns, const struct txn_call *call,
                           const struct txn_marked *marked, size_t count, struct txn_update *update)
{
    enum err e = __real_txn_marked(txns, call, marked, count, update);

    is_deaf = record_list_count(&update->records) == 0;
    return e;
}

int64_t __wrap_txns_deadline_ms(const struct txns *txns)
{
    bool was_deaf = is_deaf;

    is_deaf = false;
    return was_deaf && is_on("markers-dropped") ? INT64_MAX : __real_txns_deadline_ms(txns);
}

void __wrap_txns_loaded(struct txns *txns, int64_t now_ms, int64_t wall_ms)
{
    if (!is_on("markers-forgotten"))
        __real_txns_loaded(txns, now_ms, wall_ms);
}

int64_t __wrap_log_first_unstable_offset(struct log *log, int64_t high_watermark)
{
    return is_on("undecided-served") ? log_end_offset(log)
                                     : __real_log_first_unstable_offset(log, high_watermark);
}

enum err __wrap_partition_apply(struct partition *p, const struct partition_state *state)
{
    int32_t epoch = p->leader_epoch;
    enum err e = __real_partition_apply(p, state);

    if (e != E_OK || p->leader_epoch == epoch)
        return e;
    if (is_on("window-forgotten") && p->role == PARTITION_LEADS)
        producer_clear(&p->log->producers);
    if (is_on("truncate-by-watermark") && p->role == PARTITION_FOLLOWS && epoch >= 0)
        e = log_truncate(p->log, p->high_watermark);
    return e;
}

bool __wrap_replica_hang_look(struct replica_hang *hang, int64_t now_ms)
{
    return !is_on("hang-unseen") && __real_replica_hang_look(hang, now_ms);
}

int64_t __wrap_os_earliest_ms(struct os *os)
{
    return is_on("clock-believed") ? os_wall_ms(os) : __real_os_earliest_ms(os);
}

int64_t __wrap_os_latest_ms(struct os *os)
{
    return is_on("clock-refuses") ? os_wall_ms(os) : __real_os_latest_ms(os);
}

enum err __wrap_quorum_copy_read(struct os_dir *dir, const char *name, struct buf *text_out)
{
    return is_on("copies-unused") ? E_NOT_FOUND : __real_quorum_copy_read(dir, name, text_out);
}

bool __wrap_controller_edition_is_old(const struct controller *ctl, const struct meta_broker *self)
{
    return !is_on("old-disk-believed") && __real_controller_edition_is_old(ctl, self);
}

int32_t __wrap_log_last_epoch(const struct log *log)
{
    return is_on("truncate-by-watermark") ? -1 : __real_log_last_epoch(log);
}

int64_t __wrap_log_synced_offset(const struct log *log)
{
    return is_on("count-unsynced") ? log_end_offset(log) : __real_log_synced_offset(log);
}

void __wrap_isr_moved(struct isr *isr, int64_t end, int64_t now_ms)
{
    __real_isr_moved(isr, end, now_ms);
    if (is_on("commit-alone"))
        isr->high_watermark = end;
}

enum survey_verdict __wrap_survey_decide(const struct survey *s, const struct survey_log *own,
                                         bool has_lost, int64_t now_ms, int32_t *id_out)
{
    return is_on("first-leads") ? SURVEY_LEAD
                                : __real_survey_decide(s, own, has_lost, now_ms, id_out);
}

bool __wrap_isr_fetched(struct isr *isr, const struct isr_fetch *fetch, int64_t now_ms)
{
    struct isr_fetch all = *fetch;

    if (is_on("ask-any"))
        all.end = isr->end;
    return __real_isr_fetched(isr, &all, now_ms);
}

void __real_log_root_replicate(struct log_root *root);
void __wrap_log_root_replicate(struct log_root *root);

void __wrap_log_root_replicate(struct log_root *root)
{
    if (!is_on("synced-is-committed"))
        __real_log_root_replicate(root);
}
