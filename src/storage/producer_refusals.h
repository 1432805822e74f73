#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/vec.h"

/*
 * Refusals: the batches that were refused for a reason that may pass, such as too few replicas in
 * sync. The client sends such a batch again, but up to four others are on their way behind it:
 *
 *     sent:     [10..12] [13] [14..20]
 *     answers:  refused, then there are enough replicas, and [13] arrives
 *
 * [13] must not be taken, which would leave [10..12] out of order for ever when nothing else is
 * known of the producer (KAFKA-14359, KAFKA-15591). Nor is it out of order: librdkafka before
 * version 2.3 gives up when it hears that. It is refused in the same way as the batch in front of
 * it.
 *
 * Owner: a log, or whoever keeps them for one that is not open yet.
 */
enum {
    PRODUCER_REFUSALS_MAX = 1024,  /* of more, the oldest are forgotten */
    PRODUCER_REFUSALS_BEHIND = 10, /* refused behind one, until it comes again: twice what clients
                                      have in flight. One that gave it up is told so after that */
    PRODUCER_REFUSALS_KEEP_MS = 120000, /* longer than a client waits for an answer */
};

struct producer_refusal {
    int64_t id;
    int32_t base_sequence; /* -1: it has none, and no order to keep */
    int16_t epoch;
};

struct producer_refusals {
    struct vec at; /* one of each producer; what is in it is private */
};

void producer_refusals_init(struct producer_refusals *rs);
void producer_refusals_release(struct producer_refusals *rs);

/* Of those `at.count`, oldest first. */
const struct producer_refusal *producer_refusals_at(const struct producer_refusals *rs, size_t i);

/* The first one in the order of the producer counts. Without memory it is not kept. */
void producer_refusals_add(struct producer_refusals *rs, const struct producer_refusal *r);

/* A batch of this producer that ends with `last_sequence` was appended. */
void producer_refusals_pass(struct producer_refusals *rs, int64_t id, int16_t epoch,
                            int32_t last_sequence);

/* Forget those that were there at a call PRODUCER_REFUSALS_KEEP_MS or more before this one. */
void producer_refusals_age(struct producer_refusals *rs, int64_t wall_ms);

/* May a producer of whom nothing else is known begin so? */
bool producer_refusals_admit(const struct producer_refusals *rs, const struct producer_refusal *r);

/* Was this batch, which is out of order, sent behind one that was refused? */
bool producer_refusals_is_behind(const struct producer_refusals *rs,
                                 const struct producer_refusal *r);
