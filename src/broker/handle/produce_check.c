#include "broker/handle/produce_priv.h"

#include "broker/ask.h"
#include "broker/broker_priv.h"
#include "codec/codec.h"
#include "os/os.h"
#include "record/rebuild.h"
#include "record/record.h"
#include "record/validate.h"

/*
 * Is a batch fit to be appended? It is checked where it lies, on the shard of the connection, and
 * made what its topic asks for: another codec, the broker's time.
 */
enum { ZSTD_VERSION_MIN = 7, RECORD_ERRORS_MAX = 1000 };

static enum wire_error batch_error(enum err e, struct slice batch)
{
    switch (e) {
    case E_UNSUPPORTED: /* an old magic, or a codec that nobody knows */
        return batch.size > BATCH_POS_MAGIC && batch.at[BATCH_POS_MAGIC] == BATCH_MAGIC
                   ? WIRE_ERROR_UNSUPPORTED_COMPRESSION_TYPE
                   : WIRE_ERROR_INVALID_RECORD;
    case E_INVAL:
    case E_TRUNCATED: /* the frame was whole, so it was sent like this */
        return WIRE_ERROR_INVALID_RECORD;
    case E_TOO_BIG:
        return WIRE_ERROR_MESSAGE_TOO_LARGE;
    case E_NOMEM:
        return WIRE_ERROR_KAFKA_STORAGE_ERROR;
    default:
        return WIRE_ERROR_CORRUPT_MESSAGE;
    }
}

/* KIP-937: timestamps too far from the time are refused. */
static bool timestamps_fit(const struct topic_settings *settings,
                           const struct batch_summary *summary, int64_t earliest_ms,
                           int64_t latest_ms)
{
    if (settings->is_log_append_time || summary->max_timestamp < 0)
        return true;
    if (summary->max_timestamp > latest_ms &&
        summary->max_timestamp - latest_ms > settings->after_max_ms)
        return false;
    return summary->min_timestamp >= earliest_ms - settings->before_max_ms; /* no sum overflows */
}

/* By the broker's clock; if that is off, by what the time can be. */
static bool timestamps_are_good(const struct topic_settings *settings,
                                const struct batch_summary *summary, const struct loop *loop)
{
    int64_t now_ms = loop_wall_ms(loop);

    return timestamps_fit(settings, summary, now_ms, now_ms) ||
           timestamps_fit(settings, summary, os_earliest_ms(loop_os(loop)),
                          os_latest_ms(loop_os(loop)));
}

/* Clients are told; whether it is their clock or ours is for whoever reads the log. */
static void tell_timestamps(struct produce *p, const struct produce_part *part,
                            const struct batch_summary *summary)
{
    struct broker_shard *shard = p->req->shard;
    struct trace *trace = shard->broker->trace;

    if (trace_limit_pass(&shard->timestamps_limit, trace, TRACE_WARN, TRACE_BROKER,
                         "timestamps_refused"))
        trace_event(trace, TRACE_WARN, TRACE_BROKER, "timestamps_refused",
                    TRACE_FIELDS(trace_partition(part->index),
                                 trace_i64("oldest_ms", summary->min_timestamp),
                                 trace_i64("newest_ms", summary->max_timestamp),
                                 trace_i64("clock_ms", loop_wall_ms(shard->loop))));
}

/* What a record must be; because of each that is not the batch is refused. */
struct record_rules {
    int32_t record; /* known to be wrong, whatever the others say; -1: none */
    bool key_required;
    int64_t timestamp_min;
    int64_t timestamp_max;
};

static bool record_is_wrong(const struct record_rules *rules, const struct record_view *view,
                            int32_t index)
{
    return index == rules->record || (rules->key_required && view->key.at == NULL) ||
           view->timestamp_ms < rules->timestamp_min || view->timestamp_ms > rules->timestamp_max;
}

static void record_error_add(struct produce_part *part, int32_t index)
{
    struct wire_produce_response_batch_index_and_error_message *error =
        &part->record_errors[part->record_error_count];

    if (part->record_error_count == RECORD_ERRORS_MAX)
        return;
    wire_produce_response_batch_index_and_error_message_init(error);
    error->batch_index = index;
    error->batch_index_error_message = slice_of_text(part->message);
    part->record_error_count++;
}

/*
 * KIP-467: a producer can give up the records that are named, and send the others again. None are
 * when memory is out: the batch is refused in any case.
 */
static void record_errors_find(struct request *req, struct produce_part *part,
                               const struct record_rules *rules)
{
    struct buf *unpack = &req->shard->scratch;
    struct record_iter it;
    struct record_view view;
    int32_t index = 0;

    part->record_errors =
        arena_alloc_array(&req->arena, RECORD_ERRORS_MAX, sizeof(*part->record_errors));
    if (part->record_errors == NULL)
        return;
    if (record_iter_init(&it, slice_of(part->append.bytes, part->append.size), unpack) == E_OK) {
        for (; record_iter_next(&it, &view); index++) {
            if (record_is_wrong(rules, &view, index))
                record_error_add(part, index);
        }
    }
    if (rules->record >= index) /* where the walk could not go on */
        record_error_add(part, rules->record);
    buf_clear(unpack);
    buf_shrink(unpack, SHARD_SCRATCH_BYTES_KEPT);
}

/* The batch is refused for what `record` of it is, or for its timestamps: name all such records. */
static void records_fail(struct produce *p, struct produce_part *part, int32_t record)
{
    const struct topic_settings *settings = part->settings;
    struct os *os = loop_os(p->req->shard->loop);
    int64_t latest_ms = os_latest_ms(os);
    struct record_rules rules = {
        .record = record,
        .key_required = settings->is_compacted,
        .timestamp_min = INT64_MIN,
        .timestamp_max = INT64_MAX,
    };

    if (part->error == WIRE_ERROR_INVALID_TIMESTAMP) {
        rules.timestamp_min = os_earliest_ms(os) - settings->before_max_ms;
        if (settings->after_max_ms < INT64_MAX - latest_ms)
            rules.timestamp_max = latest_ms + settings->after_max_ms;
    }
    record_errors_find(p->req, part, &rules);
}

/* Some codecs want room for the worst case, which is a little more than what they are given. */
static size_t packed_bytes_max(size_t records_size)
{
    enum { REST = 64 * 1024 };

    return records_size + records_size / 4 + REST;
}

/*
 * Pack a batch again that came in another codec than compression.type of its topic asks for, or in
 * a form of its codec that not every client reads (codec_decompress_look). It was checked, and its
 * records were unpacked into the shard's scratch if it is compressed.
 *
 *   E_TOO_BIG  in the new codec it is larger than max.message.bytes
 *   E_NOMEM
 */
static enum err part_recompress(struct request *req, struct produce_part *part,
                                const struct batch_summary *summary)
{
    const struct topic_settings *settings = part->settings;
    const struct batch_header *header = &summary->header;
    int codec = settings->codec < 0 ? batch_codec(header) : settings->codec;
    struct batch_recompress to = {.codec = (enum codec_id)codec, .level = settings->codec_level};
    struct slice records = buf_slice(&req->shard->scratch);
    struct buf packed;
    enum err e;

    if (codec == batch_codec(header) && summary->is_portable)
        return E_OK;
    if (batch_codec(header) == CODEC_NONE)
        records =
            slice_of(part->append.bytes + BATCH_HEADER_SIZE, part->append.size - BATCH_HEADER_SIZE);
    buf_init(&packed, packed_bytes_max(records.size));
    e = batch_recompress(header, records, &to, &packed);
    if (e == E_OK && packed.size > (size_t)settings->message_bytes_max)
        e = E_TOO_BIG;
    if (e == E_OK && !produce_move(req, part, buf_slice(&packed)))
        e = E_NOMEM;
    buf_release(&packed);
    return e;
}

/* Its records are unpacked where a setting asks for it, and where they have to be packed again. */
static enum err part_validate(struct produce *p, const struct produce_part *part,
                              const struct batch_rules *rules, struct batch_summary *summary,
                              struct batch_fault *fault)
{
    struct broker_shard *shard = p->req->shard;
    struct slice batch = slice_of(part->append.bytes, part->append.size);
    bool walks =
        part->settings->is_compacted || part->settings->codec >= 0 || shard->validates_compressed;
    enum err e = batch_validate(batch, rules, walks ? &shard->scratch : NULL, summary, fault);

    if (e == E_OK && !walks && !summary->is_portable)
        e = batch_validate(batch, rules, &shard->scratch, summary, fault);
    return e;
}

bool produce_check(struct produce *p, struct produce_part *part)
{
    struct broker_shard *shard = p->req->shard;
    struct topic_settings *settings = shard_topic_settings(shard, part->topic_id);
    struct slice batch = slice_of(part->append.bytes, part->append.size);
    struct batch_rules rules;
    struct batch_summary summary;
    struct batch_fault fault = {0};
    enum err e;

    if (settings == NULL) {
        produce_fail(part, WIRE_ERROR_KAFKA_STORAGE_ERROR, "out of memory");
        return false;
    }
    part->settings = settings;
    rules = (struct batch_rules){
        .batch_size_max = (size_t)settings->message_bytes_max,
        .key_required = settings->is_compacted,
        .transactional_allowed = true, /* seen below */
        .is_built = p->req->ask != NULL && p->req->ask->has_built && !settings->is_compacted &&
                    settings->before_max_ms == INT64_MAX, /* else their records matter */
    };
    e = part_validate(p, part, &rules, &summary, &fault);
    if (e == E_OK) {
        fault.record = -1;
        e = part_recompress(p->req, part, &summary);
        if (e == E_TOO_BIG)
            fault.text = "the record batch is too large once it is compressed again";
    }
    if (e != E_OK) {
        produce_fail(part, batch_error(e, batch), fault.text);
        if (part->error == WIRE_ERROR_CORRUPT_MESSAGE)
            counter_add(&shard->meter.crc_errors, 1);
        if (fault.record >= 0)
            records_fail(p, part, fault.record);
    }
    buf_clear(&shard->scratch);
    buf_shrink(&shard->scratch, SHARD_SCRATCH_BYTES_KEPT);
    if (e != E_OK)
        return false;
    part->record_count = summary.header.record_count;
    gate_part_note(&part->txn, &summary.header);
    if (summary.header.base_offset != 0) {
        produce_fail(part, WIRE_ERROR_INVALID_RECORD, "the base offset of a new batch has to be 0");
        return false;
    }
    if (part->txn.is_transactional && !p->is_transactional) {
        produce_fail(part, WIRE_ERROR_TRANSACTIONAL_ID_AUTHORIZATION_FAILED, NULL);
        return false;
    }
    if (batch_codec(&summary.header) == CODEC_ZSTD && request_version(p->req) < ZSTD_VERSION_MIN) {
        produce_fail(part, WIRE_ERROR_UNSUPPORTED_COMPRESSION_TYPE, "zstd needs Produce v7");
        return false;
    }
    if (!timestamps_are_good(settings, &summary, shard->loop)) {
        produce_fail(part, WIRE_ERROR_INVALID_TIMESTAMP,
                     "a timestamp is outside message.timestamp.before.max.ms or after.max.ms");
        tell_timestamps(p, part, &summary);
        records_fail(p, part, -1);
        return false;
    }
    if (settings->is_log_append_time) {
        part->append_time_ms = os_stamp_ms(loop_os(shard->loop), loop_wall_ms(shard->loop));
        batch_patch_log_append_time(part->append.bytes, part->append_time_ms);
    } else if (summary.walked && summary.max_timestamp != summary.header.max_timestamp) {
        batch_patch_max_timestamp(part->append.bytes, summary.max_timestamp);
    }
    return true;
}
