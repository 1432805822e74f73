#include <string.h>

#include "base/mem.h"
#include "base/vec.h"
#include "cli/cli.h"
#include "cli/cli_client.h"
#include "cli/cli_count.h"
#include "cli/cli_message.h"
#include "cli/cli_place.h"
#include "cli/cli_show.h"
#include "cli/cli_stop.h"
#include "cli/cmd.h"
#include "cli/cmd_consume_wish.h"

/*
 * dlog consume: partitions read by assignment, without a group.
 *
 * Where each partition begins and ends is asked first. Without --follow the end of that moment is
 * where we stop, whatever arrives meanwhile.
 */
enum {
    BATCH_COUNT = 1000,
    BATCH_WAIT_MS = 100,
    LOST_MS_MAX = 30000, /* without a broker, before giving up (never with --follow) */
    OUTPUT_MAX = 1 << 30,
};

static const struct cli_property PROPERTIES[] = {
    {"enable.partition.eof", "true"}, /* tells the end where the last records are not for us */
    {"auto.offset.reset", "error"},   /* never jump unasked */
    {"check.crcs", "true"},
    {"fetch.error.backoff.ms", "50"},
    /* A full queue makes librdkafka sleep for up to a second: small records need a long queue. */
    {"fetch.message.max.bytes", "2097152"},
    {"queued.min.messages", "300000"},
    {"enable.auto.commit", "false"},
    {"enable.auto.offset.store", "false"},
};

static const struct cli_option OPTIONS[] = {
    {"group", 'g', "GROUP", "join this consumer group and resume at its committed offsets"},
    {"dir", 0, "DIR", "read the log in this directory, not through a broker"},
    {"written", 0, NULL, "with --dir: also records that are not durable or committed yet"},
    {"partition", 'p', "N", "read only this partition (default: all)"},
    {"from", 'o', "PLACE", "where to begin: an offset, -COUNT or a time (default start)"},
    {"until", 'u', "PLACE", "stop before this place (default end)"},
    {"count", 'n', "N", "stop after N records"},
    {"follow", 'f', NULL, "wait for new records at the end"},
    {"exit-at-end", 'e', NULL, "stop at the end (default without --follow)"},
    {"format", 0, "FORMAT", "what to print of a record (default '%v\\n'; see below)"},
    {"json", 'j', NULL, "one JSON object a line"},
    {NULL, 0, NULL, NULL},
};

/* One partition that we read. */
struct part {
    int32_t id;
    bool done;
    int64_t first; /* [first, end) is there, as of our question */
    int64_t end;
    int64_t start;   /* where we begin */
    int64_t at_time; /* the first offset at the time that was asked for; -1: all are older */
};

struct consume {
    const struct cli *cli;
    struct cli_client *client;
    rd_kafka_topic_t *topic;
    rd_kafka_queue_t *queue;
    const char *name;
    struct cli_stop stop;
    struct vec parts;  /* struct part */
    size_t open_count; /* parts not done */
    struct cli_consume_wish wish;
    int64_t count;
    struct cli_message_printing printing;
    struct buf out;
    struct cli_count progress;
    int64_t whole;    /* records to come, at most; 0: not known */
    int64_t heard_ms; /* when something last came */
};

static enum err options_read(struct consume *c, struct report *report)
{
    enum err e = cli_consume_read_wish(c->cli, &c->wish, report);

    return e == E_OK ? cli_message_printing_read(c->cli, &c->printing, report) : e;
}

/* First contact: which partitions there are. */
static enum err parts_find(struct consume *c, struct report *report)
{
    const struct rd_kafka_metadata *metadata;
    enum err e = cli_client_metadata(c->client, c->name, &metadata, report);
    int count;

    if (e != E_OK)
        return e;
    count = metadata->topics[0].partition_cnt;
    for (int i = 0; e == E_OK && i < count; i++) {
        struct part part = {.id = metadata->topics[0].partitions[i].id};

        if (c->wish.partition < 0 || c->wish.partition == part.id)
            e = vec_push(&c->parts, &part);
    }
    rd_kafka_metadata_destroy(metadata);
    if (e == E_OK && c->parts.count == 0) {
        report_set(report, "topic %s has no partition %d: there are %d, from 0", c->name,
                   c->wish.partition, count);
        e = E_NOT_FOUND;
    }
    return e;
}

/* Ask for the offsets at `time` and put each into the int64_t at `field` of its part. */
static enum err parts_ask(struct consume *c, int64_t time, size_t field, struct report *report)
{
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new((int)c->parts.count);
    enum err e;

    for (size_t i = 0; i < c->parts.count; i++) {
        const struct part *part = vec_at(&c->parts, i);

        rd_kafka_topic_partition_list_add(list, c->name, part->id)->offset = time;
    }
    e = cli_client_offsets(c->client, list, report);
    for (size_t i = 0; e == E_OK && i < c->parts.count; i++) {
        struct part *part = vec_at(&c->parts, i);
        const rd_kafka_topic_partition_t *answer =
            rd_kafka_topic_partition_list_find(list, c->name, part->id);

        if (answer->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
            *(int64_t *)(void *)((char *)part + field) = answer->offset;
        } else {
            report_set(report, "offsets of %s/%d: %s", c->name, part->id,
                       cli_client_error_text(answer->err));
            e = E_IO;
        }
    }
    rd_kafka_topic_partition_list_destroy(list);
    return e;
}

/* The offset at `place` of `part`, inside [first, end]. */
static int64_t place_offset(const struct cli_place *place, const struct part *part)
{
    int64_t offset = part->first;

    switch (place->kind) {
    case CLI_PLACE_START:
        break;
    case CLI_PLACE_END:
        offset = part->end;
        break;
    case CLI_PLACE_SHIFT:
        offset = place->value < -part->end ? 0 : part->end + place->value;
        break;
    case CLI_PLACE_TIME:
        offset = part->at_time < 0 ? part->end : part->at_time;
        break;
    case CLI_PLACE_OFFSET:
        offset = place->value;
        break;
    }
    return offset < part->first ? part->first : offset > part->end ? part->end : offset;
}

/* An offset that is nowhere is an error of who asks for one partition; of all, worth a line. */
static enum err from_check(const struct consume *c, struct report *report)
{
    const struct part *part = vec_at(&c->parts, 0);
    bool is_beyond = true;

    if (c->wish.from.kind != CLI_PLACE_OFFSET)
        return E_OK;
    if (c->wish.partition >= 0 &&
        (c->wish.from.value < part->first || c->wish.from.value > part->end)) {
        report_set(report, "%s/%d has no offset %lld: it holds %lld up to %lld", c->name, part->id,
                   (long long)c->wish.from.value, (long long)part->first, (long long)part->end);
        return E_OUT_OF_RANGE;
    }
    for (size_t i = 0; i < c->parts.count; i++)
        is_beyond =
            is_beyond && c->wish.from.value > ((const struct part *)vec_at(&c->parts, i))->end;
    if (is_beyond)
        cli_note(c->cli, "no partition of %s has come to offset %lld; a time is @%lld", c->name,
                 (long long)c->wish.from.value, (long long)c->wish.from.value);
    return E_OK;
}

/* Where each partition begins and ends for us. */
static enum err parts_place(struct consume *c, struct report *report)
{
    const size_t at_time = offsetof(struct part, at_time);
    enum err e = parts_ask(c, RD_KAFKA_OFFSET_BEGINNING, offsetof(struct part, first), report);

    if (e == E_OK)
        e = parts_ask(c, RD_KAFKA_OFFSET_END, offsetof(struct part, end), report);
    if (e == E_OK && c->wish.from.kind == CLI_PLACE_TIME)
        e = parts_ask(c, c->wish.from.value, at_time, report);
    if (e == E_OK)
        e = from_check(c, report);
    for (size_t i = 0; e == E_OK && i < c->parts.count; i++) {
        struct part *part = vec_at(&c->parts, i);

        part->start = place_offset(&c->wish.from, part);
    }
    if (e == E_OK && c->wish.until.kind == CLI_PLACE_TIME)
        e = parts_ask(c, c->wish.until.value, at_time, report);
    for (size_t i = 0; e == E_OK && i < c->parts.count; i++) {
        struct part *part = vec_at(&c->parts, i);

        part->end = place_offset(&c->wish.until, part);
    }
    return e;
}

static enum err parts_start(struct consume *c, struct report *report)
{
    enum err e = parts_place(c, report);

    c->topic = rd_kafka_topic_new(cli_client_handle(c->client), c->name, NULL);
    c->queue = rd_kafka_queue_new(cli_client_handle(c->client));
    for (size_t i = 0; e == E_OK && i < c->parts.count; i++) {
        struct part *part = vec_at(&c->parts, i);

        part->done = true; /* until it is started */
        if (!c->wish.follow && part->start >= part->end)
            continue;
        if (rd_kafka_consume_start_queue(c->topic, part->id, part->start, c->queue) != 0) {
            report_set(report, "read %s/%d: %s", c->name, part->id,
                       cli_client_error_text(rd_kafka_last_error()));
            e = E_IO;
            break;
        }
        part->done = false;
        c->open_count++;
    }
    return e;
}

static void part_finish(struct consume *c, struct part *part)
{
    if (part->done)
        return;
    part->done = true;
    c->open_count--;
    rd_kafka_consume_stop(c->topic, part->id);
}

static struct part *part_find(const struct consume *c, int32_t id)
{
    for (size_t i = 0; i < c->parts.count; i++) {
        struct part *part = vec_at(&c->parts, i);

        if (part->id == id)
            return part;
    }
    return NULL;
}

/* A record or a notice from one partition. */
static enum err message_take(struct consume *c, const rd_kafka_message_t *message,
                             struct report *report)
{
    struct part *part = part_find(c, message->partition);
    enum err e;

    if (part == NULL || part->done || c->count == c->wish.count_max)
        return E_OK;
    if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
        if (!c->wish.follow && message->offset >= part->end)
            part_finish(c, part);
        return E_OK;
    }
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR) {
        report_set(report, "read %s/%d: %s", c->name, message->partition,
                   rd_kafka_message_errstr(message));
        return E_IO;
    }
    if (!c->wish.follow && message->offset >= part->end) {
        part_finish(c, part);
        return E_OK;
    }
    e = cli_message_print(message, &c->printing, &c->out);
    if (e != E_OK) {
        report_set(report, "%s/%d, offset %lld: %s", c->name, message->partition,
                   (long long)message->offset, err_text(e));
        return e;
    }
    c->count++;
    if (!c->wish.follow && message->offset + 1 >= part->end)
        part_finish(c, part);
    return E_OK;
}

/* What is ready, taken and passed on. */
static enum err batch_take(struct consume *c, rd_kafka_message_t **messages, struct report *report)
{
    ssize_t count = rd_kafka_consume_batch_queue(c->queue, BATCH_WAIT_MS, messages, BATCH_COUNT);
    enum err e = E_OK;
    enum err flushed;

    for (ssize_t i = 0; i < count; i++) {
        if (e == E_OK)
            e = message_take(c, messages[i], report);
        rd_kafka_message_destroy(messages[i]);
    }
    rd_kafka_poll(cli_client_handle(c->client), 0);
    if (count > 0) {
        c->heard_ms = cli_now_ms();
        cli_client_is_up(c->client);
    }
    fwrite(c->out.at, 1, c->out.size, c->cli->out);
    buf_clear(&c->out);
    cli_count_tell(&c->progress, (uint64_t)c->count, c->count, c->whole);
    flushed = cli_out_flush(c->cli, report); /* also tells of a pipe that was closed */
    return e == E_OK ? flushed : e;
}

static enum err batches_take(struct consume *c, struct report *report)
{
    rd_kafka_message_t **messages = mem_must_alloc(BATCH_COUNT * sizeof(rd_kafka_message_t *));
    enum err e = E_OK;

    c->heard_ms = cli_now_ms();
    if (!c->cli->out_terminal) /* there one sees the records */
        c->progress = (struct cli_count){.cli = c->cli, .what = c->name};
    for (size_t i = 0; i < c->parts.count && !c->wish.follow; i++) {
        const struct part *part = vec_at(&c->parts, i);

        c->whole += part->end > part->start ? part->end - part->start : 0;
    }
    while (e == E_OK && c->open_count > 0 && c->count != c->wish.count_max &&
           !cli_stop_is_asked(&c->stop)) {
        e = batch_take(c, messages, report);
        if (e == E_OK && !c->wish.follow && cli_client_is_down(c->client) &&
            cli_now_ms() - c->heard_ms > LOST_MS_MAX) {
            report_set(report, "lost contact with %s after %lld records", c->cli->broker,
                       (long long)c->count);
            e = E_TIMEOUT;
        }
    }
    cli_count_end(&c->progress);
    mem_free(messages);
    return e == E_CLOSED ? E_OK : e;
}

static void consume_release(struct consume *c)
{
    for (size_t i = 0; i < c->parts.count && c->topic != NULL; i++)
        part_finish(c, vec_at(&c->parts, i));
    if (c->queue != NULL)
        rd_kafka_queue_destroy(c->queue);
    if (c->topic != NULL)
        rd_kafka_topic_destroy(c->topic);
    cli_client_close(c->client);
    cli_stop_close(&c->stop);
    vec_release(&c->parts);
    cli_message_printing_release(&c->printing);
    buf_release(&c->out);
}

static int consume_run(struct cli *cli)
{
    struct cli_client_options options = {
        .role = CLI_CONSUMER,
        .properties = PROPERTIES,
        .property_count = sizeof(PROPERTIES) / sizeof(PROPERTIES[0]),
    };
    struct consume c = {.cli = cli, .stop = {.descriptor = -1}};
    struct report report = {0};
    enum err e;

    if (cli_args_has(cli->args, "dir"))
        return cli_consume_dir(cli);
    if (cli_args_has(cli->args, "written") || cli_args_word_count(cli->args) == 0) {
        report_set(&report, "%s",
                   cli_args_has(cli->args, "written") ? "--written needs --dir"
                                                      : "TOPIC is missing");
        return cli_usage_error(cli, &report);
    }
    if (cli_args_has(cli->args, "group"))
        return cli_consume_group(cli);
    c.name = cli_args_word(cli->args, 0);
    buf_init(&c.out, OUTPUT_MAX);
    vec_init(&c.parts, sizeof(struct part), INT32_MAX);
    cli_message_printing_init(&c.printing);
    e = options_read(&c, &report);
    if (e == E_OK)
        e = cli_client_open(cli, &options, &c.client, &report);
    if (e == E_INVAL) {
        consume_release(&c);
        return cli_usage_error(cli, &report);
    }
    if (e == E_OK)
        e = parts_find(&c, &report);
    if (e == E_OK)
        e = parts_start(&c, &report);
    if (e == E_OK)
        e = cli_stop_open(&c.stop);
    if (e == E_OK)
        e = batches_take(&c, &report);
    if (e == E_OK && (cli->verbose || (cli->err_terminal && !cli->out_terminal)))
        cli_note(cli, "%lld record%s", (long long)c.count, c.count == 1 ? "" : "s");
    consume_release(&c);
    return e == E_OK ? CLI_DONE : cli_fail(cli, &report);
}

const struct cli_command cli_consume = {
    .verb = "consume",
    .arguments = "TOPIC",
    .words_min = 0, /* with --dir */
    .words_max = 1,
    .summary = "print records",
    .notes =
        "PLACE is start, end, an offset, -COUNT for the last records of each partition, or a "
        "time:\n"
        "  14:00, 'yesterday 14:00', '2026-12-19 14:00', 2026-12-19T14:00:00+01:00, -10m, -7d,\n"
        "  or @ and seconds since 1970\n"
        "\n"
        "FORMAT:\n"
        "  %t topic      %p partition  %o offset     %d timestamp, ms since 1970\n"
        "  %k key        %K its size   %v value      %V its size\n"
        "  %h headers    %D timestamp, readable      %%  \\n \\t \\r \\0 \\\\ \\xHH\n"
        "\n"
        "With --group, --from is start or end, and counts for partitions of which the group has "
        "no\n"
        "offset; what was printed is committed.\n\n"
        "With --dir there is no TOPIC, or the directory is the broker's data directory and\n"
        "--partition says which. --group then names a position that is kept in the log's "
        "directory.\n\n"
        "Examples:\n"
        "  dlog consume orders --from -10m --follow\n"
        "  dlog consume orders --from 'yesterday 14:00' --until 'yesterday 15:00'\n"
        "  dlog consume orders --partition 0 --from 1000 --count 5 --json\n"
        "  dlog consume orders --group billing --follow\n"
        "  dlog consume --dir dlog-data/orders-0 --from -5 --follow\n",
    .options = OPTIONS,
    .run = consume_run,
};
