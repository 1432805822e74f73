#include "console/console.h"

#include <string.h>

#include "base/mem.h"
#include "broker/broker.h"
#include "codec/codec.h"
#include "config/config.h"
#include "config/listener.h"
#include "console/assets_priv.h"
#include "console/filter.h"
#include "console/page/pages_priv.h"
#include "os/os.h"
#include "tls/guard.h"

enum { ASSET_BYTES_MAX = 1024 * 1024 };

/* Nothing but our own files runs or is loaded, and no other page may frame or embed an answer. */
static const char POLICY[] =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'\r\n"
    "X-Content-Type-Options: nosniff\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n"
    "Referrer-Policy: no-referrer\r\n";

#define API "/api/v1/"

static const struct console_route ROUTES[] = {
    {"GET", API "session", console_page_session},
    {"GET", API "status", console_page_status},
    {"GET", API "rates", console_page_rates},
    {"GET", API "cluster", console_page_cluster},
    {"GET", API "topics", console_page_topics},
    {"GET", API "topic", console_page_topic},
    {"GET", API "settings", console_page_settings},
    {"GET", API "messages", console_page_messages, .is_stream = true},
    {"GET", API "tail", console_page_tail, .is_stream = true},
    {"GET", API "message", console_page_message},
    {"GET", API "groups", console_page_groups},
    {"GET", API "group", console_page_group},
    {"GET", API "reset", console_page_reset_preview},
    {"GET", API "transactions", console_page_transactions},
    {"GET", API "users", console_page_users},
    {"GET", API "acls", console_page_acls},
    {"POST", API "topic", console_page_create_topic, .changes = true},
    {"POST", API "settings", console_page_alter_setting, .changes = true},
    {"POST", API "produce", console_page_produce, .changes = true},
    {"POST", API "resend", console_page_resend, .changes = true},
    {"POST", API "reset", console_page_reset, .changes = true},
};

/* ---- who may look ---- */

static bool has_front(struct slice text, const char *front)
{
    return text.size >= strlen(front) && memcmp(text.at, front, strlen(front)) == 0;
}

/* "127.0.0.1:53412" or "[::1]:9644" without its port and brackets. */
static void host_of(struct slice address, char host_out[NET_HOST_SIZE])
{
    size_t from = has_front(address, "[");
    size_t end = from;

    while (end < address.size && address.at[end] != (from == 1 ? ']' : ':'))
        end++;
    slice_to_text(slice_of(address.at + from, end - from), host_out, NET_HOST_SIZE);
}

/*
 * DNS rebinding: a foreign page whose name has come to mean this machine is of the same origin as
 * the console. It gives itself away by that name in Host.
 */
static bool is_our_name(const struct console *c, const struct http_request *request)
{
    struct config_listener told[CONFIG_LISTENERS_MAX];
    struct slice field = http_request_field(request, "host");
    struct net_endpoint at = {0};
    size_t count = 0;

    if (field.size == 0)
        return true; /* no browser */
    host_of(field, at.host);
    if (net_is_address(&at) || strcmp(at.host, "localhost") == 0 ||
        config_list_has(config_text(c->config, CONFIG_CONSOLE_HOSTS), slice_of_text(at.host)))
        return true;
    if (config_listeners_parse(config_text(c->config, CONFIG_ADVERTISED_LISTENERS), told, &count,
                               NULL) != E_OK)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (strcmp(told[i].host, at.host) == 0)
            return true;
    }
    return false;
}

/* Why this viewer gets nothing; NULL: it may look. */
static const char *viewer_fault(const struct console *c, const struct http_request *request,
                                const struct http_reply *reply)
{
    const struct tls_guard *guard = http_reply_guard(reply);
    char host[NET_HOST_SIZE];

    if (!tls_guard_is_on(guard) && !is_our_name(c, request)) /* else the certificate has names */
        return "The console does not know this host name: add it to the setting console.hosts.";
    if (tls_guard_knows_all(guard) ||
        config_choice(c->config, CONFIG_CONSOLE_ACCESS) == CONFIG_CONSOLE_ALL)
        return NULL;
    if (!broker_takes_strangers(c->broker))
        return "Kafka clients have to log in here, and so do viewers: set "
               "http.listeners=SASL_SSL://HOST:PORT.";
    host_of(slice_of_text(http_reply_peer(reply)), host);
    if (!config_host_is_loopback(host))
        return "Without a login the console serves only its own machine. Set console.access=all to "
               "open it to everyone who reaches this port.";
    return NULL;
}

/*
 * Foreign pages: a browser says where a request comes from. One that changes something also needs
 * a field that no page may send to another origin without its consent, which we never give.
 */
static bool is_foreign(const struct console_route *route, const struct http_request *request)
{
    struct slice site = http_request_field(request, "sec-fetch-site");

    return (site.at != NULL && !slice_equal_text(site, "same-origin") &&
            !slice_equal_text(site, "none")) ||
           (route->changes && http_request_field(request, "x-dlog-console").at == NULL);
}

static bool has_room(const struct console *c, const struct console_route *route, const char *peer)
{
    size_t host_size = (size_t)(strrchr(peer, ':') - peer) + 1;
    int jobs = 0, streams = 0, own_jobs = 0, own_streams = 0;

    for (struct list_node *n = c->jobs.next; n != &c->jobs; n = n->next) {
        const struct console_job *job = LIST_ENTRY(n, struct console_job, node);
        bool is_own = strncmp(job->peer, peer, host_size) == 0;

        jobs++;
        own_jobs += is_own;
        streams += job->route->is_stream;
        own_streams += is_own && job->route->is_stream;
    }
    return jobs < CONSOLE_JOBS_MAX && own_jobs < CONSOLE_VIEWER_JOBS_MAX &&
           (!route->is_stream ||
            (streams < CONSOLE_STREAMS_MAX && own_streams < CONSOLE_VIEWER_STREAMS_MAX));
}

/* ---- requests ---- */

static void asset_send(const struct http_request *request, struct http_reply *reply)
{
    const struct console_asset *a = console_assets;
    struct slice name = slice_of_text("index.html");
    struct buf body;
    enum err e;

    if (has_front(request->path, "/console/"))
        name = slice_of(request->path.at + strlen("/console/"),
                        request->path.size - strlen("/console/"));
    else if (!slice_equal_text(request->path, "/"))
        name.size = 0;
    while (a < console_assets + console_asset_count && !slice_equal_text(name, a->name))
        a++;
    if (a == console_assets + console_asset_count) {
        http_reply_send_text(reply, HTTP_NOT_FOUND, "Not Found");
        return;
    }
    buf_init(&body, ASSET_BYTES_MAX);
    if (console_contains(http_request_field(request, "accept-encoding"), slice_of_text("gzip"))) {
        http_reply_add_fields(reply, "Content-Encoding: gzip\r\n");
        e = buf_append(&body, a->gzip, a->size);
    } else {
        e = codec_decompress(CODEC_GZIP, slice_of(a->gzip, a->size), &body);
    }
    http_reply_send(reply, e == E_OK ? HTTP_OK : HTTP_INTERNAL_ERROR, a->type, &body);
}

static const struct console_route *route_find(const struct http_request *request)
{
    for (size_t i = 0; i < sizeof(ROUTES) / sizeof(ROUTES[0]); i++) {
        if (slice_equal_text(request->path, ROUTES[i].path) &&
            slice_equal_text(request->method, ROUTES[i].method))
            return &ROUTES[i];
    }
    return NULL;
}

static void api_serve(struct console *c, const struct http_request *request,
                      struct http_reply *reply)
{
    const struct console_route *route = route_find(request);
    const char *fault = viewer_fault(c, request, reply);

    if (route == NULL)
        console_reply_error(reply, HTTP_NOT_FOUND, "no such path and method");
    else if (fault != NULL)
        console_reply_error(reply, HTTP_FORBIDDEN, fault);
    else if (is_foreign(route, request))
        console_reply_error(reply, HTTP_FORBIDDEN,
                            "the request comes from another site, or changes something without the "
                            "header X-Dlog-Console");
    else if (tls_guard_wants_login(http_reply_guard(reply)) &&
             http_request_field(request, "authorization").at == NULL)
        console_reply_error(reply, HTTP_UNAUTHORIZED, "log in with a user's name and password");
    else if (route->changes && config_bool(c->config, CONFIG_CONSOLE_READ_ONLY))
        console_reply_error(reply, HTTP_FORBIDDEN,
                            "the console changes nothing: console.read.only is set");
    else if (!broker_is_serving(c->broker))
        console_reply_error(reply, HTTP_UNAVAILABLE, "the node starts or stops: /readyz says more");
    else if (!has_room(c, route, http_reply_peer(reply)))
        console_reply_error(reply, HTTP_TOO_MANY_REQUESTS,
                            "too many requests at once: close a tab");
    else
        console_job_start(c, route, request, reply);
}

void console_handle(void *ctx, const struct http_request *request, struct http_reply *reply)
{
    http_reply_add_fields(reply, POLICY);
    if (has_front(request->path, API))
        api_serve(ctx, request, reply);
    else
        asset_send(request, reply); /* the same for everyone, and without any data */
}

/* ---- life ---- */

static void sample_take(struct loop_timer *timer)
{
    struct console *c = LIST_ENTRY(timer, struct console, sample_timer);
    struct os *os = loop_os(c->loop);
    struct broker_stats stats;

    broker_stats(c->broker, &stats);
    c->samples[c->sample_count++ % CONSOLE_SAMPLES] =
        (struct console_sample){os_wall_ms(os), stats.bytes_in, stats.bytes_out};
    loop_timer_start(c->loop, timer, os_mono_ms(os) + CONSOLE_SAMPLE_MS);
}

enum err console_open(const struct console_options *options, struct console **console_out)
{
    struct console *c;
    enum err e;

    *console_out = NULL;
    if (config_choice(options->config, CONFIG_CONSOLE_ACCESS) == CONFIG_CONSOLE_OFF ||
        config_text(options->config, CONFIG_HTTP_LISTENERS)[0] == '\0')
        return E_OK;
    c = mem_alloc_zero(sizeof(*c));
    e = c == NULL ? E_NOMEM : os_pool_open(loop_os(options->loop), CONSOLE_THREADS, &c->pool);
    if (e != E_OK) {
        mem_free(c);
        return e;
    }
    c->loop = options->loop;
    c->config = options->config;
    c->broker = options->broker;
    list_init(&c->jobs);
    os_mutex_init(&c->mutex);
    c->sample_timer.fire = sample_take;
    sample_take(&c->sample_timer);
    *console_out = c;
    return E_OK;
}

void console_close(struct console *c)
{
    struct list_node *node;

    if (c == NULL)
        return;
    os_mutex_lock(&c->mutex);
    c->is_closing = true;
    for (node = c->jobs.next; node != &c->jobs; node = node->next)
        os_cond_signal(&LIST_ENTRY(node, struct console_job, node)->cond);
    os_mutex_unlock(&c->mutex);
    os_pool_close(c->pool);
    while ((node = list_first(&c->jobs)) != NULL)
        console_job_abandon(LIST_ENTRY(node, struct console_job, node));
    loop_timer_stop(c->loop, &c->sample_timer);
    os_mutex_release(&c->mutex);
    mem_free(c);
}
