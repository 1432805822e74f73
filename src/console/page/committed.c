#include "console/page/committed_priv.h"

#include "wire/offset_fetch.h"

enum err console_named_group(struct console_job *job, struct console_row *row_out)
{
    struct console_place place = {.partition = CONSOLE_GROUP};
    enum err e = console_text(job, "group", &place.name);

    if (e == E_OK && place.name.size == 0)
        e = console_fail(job, HTTP_BAD_REQUEST, "name a group");
    if (e == E_OK)
        e = console_locate(job, &place, 1);
    *row_out = (struct console_row){.name = place.name, .node_id = place.node_id};
    return e;
}

/* Where the answer about a row stands. */
struct seat {
    size_t call;
    int32_t index;
};

/* One request to each coordinator. `seats` and `calls` have room for one a row. */
static enum err calls_make(struct console_job *job, const struct console_row *rows,
                           size_t row_count, struct seat *seats, struct console_call *calls)
{
    struct wire_offset_fetch_request *requests = console_items(job, row_count, sizeof(*requests));
    size_t count = 0;

    for (size_t i = 0; i < row_count; i++) {
        size_t k = 0;

        while (k < count && calls[k].node_id != rows[i].node_id)
            k++;
        if (k == count && requests != NULL) {
            requests[k].groups = console_items(job, row_count, sizeof(*requests[k].groups));
            calls[count] = CONSOLE_CALL(OFFSET_FETCH, 8, &requests[k]);
            calls[count++].node_id = rows[i].node_id;
        }
        if (requests == NULL || requests[k].groups == NULL)
            return E_NOMEM;
        seats[i] = (struct seat){k, requests[k].groups_count++};
        requests[k].groups[seats[i].index] =
            (struct wire_offset_fetch_request_offset_fetch_request_group){.group_id = rows[i].name,
                                                                          .topics_count = -1};
    }
    return E_OK;
}

/* Count the offsets of one group, and with `out` copy them. */
static size_t group_take(const struct wire_offset_fetch_response_offset_fetch_response_group *group,
                         size_t row, struct console_committed *out)
{
    size_t count = 0;

    for (int32_t t = 0; t < group->topics_count; t++) {
        for (int32_t i = 0; i < group->topics[t].partitions_count; i++) {
            const struct wire_offset_fetch_response_offset_fetch_response_partitions *p =
                &group->topics[t].partitions[i];

            if (p->committed_offset >= 0 && out != NULL)
                out[count] = (struct console_committed){row, group->topics[t].name,
                                                        p->partition_index, p->committed_offset};
            count += p->committed_offset >= 0;
        }
    }
    return count;
}

enum err console_committed_ask(struct console_job *job, const struct console_row *rows,
                               size_t count, struct console_committed **all_out, size_t *count_out)
{
    const struct wire_offset_fetch_response_offset_fetch_response_group **groups =
        console_items(job, count, sizeof(void *));
    struct console_call *calls = console_items(job, count, sizeof(*calls));
    struct seat *seats = console_items(job, count, sizeof(*seats));
    struct console_committed *all;
    size_t call_count = 0, total = 0;
    enum err e = groups == NULL || calls == NULL || seats == NULL
                     ? E_NOMEM
                     : calls_make(job, rows, count, seats, calls);

    while (e == E_OK && call_count < count && calls[call_count].request != NULL)
        call_count++;
    if (e == E_OK)
        e = console_ask_all(job, calls, call_count);
    for (size_t i = 0; i < count && e == E_OK; i++) {
        const struct wire_offset_fetch_response *out = calls[seats[i].call].response;

        if (seats[i].index >= out->groups_count)
            return E_CORRUPT;
        groups[i] = &out->groups[seats[i].index];
        total += group_take(groups[i], i, NULL);
    }
    if (e == E_OK && count == 1 && rows[0].node_id != BROKER_HERE)
        e = console_check(job, groups[0]->error_code, slice_of(NULL, 0));
    all = console_items(job, total, sizeof(*all));
    if (e != E_OK || all == NULL)
        return e != E_OK ? e : E_NOMEM;
    total = 0;
    for (size_t i = 0; i < count; i++)
        total += group_take(groups[i], i, all + total);
    *all_out = all;
    *count_out = total;
    return E_OK;
}
