#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "broker/authorise_priv.h"

struct broker_shard;
struct request;

/*
 * Audit: who logged in, who was refused and who changed what, as events of the component audit.
 *
 * Requests of APIs that are AUDITED are traced when they end, also if their client has left, one
 * line each: the client, the API, the resources that the gate was asked about, what was to change,
 * and the first error of the answer.
 *
 * Owner: the request, in its arena; NULL for requests of other APIs.
 */
enum { AUDIT_LIST_SIZE = 1024 };

struct audit_list {
    char text[AUDIT_LIST_SIZE];
    size_t size;
};

struct audit {
    struct slice principal, peer; /* copies: the request may outlive its session */
    struct audit_list names;      /* "topic:orders,topic:payments" */
    struct audit_list changes;    /* "set password of ann,remove password of bob" */
    int32_t more;                 /* items that did not fit */
};

/* Before the handler runs. False: out of memory. */
bool audit_begin(struct request *req);

/* The gate is asked about a resource that the request wants to change. NULL is fine. */
void audit_note(struct audit *audit, enum authorise_operation operation,
                enum authorise_resource resource, struct slice name);

/* What the request wants, where its resources do not say it. Never a secret. NULL is fine. */
void audit_change(struct audit *audit, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A slice for "%.*s". */
#define AUDIT_TEXT(s) (int)(s).size, (s).size > 0 ? (const char *)(s).at : ""

/* The request ends. */
void audit_trace(const struct request *req);

/* Anyone can cause the next two at will, so a shard writes a limited number of them. */
enum { AUDIT_LOGINS_MAX = 1000, AUDIT_REFUSALS_MAX = 100, AUDIT_LIMIT_MS = 10 * 1000 };

struct audit_login {
    const char *peer;
    const char *listener;
    const char *mechanism; /* NULL: none was named; so with the user */
    const char *user;
    const char *refusal; /* NULL: it is in */
};
void audit_login(struct broker_shard *shard, const struct audit_login *login);

struct audit_denial {
    const char *peer;
    const char *principal;
    const char *api;
    enum authorise_operation operation;
    enum authorise_resource resource;
    struct slice name;
};
void audit_denial(struct broker_shard *shard, const struct audit_denial *denial);
