#pragma once

#include <stdbool.h>

#include "broker/login.h"
#include "http/server.h"

/*
 * Visit: may the sender of this request read the metrics? Users and rights are a shard's to know,
 * so the question goes there and comes back.
 *
 * Owner: whoever asks; valid until done() or admin_visit_cancel(). Thread: `home`.
 */
struct admin_visit {
    struct broker *broker;
    struct loop *home;
    void (*done)(struct admin_visit *visit);
    enum http_status status; /* for done(): HTTP_OK, HTTP_UNAUTHORIZED or HTTP_FORBIDDEN */

    struct loop_task task; /* from here on: private */
    struct broker_login login;
    enum err parsed;
    char peer[NET_HOST_SIZE];
    char *principal; /* of a certificate */
};

/* True: the request alone tells, and there is no need for a visit. */
bool admin_visit_foresee(const struct broker *broker, const struct http_request *request,
                         const struct http_reply *reply, enum http_status *status_out);

void admin_visit_start(struct admin_visit *visit, const struct http_request *request,
                       const struct http_reply *reply);

/* Only where no loop turns any more. */
void admin_visit_cancel(struct admin_visit *visit);
