#pragma once

#include <stdbool.h>
#include <stdint.h>

struct wire_fetch_response_partition_data;

/*
 * For readers of committed records the answer to a fetch names aborted transactions, by producer
 * and first offset. Walk its batches in order, and call these for those of transactions.
 */

/* Is the batch that ends at `last_offset` to be left out? */
bool wire_is_aborted(const struct wire_fetch_response_partition_data *data, int64_t producer_id,
                     int64_t last_offset);

/* A marker: the producer's transaction is over, and is crossed out in `data`. */
void wire_aborted_end(struct wire_fetch_response_partition_data *data, int64_t producer_id,
                      int64_t marker_offset);
