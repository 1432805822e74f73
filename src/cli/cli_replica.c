#include "cli/cli_replica.h"

#include "cli/cli.h"
#include "cli/cli_link.h"
#include "wire/error.h"
#include "wire/fetch.h"
#include "wire/list_offsets.h"

enum {
    FETCH_VERSION_MAX = 12, /* from 13 on topics have ids */
    ANSWER_BYTES = 1 << 20,
    WAIT_MS = 500,
    PATIENCE = 20, /* answers without anything new */
    PAUSE_MS = 200,

    REPLICA_ID_ANY = -2, /* asks a broker what it has itself, whoever leads */
    TIMESTAMP_EARLIEST = -2
};

void cli_replica_init(struct cli_replica *r, struct cli_link *link, struct slice topic,
                      int32_t partition)
{
    *r = (struct cli_replica){
        .link = link, .topic = topic, .partition = partition, .high_watermark = -1};
    r->it = batch_iter_init(slice_of("", 0));
}

/* Does it only know, or have, too little yet? */
static bool may_pass(int16_t error)
{
    return error == WIRE_ERROR_OFFSET_NOT_AVAILABLE || error == WIRE_ERROR_NOT_LEADER_OR_FOLLOWER ||
           error == WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION ||
           error == WIRE_ERROR_REPLICA_NOT_AVAILABLE;
}

/* Go to where its log begins: what was before is deleted there, as it is everywhere one day. */
static enum err go_to_start(struct cli_replica *r, struct report *report)
{
    struct wire_list_offsets_request_list_offsets_partition part;
    struct wire_list_offsets_request_list_offsets_topic topic;
    const struct wire_list_offsets_response_list_offsets_partition_response *start;
    struct wire_list_offsets_request in;
    struct wire_list_offsets_response out;
    enum err e;

    wire_list_offsets_request_list_offsets_partition_init(&part);
    part.partition_index = r->partition;
    part.timestamp = TIMESTAMP_EARLIEST;
    wire_list_offsets_request_list_offsets_topic_init(&topic);
    topic.name = r->topic;
    topic.partitions = &part;
    topic.partitions_count = 1;
    wire_list_offsets_request_init(&in);
    in.replica_id = REPLICA_ID_ANY;
    in.topics = &topic;
    in.topics_count = 1;
    e = CLI_LINK_CALL(r->link, list_offsets, LIST_OFFSETS, &in, &out, report);
    if (e == E_OK && (out.topics_count != 1 || out.topics[0].partitions_count != 1))
        e = cli_link_broken(r->link, report);
    if (e != E_OK)
        return e;
    start = &out.topics[0].partitions[0];
    if (start->error_code == WIRE_ERROR_NONE && start->offset <= r->at) {
        report_set(report, "%s does not have offset %lld, though it begins at %lld",
                   cli_link_name(r->link), (long long)r->at, (long long)start->offset);
        return E_IO;
    }
    e = cli_link_error(start->error_code, slice_of(NULL, 0), "ask where a replica begins", report);
    if (e == E_OK)
        r->at = r->start = start->offset;
    return e;
}

static enum err answer_take(struct cli_replica *r,
                            const struct wire_fetch_response_partition_data *p,
                            struct report *report)
{
    if (p->error_code == WIRE_ERROR_OFFSET_OUT_OF_RANGE)
        return go_to_start(r, report);
    if (may_pass(p->error_code)) {
        cli_sleep_ms(PAUSE_MS);
        return E_OK;
    }
    if (p->error_code != WIRE_ERROR_NONE) {
        report_set(report, "%s, offset %lld: %s", cli_link_name(r->link), (long long)r->at,
                   cli_link_error_text(p->error_code));
        return p->error_code == WIRE_ERROR_CORRUPT_MESSAGE ? E_CORRUPT : E_IO;
    }
    r->start = p->log_start_offset;
    r->high_watermark = p->high_watermark;
    r->it =
        batch_iter_init(slice_of(p->records.at, p->records.size > 0 ? (size_t)p->records.size : 0));
    return E_OK;
}

static enum err ask(struct cli_replica *r, struct report *report)
{
    struct wire_fetch_request_fetch_partition part;
    struct wire_fetch_request_fetch_topic topic;
    struct wire_fetch_request in;
    struct wire_fetch_response out;
    enum err e;

    cli_link_forget(r->link);
    wire_fetch_request_fetch_partition_init(&part);
    part.partition = r->partition;
    part.fetch_offset = r->at;
    part.partition_max_bytes = ANSWER_BYTES;
    wire_fetch_request_fetch_topic_init(&topic);
    topic.topic = r->topic;
    topic.partitions = &part;
    topic.partitions_count = 1;
    wire_fetch_request_init(&in);
    in.max_wait_ms = r->high_watermark < 0 ? 0 : WAIT_MS; /* at first only: how far is it? */
    in.min_bytes = 1;
    in.max_bytes = ANSWER_BYTES;
    in.topics = &topic;
    in.topics_count = 1;
    e = CLI_LINK_CALL_UP_TO(r->link, fetch, FETCH, FETCH_VERSION_MAX, &in, &out, report);
    if (e == E_OK)
        e = cli_link_error(out.error_code, slice_of(NULL, 0), "read a replica", report);
    if (e == E_OK && (out.responses_count != 1 || out.responses[0].partitions_count != 1))
        e = cli_link_broken(r->link, report);
    return e == E_OK ? answer_take(r, &out.responses[0].partitions[0], report) : e;
}

static enum err too_late(const struct cli_replica *r, struct report *report)
{
    if (r->high_watermark < 0)
        report_set(report, "%s does not have it", cli_link_name(r->link));
    else
        report_set(report, "%s has only what is below offset %lld", cli_link_name(r->link),
                   (long long)r->at);
    return E_TIMEOUT;
}

enum err cli_replica_look(struct cli_replica *r, struct report *report)
{
    enum err e = E_OK;

    for (int i = 0; i < PATIENCE && e == E_OK && r->high_watermark < 0; i++)
        e = ask(r, report);
    return e == E_OK && r->high_watermark < 0 ? too_late(r, report) : e;
}

/* The next one of the latest answer, which may begin with batches that we have seen. */
static enum err take_next(struct cli_replica *r, struct report *report)
{
    while (batch_iter_next(&r->it, &r->view)) {
        if (batch_next_offset(&r->view.header) <= r->at)
            continue;
        if (batch_check_crc(r->view.bytes) != E_OK) {
            report_set(report, "%s, offset %lld: wrong checksum", cli_link_name(r->link),
                       (long long)r->view.header.base_offset);
            return E_CORRUPT;
        }
        r->at = batch_next_offset(&r->view.header);
        return E_OK;
    }
    return E_NOT_FOUND;
}

enum err cli_replica_next(struct cli_replica *r, int64_t end, struct report *report)
{
    enum err e = E_OK;

    for (int i = 0; i < PATIENCE && e == E_OK; i++) {
        if (r->at >= end)
            return E_OUT_OF_RANGE;
        e = take_next(r, report);
        if (e != E_NOT_FOUND)
            return e;
        e = ask(r, report);
    }
    return e == E_OK ? too_late(r, report) : e;
}
