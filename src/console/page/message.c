#include "console/page/records_priv.h"

#include <stdio.h>

#include "base/hash.h"
#include "os/os.h"
#include "record/builder.h"
#include "wire/metadata.h"
#include "wire/produce.h"

/* One record: read whole, written, or read and written again. */

enum { PRODUCE_MS = 15 * 1000, HEADERS_MAX = 32 };

static int64_t wall_ms(const struct console_job *job)
{
    return os_wall_ms(loop_os(job->console->loop));
}

static enum err batch_make(const struct record_draft *draft, struct buf *out)
{
    const struct batch_options options = batch_options_init(0);
    struct batch_builder builder;
    enum err e;

    batch_builder_init(&builder, &options);
    e = batch_builder_add(&builder, draft);
    if (e == E_OK)
        e = batch_builder_finish(&builder, out);
    batch_builder_release(&builder);
    return e;
}

/* Append the batch, and write where it went. */
static enum err batch_send(struct console_job *job, struct console_place to, struct slice batch)
{
    struct wire_produce_request_partition_produce_data part = {
        .index = to.partition, .records = {batch.at, (int32_t)batch.size}};
    struct wire_produce_request_topic_produce_data topic = {
        .name = to.name, .partition_data = &part, .partition_data_count = 1};
    const struct wire_produce_request in = {
        .acks = -1, .timeout_ms = PRODUCE_MS, .topic_data = &topic, .topic_data_count = 1};
    const struct wire_produce_response_partition_produce_response *result;
    struct console_call call = CONSOLE_CALL(PRODUCE, 9, &in);
    struct wire_produce_response out;
    enum err e = console_locate(job, &to, 1);

    call.node_id = to.node_id;
    call.timeout_ms = 2 * PRODUCE_MS;
    if (e == E_OK)
        e = console_ask(job, call, &out);
    if (e != E_OK || out.responses_count != 1 || out.responses[0].partition_responses_count != 1)
        return e != E_OK ? e : E_CORRUPT;
    result = &out.responses[0].partition_responses[0];
    jsonw_open(&job->json, '{');
    jsonw_put_string(&job->json, "topic", to.name);
    jsonw_put_i64(&job->json, "partition", to.partition);
    jsonw_put_i64(&job->json, "offset", result->base_offset);
    jsonw_close(&job->json, '}');
    return console_check(job, result->error_code, result->error_message);
}

/* The parameters name0 and value0, name1 and value1, and so on. */
static enum err headers_read(struct console_job *job, struct record_header *headers, int32_t *count)
{
    char name[16], value[16];
    struct record_header h;
    enum err e;

    for (;; headers[(*count)++] = h) {
        snprintf(name, sizeof(name), "name%d", (int)*count);
        snprintf(value, sizeof(value), "value%d", (int)*count);
        e = console_text(job, name, &h.key);
        if (e == E_OK)
            e = console_text(job, value, &h.value);
        if (e != E_OK || h.key.at == NULL)
            return e;
        if (*count == HEADERS_MAX)
            return console_fail(job, HTTP_BAD_REQUEST, "at most %d headers", HEADERS_MAX);
    }
}

enum err console_page_produce(struct console_job *job)
{
    const struct wire_metadata_response_metadata_response_topic *topic;
    struct record_header headers[HEADERS_MAX];
    struct record_draft draft = {.timestamp_ms = wall_ms(job), .headers = headers};
    int64_t partition = -1;
    struct buf batch;
    enum err e = console_named_topic(job, &topic);

    if (e == E_OK)
        e = console_number(job, "partition", topic->partitions_count - 1, &partition);
    if (e == E_OK)
        e = console_text(job, "key", &draft.key);
    if (e == E_OK)
        e = console_text(job, "value", &draft.value);
    if (e == E_OK)
        e = headers_read(job, headers, &draft.header_count);
    if (e != E_OK)
        return e;
    if (partition < 0) /* by the key as Java's producer does, and else anywhere */
        partition =
            ((draft.key.at != NULL ? hash_murmur2(draft.key) : draft.timestamp_ms) & INT32_MAX) %
            topic->partitions_count;
    buf_init(&batch, job->body.max);
    e = batch_make(&draft, &batch);
    if (e == E_OK)
        e = batch_send(job,
                       (struct console_place){.name = topic->name, .partition = (int32_t)partition},
                       buf_slice(&batch));
    buf_release(&batch);
    return e;
}

/* ---- a record that is there ---- */

struct pick {
    struct console_walk walk;
    struct console_view view;
    struct buf batch; /* of a copy */
    enum err err;
};

/* `take` gets the record at the parameters partition and offset. */
static enum err pick_run(struct pick *p, struct console_job *job,
                         bool (*take)(struct console_walk *walk, const struct record_view *record))
{
    int64_t offset = -1;
    enum err e = console_view_open(job, &p->view);

    if (e == E_OK)
        e = console_number(job, "offset", INT64_MAX - 1, &offset);
    if (e == E_OK && (offset < 0 || p->view.lane_count + (size_t)p->view.left_out != 1))
        e = console_fail(job, HTTP_BAD_REQUEST, "name a partition and an offset");
    p->walk =
        (struct console_walk){.view = &p->view, .next = offset, .end = offset + 1, .take = take};
    if (e == E_OK)
        e = console_walk_lane(&p->walk, p->view.lanes);
    if (e == E_OK && !p->walk.is_stopped)
        e = console_fail(job, HTTP_NOT_FOUND, "there is no committed record at offset %lld",
                         (long long)offset);
    console_view_release(&p->view);
    return e == E_OK ? p->err : e;
}

static bool take_whole(struct console_walk *walk, const struct record_view *record)
{
    console_record_write(&walk->view->job->json, walk->view, walk->view->lanes->partition, record,
                         SIZE_MAX);
    return false;
}

enum err console_page_message(struct console_job *job)
{
    struct pick p = {0};

    return pick_run(&p, job, take_whole);
}

static bool take_copy(struct console_walk *walk, const struct record_view *record)
{
    struct pick *p = LIST_ENTRY(walk, struct pick, walk);
    struct console_job *job = p->view.job;
    struct record_header *headers =
        console_items(job, (size_t)record->header_count, sizeof(*headers));
    struct record_draft draft = {.timestamp_ms = wall_ms(job),
                                 .key = record->key,
                                 .value = record->value,
                                 .headers = headers};
    struct record_headers it = record_headers_init(record);

    while (headers != NULL && record_headers_next(&it, &headers[draft.header_count]))
        draft.header_count++;
    p->err = headers == NULL ? E_NOMEM : batch_make(&draft, &p->batch);
    return false;
}

enum err console_page_resend(struct console_job *job)
{
    struct pick p = {0};
    enum err e;

    buf_init(&p.batch, job->body.max);
    e = pick_run(&p, job, take_copy);
    if (e == E_OK)
        e = batch_send(
            job, (struct console_place){.name = p.view.topic, .partition = p.view.lanes->partition},
            buf_slice(&p.batch));
    buf_release(&p.batch);
    return e;
}
