#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/list.h"
#include "base/reader.h"
#include "base/writer.h"
#include "net/conn.h"
#include "net/loop.h"
#include "sim_broker_check.h"
#include "sim_group_check.h"
#include "sim_txn_check.h"

/*
 * A small Kafka client on the simulated network: links that connect again for ever,
 * producers and consumers on them. It behaves as the real ones do where that
 * matters to the promises: order of retries, five requests in flight, fetch sessions.
 */

/* The topic that only transactions write to; those before it are the others'. */
enum { CLIENT_TXN_TOPIC = CHECK_TOPICS };

/* Those of the coordinators, whose leaders clients have to find when there are several brokers. */
enum { CLIENT_TXN_STATE_TOPIC = CLIENT_TXN_TOPIC + 1, CLIENT_OFFSETS_TOPIC, CLIENT_TOPICS };

/* Its records name a client and a number; from this client on they are copies of a partition's. */
enum { CLIENT_COPIES = TXN_CLIENTS };

/* What all clients of a world share. */
struct client_world {
    struct sim_world *world;
    struct check *check;
    struct txn_check *txns;     /* NULL: a world without transactions */
    struct group_check *reads;  /* of the group that reads; NULL: a world without groups */
    struct group_check *copies; /* of the group that copies */
    int64_t session_ms;         /* of members */
    struct net_endpoint broker;
    struct net_endpoint (*leader_of)(void *ctx, int topic); /* instead, if there are several */
    void (*on_last_end)(void *ctx); /* a client that leaves is about to commit; may be NULL */
    void *leader_ctx;               /* of both */
    int topic_count;
    int partition_count;  /* of each topic */
    bool is_ending;       /* producers make nothing new */
    bool retries_at_once; /* producers behave as librdkafka and not as the Java client */
    bool is_leaving;      /* transactional ones are to end with a commit, whatever fails */
};

/*
 * Link: one connection to the broker, with requests in flight in their order.
 *
 *   down --(back-off, connect, ApiVersions)--> up --(lost, time-out)--> down
 */
struct client_link;

struct client_events {
    void (*on_up)(void *ctx);

    /* The answer's body is at `r`. What does not fit together is closed with client_link_reset. */
    void (*on_answer)(void *ctx, int16_t api, int16_t version, void *request, struct reader *r);

    /* No answer will come for `request`. */
    void (*on_lost)(void *ctx, int16_t api, void *request);
};

/* Nobody listens. */
extern const struct client_events client_deaf;

struct client_link *client_link_new(struct client_world *world, struct loop *loop,
                                    const struct client_events *events, void *ctx);

/* It is for that topic. */
void client_link_aim(struct client_link *link, int topic);

/* The broker there leads the topic no more: connect to the one that does, a little later. */
void client_link_astray(struct client_link *link);

/* An answer may take so long. */
void client_link_wait(struct client_link *link, int64_t ms);
bool client_link_is_up(const struct client_link *link);
int client_link_in_flight(const struct client_link *link);

/* check_view() of when it began to connect. */
int client_link_view(const struct client_link *link);

/* Write the body to *w, then send; `request` comes back with the answer. */
void client_link_begin(struct client_link *link, int16_t api, int16_t version, struct writer *w);
void client_link_send(struct client_link *link, struct writer *w, void *request);
void client_link_reset(struct client_link *link);

/* Metadata about one topic, made when it is not there. */
void client_metadata_ask(struct client_link *link, int topic);

/* True when the topic is there with all its partitions led; its id goes to *id_out. */
bool client_metadata_read(struct client_link *link, int topic, int16_t version, struct reader *r,
                          struct uuid *id_out);

/* As metadata said last; older ones from a broker that lags do not count. */
int32_t client_leader_epoch(const struct client_link *link, int32_t partition);

/* "t0", "t1": static text. */
struct slice client_topic_name(int topic);

/* Decode the answer at `r`, of `version`, with `arena`, and do `then` with it, which is called m_.
 */
#define CLIENT_READ(world, name, then)                                             \
    do {                                                                           \
        struct wire_##name##_response m_;                                          \
        if (wire_##name##_response_decode(r, version, &arena, &m_) != E_OK ||      \
            reader_done(r) != E_OK)                                                \
            check_fail((world)->check, "the answer to " #name " does not decode"); \
        else                                                                       \
            then;                                                                  \
    } while (0)

/* Codes after which a client tries again. */
bool client_is_retriable(int16_t error);

/* ... and those of coordinators (client_ask.c). */
bool client_is_passing(int16_t error);

/* The transaction is over, whoever ended it: begin again with a new epoch. */
bool client_is_fenced(int16_t error);

/* Questions to coordinators, and in transactions. */
struct client_txn {
    const char *id;
    int64_t producer_id;
    int16_t epoch;
};

/* An offset that a group commits. */
struct client_position {
    const char *group;
    const char *member;   /* NULL: of no member */
    const char *instance; /* NULL: it has none */
    int32_t epoch;        /* or generation of that member */
    int topic;
    int32_t partition;
    int64_t offset;
};

void client_ask_coordinator(struct client_link *to, const char *key, bool is_txn);
void client_ask_init(struct client_link *to, const struct client_txn *txn);

/* A batch to the topic of transactions. */
void client_ask_write(struct client_link *to, const struct client_txn *txn, int partition,
                      const struct buf *batch);
void client_ask_txn_offset(struct client_link *to, const struct client_txn *txn,
                           const struct client_position *at);
void client_ask_end(struct client_link *to, const struct client_txn *txn, bool commits);

/* OffsetFetch, of stable offsets only. */
struct wire_offset_fetch_response;
void client_ask_position(struct client_link *to, const struct client_position *at);

/* Its answer: an error code; *offset_out is -1 when the group has none. */
int16_t client_position_read(const struct wire_offset_fetch_response *m, int64_t *offset_out);

/* Producer (client_producer.c): writes to one topic. */
struct producer_client;

struct producer_options {
    int topic;
    bool is_idempotent;
    int16_t acks;
    int32_t records_max; /* then it is silent */
};

struct producer_client *producer_client_new(struct client_world *world, struct loop *loop,
                                            const struct producer_options *options);

/* Nothing waits for an answer or to be sent. */
bool producer_client_is_idle(const struct producer_client *p);

/* Consumer (client_consumer.c): reads a topic from offset 0 on, for ever. */
struct consumer_client;

struct consumer_client *consumer_client_new(struct client_world *world, struct loop *loop,
                                            int topic);

/* It has read all that is known to be committed, and was told that this is all. */
bool consumer_client_is_at_end(const struct consumer_client *c);

/* Transactional producer (client_txn.c): number 0 to TXN_CLIENTS - 1. */
struct txn_client;

struct txn_client *txn_client_new(struct client_world *world, struct loop *loop, int number);

/* Its last transaction is committed. */
bool txn_client_is_over(const struct txn_client *c);

/* Reader of committed records (client_txn_reader.c): of all that transactions write. */
struct txn_reader;

struct txn_reader *txn_reader_new(struct client_world *world, struct loop *loop, int number);

/* It has asked since then, and by the answer nothing is left, and nothing undecided. */
bool txn_reader_is_at_end(const struct txn_reader *c, int64_t since_ns);

/* Where it is in the first partition. */
int64_t txn_reader_position(const struct txn_reader *c);

/* Member of a group (client_member.c): reads what it is given of all topics but that of
 * transactions. */
struct member_client;

struct member_options {
    int number; /* in its group */
    const char *group;
    const char *instance; /* of a static member (KIP-345); NULL: it is none */
    bool is_classic;      /* or of KIP-848 */
    bool is_copier;       /* copies to the topic of transactions, with its offsets */
};

struct member_client *member_client_new(struct client_world *world, struct loop *loop,
                                        const struct member_options *options);
