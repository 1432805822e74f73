#include "cli/cli_pairs.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/writer.h"
#include "cli/cli_file.h"
#include "config/encoding.h"
#include "config/properties.h"

enum { PAIRS_MAX = 4096, TEXTS_SIZE_MAX = 16 * CLI_FILE_SIZE_MAX };

void cli_pairs_init(struct cli_pairs *p)
{
    vec_init(&p->at, sizeof(struct cli_pair), PAIRS_MAX);
    arena_init(&p->texts, TEXTS_SIZE_MAX);
    p->err = E_OK;
}

void cli_pairs_release(struct cli_pairs *p)
{
    if (p == NULL)
        return;
    vec_release(&p->at);
    arena_release(&p->texts);
}

const char *cli_pairs_text(struct cli_pairs *p, const char *format, ...)
{
    va_list args;
    char *text;
    int size;

    va_start(args, format);
    size = vsnprintf(NULL, 0, format, args);
    va_end(args);
    text = size < 0 ? NULL : arena_alloc(&p->texts, (size_t)size + 1);
    if (text == NULL) {
        p->err = E_TOO_BIG;
        return "";
    }
    va_start(args, format);
    (void)vsnprintf(text, (size_t)size + 1, format, args);
    va_end(args);
    return text;
}

const struct cli_pair *cli_pairs_at(const struct cli_pairs *p, size_t index)
{
    return index < p->at.count ? vec_at(&p->at, index) : NULL;
}

/* The count of pairs: there is none of that name. */
static size_t index_of(const struct cli_pairs *p, const char *name)
{
    size_t i = 0;

    while (i < p->at.count && strcmp(cli_pairs_at(p, i)->name, name) != 0)
        i++;
    return i;
}

const char *cli_pairs_get(const struct cli_pairs *p, const char *name)
{
    const struct cli_pair *pair = cli_pairs_at(p, index_of(p, name));

    return pair == NULL ? NULL : pair->value;
}

void cli_pairs_set(struct cli_pairs *p, const char *name, const char *value)
{
    size_t i = index_of(p, name);
    struct cli_pair pair;

    if (value == NULL) {
        if (i < p->at.count)
            vec_remove(&p->at, i);
        return;
    }
    pair = (struct cli_pair){cli_pairs_text(p, "%s", name), cli_pairs_text(p, "%s", value)};
    if (i < p->at.count)
        *(struct cli_pair *)vec_at(&p->at, i) = pair;
    else if (vec_push(&p->at, &pair) != E_OK)
        p->err = E_TOO_BIG;
}

/* ---- reading ---- */

static enum err lines_parse(struct cli_pairs *p, struct slice text, struct report *report)
{
    struct config_properties lines = config_properties_init(text);
    struct buf name, value;
    enum err e = E_OK;

    buf_init(&name, CLI_FILE_SIZE_MAX);
    buf_init(&value, CLI_FILE_SIZE_MAX);
    while (e == E_OK && (e = config_properties_next(&lines, &name, &value)) == E_OK) {
        e = buf_append(&name, "", 1);
        if (e == E_OK)
            e = buf_append(&value, "", 1);
        if (e == E_OK) {
            cli_pairs_set(p, (const char *)name.at, (const char *)value.at);
            e = p->err;
        }
    }
    buf_release(&name);
    buf_release(&value);
    if (e == E_NOT_FOUND)
        return E_OK;
    report_set(report, "line %zu: %s", lines.line,
               e == E_INVAL ? "broken \\u escape; write a backslash twice" : err_text(e));
    return e == E_INVAL ? E_CORRUPT : e;
}

enum err cli_pairs_parse(struct cli_pairs *p, struct slice text, struct report *report)
{
    struct buf room;
    enum err e;

    buf_init(&room, TEXTS_SIZE_MAX);
    e = config_encoding_undo(text, &room, &text);
    if (e == E_OK)
        e = lines_parse(p, text, report);
    else
        report_set(report, "%s", e == E_INVAL ? "broken UTF-16; save it as UTF-8" : err_text(e));
    buf_release(&room);
    return e == E_INVAL ? E_CORRUPT : e;
}

enum err cli_pairs_read(struct cli_pairs *p, const char *path, struct report *report)
{
    struct buf text;
    enum err e;

    buf_init(&text, CLI_FILE_SIZE_MAX);
    e = cli_file_read(path, &text, report);
    if (e == E_OK) {
        e = cli_pairs_parse(p, buf_slice(&text), report);
        if (e != E_OK)
            report_prefix(report, "%s", path);
    }
    buf_release(&text);
    return e;
}

/* ---- writing ---- */

/* Blanks get a backslash where a reader would drop them or end the name there. */
static void escaped_put(struct writer *w, const char *text, bool is_name)
{
    static const char CONTROLS[] = "\n\r\t\f";
    static const char LETTERS[] = "nrtf";

    for (const char *at = text; *at != 0; at++) {
        const char *control = strchr(CONTROLS, *at);
        bool is_at_edge = at == text || at[1] == 0;

        if (control != NULL || *at == '\\' || (*at == ' ' && is_at_edge) ||
            (is_name && strchr(" =:#!", *at) != NULL))
            writer_bytes(w, "\\", 1);
        writer_bytes(w, control != NULL ? &LETTERS[control - CONTROLS] : at, 1);
    }
}

enum err cli_pairs_print(const struct cli_pairs *p, struct buf *out)
{
    struct writer w = writer_init(out);

    for (size_t i = 0; i < p->at.count; i++) {
        escaped_put(&w, cli_pairs_at(p, i)->name, true);
        writer_bytes(&w, "=", 1);
        escaped_put(&w, cli_pairs_at(p, i)->value, false);
        writer_bytes(&w, "\n", 1);
    }
    return p->err != E_OK ? p->err : writer_done(&w);
}

enum err cli_pairs_write(const struct cli_pairs *p, const char *comment, const char *path,
                         struct report *report)
{
    struct buf text;
    enum err e;

    buf_init(&text, CLI_FILE_SIZE_MAX);
    e = buf_printf(&text, "%s", comment);
    if (e == E_OK)
        e = cli_pairs_print(p, &text);
    if (e == E_OK)
        e = cli_file_write(path, buf_slice(&text), true, report);
    else
        report_set(report, "cannot write %s: %s", path, err_text(e));
    buf_release(&text);
    return e;
}
