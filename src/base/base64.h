#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/slice.h"

/* Base64 of RFC 4648, section 4: digits up to '+' and '/', with padding. */

/* Characters for `size` bytes. A constant where `size` is one. */
#define BASE64_SIZE(size) (((size) + 2) / 3 * 4)

/* Writes BASE64_SIZE(bytes.size) characters without a NUL, and returns that number. */
size_t base64_encode(struct slice bytes, char *text_out);

/*
 * Takes only what base64_encode() writes, so that each value has one text.
 *
 *   E_INVAL    another character, missing padding, or bits that would be lost
 *   E_TOO_BIG  more than `max` bytes
 */
NODISCARD enum err base64_decode(struct slice text, uint8_t *bytes_out, size_t max,
                                 size_t *size_out);
