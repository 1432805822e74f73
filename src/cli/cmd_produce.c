#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/cli_client.h"
#include "cli/cli_count.h"
#include "cli/cli_line_record.h"
#include "cli/cli_lines.h"
#include "cli/cli_send.h"
#include "cli/cli_show.h"
#include "cli/cli_stop.h"
#include "cli/cmd.h"

/*
 * dlog produce: lines of a file or of standard input become records.
 *
 * Memory is bounded by librdkafka's queue (QUEUE below): when it is full we serve callbacks until
 * there is room. Only failures are called back, so that ten million records cost no ten million
 * callbacks; what is in neither the queue nor the failures was acknowledged.
 */
enum {
    FULL_WAIT_MS = 5,
    FLUSH_WAIT_MS = 100,
    IDLE_WAIT_MS = 100,
    POLL_EVERY = 1024, /* records between two looks at callbacks and signals */
    REASONS_MAX = 8,
    HEADER_NAME_MAX = 256,
    MB = 1000 * 1000,
    TIME_OF_NOW = -1, /* librdkafka gives it */
};

static const struct cli_property QUEUE[] = {
    {"linger.ms", "5"},
    {"queue.buffering.max.messages", "250000"},
    {"queue.buffering.max.kbytes", "65536"},
    {"batch.num.messages", "50000"},
    {"message.max.bytes", "134217728"}, /* the broker knows its limit; a batch stays below 1 MB */
    {"delivery.report.only.error", "true"},
    {"partitioner", "murmur2_random"}, /* a key goes where Java sends it */
};
enum { QUEUE_COUNT = sizeof(QUEUE) / sizeof(QUEUE[0]), PROPERTIES_MAX = QUEUE_COUNT + 4 };

static const struct cli_option OPTIONS[] = {
    {"key", 'k', "K", "the key of every record"},
    {"key-separator", 'K', "S", "split each line at the first S into key and value"},
    {"header", 'H', "NAME=VALUE", "a header of every record; may repeat"},
    {"partition", 'p', "N", "send all to this partition (default: chosen by the key)"},
    {"file", 'f', "FILE", "read lines from this file (default: standard input)"},
    {"json", 'j', NULL, "lines are records as `dlog consume --json` prints them"},
    {"raw", 0, NULL, "send lines unchanged, byte for byte, also of Windows text files"},
    {"compression", 'z', "TYPE", "none, gzip, snappy, lz4 or zstd (default none)"},
    {"acks", 'a', "A", "0, 1 or all (default all)"},
    {"idempotent", 0, "BOOL", "no duplicates after a retry (default true with --acks all)"},
    {"timeout", 't', "SECONDS", "give up on a record after this time (default 300)"},
    {NULL, 0, NULL, NULL},
};

/* Why records failed, each reason once. */
struct reason {
    rd_kafka_resp_err_t code;
    uint64_t count;
    uint64_t line; /* the first that was seen */
};

struct produce {
    const struct cli *cli;
    struct cli_client *client;
    struct cli_send to;
    rd_kafka_headers_t *headers;   /* of --header, or NULL */
    struct cli_line_record record; /* of --json */
    struct cli_stop stop;
    struct cli_lines lines;
    struct cli_count count;
    int64_t file_size; /* 0: not a file */
    const char *key;
    const char *separator;
    bool is_json;
    int32_t partition_count;
    uint64_t line_count;   /* read so far */
    uint64_t record_count; /* handed to librdkafka or refused by it */
    uint64_t now_count;    /* whose time librdkafka cannot send */
    uint64_t record_bytes;
    bool stopped;  /* by a signal */
    bool was_told; /* what kind of text it is */
    struct reason reasons[REASONS_MAX];
    size_t reason_count;
    uint64_t failed_count;
};

static void failure_add(struct produce *p, rd_kafka_resp_err_t code, uint64_t line)
{
    size_t i = 0;

    p->failed_count++;
    while (i < p->reason_count && p->reasons[i].code != code)
        i++;
    if (i == p->reason_count) {
        if (i == REASONS_MAX)
            i--; /* the rest counts with the last one */
        else
            p->reasons[p->reason_count++] = (struct reason){.code = code, .line = line};
    }
    p->reasons[i].count++;
    if (line < p->reasons[i].line)
        p->reasons[i].line = line;
}

static void on_delivery(void *ctx, const rd_kafka_message_t *message)
{
    if (message->err != RD_KAFKA_RESP_ERR_NO_ERROR)
        failure_add(ctx, message->err, (uint64_t)(uintptr_t)message->_private);
}

/* Options that become properties of librdkafka. */
static enum err properties_fill(const struct cli *cli, struct cli_property *properties,
                                size_t *count_out, struct report *report)
{
    const char *compression = cli_args_get(cli->args, "compression");
    const char *acks = cli_args_get(cli->args, "acks");
    bool all = acks == NULL || strcmp(acks, "all") == 0 || strcmp(acks, "-1") == 0;
    bool idempotent = all;
    size_t count = QUEUE_COUNT;
    enum err e = cli_args_bool(cli->args, "idempotent", &idempotent, report);

    if (e == E_OK && !all && strcmp(acks, "0") != 0 && strcmp(acks, "1") != 0) {
        report_set(report, "--acks %s: must be 0, 1 or all", acks);
        e = E_INVAL;
    }
    if (e == E_OK && idempotent && !all) {
        report_set(report, "--idempotent true needs --acks all");
        e = E_INVAL;
    }
    if (e != E_OK)
        return e;
    memcpy(properties, QUEUE, sizeof(QUEUE));
    properties[count++] = (struct cli_property){"acks", acks != NULL ? acks : "all"};
    properties[count++] =
        (struct cli_property){"enable.idempotence", idempotent ? "true" : "false"};
    if (compression != NULL)
        properties[count++] = (struct cli_property){"compression.type", compression};
    *count_out = count;
    return E_OK;
}

static enum err headers_fill(struct produce *p, struct report *report)
{
    char name[HEADER_NAME_MAX];
    const char *value;
    const char *given;
    size_t at = 0;

    while ((given = cli_args_next(p->cli->args, "header", &at)) != NULL) {
        if (cli_args_pair(given, sizeof(name), name, &value) != E_OK) {
            report_set(report, "--header %s: must be NAME=VALUE", given);
            return E_INVAL;
        }
        if (p->headers == NULL)
            p->headers = rd_kafka_headers_new(4);
        rd_kafka_header_add(p->headers, name, -1, value, -1);
    }
    return E_OK;
}

static enum err options_read(struct produce *p, struct report *report)
{
    const struct cli_args *args = p->cli->args;
    struct cli_range range = {0, INT32_MAX};
    int64_t partition = RD_KAFKA_PARTITION_UA;
    enum err e = cli_args_i64(args, "partition", range, &partition, report);

    p->to.partition = (int32_t)partition;
    p->key = cli_args_get(args, "key");
    p->separator = cli_args_get(args, "key-separator");
    if (e == E_OK && p->key != NULL && p->separator != NULL) {
        report_set(report, "--key and --key-separator exclude each other");
        e = E_INVAL;
    }
    if (e == E_OK && p->separator != NULL && p->separator[0] == 0) {
        report_set(report, "--key-separator must not be empty");
        e = E_INVAL;
    }
    p->is_json = cli_args_has(args, "json");
    if (e == E_OK && p->is_json && (p->key != NULL || p->separator != NULL)) {
        report_set(report, "--json and --key%s exclude each other: each line has its key",
                   p->key == NULL ? "-separator" : "");
        e = E_INVAL;
    }
    if (e == E_OK && p->is_json && cli_args_has(args, "raw")) {
        report_set(report, "--json and --raw exclude each other");
        e = E_INVAL;
    }
    e = e == E_OK ? headers_fill(p, report) : e;
    p->to.headers = p->headers;
    return e;
}

/* The descriptor to read lines from. */
static enum err file_open(const struct cli *cli, int *descriptor_out, struct report *report)
{
    const char *name = cli_args_get(cli->args, "file");
    int descriptor = STDIN_FILENO;

    if (name != NULL && strcmp(name, "-") != 0) {
        descriptor = open(name, O_RDONLY | O_CLOEXEC);
        if (descriptor < 0) {
            report_set(report, "cannot read %s: %s", name, strerror(errno));
            return E_IO;
        }
    }
    *descriptor_out = descriptor;
    return E_OK;
}

static enum err client_open(struct produce *p, struct report *report)
{
    struct cli_property properties[PROPERTIES_MAX + 1];
    struct cli_client_options options = {
        .role = CLI_PRODUCER,
        .properties = properties,
        .on_delivery = on_delivery,
        .ctx = p,
    };
    struct cli_range range = {1, 1000000, CLI_UNIT_SECONDS};
    int64_t timeout_s = 300;
    char timeout[32];
    enum err e = properties_fill(p->cli, properties, &options.property_count, report);

    if (e == E_OK)
        e = cli_args_i64(p->cli->args, "timeout", range, &timeout_s, report);
    if (e != E_OK)
        return e;
    snprintf(timeout, sizeof(timeout), "%lld000", (long long)timeout_s);
    properties[options.property_count++] = (struct cli_property){"message.timeout.ms", timeout};
    return cli_client_open(p->cli, &options, &p->client, report);
}

/* First contact: the topic exists (the broker may create it) and so does the partition. */
static enum err topic_open(struct produce *p, const char *name, struct report *report)
{
    const struct rd_kafka_metadata *metadata;
    enum err e = cli_client_metadata(p->client, name, &metadata, report);
    int count;

    if (e != E_OK)
        return e;
    count = metadata->topics[0].partition_cnt;
    rd_kafka_metadata_destroy(metadata);
    if (p->to.partition >= count) {
        report_set(report, "topic %s has no partition %d: there are %d, from 0", name,
                   p->to.partition, count);
        return E_NOT_FOUND;
    }
    p->partition_count = count;
    p->to.handle = cli_client_handle(p->client);
    p->to.topic = rd_kafka_topic_new(p->to.handle, name, NULL);
    return E_OK;
}

static bool is_fatal(const struct produce *p)
{
    return rd_kafka_fatal_error(cli_client_handle(p->client), NULL, 0) !=
           RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* Hand one record over, as soon as there is room for it. */
static void record_produce(struct produce *p, const struct cli_send *to,
                           const struct record_draft *record)
{
    void *opaque = (void *)(uintptr_t)p->line_count;
    rd_kafka_resp_err_t code;

    while ((code = cli_send(to, record, opaque)) == RD_KAFKA_RESP_ERR__QUEUE_FULL && !p->stopped) {
        rd_kafka_poll(cli_client_handle(p->client), FULL_WAIT_MS);
        p->stopped = cli_stop_is_asked(&p->stop);
    }
    if (code == RD_KAFKA_RESP_ERR__QUEUE_FULL)
        return; /* stopped before this one */
    p->record_count++;
    p->record_bytes += record->key.size + record->value.size;
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR)
        failure_add(p, code, p->line_count);
    if (p->record_count % POLL_EVERY == 0) {
        cli_count_tell(&p->count, p->record_count, p->lines.read_bytes, p->file_size);
        rd_kafka_poll(cli_client_handle(p->client), 0);
        p->stopped = p->stopped || cli_stop_is_asked(&p->stop);
    }
}

static void text_produce(struct produce *p, struct slice line)
{
    struct record_draft record = {.key = slice_of_text(p->key), .value = line};

    if (p->separator != NULL) {
        size_t size = strlen(p->separator);
        const uint8_t *at = memmem(line.at, line.size, p->separator, size);

        if (at != NULL) {
            record.key = slice_of(line.at, (size_t)(at - line.at));
            record.value = slice_of(at + size, line.size - record.key.size - size);
        }
    }
    record_produce(p, &p->to, &record);
}

/* A record as `dlog consume --json` prints it; it goes to the partition that it came from. */
static enum err json_produce(struct produce *p, struct slice line, struct report *report)
{
    struct cli_send to = p->to;
    struct record_draft record;
    int32_t partition = -1;
    enum err e;

    if (cli_line_record_is_blank(line))
        return E_OK;
    e = cli_line_record_parse(&p->record, line, TIME_OF_NOW, &record, report);
    if (e == E_OK)
        e = cli_line_record_partition(&p->record, &partition, report);
    if (e == E_OK && partition >= p->partition_count && to.partition < 0) {
        report_set(
            report,
            "the topic has no partition %d: there are %d, from 0; leave \"partition\" out to "
            "spread by key, or send all to one with --partition",
            partition, p->partition_count);
        e = E_NOT_FOUND;
    }
    if (e != E_OK)
        return e;
    if (to.partition < 0 && partition >= 0)
        to.partition = partition;
    p->now_count += record.timestamp_ms == 0;
    record_produce(p, &to, &record);
    return E_OK;
}

static enum err line_produce(struct produce *p, struct slice line, struct report *report)
{
    p->line_count++;
    if (p->is_json)
        return json_produce(p, line, report);
    text_produce(p, line);
    return E_OK;
}

/* Wait until there is something to read or to stop for; callbacks are served meanwhile. */
static bool wait_readable(struct produce *p)
{
    struct pollfd fds[] = {
        {.fd = p->lines.descriptor, .events = POLLIN},
        {.fd = p->stop.descriptor, .events = POLLIN},
    };

    while (!p->stopped) {
        int count = poll(fds, 2, IDLE_WAIT_MS);

        rd_kafka_poll(cli_client_handle(p->client), 0);
        if (count > 0 && fds[1].revents != 0)
            p->stopped = cli_stop_is_asked(&p->stop);
        else if (count > 0)
            return true;
        else if (is_fatal(p))
            return false;
    }
    return false;
}

static const char *file_name(const struct produce *p)
{
    const char *file = cli_args_get(p->cli->args, "file");

    return file != NULL && strcmp(file, "-") != 0 ? file : "standard input";
}

/* Say once that lines are not, byte for byte, what stands in the file. */
static void text_tell(struct produce *p)
{
    if (p->was_told || !p->lines.is_known)
        return;
    p->was_told = true;
    if (!p->is_json && cli_text_is_windows(&p->lines.text))
        cli_note(p->cli, "%s is Windows text %s; --raw sends every byte", file_name(p),
                 cli_text_told(&p->lines.text));
}

static enum err lines_produce(struct produce *p, struct report *report)
{
    struct slice line;
    enum err e = E_OK;

    while (e == E_OK && !p->stopped && !is_fatal(p)) {
        text_tell(p);
        while (e == E_OK && !p->stopped && cli_lines_next(&p->lines, &line))
            e = line_produce(p, line, report);
        if (e != E_OK || p->lines.ended || !wait_readable(p))
            break;
        e = cli_lines_read(&p->lines);
        if (e == E_IO)
            report_set(report, "cannot read: %s", strerror(errno));
        else if (e == E_CORRUPT)
            report_set(report, "what began as UTF-16 is none; --raw takes the bytes as they are");
        p->line_count += e != E_OK;
    }
    if (e == E_OK)
        return E_OK;
    if (report->text[0] == 0)
        report_set(report, "%s", err_text(e));
    report_prefix(report, "%s, line %llu", file_name(p), (unsigned long long)p->line_count);
    return e;
}

/* Until everything is acknowledged or has failed; a second signal gives up. */
static void flush(struct produce *p)
{
    rd_kafka_t *handle = cli_client_handle(p->client);
    int left;

    cli_stop_again(&p->stop);
    while (rd_kafka_outq_len(handle) > 0) {
        rd_kafka_flush(handle, FLUSH_WAIT_MS);
        if (cli_stop_is_asked(&p->stop)) {
            p->stopped = true;
            break;
        }
    }
    left = rd_kafka_outq_len(handle);
    for (int i = 0; i < left; i++)
        failure_add(p, RD_KAFKA_RESP_ERR__PURGE_QUEUE, p->record_count);
}

static int failures_print(const struct produce *p)
{
    struct report report = {0};

    report_set(&report, "%llu of %llu records were not delivered to %s",
               (unsigned long long)p->failed_count, (unsigned long long)p->record_count,
               cli_args_word(p->cli->args, 0));
    for (size_t i = 0; i < p->reason_count; i++) {
        const struct reason *reason = &p->reasons[i];
        const char *text = reason->code == RD_KAFKA_RESP_ERR__PURGE_QUEUE
                               ? "interrupted before the answer came"
                               : cli_client_error_text(reason->code);

        report_append(&report, "%s %llu %s (%s line %llu)", i == 0 ? ":" : ",",
                      (unsigned long long)reason->count, text,
                      reason->count > 1 ? "the first is" : "it is",
                      (unsigned long long)reason->line);
    }
    return cli_fail(p->cli, &report);
}

static void summary_print(const struct produce *p, double seconds)
{
    uint64_t good = p->record_count - p->failed_count;

    if (p->now_count > 0)
        fprintf(
            p->cli->err,
            "dlog: %llu records of 1970-01-01T00:00:00.000Z have got the time of now: librdkafka "
            "cannot send that one\n",
            (unsigned long long)p->now_count);
    if (!p->cli->err_terminal && !p->cli->verbose)
        return;
    cli_note(p->cli, "%llu record%s, %.1f MB in %.2f s (%.0f records/s, %.1f MB/s)",
             (unsigned long long)good, good == 1 ? "" : "s", (double)p->record_bytes / MB, seconds,
             (double)good / seconds, (double)p->record_bytes / MB / seconds);
}

/* Everything after the options are known to be right. */
static int produce_all(struct produce *p, struct report *report)
{
    struct stat file;
    int64_t began_ns = cli_now_ns();
    enum err e = cli_stop_open(&p->stop);
    int code = CLI_DONE;

    p->count = (struct cli_count){.cli = p->cli, .what = cli_args_word(p->cli->args, 0)};
    if (fstat(p->lines.descriptor, &file) == 0 && S_ISREG(file.st_mode))
        p->file_size = file.st_size;
    if (e == E_OK)
        e = lines_produce(p, report);
    else
        report_set(report, "signals: %s", err_text(e));
    flush(p);
    cli_count_end(&p->count);
    summary_print(p, (double)(cli_now_ns() - began_ns + 1) / 1e9);
    if (e != E_OK)
        code = cli_fail(p->cli, report);
    if (p->failed_count > 0)
        code = failures_print(p);
    else if (is_fatal(p))
        code = CLI_FAILED;
    if (code == CLI_DONE && p->stopped && !isatty(p->lines.descriptor)) {
        report_set(report, "interrupted after %llu records, all delivered",
                   (unsigned long long)p->record_count);
        code = cli_fail(p->cli, report);
    }
    return code;
}

static int produce_run(struct cli *cli)
{
    struct produce p = {.cli = cli, .stop = {.descriptor = -1}, .lines = {.descriptor = -1}};
    struct report report = {0};
    int descriptor = -1;
    int code;
    enum err e;

    e = options_read(&p, &report);
    if (e == E_OK)
        e = file_open(cli, &descriptor, &report);
    cli_lines_init(&p.lines, descriptor);
    p.lines.is_raw = cli_args_has(cli->args, "raw");
    cli_line_record_init(&p.record);
    if (e == E_OK)
        e = client_open(&p, &report);
    if (e == E_OK)
        e = topic_open(&p, cli_args_word(cli->args, 0), &report);
    if (e == E_INVAL)
        code = cli_usage_error(cli, &report);
    else
        code = e == E_OK ? produce_all(&p, &report) : cli_fail(cli, &report);
    if (p.to.topic != NULL)
        rd_kafka_topic_destroy(p.to.topic);
    cli_client_close(p.client);
    if (p.headers != NULL)
        rd_kafka_headers_destroy(p.headers);
    cli_lines_release(&p.lines);
    cli_line_record_release(&p.record);
    cli_stop_close(&p.stop);
    if (descriptor > STDIN_FILENO)
        close(descriptor);
    return code;
}

const struct cli_command cli_produce = {
    .verb = "produce",
    .arguments = "TOPIC",
    .words_min = 1,
    .words_max = 1,
    .summary = "send lines of a file or of standard input as records",
    .notes =
        "Each line becomes a record, even an empty one. The exit code is 1 if the broker did not\n"
        "acknowledge all of them.\n"
        "Of a Windows text file (UTF-16, a byte-order mark, or CR LF behind every line) the "
        "text is\n"
        "sent, and a line on standard error says so.\n\n"
        "Examples:\n"
        "  echo hello | dlog produce greetings\n"
        "  dlog produce orders --file orders.tsv --key-separator $'\\t' -z zstd\n"
        "  dlog consume orders --json | dlog produce copy --json\n",
    .options = OPTIONS,
    .run = produce_run,
};
