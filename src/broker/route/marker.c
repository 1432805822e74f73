#include "broker/route/marker_priv.h"

#include "base/mem.h"
#include "broker/broker_priv.h"
#include "broker/route/nodes_priv.h"
#include "client/client.h"
#include "coord/coord.h"
#include "coord/txns.h"
#include "os/os.h"
#include "record/control.h"
#include "storage/log_producer.h"
#include "wire/write_txn_markers.h"

enum { MARKER_BYTES_MAX = 256, PARCEL_TIMEOUT_MS = 10 * 1000, NEWER_EPOCH_SINCE = 2 };

static enum wire_error error_of(enum err e)
{
    switch (e) {
    case E_OK:
        return WIRE_ERROR_NONE;
    case E_FENCED:
        return WIRE_ERROR_INVALID_PRODUCER_EPOCH;
    case E_NOT_LEADER:
    case E_NOT_FOUND:
        return WIRE_ERROR_NOT_LEADER_OR_FOLLOWER;
    default:
        return WIRE_ERROR_KAFKA_STORAGE_ERROR;
    }
}

/* ---- one, on the shard that owns the partition ---- */

static void written(struct marker *marker, enum err e)
{
    marker->error = error_of(e);
    buf_release(&marker->bytes);
    call_return(&marker->call);
}

static void op_released(struct coord_op *op)
{
    written(LIST_ENTRY(op, struct marker, op), op->err);
}

static void append_done(struct partition_append *append)
{
    written(LIST_ENTRY(append, struct marker, append), append->err);
}

static enum err append(struct marker *marker, struct partition *partition)
{
    const struct batch_end_txn batch = {.timestamp_ms = marker->what.wall_ms,
                                        .producer_id = marker->what.producer_id,
                                        .producer_epoch = marker->what.producer_epoch,
                                        .coordinator_epoch = marker->what.coordinator_epoch,
                                        .commit = marker->what.is_commit};
    enum err e = batch_build_end_txn(&batch, &marker->bytes);

    if (e != E_OK)
        return e;
    marker->append = (struct partition_append){.bytes = marker->bytes.at,
                                               .size = marker->bytes.size,
                                               .acks = -1,
                                               .may_use_reserve = true,
                                               .wall_ms = marker->what.wall_ms,
                                               .done = append_done};
    partition_append(partition, &marker->append);
    return E_OK;
}

/*
 * It was sent again while it was on its way, and its transaction is over: the one that is open has
 * its epoch, and would end before its time (KIP-1228).
 */
static bool is_late(const struct marker *marker, struct partition *partition)
{
    struct log_producer known;

    return marker->version >= NEWER_EPOCH_SINCE &&
           log_producer_find(partition_log(partition), marker->what.producer_id, &known) &&
           known.txn_first_offset >= 0 && known.epoch >= marker->what.producer_epoch;
}

static void on_owner(struct call *call)
{
    struct marker *marker = LIST_ENTRY(call, struct marker, call);
    struct broker_shard *shard = call->to;
    struct partition *partition;
    enum err e = shard_partition(shard, marker->topic_id, marker->index, &partition);

    buf_init(&marker->bytes, MARKER_BYTES_MAX);
    marker->what.wall_ms = os_stamp_ms(loop_os(shard->loop), loop_wall_ms(shard->loop));
    if (e == E_OK && is_late(marker, partition)) {
        e = E_FENCED;
    } else if (marker->is_of_groups) {
        marker->op.release = op_released;
        e = shard->coord == NULL
                ? E_NOT_LEADER
                : coord_mark(shard->coord, marker->index, &marker->what, &marker->op);
    } else if (e == E_OK) {
        e = append(marker, partition);
    }
    if (e != E_OK)
        written(marker, e);
}

static void on_back(struct call *call)
{
    struct marker *marker = LIST_ENTRY(call, struct marker, call);

    marker->done(marker);
}

void marker_write(struct marker *marker, struct broker_shard *from, const struct meta_topic *topic,
                  int32_t index)
{
    marker->topic_id = topic->id;
    marker->index = index;
    marker->is_of_groups = slice_equal_text(topic->name, COORD_OFFSETS_TOPIC);
    marker->call.run = on_owner;
    marker->call.done = on_back;
    call_start(&marker->call, from, shard_of(from, topic->id, index));
}

/* ---- those of a transaction ---- */

/* Private to the shard of the coordinator. */
struct errand {
    struct broker_shard *shard;
    struct coord_marking *marking;
    size_t out;
    struct marker markers[]; /* in the order of the marking's */
};

/* Who does not need the marker any more has moved on to a newer epoch. */
static enum txn_mark mark_of(enum wire_error error)
{
    if (error == WIRE_ERROR_NONE)
        return TXN_MARK_WRITTEN;
    return error == WIRE_ERROR_INVALID_PRODUCER_EPOCH ||
                   error == WIRE_ERROR_TRANSACTION_COORDINATOR_FENCED
               ? TXN_MARK_GONE
               : TXN_MARK_FAILED;
}

static void errand_end(struct errand *errand)
{
    struct coord_marking *marking = errand->marking;

    if (--errand->out > 0)
        return;
    errand->shard->errand_count--;
    mem_free(errand);
    marking->done(marking);
}

static void marker_back(struct marker *marker)
{
    struct errand *errand = marker->what_for;
    size_t i = (size_t)(marker - errand->markers);

    errand->marking->marks[i] = mark_of(marker->error);
    errand_end(errand);
}

static const struct meta_partition *partition_of(const struct broker_shard *shard,
                                                 const struct txn_marker *in,
                                                 const struct meta_topic **topic_out)
{
    *topic_out = meta_image_topic(shard->image, in->topic);
    return *topic_out == NULL ? NULL : meta_topic_partition(*topic_out, in->partition);
}

/* ---- to another node: all that it leads of the transaction in one request ---- */

struct parcel {
    struct client_call call;
    struct errand *errand;
    struct wire_write_txn_markers_request request;
    struct wire_write_txn_markers_request_writable_txn_marker marker;
    struct wire_write_txn_markers_request_writable_txn_marker_topic *topics; /* a partition each */
    size_t *indexes; /* which marker of the errand each is */
};

/* What the answer says of one partition. */
static enum wire_error answer_of(const struct wire_write_txn_markers_response *answer,
                                 const struct txn_marker *marker)
{
    for (int32_t m = 0; m < answer->markers_count; m++) {
        for (int32_t t = 0; t < answer->markers[m].topics_count; t++) {
            const struct wire_write_txn_markers_response_writable_txn_marker_topic_result *topic =
                &answer->markers[m].topics[t];

            for (int32_t i = 0;
                 slice_equal(topic->name, marker->topic) && i < topic->partitions_count; i++) {
                if (topic->partitions[i].partition_index == marker->partition)
                    return (enum wire_error)topic->partitions[i].error_code;
            }
        }
    }
    return WIRE_ERROR_UNKNOWN_SERVER_ERROR;
}

static void parcel_done(struct client_call *call)
{
    struct parcel *parcel = LIST_ENTRY(call, struct parcel, call);
    struct errand *errand = parcel->errand;

    for (int32_t i = 0; call->err == E_OK && i < parcel->marker.topics_count; i++) {
        size_t at = parcel->indexes[i];

        errand->marking->marks[at] =
            mark_of(answer_of(call->answer, &errand->marking->markers[at]));
    }
    mem_free(parcel);
    errand_end(errand);
}

static struct parcel *parcel_new(struct errand *errand, const struct txn_marker *first)
{
    size_t count = errand->marking->count;
    struct parcel *parcel = mem_alloc_zero(
        sizeof(*parcel) + count * (sizeof(*parcel->topics) + sizeof(*parcel->indexes)));

    if (parcel == NULL)
        return NULL;
    parcel->errand = errand;
    parcel->topics = (void *)(parcel + 1);
    parcel->indexes = (void *)(parcel->topics + count);
    parcel->marker = (struct wire_write_txn_markers_request_writable_txn_marker){
        .producer_id = first->producer_id,
        .producer_epoch = first->producer_epoch,
        .transaction_result = first->is_commit,
        .topics = parcel->topics,
        .coordinator_epoch = errand->marking->coordinator_epoch,
        .transaction_version = first->version};
    parcel->request.markers = &parcel->marker;
    parcel->request.markers_count = 1;
    parcel->call = (struct client_call){.key = WIRE_WRITE_TXN_MARKERS_KEY,
                                        .timeout_ms = PARCEL_TIMEOUT_MS,
                                        .request = &parcel->request,
                                        .done = parcel_done};
    return parcel;
}

/* All markers from `from` on whose partitions `node_id` leads. */
static void parcel_send(struct errand *errand, size_t from, int32_t node_id)
{
    const struct txn_marker *markers = errand->marking->markers;
    struct client *client = shard_node(errand->shard, node_id);
    struct parcel *parcel = client == NULL ? NULL : parcel_new(errand, &markers[from]);

    for (size_t i = from; i < errand->marking->count; i++) {
        const struct meta_topic *topic;
        const struct meta_partition *p = partition_of(errand->shard, &markers[i], &topic);

        if (errand->markers[i].is_sent || p == NULL || p->leader != node_id)
            continue;
        errand->markers[i].is_sent = true;
        if (parcel == NULL)
            continue; /* it has failed: another time */
        parcel->indexes[parcel->marker.topics_count] = i;
        parcel->topics[parcel->marker.topics_count++] =
            (struct wire_write_txn_markers_request_writable_txn_marker_topic){
                .name = markers[i].topic,
                .partition_indexes = &markers[i].partition,
                .partition_indexes_count = 1};
    }
    if (parcel == NULL)
        return;
    errand->out++;
    client_send(client, &parcel->call);
}

/* ---- */

static void send_one(struct errand *errand, size_t i)
{
    const struct txn_marker *in = &errand->marking->markers[i];
    struct broker_shard *shard = errand->shard;
    const struct meta_topic *topic;
    const struct meta_partition *partition = partition_of(shard, in, &topic);
    struct marker *marker = &errand->markers[i];

    if (marker->is_sent)
        return;
    errand->marking->marks[i] = partition == NULL ? TXN_MARK_GONE : TXN_MARK_FAILED;
    if (partition == NULL || partition->leader == META_NO_LEADER)
        return;
    if (partition->leader != shard->broker->node_id) {
        parcel_send(errand, i, partition->leader);
        return;
    }
    marker->what = (struct coord_marker){.producer_id = in->producer_id,
                                         .producer_epoch = in->producer_epoch,
                                         .coordinator_epoch = errand->marking->coordinator_epoch,
                                         .is_commit = in->is_commit};
    marker->version = (int8_t)in->version;
    marker->what_for = errand;
    marker->done = marker_back;
    errand->out++;
    marker_write(marker, shard, topic, in->partition);
}

void marker_send_all(void *ctx, struct coord_marking *marking)
{
    struct broker_shard *shard = ctx;
    struct errand *errand = NULL;

    if (!shard->is_draining)
        errand = mem_alloc_zero(sizeof(*errand) + marking->count * sizeof(struct marker));
    if (errand == NULL) {
        for (size_t i = 0; i < marking->count; i++)
            marking->marks[i] = TXN_MARK_FAILED;
        marking->done(marking);
        return;
    }
    shard->errand_count++;
    errand->shard = shard;
    errand->marking = marking;
    for (size_t i = 0; i < marking->count; i++)
        marking->marks[i] = TXN_MARK_FAILED;
    errand->out = 1; /* ours, so that it does not end under us */
    for (size_t i = 0; i < marking->count; i++)
        send_one(errand, i);
    errand_end(errand);
}
