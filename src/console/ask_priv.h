#pragma once

#include "console/job_priv.h"
#include "wire/api.h"

struct wire_metadata_response;
struct wire_metadata_response_metadata_response_topic;

/* Ask: Kafka requests of a job. Answers live in its arena. */

struct console_call {
    int16_t key;
    int16_t version;
    int32_t node_id;     /* BROKER_HERE: this node */
    bool waits;          /* for records, on purpose */
    int32_t timeout_ms;  /* of another node; 0: a few seconds */
    const void *request; /* its struct wire_..._request */
    void *response;      /* its struct wire_..._response, if `err` is E_OK */
    enum err err;
};

/* Of one call, while the shard has it. */
struct console_ask {
    struct broker_ask ask;
    struct console_job *job;
    struct buf request;
    struct slice answer;
    enum err err;
};

/* All at once. A node that does not answer is an error of its call only. */
NODISCARD enum err console_ask_each(struct console_job *job, struct console_call *calls,
                                    size_t count);

/* The same, and the first call that failed fails the page. */
NODISCARD enum err console_ask_all(struct console_job *job, struct console_call *calls,
                                   size_t count);

/* One request to one node; `response_out` gets the struct of the response. */
NODISCARD enum err console_ask(struct console_job *job, struct console_call call,
                               void *response_out);

/* CONSOLE_CALL(METADATA, 9, &request) is a call to this node. */
#define CONSOLE_CALL(API, version_, request_)      \
    ((struct console_call){.key = WIRE_API_##API,  \
                           .version = (version_),  \
                           .node_id = BROKER_HERE, \
                           .request = (request_)})

/* The same `call` to every broker that is not fenced. */
NODISCARD enum err console_ask_brokers(struct console_job *job, struct console_call call,
                                       struct console_call **calls_out, size_t *count_out);

/* The topics that the viewer may see; `name` not null: that one only. */
NODISCARD enum err console_metadata(struct console_job *job, struct slice name,
                                    struct wire_metadata_response *out);

/* A topic that has to exist. Its partitions stand in the order of their numbers. */
NODISCARD enum err console_topic(
    struct console_job *job, struct slice name,
    const struct wire_metadata_response_metadata_response_topic **topic_out);

/* Which node answers for something. BROKER_HERE: none is known, and this one says so best. */
struct console_place {
    struct slice name; /* of a topic, or of a group where `partition` is CONSOLE_GROUP */
    int32_t partition;
    int32_t node_id;

    int64_t offset; /* of console_offsets(); -1: not known, or nothing is as late as that */
};
enum { CONSOLE_GROUP = -1 };

NODISCARD enum err console_locate(struct console_job *job, struct console_place *places,
                                  size_t count);

/* The offsets of partitions at a time, or at CONSOLE_START or CONSOLE_END. Locates them, too. */
enum { CONSOLE_END = -1, CONSOLE_START = -2 };
NODISCARD enum err console_offsets(struct console_job *job, struct console_place *places,
                                   size_t count, int64_t time_ms);
