#pragma once

#include "broker/request_priv.h"

/*
 * The APIs that are served, a line each: X(API, name, right, facts). ApiVersions names exactly
 * them.
 *
 *   right  what a client must be allowed to do with the cluster; else dispatch refuses the request.
 *          NONE: the handler asks for what it needs, about the topics or groups that are named
 *   facts  of enum handler_fact (dispatch_priv.h)
 */
#define HANDLER_MAP(X)                                                                        \
    X(PRODUCE, produce, NONE, BORROWS | CHANGES)                                              \
    X(FETCH, fetch, NONE, 0)                                                                  \
    X(LIST_OFFSETS, list_offsets, NONE, 0)                                                    \
    X(METADATA, metadata, NONE, 0)                                                            \
    X(OFFSET_COMMIT, offset_commit, NONE, 0)                                                  \
    X(OFFSET_FETCH, offset_fetch, NONE, 0)                                                    \
    X(FIND_COORDINATOR, find_coordinator, NONE, 0)                                            \
    X(JOIN_GROUP, join_group, NONE, 0)                                                        \
    X(HEARTBEAT, heartbeat, NONE, 0)                                                          \
    X(LEAVE_GROUP, leave_group, NONE, 0)                                                      \
    X(SYNC_GROUP, sync_group, NONE, 0)                                                        \
    X(DESCRIBE_GROUPS, describe_groups, NONE, 0)                                              \
    X(LIST_GROUPS, list_groups, NONE, 0)                                                      \
    X(SASL_HANDSHAKE, sasl_handshake, NONE, 0)                                                \
    X(API_VERSIONS, api_versions, NONE, 0)                                                    \
    X(CREATE_TOPICS, create_topics, NONE, CHANGES | AUDITED)                                  \
    X(DELETE_TOPICS, delete_topics, NONE, CHANGES | AUDITED)                                  \
    X(DELETE_RECORDS, delete_records, NONE, CHANGES | AUDITED)                                \
    X(INIT_PRODUCER_ID, init_producer_id, NONE, 0)                                            \
    X(OFFSET_FOR_LEADER_EPOCH, offset_for_leader_epoch, NONE, 0)                              \
    X(ADD_PARTITIONS_TO_TXN, add_partitions_to_txn, NONE, 0)                                  \
    X(ADD_OFFSETS_TO_TXN, add_offsets_to_txn, NONE, 0)                                        \
    X(END_TXN, end_txn, NONE, 0)                                                              \
    X(WRITE_TXN_MARKERS, write_txn_markers, NONE, 0)                                          \
    X(TXN_OFFSET_COMMIT, txn_offset_commit, NONE, 0)                                          \
    X(DESCRIBE_ACLS, describe_acls, NONE, 0)                                                  \
    X(CREATE_ACLS, create_acls, NONE, AUDITED)                                                \
    X(DELETE_ACLS, delete_acls, NONE, AUDITED)                                                \
    X(DESCRIBE_CONFIGS, describe_configs, NONE, 0)                                            \
    X(ALTER_CONFIGS, alter_configs, NONE, CHANGES | AUDITED)                                  \
    X(ALTER_REPLICA_LOG_DIRS, alter_replica_log_dirs, NONE, CHANGES | AUDITED)                \
    X(DESCRIBE_LOG_DIRS, describe_log_dirs, DESCRIBE, 0)                                      \
    X(SASL_AUTHENTICATE, sasl_authenticate, NONE, 0)                                          \
    X(CREATE_PARTITIONS, create_partitions, NONE, CHANGES | AUDITED)                          \
    X(DELETE_GROUPS, delete_groups, NONE, AUDITED)                                            \
    X(ELECT_LEADERS, elect_leaders, ALTER, CHANGES | AUDITED)                                 \
    X(INCREMENTAL_ALTER_CONFIGS, incremental_alter_configs, NONE, CHANGES | AUDITED)          \
    X(ALTER_PARTITION_REASSIGNMENTS, alter_partition_reassignments, ALTER, CHANGES | AUDITED) \
    X(LIST_PARTITION_REASSIGNMENTS, list_partition_reassignments, DESCRIBE, 0)                \
    X(OFFSET_DELETE, offset_delete, NONE, AUDITED)                                            \
    X(DESCRIBE_CLIENT_QUOTAS, describe_client_quotas, DESCRIBE_CONFIGS, 0)                    \
    X(ALTER_CLIENT_QUOTAS, alter_client_quotas, NONE, CHANGES | AUDITED)                      \
    X(DESCRIBE_USER_SCRAM_CREDENTIALS, describe_user_scram_credentials, DESCRIBE, 0)          \
    X(ALTER_USER_SCRAM_CREDENTIALS, alter_user_scram_credentials, NONE, CHANGES | AUDITED)    \
    X(VOTE, vote, CLUSTER_ACTION, 0)                                                          \
    X(BEGIN_QUORUM_EPOCH, begin_quorum_epoch, CLUSTER_ACTION, 0)                              \
    X(END_QUORUM_EPOCH, end_quorum_epoch, CLUSTER_ACTION, 0)                                  \
    X(DESCRIBE_QUORUM, describe_quorum, DESCRIBE, 0)                                          \
    X(ALTER_PARTITION, alter_partition, CLUSTER_ACTION, 0)                                    \
    X(UPDATE_FEATURES, update_features, ALTER, CHANGES | AUDITED)                             \
    X(ENVELOPE, envelope, CLUSTER_ACTION, BORROWS)                                            \
    X(FETCH_SNAPSHOT, fetch_snapshot, CLUSTER_ACTION, 0)                                      \
    X(DESCRIBE_CLUSTER, describe_cluster, NONE, 0)                                            \
    X(DESCRIBE_PRODUCERS, describe_producers, NONE, 0)                                        \
    X(BROKER_REGISTRATION, broker_registration, CLUSTER_ACTION, 0)                            \
    X(BROKER_HEARTBEAT, broker_heartbeat, CLUSTER_ACTION, 0)                                  \
    X(UNREGISTER_BROKER, unregister_broker, ALTER, CHANGES | AUDITED)                         \
    X(DESCRIBE_TRANSACTIONS, describe_transactions, NONE, 0)                                  \
    X(LIST_TRANSACTIONS, list_transactions, NONE, 0)                                          \
    X(ALLOCATE_PRODUCER_IDS, allocate_producer_ids, CLUSTER_ACTION, 0)                        \
    X(CONSUMER_GROUP_HEARTBEAT, consumer_group_heartbeat, NONE, 0)                            \
    X(CONSUMER_GROUP_DESCRIBE, consumer_group_describe, NONE, 0)                              \
    X(CONTROLLER_REGISTRATION, controller_registration, CLUSTER_ACTION, 0)                    \
    X(GET_TELEMETRY_SUBSCRIPTIONS, get_telemetry_subscriptions, NONE, 0)                      \
    X(PUSH_TELEMETRY, push_telemetry, NONE, 0)                                                \
    X(ASSIGN_REPLICAS_TO_DIRS, assign_replicas_to_dirs, CLUSTER_ACTION, 0)                    \
    X(LIST_CONFIG_RESOURCES, list_config_resources, DESCRIBE_CONFIGS, 0)                      \
    X(DESCRIBE_TOPIC_PARTITIONS, describe_topic_partitions, NONE, 0)                          \
    X(ADD_RAFT_VOTER, add_raft_voter, ALTER, AUDITED)                                         \
    X(REMOVE_RAFT_VOTER, remove_raft_voter, ALTER, AUDITED)                                   \
    X(UPDATE_RAFT_VOTER, update_raft_voter, CLUSTER_ACTION, 0)

/*
 * Each has a handler, and a function that answers:
 *
 *   handle_fetch(req, in)   `in` is the decoded request and lives as long as `req`. The handler
 * ends the request exactly once, at once or later (request_priv.h) answer_fetch(req, out)  ends it
 * with that response
 */
#define X(API, name, right, facts)                                                   \
    struct wire_##name##_request;                                                    \
    struct wire_##name##_response;                                                   \
    void handle_##name(struct request *req, const struct wire_##name##_request *in); \
    static inline void answer_##name(struct request *req,                            \
                                     const struct wire_##name##_response *out)       \
    {                                                                                \
        request_answer(req, WIRE_API_##API, out);                                    \
    }
HANDLER_MAP(X)
#undef X

/* Fetch on the controller's listeners: it is about the metadata log. */
void handle_quorum_fetch(struct request *req, const struct wire_fetch_request *in);
