#include "broker/handle/handlers_priv.h"

#include "broker/authorise_priv.h"
#include "broker/broker_priv.h"
#include "broker/request_priv.h"
#include "broker/route/marker_priv.h"
#include "wire/write_txn_markers.h"

/*
 * WriteTxnMarkers (key 27): transactions have ended on partitions that we lead. Comes from their
 * coordinators on other nodes, or from an operator who ends one that hangs (KIP-664).
 */

struct writing {
    struct request *req;
    const struct wire_write_txn_markers_request *in;
    struct wire_write_txn_markers_response out;
    int32_t pending;
    bool is_allowed;
};

struct one {
    struct marker marker;
    struct writing *writing;
    struct wire_write_txn_markers_response_writable_txn_marker_partition_result *out;
};

static void put_back(struct writing *wr)
{
    if (--wr->pending > 0)
        return;
    if (wr->out.markers == NULL) {
        request_drop_no_memory(wr->req);
        return;
    }
    answer_write_txn_markers(wr->req, &wr->out);
}

static void one_done(struct marker *marker)
{
    struct one *one = LIST_ENTRY(marker, struct one, marker);

    one->out->error_code = (int16_t)marker->error;
    put_back(one->writing);
}

static bool one_start(
    struct writing *wr, const struct wire_write_txn_markers_request_writable_txn_marker *in,
    const struct meta_topic *topic,
    struct wire_write_txn_markers_response_writable_txn_marker_partition_result *out)
{
    const struct meta_partition *partition =
        topic == NULL ? NULL : meta_topic_partition(topic, out->partition_index);
    struct one *one;

    if (!wr->is_allowed) {
        out->error_code = WIRE_ERROR_CLUSTER_AUTHORIZATION_FAILED;
        return true;
    }
    if (partition == NULL || partition->leader != wr->req->shard->broker->node_id) {
        out->error_code = (int16_t)(partition == NULL ? WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION
                                                      : WIRE_ERROR_NOT_LEADER_OR_FOLLOWER);
        return true;
    }
    one = arena_alloc(&wr->req->arena, sizeof(*one));
    if (one == NULL)
        return false;
    one->writing = wr;
    one->out = out;
    one->marker.what = (struct coord_marker){.producer_id = in->producer_id,
                                             .producer_epoch = in->producer_epoch,
                                             .coordinator_epoch = in->coordinator_epoch,
                                             .is_commit = in->transaction_result};
    one->marker.version = in->transaction_version;
    one->marker.done = one_done;
    wr->pending++;
    marker_write(&one->marker, wr->req->shard, topic, out->partition_index);
    return true;
}

static bool topic_start(
    struct writing *wr, const struct wire_write_txn_markers_request_writable_txn_marker *in,
    int32_t t, struct wire_write_txn_markers_response_writable_txn_marker_topic_result *out)
{
    const struct meta_topic *topic = meta_image_topic(wr->req->shard->image, in->topics[t].name);
    int32_t count = in->topics[t].partition_indexes_count;

    out->name = in->topics[t].name;
    out->partitions =
        arena_alloc_array(&wr->req->arena, (size_t)count + 1, sizeof(*out->partitions));
    if (out->partitions == NULL)
        return false;
    out->partitions_count = count;
    for (int32_t i = 0; i < count; i++) {
        out->partitions[i].partition_index = in->topics[t].partition_indexes[i];
        if (!one_start(wr, in, topic, &out->partitions[i]))
            return false;
    }
    return true;
}

static bool marker_start(struct writing *wr,
                         const struct wire_write_txn_markers_request_writable_txn_marker *in,
                         struct wire_write_txn_markers_response_writable_txn_marker_result *out)
{
    out->producer_id = in->producer_id;
    out->topics =
        arena_alloc_array(&wr->req->arena, (size_t)in->topics_count + 1, sizeof(*out->topics));
    if (out->topics == NULL)
        return false;
    out->topics_count = in->topics_count;
    for (int32_t t = 0; t < in->topics_count; t++) {
        if (!topic_start(wr, in, t, &out->topics[t]))
            return false;
    }
    return true;
}

static bool is_allowed(struct request *req)
{
    return authorise_cluster_quietly(req, AUTHORISE_ALTER) ||
           authorise_cluster(req, AUTHORISE_CLUSTER_ACTION);
}

void handle_write_txn_markers(struct request *req, const struct wire_write_txn_markers_request *in)
{
    struct writing *wr = arena_alloc(&req->arena, sizeof(*wr));
    bool is_whole = true;

    if (wr == NULL) {
        request_drop_no_memory(req);
        return;
    }
    wr->req = req;
    wr->in = in;
    wr->is_allowed = is_allowed(req);
    wire_write_txn_markers_response_init(&wr->out);
    wr->out.markers =
        arena_alloc_array(&req->arena, (size_t)wr->in->markers_count + 1, sizeof(*wr->out.markers));
    wr->pending = 1; /* ours, so that nothing ends under us */
    for (int32_t i = 0; wr->out.markers != NULL && is_whole && i < wr->in->markers_count; i++) {
        wr->out.markers_count++;
        is_whole = marker_start(wr, &wr->in->markers[i], &wr->out.markers[i]);
    }
    if (!is_whole)
        wr->out.markers = NULL;
    put_back(wr);
}
