#include "diagnosis/quorum.h"

#include <stddef.h>

#include "wire/describe_quorum.h"

static const struct wire_describe_quorum_response_replica_state *replica_find(
    const struct wire_describe_quorum_response_replica_state *at, int32_t count, int32_t id)
{
    const struct wire_describe_quorum_response_replica_state *found = NULL;

    /* A node that got another disk is there twice for a while: the newer one counts. */
    for (int32_t i = 0; i < count; i++) {
        if (at[i].replica_id == id &&
            (found == NULL || at[i].last_fetch_timestamp > found->last_fetch_timestamp))
            found = &at[i];
    }
    return found;
}

const struct wire_describe_quorum_response_replica_state *diagnosis_voter(
    const struct diagnosis_quorum *quorum, int32_t id)
{
    return replica_find(quorum->log->current_voters, quorum->log->current_voters_count, id);
}

const struct wire_describe_quorum_response_replica_state *diagnosis_observer(
    const struct diagnosis_quorum *quorum, int32_t id)
{
    return replica_find(quorum->log->observers, quorum->log->observers_count, id);
}

int64_t diagnosis_silent_ms(const struct diagnosis_quorum *quorum,
                            const struct wire_describe_quorum_response_replica_state *replica)
{
    const struct wire_describe_quorum_response_replica_state *leader =
        diagnosis_voter(quorum, quorum->log->leader_id);

    /* By the leader's clock: its own time is that of the answer. */
    if (leader == NULL || replica->last_fetch_timestamp < 0)
        return INT64_MAX;
    return leader->last_fetch_timestamp - replica->last_fetch_timestamp;
}
