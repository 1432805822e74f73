#include "cli/cli_client.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "cli/cli.h"
#include "cli/cli_link.h"
#include "cli/cli_names.h"
#include "cli/cli_profile.h"
#include "cli/cli_show.h"

enum {
    CONTACT_MS_MAX = 10000, /* for the first answer */
    DOWN_MS = 1500, /* until no connection counts as nobody there; localhost is two addresses */
    TOPIC_MS_MAX = 5000, /* for a topic to be created */
    TRY_MS = 250,
    OFFSETS_MS_MAX = 15000,
    TEXT_MAX = 512,
    SCRAM_MENDED_VERSION = 0x02060100, /* older ones repeat their part of the nonce */
};

struct cli_client {
    const struct cli *cli;
    rd_kafka_t *handle;
    struct cli_client_options options;
    bool contacted; /* a broker answered once */
    bool led;       /* a broker can be reached where the cluster says that it is */
    bool warned;    /* that contact was lost */
    bool down;
    bool is_rejected;                /* a login or a handshake of TLS has failed */
    rd_kafka_resp_err_t reason_code; /* the last connection error */
    char reason[TEXT_MAX];
};

static const struct cli_property COMMON[] = {
    {"client.id", "dlog"},
    {"log.connection.close", "false"},
    {"socket.nagle.disable", "true"},
    {"reconnect.backoff.ms", "50"},
    {"reconnect.backoff.max.ms", "1000"},
    {"socket.connection.setup.timeout.ms", "5000"},
};

const char *cli_client_error_text(rd_kafka_resp_err_t code)
{
    const char *text = cli_refusal_text(code);

    if (text != NULL)
        return text;
    switch ((int)code) {
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
        return "it does not exist; `dlog topic list` shows what there is";
    case RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION:
        return "there is no such partition";
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
        return "larger than the topic's max.message.bytes";
    case RD_KAFKA_RESP_ERR__MSG_TIMED_OUT:
        return "not acknowledged in time";
    case RD_KAFKA_RESP_ERR__TIMED_OUT:
        return "no answer in time";
    case RD_KAFKA_RESP_ERR__TRANSPORT:
    case RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN:
        return "the connection failed";
    default:
        text = rd_kafka_err2str(code);
        if (strncmp(text, "Broker: ", 8) == 0)
            return text + 8;
        return strncmp(text, "Local: ", 7) == 0 ? text + 7 : text;
    }
}

static void on_error(rd_kafka_t *handle, int code, const char *text, void *opaque)
{
    struct cli_client *client = opaque;
    char fatal[TEXT_MAX];

    if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) {
        client->down = true;
        if (client->contacted && !client->warned)
            cli_note(client->cli, "lost contact with %s; trying again", client->cli->broker);
        client->warned = client->warned || client->contacted;
        return;
    }
    if (code == RD_KAFKA_RESP_ERR__FATAL) {
        rd_kafka_fatal_error(handle, fatal, sizeof(fatal));
        cli_note(client->cli, "cannot go on: %s", fatal);
        return;
    }
    if (code == RD_KAFKA_RESP_ERR__AUTHENTICATION || code == RD_KAFKA_RESP_ERR__SSL)
        client->is_rejected = true;
    client->reason_code = code;
    snprintf(client->reason, sizeof(client->reason), "%s", text);
    if (client->cli->verbose)
        cli_note(client->cli, "%s", text);
}

static void on_log(const rd_kafka_t *handle, int level, const char *where, const char *text)
{
    const struct cli_client *client = rd_kafka_opaque(handle);

    if (client->cli->verbose)
        cli_note(client->cli, "librdkafka %s: %s", where, text);
}

static void on_delivery(rd_kafka_t *handle, const rd_kafka_message_t *message, void *opaque)
{
    struct cli_client *client = opaque;

    client->options.on_delivery(client->options.ctx, message);
}

static enum err set(rd_kafka_conf_t *conf, const char *name, const char *value,
                    struct report *report)
{
    char text[TEXT_MAX];

    if (rd_kafka_conf_set(conf, name, value, text, sizeof(text)) == RD_KAFKA_CONF_OK)
        return E_OK;
    report_set(report, "property %s=%s: %s", name, value, text);
    return E_INVAL;
}

static enum err conf_fill(struct cli_client *client, rd_kafka_conf_t *conf, struct report *report)
{
    const struct cli_client_options *options = &client->options;
    const struct cli_pair *given;
    enum err e = E_OK;

    for (size_t i = 0; e == E_OK && i < sizeof(COMMON) / sizeof(COMMON[0]); i++)
        e = set(conf, COMMON[i].name, COMMON[i].value, report);
    if (e == E_OK)
        e = set(conf, "bootstrap.servers", client->cli->broker, report);
    for (size_t i = 0; e == E_OK && i < options->property_count; i++)
        e = set(conf, options->properties[i].name, options->properties[i].value, report);
    for (size_t i = 0; e == E_OK && (given = cli_pairs_at(client->cli->properties, i)) != NULL; i++)
        e = set(conf, given->name, given->value, report); /* last, and therefore strongest */
    rd_kafka_conf_set_opaque(conf, client);
    rd_kafka_conf_set_error_cb(conf, on_error);
    rd_kafka_conf_set_log_cb(conf, on_log);
    if (options->on_delivery != NULL)
        rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
    return e;
}

enum err cli_client_check_properties(const struct cli *cli, struct report *report)
{
    struct cli_client client = {.cli = cli};
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    enum err e = conf_fill(&client, conf, report);

    rd_kafka_conf_destroy(conf);
    return e;
}

enum err cli_client_open(const struct cli *cli, const struct cli_client_options *options,
                         struct cli_client **client_out, struct report *report)
{
    struct cli_client *client = mem_must_alloc(sizeof(*client));
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    char text[TEXT_MAX];
    enum err e;

    client->cli = cli;
    client->options = *options;
    e = conf_fill(client, conf, report);
    if (e == E_OK) {
        client->handle =
            rd_kafka_new(options->role == CLI_PRODUCER ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER,
                         conf, text, sizeof(text));
        if (client->handle == NULL) {
            report_set(report, "broker %s: %s", cli->broker, text);
            if (strstr(text, "sasl.password") != NULL)
                report_append(report, "; " CLI_PROFILE_LOGIN_ADVICE);
            e = E_INVAL;
        }
    }
    if (e != E_OK) {
        rd_kafka_conf_destroy(conf);
        mem_free(client);
        return e;
    }
    *client_out = client;
    return E_OK;
}

void cli_client_close(struct cli_client *client)
{
    if (client == NULL)
        return;
    if (client->options.role == CLI_PRODUCER)
        rd_kafka_purge(client->handle, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
    rd_kafka_destroy_flags(client->handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
    mem_free(client);
}

rd_kafka_t *cli_client_handle(const struct cli_client *client)
{
    return client->handle;
}

bool cli_client_is_down(const struct cli_client *client)
{
    return client->down;
}

void cli_client_is_up(struct cli_client *client)
{
    client->down = false;
}

static enum err unreachable(const struct cli_client *client, struct report *report)
{
    const char *broker = client->cli->broker;
    bool is_refused = strstr(client->reason, "refused") != NULL;

    /* librdkafka says little of who answers, and nothing when a connection ends that was up. */
    if ((!is_refused || client->is_rejected) && client->reason_code != RD_KAFKA_RESP_ERR__RESOLVE &&
        cli_link_try(client->cli, report) != E_OK)
        return E_TIMEOUT;
    if (client->reason_code == RD_KAFKA_RESP_ERR__AUTHENTICATION &&
        rd_kafka_version() < SCRAM_MENDED_VERSION)
        report_set(
            report,
            "%s accepts the password, but not the SCRAM of librdkafka %s, which this command "
            "uses: Apache Kafka 4 needs librdkafka 2.6.1, or -X sasl.mechanism=PLAIN",
            broker, rd_kafka_version_str());
    else if (client->reason_code == RD_KAFKA_RESP_ERR__RESOLVE)
        report_set(report, "cannot reach %s: the host name does not resolve; check --broker",
                   broker);
    else if (client->reason[0] == 0 || is_refused)
        report_set(report,
                   "cannot reach %s: is dlogd running? start it with `dlogd` or pass --broker",
                   broker);
    else
        report_set(report, "cannot reach %s: is it a Kafka listener, and --broker right? (%s)",
                   broker, client->reason);
    return E_TIMEOUT;
}

/* Is it time to say that nobody is there? */
static bool is_hopeless(const struct cli_client *client, int64_t waited_ms)
{
    if (waited_ms >= CONTACT_MS_MAX)
        return true;
    return waited_ms >= DOWN_MS && (client->down || client->is_rejected);
}

/* What the answer says about the one topic asked for. */
static enum err topic_check(const struct rd_kafka_metadata *metadata, const char *topic,
                            struct report *report)
{
    rd_kafka_resp_err_t code =
        metadata->topic_cnt > 0 ? metadata->topics[0].err : RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;

    if (code == RD_KAFKA_RESP_ERR_NO_ERROR)
        return E_OK;
    if (code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART ||
        code == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE) {
        report_set(report, "topic %s does not exist; create it with `dlog topic create %s`", topic,
                   topic);
        return E_NOT_FOUND;
    }
    report_set(report, "topic %s: %s", topic, cli_client_error_text(code));
    return E_IO;
}

/* One question, answered or not within TRY_MS. */
static rd_kafka_resp_err_t ask(struct cli_client *client, rd_kafka_topic_t *topic,
                               const struct rd_kafka_metadata **metadata_out)
{
    rd_kafka_resp_err_t code;

    code = rd_kafka_metadata(client->handle, false, topic, metadata_out, TRY_MS);
    rd_kafka_poll(client->handle, 0);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
        client->contacted = true;
        client->down = false;
    }
    return code;
}

static enum err ask_until_done(struct cli_client *client, const char *name, rd_kafka_topic_t *topic,
                               const struct rd_kafka_metadata **metadata_out, struct report *report)
{
    int64_t began_ms = cli_now_ms();

    for (;;) {
        const struct rd_kafka_metadata *metadata;
        rd_kafka_resp_err_t code = ask(client, topic, &metadata);
        int64_t waited_ms = cli_now_ms() - began_ms;
        enum err e = E_OK;

        if (code == RD_KAFKA_RESP_ERR_NO_ERROR) {
            if (name != NULL)
                e = topic_check(metadata, name, report);
            if (e == E_OK) {
                *metadata_out = metadata;
                return E_OK;
            }
            rd_kafka_metadata_destroy(metadata);
            if (e != E_NOT_FOUND || client->options.role != CLI_PRODUCER ||
                waited_ms > TOPIC_MS_MAX) {
                if (e == E_NOT_FOUND)
                    cli_nearest_topic(client->cli, slice_of_text(name), report);
                return e;
            }
            rd_kafka_poll(client->handle, TRY_MS / 4);
        } else if (code != RD_KAFKA_RESP_ERR__TRANSPORT && code != RD_KAFKA_RESP_ERR__TIMED_OUT) {
            report_set(report, "ask %s for metadata: %s", client->cli->broker,
                       cli_client_error_text(code));
            return E_IO;
        } else if (is_hopeless(client, waited_ms)) {
            return unreachable(client, report);
        }
    }
}

/*
 * All else goes to where the cluster says that its brokers are. When that is right for others only,
 * every request would wait for its time-out, and not say why.
 */
static enum err check_brokers(struct cli_client *client, const struct rd_kafka_metadata *metadata,
                              struct report *report)
{
    const struct rd_kafka_metadata_broker *first = metadata->brokers;
    int64_t began_ms = cli_now_ms();

    while (!client->led && metadata->broker_cnt > 0) {
        for (int i = 0; i < metadata->broker_cnt && !client->led; i++)
            client->led = cli_link_reaches(slice_of_text(metadata->brokers[i].host),
                                           metadata->brokers[i].port);
        if (!client->led && cli_now_ms() - began_ms > DOWN_MS) {
            cli_link_misled(client->cli, slice_of_text(first->host), first->port, report);
            return E_TIMEOUT;
        }
        if (!client->led)
            cli_sleep_ms(TRY_MS);
    }
    return E_OK;
}

enum err cli_client_metadata(struct cli_client *client, const char *name,
                             const struct rd_kafka_metadata **metadata_out, struct report *report)
{
    const struct rd_kafka_metadata *metadata = NULL;
    rd_kafka_topic_t *topic = NULL;
    enum err e;

    if (name != NULL) {
        topic = rd_kafka_topic_new(client->handle, name, NULL);
        if (topic == NULL) {
            report_set(report, "topic '%s': not a topic name", name);
            return E_IO;
        }
    }
    e = ask_until_done(client, name, topic, &metadata, report);
    if (e == E_OK)
        e = check_brokers(client, metadata, report);
    if (e == E_OK)
        *metadata_out = metadata;
    else
        rd_kafka_metadata_destroy(metadata);
    if (topic != NULL)
        rd_kafka_topic_destroy(topic);
    return e;
}

enum err cli_client_offsets(struct cli_client *client, rd_kafka_topic_partition_list_t *list,
                            struct report *report)
{
    rd_kafka_resp_err_t code;

    if (list->cnt == 0)
        return E_OK;
    code = rd_kafka_offsets_for_times(client->handle, list, OFFSETS_MS_MAX);
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR)
        return E_OK;
    report_set(report, "ask %s for offsets: %s", client->cli->broker, cli_client_error_text(code));
    return code == RD_KAFKA_RESP_ERR__TIMED_OUT ? E_TIMEOUT : E_IO;
}
