#pragma once

#include <stdint.h>

#include "base/buf.h"
#include "base/list.h"
#include "base/writer.h"
#include "broker/ask.h"
#include "grpc/server.h"
#include "net/loop.h"
#include "proto/messages.h"
#include "record/builder.h"

struct api;

enum { API_BYTES_KEPT = 4 * 1024 * 1024 }; /* of a buffer below, after a large request */

/* Batches on their way that small Produce calls share: bundle_priv.h. */
struct bundles {
    struct list_node open; /* of this turn */
    int open_count;
    struct list_node free; /* with their memory */
    int free_count;
    struct loop_timer timer;
};

/* What the door has on one shard. grpc_call_ctx() of every call. */
struct api_shard {
    struct api *api;
    struct broker *broker;
    int index;
    struct loop *loop;
    struct grpc_server *server;
    struct loop_task stop_task;

    struct buf request; /* encoded requests, one after the other */
    struct buf unpack;  /* the records of one batch */
    struct buf batches; /* on their way into a request */
    struct batch_builder builder;
    struct list_node free_produces;
    int free_produce_count;
    struct bundles bundles;
    uint32_t next_partition; /* for records without a key */
};

static inline struct api_shard *api_shard_of(const struct grpc_call *call)
{
    return grpc_call_ctx(call);
}

/* ---- asking the broker ---- */

/*
 * Api_ask: what a call wants from the broker, as a Kafka request.
 *
 *     w = api_ask_begin(&a->ask, call, WIRE_API_FETCH, VERSION);
 *     wire_fetch_request_encode(&w, VERSION, &in);
 *     api_ask_send(&a->ask, &w);      answered() or failed() follow, perhaps from inside
 *
 * In between ask.node_id may be set: which broker is to answer (route_priv.h).
 *
 * Owner: the call or what belongs to it; api_ask_cancel() before it goes.
 */
struct api_ask {
    struct broker_ask ask;
    struct grpc_call *call;
    void (*answered)(struct api_ask *ask, struct slice body); /* borrowed for the call */
    void (*failed)(struct api_ask *ask, enum err e);          /* NULL: the call ends with it */
    struct buf body;
};

struct writer api_ask_begin(struct api_ask *ask, struct grpc_call *call, int16_t api_key,
                            int16_t version);
void api_ask_send(struct api_ask *ask, struct writer *w);
void api_ask_cancel(struct api_ask *ask);

/* For a call whose state is an api_ask, or begins with one. */
void api_call_cancel(struct grpc_call *call);

/* ---- status ---- */

enum grpc_status api_status_of(int16_t kafka_code);

/* Fill `out` for an error of Kafka's; `text` (may be null) says more than its usual sentence. */
void api_error_fill(struct proto_error *out, int16_t kafka_code, struct slice text);

/* Will it pass by itself, as when another broker takes over? `e` is one of broker_ask(). */
bool api_is_passing(int16_t kafka_code, enum err e);

/* The same for one of ours. */
void api_error_fill_err(struct proto_error *out, enum err e);

/*
 * End a call with that error as its status and in its details, and `more`, a serialized message of
 * the type `more_type` ("distributedlog.v1.ProduceResponse"), if it is not empty.
 */
struct api_detail {
    const char *type;
    struct slice bytes;
};
void api_finish_error(struct grpc_call *call, const struct proto_error *error,
                      struct api_detail more);

void api_finish_kafka(struct grpc_call *call, int16_t kafka_code, struct slice text);
void api_finish_err(struct grpc_call *call, enum err e);

/* INVALID_ARGUMENT and why. */
void api_finish_invalid(struct grpc_call *call, const char *message);

/* One message, encoded by proto_encode(), and OK. */
void api_finish_message(struct grpc_call *call, int id, const void *message);

/* ---- methods, as the table of api.c has them ---- */

void api_login(struct grpc_call *call);
void api_login_cancel(struct grpc_call *call);
void api_health_check(struct grpc_call *call, struct slice message);
void api_health_watch(struct grpc_call *call, struct slice message);
void api_health_cancel(struct grpc_call *call);
void api_produce(struct grpc_call *call, struct slice message);
void api_produce_cancel(struct grpc_call *call);
void api_init_producer(struct grpc_call *call, struct slice message);
void api_add_offsets_to_transaction(struct grpc_call *call, struct slice message);
void api_end_transaction(struct grpc_call *call, struct slice message);
void api_fetch(struct grpc_call *call, struct slice message);
void api_fetch_stop(struct grpc_call *call);
void api_get_offsets(struct grpc_call *call, struct slice message);
void api_consume(struct grpc_call *call, struct slice message);
void api_consume_writable(struct grpc_call *call);
void api_consume_cancel(struct grpc_call *call);
void api_produce_stream_start(struct grpc_call *call);
void api_produce_all_start(struct grpc_call *call);
void api_produce_stream_message(struct grpc_call *call, struct slice message);
void api_produce_stream_end(struct grpc_call *call);
void api_produce_stream_cancel(struct grpc_call *call);
void api_produce_stream_stop(struct grpc_call *call);
void api_produce_stream_writable(struct grpc_call *call);
void api_create_topic(struct grpc_call *call, struct slice message);
void api_delete_topic(struct grpc_call *call, struct slice message);
void api_list_topics(struct grpc_call *call, struct slice message);
void api_create_partitions(struct grpc_call *call, struct slice message);
void api_delete_records(struct grpc_call *call, struct slice message);
void api_describe_configs(struct grpc_call *call, struct slice message);
void api_alter_configs(struct grpc_call *call, struct slice message);
void api_list_groups(struct grpc_call *call, struct slice message);
void api_describe_group(struct grpc_call *call, struct slice message);
void api_describe_group_cancel(struct grpc_call *call);
void api_delete_group(struct grpc_call *call, struct slice message);
void api_set_group_offsets(struct grpc_call *call, struct slice message);
void api_describe_cluster(struct grpc_call *call, struct slice message);
void api_list_partitions(struct grpc_call *call, struct slice message);
void api_describe_quorum(struct grpc_call *call, struct slice message);
void api_get_node_health(struct grpc_call *call, struct slice message);
void api_reflection(struct grpc_call *call, struct slice message);
void api_reflection_end(struct grpc_call *call);
void api_reflection_writable(struct grpc_call *call);
void api_consume_group(struct grpc_call *call, struct slice message);
void api_consume_group_end(struct grpc_call *call);
void api_consume_group_writable(struct grpc_call *call);
void api_consume_group_cancel(struct grpc_call *call);
