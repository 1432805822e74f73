#pragma once

#include <stdbool.h>
#include <stdint.h>

struct check;

/*
 * Txn_check: what transactional clients did and were told, and what readers of committed records
 * were served. Every transaction has a fate; a record of one that is undecided or aborted is served
 * to nobody, and of a committed one every record is, once and in order.
 *
 * Its memory is the test's, not a node's.
 */
struct txn_check;

enum { TXN_CLIENTS = 4, TXN_COUNT_MAX = 400, TXN_PARTITIONS = 4, TXN_READERS = 4 };

enum txn_fate {
    TXN_FATE_NONE,  /* never begun */
    TXN_FATE_OPEN,  /* nobody has asked for a commit: nothing of it may be seen */
    TXN_FATE_ASKED, /* to commit, and there was no answer yet, or never one */
    TXN_FATE_COMMITTED,
    TXN_FATE_ABORTED,
};

struct txn_name {
    int client;
    int32_t number; /* of the transaction, from 0 on */
};

struct txn_check *txn_check_new(struct check *check);
void txn_check_free(struct txn_check *tc);

/* So many records of the transaction are known to be in that partition, from `offset` on. */
void txn_check_written(struct txn_check *tc, struct txn_name name, int partition, int64_t offset,
                       int32_t count);

/* The end of what was written there: a replica that serves less lags. */
int64_t txn_check_floor(const struct txn_check *tc, int partition);

void txn_check_fate(struct txn_check *tc, struct txn_name name, enum txn_fate fate);

/* Reader number `reader` was served record `index` of what the transaction has in `partition`. */
void txn_check_served(struct txn_check *tc, int reader, struct txn_name name, int partition,
                      int32_t index);

/* That reader has read everything: no committed transaction lacks a record. How many there are. */
int txn_check_whole(struct txn_check *tc, int reader);
