#include "sim_txn_check.h"

#include "mem/mem.h"
#include "sim_broker_check.h"

struct txn_record {
    enum txn_fate fate;
    int32_t written[TXN_PARTITIONS];
    int32_t served[TXN_READERS][TXN_PARTITIONS];
};

struct txn_check {
    struct check *check;
    struct txn_record txns[TXN_CLIENTS][TXN_COUNT_MAX];
    int32_t latest[TXN_READERS][TXN_CLIENTS][TXN_PARTITIONS]; /* transaction served there */
    int64_t floor[TXN_PARTITIONS];
};

struct txn_check *txn_check_new(struct check *check)
{
    struct txn_check *tc = sim_alloc(sizeof(*tc));

    tc->check = check;
    return tc;
}

void txn_check_free(struct txn_check *tc)
{
    sim_free(tc);
}

void txn_check_written(struct txn_check *tc, struct txn_name name, int partition, int64_t offset,
                       int32_t count)
{
    tc->txns[name.client][name.number].written[partition] += count;
    if (offset + count > tc->floor[partition])
        tc->floor[partition] = offset + count;
}

int64_t txn_check_floor(const struct txn_check *tc, int partition)
{
    return tc->floor[partition];
}

static bool is_seen(const struct txn_record *txn)
{
    for (int r = 0; r < TXN_READERS; r++) {
        for (int p = 0; p < TXN_PARTITIONS; p++) {
            if (txn->served[r][p] > 0)
                return true;
        }
    }
    return false;
}

void txn_check_fate(struct txn_check *tc, struct txn_name name, enum txn_fate fate)
{
    struct txn_record *txn = &tc->txns[name.client][name.number];

    txn->fate = fate;
    if (fate == TXN_FATE_ABORTED && is_seen(txn))
        check_fail(tc->check, "client %d: its transaction %d was read and is aborted now",
                   name.client, name.number);
}

void txn_check_served(struct txn_check *tc, int reader, struct txn_name name, int partition,
                      int32_t index)
{
    struct txn_record *txn;
    int32_t *latest;

    if (name.client < 0 || name.client >= TXN_CLIENTS || name.number < 0 ||
        name.number >= TXN_COUNT_MAX) {
        check_fail(tc->check, "a record of a transaction that nobody began");
        return;
    }
    txn = &tc->txns[name.client][name.number];
    latest = &tc->latest[reader][name.client][partition];
    if (txn->fate != TXN_FATE_ASKED && txn->fate != TXN_FATE_COMMITTED)
        check_fail(tc->check, "client %d: transaction %d is read and %s", name.client, name.number,
                   txn->fate == TXN_FATE_ABORTED ? "was aborted" : "is not decided");
    if (index != txn->served[reader][partition])
        check_fail(tc->check, "client %d transaction %d partition %d: record %d instead of %d",
                   name.client, name.number, partition, index, txn->served[reader][partition]);
    if (name.number < *latest)
        check_fail(tc->check, "client %d partition %d: transaction %d after %d", name.client,
                   partition, name.number, *latest);
    *latest = name.number;
    txn->served[reader][partition]++;
}

int txn_check_whole(struct txn_check *tc, int reader)
{
    int committed = 0;

    for (int c = 0; c < TXN_CLIENTS; c++) {
        for (int32_t n = 0; n < TXN_COUNT_MAX; n++) {
            const struct txn_record *txn = &tc->txns[c][n];
            bool must_be_there = txn->fate == TXN_FATE_COMMITTED || is_seen(txn);

            committed += txn->fate == TXN_FATE_COMMITTED;
            for (int p = 0; p < TXN_PARTITIONS && must_be_there; p++) {
                if (txn->served[reader][p] != txn->written[p])
                    check_fail(tc->check,
                               "client %d transaction %d partition %d: %d of %d records are read",
                               c, n, p, txn->served[reader][p], txn->written[p]);
            }
        }
    }
    return committed;
}
