#include "api/call_priv.h"
#include "broker/broker.h"
#include "wire/api.h"
#include "wire/describe_cluster.h"
#include "wire/describe_quorum.h"
#include "wire/error.h"
#include "wire/metadata.h"

/* The service Cluster. */

enum { CLUSTER_VERSION = 2, METADATA_VERSION = 12, QUORUM_VERSION = 1 };

/* ---- DescribeCluster ---- */

static void on_cluster(struct api_ask *ask, struct slice body)
{
    struct proto_describe_cluster_response out = {0};
    struct reader r = reader_init(body.at, body.size);
    struct wire_describe_cluster_response in;
    enum err e =
        wire_describe_cluster_response_decode(&r, CLUSTER_VERSION, grpc_call_arena(ask->call), &in);

    if (api_failed(ask->call, e, e == E_OK ? in.error_code : 0,
                   e == E_OK ? in.error_message : slice_of(NULL, 0)))
        return;
    out.brokers = api_items(ask->call, in.brokers_count, sizeof(*out.brokers));
    if (out.brokers == NULL)
        return;
    out.cluster_id = in.cluster_id;
    out.controller_id = in.controller_id;
    for (int32_t i = 0; i < in.brokers_count; i++)
        out.brokers[out.brokers_count++] = (struct proto_broker){
            .id = in.brokers[i].broker_id,
            .host = in.brokers[i].host,
            .port = in.brokers[i].port,
            .rack = in.brokers[i].rack,
            .is_fenced = in.brokers[i].is_fenced,
        };
    api_finish_message(ask->call, PROTO_ID_DESCRIBE_CLUSTER_RESPONSE, &out);
}

void api_describe_cluster(struct grpc_call *call, struct slice message)
{
    struct wire_describe_cluster_request request;
    struct api_ask *ask = api_ask_new(call, on_cluster);
    struct writer w;

    if (ask == NULL)
        return;
    wire_describe_cluster_request_init(&request);
    request.include_fenced_brokers = true;
    w = api_ask_begin(ask, call, WIRE_API_DESCRIBE_CLUSTER, CLUSTER_VERSION);
    wire_describe_cluster_request_encode(&w, CLUSTER_VERSION, &request);
    api_ask_send(ask, &w);
}

/* ---- ListPartitions ---- */

static int32_t partition_total(const struct wire_metadata_response *in)
{
    int32_t count = 0;

    for (int32_t t = 0; t < in->topics_count; t++)
        count += in->topics[t].partitions_count;
    return count;
}

static void on_partitions(struct api_ask *ask, struct slice body)
{
    struct proto_list_partitions_response out = {0};
    struct reader r = reader_init(body.at, body.size);
    struct wire_metadata_response in;
    enum err e =
        wire_metadata_response_decode(&r, METADATA_VERSION, grpc_call_arena(ask->call), &in);

    if (api_failed(ask->call, e, e == E_OK && in.topics_count == 1 ? in.topics[0].error_code : 0,
                   slice_of(NULL, 0)))
        return;
    out.partitions = api_items(ask->call, partition_total(&in), sizeof(*out.partitions));
    if (out.partitions == NULL)
        return;
    for (int32_t t = 0; t < in.topics_count; t++) {
        for (int32_t i = 0; i < in.topics[t].partitions_count; i++) {
            const struct wire_metadata_response_metadata_response_partition *p =
                &in.topics[t].partitions[i];

            out.partitions[out.partitions_count++] = (struct proto_partition){
                .topic = in.topics[t].name,
                .partition = p->partition_index,
                .leader = p->leader_id,
                .leader_epoch = p->leader_epoch,
                .replicas = p->replica_nodes,
                .replicas_count = p->replica_nodes_count,
                .in_sync = p->isr_nodes,
                .in_sync_count = p->isr_nodes_count,
            };
        }
    }
    api_finish_message(ask->call, PROTO_ID_LIST_PARTITIONS_RESPONSE, &out);
}

void api_list_partitions(struct grpc_call *call, struct slice message)
{
    struct wire_metadata_request_metadata_request_topic topic;
    struct proto_list_partitions_request in;
    struct wire_metadata_request request;
    struct api_ask *ask;
    struct writer w;

    if (!api_decode(call, PROTO_ID_LIST_PARTITIONS_REQUEST, message, &in))
        return;
    ask = api_ask_new(call, on_partitions);
    if (ask == NULL)
        return;
    wire_metadata_request_metadata_request_topic_init(&topic);
    topic.name = in.topic;
    wire_metadata_request_init(&request);
    request.topics = &topic;
    request.topics_count = in.topic.size > 0 ? 1 : -1;
    request.allow_auto_topic_creation = false;
    w = api_ask_begin(ask, call, WIRE_API_METADATA, METADATA_VERSION);
    wire_metadata_request_encode(&w, METADATA_VERSION, &request);
    api_ask_send(ask, &w);
}

/* ---- DescribeQuorum ---- */

static struct proto_quorum_node *nodes_of(
    struct grpc_call *call, const struct wire_describe_quorum_response_replica_state *in,
    int32_t count)
{
    struct proto_quorum_node *out = api_items(call, count, sizeof(*out));

    for (int32_t i = 0; out != NULL && i < count; i++)
        out[i] = (struct proto_quorum_node){
            .id = in[i].replica_id,
            .log_end_offset = in[i].log_end_offset,
        };
    return out;
}

static void on_quorum(struct api_ask *ask, struct slice body)
{
    const struct wire_describe_quorum_response_partition_data *p;
    struct proto_describe_quorum_response out = {0};
    struct reader r = reader_init(body.at, body.size);
    struct wire_describe_quorum_response in;
    enum err e =
        wire_describe_quorum_response_decode(&r, QUORUM_VERSION, grpc_call_arena(ask->call), &in);

    if (api_failed(ask->call, e, e == E_OK ? in.error_code : 0, slice_of(NULL, 0)))
        return;
    if (in.topics_count != 1 || in.topics[0].partitions_count != 1) {
        api_finish_err(ask->call, E_CORRUPT);
        return;
    }
    p = &in.topics[0].partitions[0];
    if (api_failed(ask->call, E_OK, p->error_code, slice_of(NULL, 0)))
        return;
    out.leader = p->leader_id;
    out.leader_epoch = p->leader_epoch;
    out.high_watermark = p->high_watermark;
    out.voters = nodes_of(ask->call, p->current_voters, p->current_voters_count);
    if (out.voters == NULL)
        return;
    out.voters_count = p->current_voters_count;
    out.observers = nodes_of(ask->call, p->observers, p->observers_count);
    if (out.observers == NULL)
        return;
    out.observers_count = p->observers_count;
    api_finish_message(ask->call, PROTO_ID_DESCRIBE_QUORUM_RESPONSE, &out);
}

void api_describe_quorum(struct grpc_call *call, struct slice message)
{
    struct wire_describe_quorum_request_partition_data partition;
    struct wire_describe_quorum_request_topic_data topic;
    struct wire_describe_quorum_request request;
    struct api_ask *ask = api_ask_new(call, on_quorum);
    struct writer w;

    if (ask == NULL)
        return;
    wire_describe_quorum_request_partition_data_init(&partition);
    wire_describe_quorum_request_topic_data_init(&topic);
    topic.topic_name = slice_of_text("__cluster_metadata");
    topic.partitions = &partition;
    topic.partitions_count = 1;
    wire_describe_quorum_request_init(&request);
    request.topics = &topic;
    request.topics_count = 1;
    w = api_ask_begin(ask, call, WIRE_API_DESCRIBE_QUORUM, QUORUM_VERSION);
    wire_describe_quorum_request_encode(&w, QUORUM_VERSION, &request);
    api_ask_send(ask, &w);
}

/* ---- GetNodeHealth ---- */

void api_get_node_health(struct grpc_call *call, struct slice message)
{
    const struct broker *broker = api_shard_of(call)->broker;
    const char *why = broker_unready_text(broker);
    struct proto_get_node_health_response out = {
        .is_ready = why == NULL,
        .reason = slice_of_text(why),
    };

    if (!broker_may_watch(broker, api_shard_of(call)->index, grpc_call_principal(call),
                          grpc_call_peer(call), "GetNodeHealth")) {
        api_failed(call, E_OK, WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED, slice_of(NULL, 0));
        return;
    }
    out.disks = api_items(call, (int32_t)broker_disk_count(broker), sizeof(*out.disks));
    if (out.disks == NULL)
        return;
    for (size_t i = 0; i < broker_disk_count(broker); i++) {
        struct broker_disk disk = broker_disk(broker, i);

        out.disks[out.disks_count++] = (struct proto_disk){
            .path = slice_of_text(disk.path),
            .level = disk.level,
            .is_failed = disk.is_failed,
            .size_bytes = disk.size_bytes,
            .free_bytes = disk.free_bytes,
        };
    }
    api_finish_message(call, PROTO_ID_GET_NODE_HEALTH_RESPONSE, &out);
}
