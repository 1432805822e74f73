#include "cli/cli_socket.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "cli/cli.h"
#include "cli/cli_profile.h"
#include "config/config.h"
#include "os/os.h"
#include "tls/guard.h"
#include "tls/session.h"

/* tls/ takes its settings from a listener: this one exists only here. */
#define LISTENER "DLOG"

struct cli_socket {
    int fd; /* does not block */
    int patience_ms;
    struct os *os; /* this and the rest: NULL without TLS */
    struct config *config;
    struct tls_guards *guards;
    struct tls_session *session;
};

/* Until the socket can go on. Plain sockets answer in the terms of TLS, too. */
static enum err wait_for(const struct cli_socket *s, enum tls_result wanted)
{
    struct pollfd fd = {.fd = s->fd, .events = wanted == TLS_WANT_WRITE ? POLLOUT : POLLIN};
    int count;

    if (wanted != TLS_WANT_READ && wanted != TLS_WANT_WRITE)
        return E_CLOSED;
    do
        count = poll(&fd, 1, s->patience_ms);
    while (count < 0 && errno == EINTR);
    return count > 0 ? E_OK : E_TIMEOUT;
}

static bool try_address(struct cli_socket *s, const struct addrinfo *at)
{
    int one = 1;
    int failed = 0;
    socklen_t size = sizeof(failed);

    s->fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (s->fd < 0)
        return false;
    if (connect(s->fd, at->ai_addr, at->ai_addrlen) == 0 ||
        (errno == EINPROGRESS && wait_for(s, TLS_WANT_WRITE) == E_OK &&
         getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &failed, &size) == 0 && failed == 0)) {
        setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
        return true;
    }
    close(s->fd);
    return false;
}

enum err cli_socket_open(const char *host, const char *port, int patience_ms,
                         struct cli_socket **socket_out)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct cli_socket s = {.patience_ms = patience_ms};
    struct addrinfo *found = NULL;
    bool is_connected = false;

    if (getaddrinfo(host, port, &hints, &found) != 0)
        return E_NOT_FOUND;
    for (const struct addrinfo *at = found; at != NULL && !is_connected; at = at->ai_next)
        is_connected = try_address(&s, at);
    freeaddrinfo(found);
    if (!is_connected)
        return E_TIMEOUT;
    *socket_out = mem_must_alloc(sizeof(s));
    **socket_out = s;
    return E_OK;
}

void cli_socket_close(struct cli_socket *s)
{
    if (s == NULL)
        return;
    if (s->session != NULL)
        tls_session_end(s->session);
    tls_session_free(s->session);
    tls_guards_close(s->guards);
    config_free(s->config);
    if (s->os != NULL)
        os_close(s->os);
    close(s->fd);
    mem_free(s);
}

void cli_socket_set_patience(struct cli_socket *s, int patience_ms)
{
    s->patience_ms = patience_ms;
}

/* ---- TLS ---- */

/* Properties of librdkafka, and the settings of a node that mean the same. */
static const struct {
    const char *property;
    const char *setting;
} NAMES[] = {
    {"ssl.ca.location", "ssl.truststore.location"},
    {"ssl.ca.pem", "ssl.truststore.certificates"},
    {"ssl.certificate.location", "ssl.keystore.certificate.chain"},
    {"ssl.certificate.pem", "ssl.keystore.certificate.chain"},
    {"ssl.key.location", "ssl.keystore.key"},
    {"ssl.key.pem", "ssl.keystore.key"},
    {"ssl.key.password", "ssl.key.password"},
    {"ssl.keystore.location", "ssl.keystore.location"},
    {"ssl.keystore.password", "ssl.keystore.password"},
};

static enum err set(struct config *config, const char *name, const char *value,
                    struct report *report)
{
    return config_set(config, slice_of_text(name), slice_of_text(value), CONFIG_SOURCE_ARGUMENT,
                      report);
}

static enum err config_fill(struct config *config, const struct cli *cli, struct report *report)
{
    static const char CHECK[] = "ssl.endpoint.identification.algorithm";
    const char *check = cli_profile_property(cli, CHECK);
    enum err e = set(config, "inter.broker.listener.name", LISTENER, report);

    if (e == E_OK)
        e = set(config, "listener.security.protocol.map", LISTENER ":SSL", report);
    if (e == E_OK && check != NULL)
        e = set(config, CHECK, strcmp(check, "none") == 0 ? "" : check, report);
    for (size_t i = 0; e == E_OK && i < sizeof(NAMES) / sizeof(NAMES[0]); i++) {
        const char *value = cli_profile_property(cli, NAMES[i].property);

        if (value != NULL)
            e = set(config, NAMES[i].setting, value, report);
    }
    return e;
}

static const char *advice_for(const char *fault)
{
    if (strstr(fault, "mismatch") != NULL)
        return "connect by a name that its certificate has";
    if (strstr(fault, "expired") != NULL)
        return "the broker needs a new one: `dlog secure --renew`";
    if (strstr(fault, "not accepted") != NULL)
        return "name the CA that signed it: `dlog profile add --ca FILE`, or -X "
               "ssl.ca.location=FILE";
    return "if this listener has no TLS, pass -X security.protocol=plaintext or sasl_plaintext";
}

enum err cli_socket_secure(struct cli_socket *s, const struct cli *cli, const char *host,
                           struct report *report)
{
    enum tls_result result;
    enum err e = os_open(&s->os);

    s->config = config_new();
    if (e == E_OK)
        e = s->config == NULL ? E_NOMEM : config_fill(s->config, cli, report);
    if (e == E_OK)
        e = tls_guards_open(s->os, s->config, NULL, &s->guards, report);
    if (e == E_OK)
        e = tls_session_new(tls_guards_find(s->guards, LISTENER), s->fd, host, NULL, &s->session);
    while (e == E_OK && (result = tls_session_shake(s->session)) != TLS_DONE) {
        if (result == TLS_FAILED) {
            const char *fault = tls_session_fault(s->session);

            report_set(report, "no TLS with %s: %s; %s", host, fault, advice_for(fault));
            if (cli->profile != NULL)
                report_append(report, " (profile %s is in use; --profile '' is none)",
                              cli->profile);
            return E_DENIED;
        }
        e = wait_for(s, result);
    }
    if (e == E_TIMEOUT)
        report_set(report, "no TLS with %s: no answer in time", host);
    return e;
}

/* ---- bytes ---- */

/* What send(2) or recv(2) returned, in the terms of TLS. */
static enum tls_result result_of(ssize_t count, enum tls_result wait, size_t *count_out)
{
    if (count <= 0)
        return count < 0 && (errno == EAGAIN || errno == EINTR) ? wait : TLS_END;
    *count_out = (size_t)count;
    return TLS_DONE;
}

enum err cli_socket_send(struct cli_socket *s, const uint8_t *at, size_t size)
{
    enum err e = E_OK;

    for (size_t done = 0, count = 0; done < size && e == E_OK;) {
        enum tls_result result = s->session != NULL
                                     ? tls_session_write(s->session, at + done, size - done, &count)
                                     : result_of(send(s->fd, at + done, size - done, MSG_NOSIGNAL),
                                                 TLS_WANT_WRITE, &count);

        if (result == TLS_DONE)
            done += count;
        else
            e = wait_for(s, result);
    }
    return e;
}

enum err cli_socket_receive(struct cli_socket *s, uint8_t *at, size_t size)
{
    enum err e = E_OK;

    for (size_t done = 0, count = 0; done < size && e == E_OK;) {
        enum tls_result result =
            s->session != NULL
                ? tls_session_read(s->session, at + done, size - done, &count)
                : result_of(recv(s->fd, at + done, size - done, 0), TLS_WANT_READ, &count);

        if (result == TLS_DONE)
            done += count;
        else
            e = wait_for(s, result);
    }
    return e;
}
