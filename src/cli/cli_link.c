#include "cli/cli_link.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/parse.h"
#include "cli/cli.h"
#include "cli/cli_login.h"
#include "cli/cli_profile.h"
#include "cli/cli_socket.h"
#include "wire/api.h"
#include "wire/api_versions.h"
#include "wire/error.h"
#include "wire/header.h"
#include "wire/metadata.h"

enum {
    CONNECT_MS = 5 * 1000, /* and until the first answer */
    SOON_MS = 1000,        /* when there are others to ask */
    ARENA_MAX = 512 * 1024 * 1024,
    FRAME_MAX = 256 * 1024 * 1024,
    PREFIX_SIZE = 4,
    HOST_MAX = 256,
    PORT_SIZE = 8,
    APIS_MAX = 256,
    API_VERSIONS_VERSION = 3,
    HTTP = 0x48545450, /* as the size of a frame */
};

struct versions {
    int16_t min;
    int16_t max; /* below min: not served */
};

struct cli_link {
    const struct cli *cli;
    struct cli_socket *socket;
    char name[CLI_LINK_NAME_SIZE];
    struct arena arena;
    struct buf out;
    bool is_given; /* by --broker */
    bool is_http;  /* what answers does not speak Kafka's protocol */
    uint8_t *in;   /* in the arena */
    size_t in_size;
    struct writer writer;
    int16_t key;
    int16_t version;
    int32_t correlation_id;
    struct versions versions[APIS_MAX];
};

static enum err connect_to(struct cli_link *link, const char *host, const char *port,
                           int patience_ms, struct report *report)
{
    enum err e = cli_socket_open(host, port, patience_ms, &link->socket);

    snprintf(link->name, sizeof(link->name), "%s:%s", host, port);
    if (e == E_OK)
        return E_OK;
    report_set(report, "cannot reach %s", link->name);
    if (link->is_given && link->cli->profile != NULL)
        report_append(report, " of profile %s", link->cli->profile);
    if (e == E_NOT_FOUND)
        report_append(report, ": the host name does not resolve%s",
                      link->is_given ? "; check --broker" : "");
    else if (link->is_given)
        report_append(report, ": is dlogd running? start it with `dlogd` or pass --broker");
    return E_TIMEOUT;
}

static enum err receive_frame(struct cli_link *link)
{
    uint8_t prefix[PREFIX_SIZE];
    struct reader r = reader_init(prefix, sizeof(prefix));
    enum err e = cli_socket_receive(link->socket, prefix, sizeof(prefix));
    int32_t size;

    if (e != E_OK)
        return e;
    size = reader_i32(&r);
    link->is_http = size == HTTP;
    if (size < 0 || size > FRAME_MAX)
        return E_CORRUPT;
    link->in = arena_alloc(&link->arena, (size_t)size + 1);
    link->in_size = (size_t)size;
    return link->in == NULL ? E_NOMEM : cli_socket_receive(link->socket, link->in, (size_t)size);
}

/* ---- calls ---- */

struct writer *cli_link_writer(struct cli_link *link)
{
    return &link->writer;
}

struct arena *cli_link_arena(struct cli_link *link)
{
    return &link->arena;
}

void cli_link_forget(struct cli_link *link)
{
    arena_clear(&link->arena);
}

const char *cli_link_name(const struct cli_link *link)
{
    return link->name;
}

static void begin(struct cli_link *link, int16_t key, int16_t version)
{
    struct wire_request_header header = {
        .api_key = key,
        .api_version = version,
        .correlation_id = ++link->correlation_id,
        .client_id = slice_of_text("dlog"),
    };

    link->key = key;
    link->version = version;
    buf_clear(&link->out);
    link->writer = writer_init(&link->out);
    writer_i32(&link->writer, 0);
    wire_request_header_encode(&link->writer, &header);
}

bool cli_link_serves(const struct cli_link *link, int16_t key)
{
    return key >= 0 && key < APIS_MAX && link->versions[key].max >= link->versions[key].min;
}

enum err cli_link_begin(struct cli_link *link, int16_t key, int16_t version_max,
                        int16_t *version_out, struct report *report)
{
    const struct wire_api *api = wire_api_find(key);
    const struct versions *served = &link->versions[key < APIS_MAX ? key : 0];
    int16_t version = served->max < version_max ? served->max : version_max;

    if (!cli_link_serves(link, key) || api == NULL || version < api->version_min ||
        version < served->min) {
        report_set(report, "%s does not serve %s as we know it: is it older than this dlog?",
                   link->name, api == NULL ? "that" : api->name);
        return E_UNSUPPORTED;
    }
    begin(link, key, version);
    *version_out = version;
    return E_OK;
}

/* A broker gives no reason when it closes a connection; the moment tells the likely one. */
static const char *closing_advice(const struct cli_link *link)
{
    enum { AT_VERSIONS = 1, AT_FIRST_REQUEST = 2 };
    bool has_tls = cli_profile_wants_tls(link->cli);

    if (link->correlation_id == AT_VERSIONS && !has_tls)
        return ": if it speaks TLS, save how to log in with `dlog profile add NAME --broker "
               "HOST:PORT --ca CA.pem [--user USER]`, or pass -X security.protocol=ssl -X "
               "ssl.ca.location=CA.pem";
    if (link->correlation_id == AT_VERSIONS)
        return ": if it wants a certificate, pass -X ssl.certificate.location=FILE -X "
               "ssl.key.location=FILE";
    if (link->correlation_id != AT_FIRST_REQUEST || cli_profile_wants_login(link->cli))
        return "";
    return has_tls ? ": if it wants a login, save one with `dlog profile add NAME --broker "
                     "HOST:PORT --ca CA.pem --user USER`"
                   : ": if it wants a login, save one with `dlog profile add NAME --broker "
                     "HOST:PORT --user USER -X security.protocol=sasl_plaintext`";
}

static enum err failed(const struct cli_link *link, enum err e, struct report *report)
{
    if (e == E_TIMEOUT)
        report_set(report, "%s: no answer in time", link->name);
    else if (link->is_http)
        report_set(report,
                   "%s is a port for HTTP, such as that of metrics: pass one of the broker's "
                   "listeners with --broker, by default port 9092",
                   link->name);
    else if (e == E_CORRUPT)
        report_set(report, "%s does not speak Kafka's protocol: is it the right port?", link->name);
    else if (e == E_CLOSED)
        report_set(report, "%s closed the connection%s", link->name, closing_advice(link));
    else
        report_set(report, "%s: %s", link->name, err_text(e));
    return e;
}

enum err cli_link_broken(const struct cli_link *link, struct report *report)
{
    report_set(report, "%s: the answer cannot be read", link->name);
    return E_CORRUPT;
}

enum err cli_link_finish(struct cli_link *link, struct reader *answer_out, struct report *report)
{
    struct reader r;
    int32_t correlation_id;
    enum err e;

    writer_i32_at(&link->writer, 0, (int32_t)(link->out.size - PREFIX_SIZE));
    e = writer_done(&link->writer);
    if (e == E_OK)
        e = cli_socket_send(link->socket, link->out.at, link->out.size);
    if (e == E_OK)
        e = receive_frame(link);
    if (e != E_OK)
        return failed(link, e, report);
    r = reader_init(link->in, link->in_size);
    if (wire_response_header_decode(&r, link->key, link->version, &correlation_id) != E_OK ||
        correlation_id != link->correlation_id)
        return cli_link_broken(link, report);
    *answer_out = r;
    return E_OK;
}

const char *cli_link_error_text(int16_t code)
{
    return cli_refusal_text(code) != NULL ? cli_refusal_text(code) : wire_error_text(code);
}

enum err cli_link_error(int16_t code, struct slice message, const char *what, struct report *report)
{
    if (code == 0)
        return E_OK;
    if (message.size > 0 && cli_refusal_text(code) == NULL)
        report_set(report, "cannot %s: %.*s", what, (int)message.size, (const char *)message.at);
    else
        report_set(report, "cannot %s: %s", what, cli_link_error_text(code));
    return cli_refusal_text(code) != NULL ? E_DENIED : E_IO;
}

/* ---- opening ---- */

/* E_UNSUPPORTED: the broker does not know this version of ApiVersions. */
static enum err versions_call(struct cli_link *link, int16_t version,
                              struct wire_api_versions_response *out, struct report *report)
{
    struct wire_api_versions_request in;
    struct reader r = {0}, head;
    enum err e;

    wire_api_versions_request_init(&in);
    in.client_software_name = slice_of_text("dlog");
    in.client_software_version = slice_of_text(DLOG_VERSION);
    begin(link, WIRE_API_VERSIONS_KEY, version);
    wire_api_versions_request_encode(&link->writer, version, &in);
    e = cli_link_finish(link, &r, report);
    if (e != E_OK)
        return e;
    head = r; /* the error code comes first in every version */
    if (reader_i16(&head) == WIRE_ERROR_UNSUPPORTED_VERSION && version > 0)
        return E_UNSUPPORTED;
    if (wire_api_versions_response_decode(&r, version, &link->arena, out) != E_OK ||
        out->error_code != WIRE_ERROR_NONE)
        return cli_link_broken(link, report);
    return E_OK;
}

/* Brokers before Kafka 2.4 do not know our version, but every broker knows version 0. */
static enum err versions_ask(struct cli_link *link, struct report *report)
{
    struct wire_api_versions_response out = {0};
    enum err e = versions_call(link, API_VERSIONS_VERSION, &out, report);

    if (e == E_UNSUPPORTED)
        e = versions_call(link, 0, &out, report);
    if (e != E_OK)
        return e;
    for (int i = 0; i < APIS_MAX; i++)
        link->versions[i].max = -1;
    for (int32_t i = 0; i < out.api_keys_count; i++) {
        int16_t key = out.api_keys[i].api_key;

        if (key >= 0 && key < APIS_MAX)
            link->versions[key] =
                (struct versions){out.api_keys[i].min_version, out.api_keys[i].max_version};
    }
    return E_OK;
}

struct place {
    bool is_given; /* by --broker */
    char host[HOST_MAX];
    char port[PORT_SIZE];
    int open_ms;   /* until the first answer */
    int answer_ms; /* for each one after it */
};

static enum err open_at(const struct cli *cli, const struct place *at, struct cli_link **link_out,
                        struct report *report)
{
    struct cli_link *link = mem_must_alloc(sizeof(*link));
    enum err e;

    link->cli = cli;
    link->is_given = at->is_given;
    arena_init(&link->arena, ARENA_MAX);
    buf_init(&link->out, FRAME_MAX);
    e = connect_to(link, at->host, at->port, at->open_ms, report);
    if (e == E_OK && cli_profile_wants_tls(cli))
        e = cli_socket_secure(link->socket, cli, at->host, report);
    if (e == E_OK)
        e = versions_ask(link, report);
    if (e == E_OK && cli_profile_wants_login(cli))
        e = cli_login(cli, link, report);
    if (e != E_OK) {
        cli_link_close(link);
        return e;
    }
    cli_socket_set_patience(link->socket, at->answer_ms);
    *link_out = link;
    return E_OK;
}

static struct place place_of(struct slice host, int32_t port)
{
    struct place at = {.open_ms = CONNECT_MS, .answer_ms = CLI_LINK_TIMEOUT_MS};

    slice_to_text(host, at.host, sizeof(at.host));
    snprintf(at.port, sizeof(at.port), "%d", (int)port);
    return at;
}

enum err cli_link_open_at(const struct cli *cli, struct slice host, int32_t port,
                          struct cli_link **link_out, struct report *report)
{
    struct place at = place_of(host, port);

    return open_at(cli, &at, link_out, report);
}

enum err cli_link_open_soon(const struct cli *cli, struct slice host, int32_t port,
                            struct cli_link **link_out, struct report *report)
{
    struct place at = place_of(host, port);

    at.open_ms = at.answer_ms = SOON_MS;
    return open_at(cli, &at, link_out, report);
}

bool cli_link_reaches(struct slice host, int32_t port)
{
    struct place at = place_of(host, port);
    struct cli_socket *socket = NULL;
    enum err e = cli_socket_open(at.host, at.port, SOON_MS, &socket);

    cli_socket_close(socket);
    return e == E_OK;
}

void cli_link_misled(const struct cli *cli, struct slice host, int32_t port, struct report *report)
{
    report_set(report,
               "%s answers, but tells clients to connect to %.*s:%d, where this machine "
               "reaches nobody: see advertised.listeners of the broker",
               cli->broker, (int)host.size, (const char *)host.at, (int)port);
}

/* "host:port", "[::1]:9092" or "host". False: none of them. */
static bool address_cut(struct slice text, char host_out[HOST_MAX], char port_out[PORT_SIZE])
{
    const uint8_t *scheme_end = memmem(text.at, text.size, "://", 3); /* as in listeners */
    struct slice host;
    int64_t port = 9092;
    size_t colon;

    if (scheme_end != NULL)
        text = slice_of(scheme_end + 3, text.size - (size_t)(scheme_end + 3 - text.at));
    colon = text.size;
    for (size_t i = 0; i < text.size; i++) {
        if (text.at[i] == ':')
            colon = i;
    }
    if (colon < text.size && text.at[text.size - 1] != ']') {
        struct slice rest = slice_of(text.at + colon + 1, text.size - colon - 1);

        if (parse_i64(rest, &port) != E_OK || port < 1 || port > UINT16_MAX)
            return false;
    } else {
        colon = text.size;
    }
    host = slice_of(text.at, colon);
    if (host.size > 2 && host.at[0] == '[' && host.at[host.size - 1] == ']')
        host = slice_of(host.at + 1, host.size - 2);
    if (host.size == 0 || host.size >= HOST_MAX)
        return false;
    slice_to_text(host, host_out, HOST_MAX);
    snprintf(port_out, PORT_SIZE, "%d", (int)port);
    return true;
}

/* The next of "a:1, b:2"; commas and blanks are skipped, as librdkafka does. */
static bool address_next(struct slice *rest, struct slice *item_out)
{
    size_t from = 0, size = 0;

    while (from < rest->size && (rest->at[from] == ',' || rest->at[from] == ' '))
        from++;
    while (from + size < rest->size && rest->at[from + size] != ',' && rest->at[from + size] != ' ')
        size++;
    *item_out = slice_of(rest->at + from, size);
    *rest = slice_of(rest->at + from + size, rest->size - from - size);
    return size > 0;
}

bool cli_link_is_address(const char *broker)
{
    struct slice rest = slice_of_text(broker), item;
    char host[HOST_MAX], port[PORT_SIZE];
    int count = 0;

    for (; address_next(&rest, &item); count++) {
        if (strstr(broker, "://") == NULL && !address_cut(item, host, port))
            return false;
    }
    return count > 0;
}

static enum err open_any(const struct cli *cli, int open_ms, struct cli_link **link_out,
                         struct report *report)
{
    struct slice rest = slice_of_text(cli->broker), item;
    enum err e = E_INVAL;

    while (e != E_OK && address_next(&rest, &item)) {
        bool is_refused = e == E_DENIED; /* which tells more than a broker that is down */
        struct report why = {0};
        struct place at = {.open_ms = open_ms, .answer_ms = CLI_LINK_TIMEOUT_MS, .is_given = true};

        if (!address_cut(item, at.host, at.port)) {
            report_set(report, "--broker %s: must be HOST:PORT, or several with commas",
                       cli->broker);
            return E_INVAL;
        }
        e = open_at(cli, &at, link_out, &why);
        if (e == E_TIMEOUT && is_refused)
            e = E_DENIED;
        else if (e != E_OK)
            report_set(report, "%s", why.text[0] != 0 ? why.text : err_text(e));
    }
    return e;
}

enum err cli_link_open(const struct cli *cli, struct cli_link **link_out, struct report *report)
{
    enum err e = E_TIMEOUT;

    if (strchr(cli->broker, ',') != NULL)
        e = open_any(cli, SOON_MS, link_out, report);
    return e == E_TIMEOUT ? open_any(cli, CONNECT_MS, link_out, report) : e;
}

enum err cli_link_try(const struct cli *cli, struct report *report)
{
    struct wire_metadata_request in;
    struct wire_metadata_response out;
    struct cli_link *link = NULL;
    enum err e = cli_link_open(cli, &link, report);

    wire_metadata_request_init(&in);
    in.topics_count = 0;
    if (e == E_OK)
        e = CLI_LINK_CALL(link, metadata, METADATA, &in, &out, report);
    cli_link_close(link);
    return e;
}

void cli_link_close(struct cli_link *link)
{
    if (link == NULL)
        return;
    cli_socket_close(link->socket);
    arena_release(&link->arena);
    buf_release(&link->out);
    mem_free(link);
}
