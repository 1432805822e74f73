#pragma once

#include "base/err.h"

struct broker;
struct config;
struct http_reply;
struct http_request;
struct loop;

/*
 * Console: the pages that show a cluster in a browser, and the JSON behind them (docs/console.md).
 * It asks the broker what a Kafka client would ask, as the user who looks.
 *
 * Thread:   `loop`, that of the HTTP server; open and close where no loop runs. The work is done on
 *           threads of its own, which exist from the first request on.
 * Lifetime: inside that of the broker.
 */
struct console;

struct console_options {
    struct loop *loop;
    const struct config *config; /* borrowed */
    struct broker *broker;
};

/* `*console_out` is NULL when console.access is off. E_NOMEM */
NODISCARD enum err console_open(const struct console_options *options,
                                struct console **console_out);
void console_close(struct console *console);

/* The handler of every path that the HTTP server has no other for; `ctx` is the console. */
void console_handle(void *ctx, const struct http_request *request, struct http_reply *reply);
