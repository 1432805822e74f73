#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"
#include "cli/cli_link.h"

struct cli;
struct wire_describe_cluster_response;
struct wire_metadata_response;

/*
 * Cluster: questions that go to a certain broker: to a leader, to a coordinator. Each answer's
 * memory is that of `link`, the first contact.
 */

/* Metadata: all topics, or those `count` names. Errors of a link; none for a topic that is not. */
NODISCARD enum err cli_cluster_metadata(struct cli_link *link, const struct slice *names,
                                        int32_t count, const struct wire_metadata_response **out,
                                        struct report *report);

/* A topic that must exist. E_NOT_FOUND; the report says what to do. */
struct wire_metadata_response_metadata_response_topic;
NODISCARD enum err cli_cluster_topic(
    struct cli_link *link, const char *name,
    const struct wire_metadata_response_metadata_response_topic **topic_out, struct report *report);

/* The first word as the id of a node. E_INVAL */
NODISCARD enum err cli_cluster_node_id(const struct cli *cli, int32_t *id_out,
                                       struct report *report);

/*
 * The brokers, also those that are fenced. Its controller_id is any that passes requests on
 * (KIP-590): who decides is known to the quorum. Errors of a link.
 */
NODISCARD enum err cli_cluster_describe(struct cli_link *link,
                                        struct wire_describe_cluster_response *out,
                                        struct report *report);

/* A link to the coordinator of a group or transactional id; close it. E_IO: there is none, errors
 * of a link. The kinds are the protocol's. */
enum cli_coordinated_kind { CLI_GROUP = 0, CLI_TRANSACTION = 1 };
struct cli_coordinated {
    enum cli_coordinated_kind kind;
    struct slice id;
};
NODISCARD enum err cli_cluster_coordinator(const struct cli *cli, struct cli_link *link,
                                           struct cli_coordinated what, struct cli_link **link_out,
                                           struct report *report);

/* Ask every broker in turn, until one call fails; its error. */
struct cli_cluster_round {
    enum err (*ask)(struct cli_cluster_round *round, struct cli_link *to, int32_t node_id,
                    struct report *report);
};
NODISCARD enum err cli_cluster_ask_all(const struct cli *cli, struct cli_link *link,
                                       struct cli_cluster_round *round, struct report *report);

/*
 * ListOffsets of many partitions, each from its leader. `time` is ms since 1970, or
 * CLI_CLUSTER_START, CLI_CLUSTER_END; `offset` becomes the answer, -1: none. If one entry
 * `is_stable`, the ends that its leader gives are last stable offsets, not high watermarks.
 */
enum { CLI_CLUSTER_END = -1, CLI_CLUSTER_START = -2 };

struct cli_cluster_offset {
    struct slice topic;
    int32_t partition;
    int64_t time;
    bool is_stable;
    int64_t offset;
    int16_t error; /* Kafka's */
};

NODISCARD enum err cli_cluster_offsets(const struct cli *cli, struct cli_link *link,
                                       struct cli_cluster_offset *offsets, size_t count,
                                       struct report *report);

/* The settings of a topic or a broker; a refusal is in the result's error_code. Errors of a link.
 */
enum { CLI_RESOURCE_TOPIC = 2, CLI_RESOURCE_BROKER = 4 };
struct wire_describe_configs_response_describe_configs_result;
NODISCARD enum err cli_cluster_settings(
    struct cli_link *link, int8_t type, struct slice name,
    const struct wire_describe_configs_response_describe_configs_result **result_out,
    struct report *report);

/* The partitions that are being moved at the moment. */
struct wire_list_partition_reassignments_response;
NODISCARD enum err cli_cluster_reassignments(
    struct cli_link *link, struct wire_list_partition_reassignments_response *response_out,
    struct report *report);
