#include "wire/aborted.h"

#include "wire/fetch.h"

bool wire_is_aborted(const struct wire_fetch_response_partition_data *data, int64_t producer_id,
                     int64_t last_offset)
{
    for (int32_t i = 0; i < data->aborted_transactions_count; i++) {
        const struct wire_fetch_response_aborted_transaction *t = &data->aborted_transactions[i];

        if (t->producer_id == producer_id && t->first_offset <= last_offset)
            return true;
    }
    return false;
}

void wire_aborted_end(struct wire_fetch_response_partition_data *data, int64_t producer_id,
                      int64_t marker_offset)
{
    for (int32_t i = 0; i < data->aborted_transactions_count; i++) {
        struct wire_fetch_response_aborted_transaction *t = &data->aborted_transactions[i];

        if (t->producer_id == producer_id && t->first_offset <= marker_offset)
            t->producer_id = -1;
    }
}
