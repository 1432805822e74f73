#pragma once

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/counter.h"
#include "base/hist.h"

struct loop;
struct request;

/*
 * Meter: what a shard counts on the way of a request. Plain counters, written by the shard's
 * thread, read by any; those of an API come into being with its first request.
 *
 * Everything that is counted once a request goes through these functions, so that their cost can
 * be measured: bench/unmetered.c is a meter that does nothing.
 */
enum { METER_APIS = 128, METER_ERRORS = 160 };

struct meter_api {
    struct hist ns; /* of every request: from its arrival to its answer */
    /* Requests by the first error in their answer; the last place: any that is too large. */
    struct counter errors[METER_ERRORS];
};

/*
 * One error that clients get for a reason of ours, and go on getting: whatever the reason is, an
 * operator has to hear of it. A run of them ends when none came for METER_PAUSE_MS.
 */
enum { METER_REFUSALS = 8, METER_PAUSE_MS = 30 * 1000, METER_LASTING_MS = 10 * 1000 };

struct meter_refusal {
    _Atomic int64_t first_ns; /* of the run */
    _Atomic int64_t last_ns;  /* 0: there was none */
    _Atomic int16_t api_key;  /* of the last */
};

struct meter {
    struct meter_refusal refusals[METER_REFUSALS];
    _Atomic(struct meter_api *) apis[METER_APIS];
    struct counter connections_opened;
    struct counter connections_closed;
    struct counter connections_refused;
    struct counter connections_dropped; /* because of what the client sent, or for want of memory */
    struct counter connections_slow;    /* of them, those that held memory others waited for */
    struct counter logins;              /* that succeeded */
    struct counter logins_failed;
    struct counter denials;       /* for want of a right */
    struct counter bytes_in;      /* records accepted by produce */
    struct counter bytes_out;     /* records sent by fetch */
    struct counter throttled_ms;  /* that producers were told to wait for a full disk */
    struct counter quota_ms;      /* that clients had to wait for their quotas */
    struct counter crc_errors;    /* batches of producers whose checksum is wrong */
    struct counter damaged_reads; /* fetches of a damaged range */
    struct counter cold_reads;    /* fetches of partitions that waited for a disk */
};

/* Of one topic, as its clients see it; see struct topic_settings. */
struct meter_topic {
    uint64_t produced_records;
    uint64_t produce_failures; /* batches */
    uint64_t produced_bytes;
    uint64_t fetched_bytes;
};

void meter_release(struct meter *meter);

/* When a request has its answer, on its shard's loop: the clock. */
int64_t meter_now_ns(struct loop *loop);

/* A request had its answer `ns` after it came. */
void meter_request(struct meter *meter, const struct request *req, int64_t ns);

/* The errors of struct meter_refusal, by their place. */
int16_t meter_refusal_error(int kind);

/*
 * Clients get that error for METER_LASTING_MS at least, and got it last within the same time. For
 * how long? 0: they do not.
 */
int64_t meter_refusing_ms(const struct meter *meter, int kind, int64_t now_ns);

/* A batch of `records` was taken (0: refused). */
void meter_produced(struct meter *meter, struct meter_topic *topic, size_t bytes, int32_t records);

/* Bytes of a partition are in an answer. */
void meter_fetched(struct meter *meter, struct meter_topic *topic, size_t bytes);

/* NULL: there was no request of it yet. */
const struct meter_api *meter_api(const struct meter *meter, int16_t api_key);
