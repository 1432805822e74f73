#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"

/*
 * Jsonw: writes one JSON document at the end of a buf, RFC 8259, on one line.
 *
 *     jsonw_open(&j, '{');
 *     jsonw_key(&j, "offset");
 *     jsonw_i64(&j, 12);
 *     jsonw_close(&j, '}');
 *
 * Numbers are written with all their digits: readers that hold them in a double lose those above
 * 2^53, we do not. The error is sticky: write everything, then ask once.
 */
enum { JSONW_DEPTH_MAX = 32 };

struct jsonw {
    struct buf *buf; /* borrowed */
    enum err err;
    unsigned depth;
    uint32_t some;  /* bit d: depth d has a value already */
    bool after_key; /* the value of a key comes next */
};

struct jsonw jsonw_init(struct buf *buf);

void jsonw_open(struct jsonw *j, char bracket);  /* '{' or '[' */
void jsonw_close(struct jsonw *j, char bracket); /* '}' or ']' */
void jsonw_key(struct jsonw *j, const char *name);
void jsonw_i64(struct jsonw *j, int64_t value);
void jsonw_bool(struct jsonw *j, bool value);
void jsonw_null(struct jsonw *j);

/*
 * UTF-8; each byte that is not becomes U+FFFD. The null slice becomes null. Control characters are
 * escaped, also those of C1, which JSON allows and terminals obey.
 */
void jsonw_string(struct jsonw *j, struct slice text);
void jsonw_text(struct jsonw *j, const char *text);

/* A value that is JSON already. */
void jsonw_raw(struct jsonw *j, struct slice value);

/* A key and its value. */
void jsonw_put_i64(struct jsonw *j, const char *key, int64_t value);
void jsonw_put_bool(struct jsonw *j, const char *key, bool value);
void jsonw_put_string(struct jsonw *j, const char *key, struct slice text);
void jsonw_put_text(struct jsonw *j, const char *key, const char *text);
void jsonw_put_open(struct jsonw *j, const char *key, char bracket);

/* Keys with numbers. */
struct jsonw_number {
    const char *key;
    int64_t value;
};
void jsonw_numbers(struct jsonw *j, const struct jsonw_number *at, size_t count);

/* RFC 4648 with padding. */
void jsonw_base64(struct jsonw *j, struct slice bytes);

/*
 * A key and bytes of any kind: "NAME":"text" if they are UTF-8 and "NAME_base64":"..." if not, so
 * that nothing is lost. The null slice is "NAME":null.
 */
void jsonw_bytes(struct jsonw *j, const char *name, struct slice bytes);

/*
 * Asserts that everything opened was closed.
 *
 *   E_TOO_BIG  past the buf's maximum
 *   E_NOMEM
 */
NODISCARD enum err jsonw_done(const struct jsonw *j);
