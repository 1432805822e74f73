#include "base/base64.h"

static const char DIGITS[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

size_t base64_encode(struct slice bytes, char *text_out)
{
    size_t size = 0;

    for (size_t at = 0; at < bytes.size; at += 3) {
        size_t left = bytes.size - at;
        uint32_t group = (uint32_t)bytes.at[at] << 16;

        if (left > 1)
            group |= (uint32_t)bytes.at[at + 1] << 8;
        if (left > 2)
            group |= bytes.at[at + 2];
        text_out[size++] = DIGITS[group >> 18];
        text_out[size++] = DIGITS[group >> 12 & 63];
        text_out[size++] = (char)(left > 1 ? DIGITS[group >> 6 & 63] : '=');
        text_out[size++] = (char)(left > 2 ? DIGITS[group & 63] : '=');
    }
    return size;
}

/* -1: it is no digit. */
static int digit_of(uint8_t c)
{
    if (c >= 'A' && c <= 'Z')
        return c - 'A';
    if (c >= 'a' && c <= 'z')
        return c - 'a' + 26;
    if (c >= '0' && c <= '9')
        return c - '0' + 52;
    return c == '+' ? 62 : c == '/' ? 63 : -1;
}

enum err base64_decode(struct slice text, uint8_t *bytes_out, size_t max, size_t *size_out)
{
    size_t end = text.size;
    size_t size = 0;
    unsigned bits = 0;
    unsigned held = 0;

    if (text.size % 4 != 0)
        return E_INVAL;
    while (end > 0 && text.size - end < 2 && text.at[end - 1] == '=')
        end--;
    for (size_t i = 0; i < end; i++) {
        int digit = digit_of(text.at[i]);

        if (digit < 0)
            return E_INVAL;
        bits = bits << 6 | (unsigned)digit;
        held += 6;
        if (held < 8)
            continue;
        if (size == max)
            return E_TOO_BIG;
        held -= 8;
        bytes_out[size++] = (uint8_t)(bits >> held);
        bits &= (1u << held) - 1;
    }
    if (bits != 0)
        return E_INVAL;
    *size_out = size;
    return E_OK;
}
