#pragma once

#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"

/*
 * Tls_issue: a certificate authority for one cluster, and certificates for its nodes (RFC 5280).
 * Keys are of the curve P-256, whose signature is the cheapest for a server. Everything is PEM.
 *
 * A certificate is valid from a day before `now_s`, for machines whose clocks are behind.
 * Thread: any.
 */
struct tls_issue {
    const char *name;  /* the CN of its subject, at most 64 bytes */
    const char *hosts; /* a node's names and addresses, separated by commas */
    int64_t now_s;     /* since 1970 */
    int32_t days;
};

/* Appends a new private key and its self-signed certificate. E_NOMEM, E_TOO_BIG */
NODISCARD enum err tls_issue_authority(const struct tls_issue *wanted, struct buf *key_out,
                                       struct buf *certificate_out);

/*
 * Appends a new private key and a certificate for servers and clients, signed by `authority`: its
 * key and its certificate, in one text. The certificate expires no later than that of the
 * authority.
 *
 *   E_INVAL  the authority cannot be used, or a host is no name; the report says why
 *   E_NOMEM, E_TOO_BIG
 */
NODISCARD enum err tls_issue_node(struct slice authority, const struct tls_issue *wanted,
                                  struct buf *out, struct report *report);
