#pragma once

#include <stdint.h>

struct wire_describe_quorum_response;
struct wire_describe_quorum_response_partition_data;
struct wire_describe_quorum_response_replica_state;

/* The metadata log as its leader sees it: an answer to DescribeQuorum. */
struct diagnosis_quorum {
    const struct wire_describe_quorum_response *answer;             /* NULL: there was none */
    const struct wire_describe_quorum_response_partition_data *log; /* NULL: nobody leads */
};

/* What the leader knows of a node as a voter, or as one that only follows; NULL: it is none. */
const struct wire_describe_quorum_response_replica_state *diagnosis_voter(
    const struct diagnosis_quorum *quorum, int32_t id);
const struct wire_describe_quorum_response_replica_state *diagnosis_observer(
    const struct diagnosis_quorum *quorum, int32_t id);

/* How long ago that replica asked the leader for more; INT64_MAX: it never did. */
int64_t diagnosis_silent_ms(const struct diagnosis_quorum *quorum,
                            const struct wire_describe_quorum_response_replica_state *replica);
