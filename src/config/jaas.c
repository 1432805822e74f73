#include "config/jaas.h"

#include <string.h>

#define BLANKS " \t\r\n"

static char peek(const char *text, size_t *pos)
{
    while (text[*pos] != '\0' && strchr(BLANKS, text[*pos]) != NULL)
        ++*pos;
    return text[*pos];
}

/* A word, or text in quotes; the null slice: neither stands there. */
static struct slice take(const char *text, size_t *pos)
{
    char quote = peek(text, pos);
    size_t from = *pos;

    if (quote != '"' && quote != '\'') {
        while (strchr(BLANKS "=;\"", text[*pos]) == NULL) /* which finds the NUL, too */
            ++*pos;
        return slice_of(*pos == from ? NULL : text + from, *pos - from);
    }
    for (++*pos; text[*pos] != quote; ++*pos) {
        *pos += text[*pos] == '\\';
        if (text[*pos] == '\0')
            return slice_of(NULL, 0);
    }
    ++*pos;
    return slice_of(text + from + 1, *pos - from - 2);
}

enum err config_jaas_next(const char *text, size_t *pos, struct config_jaas_option *option_out)
{
    struct config_jaas_option option;

    for (int words = *pos == 0 ? 2 : 0; words > 0; words--) { /* the class and its flag */
        if (take(text, pos).at == NULL)
            return E_INVAL;
    }
    if (peek(text, pos) == ';') {
        ++*pos;
        return peek(text, pos) == '\0' ? E_NOT_FOUND : E_INVAL;
    }
    if (text[*pos] == '\0')
        return E_NOT_FOUND;
    option.name = take(text, pos);
    if (option.name.at == NULL || peek(text, pos) != '=')
        return E_INVAL;
    ++*pos;
    option.value = take(text, pos);
    if (option.value.at == NULL)
        return E_INVAL;
    *option_out = option;
    return E_OK;
}

static bool unescape(struct slice value, char *out, size_t size)
{
    size_t at = 0;

    for (size_t i = 0; i < value.size; i++) {
        if (at + 1 == size) {
            out[0] = '\0';
            return false;
        }
        i += value.at[i] == '\\' && i + 1 < value.size;
        out[at++] = (char)value.at[i];
    }
    out[at] = '\0';
    return true;
}

bool config_jaas_find(const char *text, const char *name, char *value_out, size_t size)
{
    struct config_jaas_option option;
    size_t pos = 0;

    while (text != NULL && config_jaas_next(text, &pos, &option) == E_OK) {
        if (slice_equal_text(option.name, name))
            return unescape(option.value, value_out, size);
    }
    return false;
}
