#pragma once

#include <stdint.h>

#include "base/err.h"
#include "base/report.h"

struct broker;
struct config;
struct http_reply;
struct http_request;
struct loop;
struct controller;
struct tls_guards;
struct trace;

/*
 * Admin: what an operator sees over HTTP.
 *
 *   GET /metrics  counters and gauges in Prometheus' text format; visit_priv.h says for whom
 *   GET /healthz  200 while the process runs
 *   GET /readyz   200 once it can serve, 503 before; in words why not, or what is refused
 *
 * Thread: the loop it was opened on; open and close also where no loop runs.
 */
struct admin;

struct admin_options {
    struct loop *loop;
    const struct config *config;
    struct broker *broker;
    struct controller *controller;
    struct trace *trace;       /* may be NULL */
    struct tls_guards *guards; /* NULL: all listeners are plain */

    /* Takes all other paths; may be NULL. */
    void (*handle_other)(void *ctx, const struct http_request *request, struct http_reply *reply);
    void *other_ctx;
};

/*
 * Listen where http.listeners says. A default port that is in use is a warning
 * and HTTP stays off there; a configured one is an error.
 *
 *   E_BUSY, E_DENIED, E_INVAL  as listener_open; the report names the address
 */
NODISCARD enum err admin_open(const struct admin_options *options, struct admin **admin_out,
                              struct report *report);
void admin_close(struct admin *admin);

/* Controller's loop: what a broker waits for that cannot serve yet, or why it cannot; NULL: it can.
 */
const char *admin_unready_text(const struct admin *admin);

/* Of the first listener; 0: HTTP is off. NULL is fine. */
uint16_t admin_port(const struct admin *admin);
