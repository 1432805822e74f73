#include "config/notes.h"

#include <assert.h>
#include <string.h>

enum { TEXT_SIZE_MAX = 4096 };

static const char *const STARTS[] = {
    [CONFIG_TUNES] = "known to Kafka and not used here: ",
    [CONFIG_GONE] = "obsolete, and not used here: ",
    [CONFIG_PROMISES] = "not kept here: ",
    [CONFIG_UNKNOWN] = "unknown, and not used: ",
};

void config_notes_init(struct config_notes *notes)
{
    for (size_t i = 0; i < CONFIG_USE_COUNT; i++)
        buf_init(&notes->texts[i], TEXT_SIZE_MAX);
}

void config_notes_release(struct config_notes *notes)
{
    for (size_t i = 0; i < CONFIG_USE_COUNT; i++)
        buf_release(&notes->texts[i]);
}

/* Is the whole name there, and not as a part of another one? */
static bool is_there(const char *text, struct slice name)
{
    for (const char *at = strchr(text, ' '); at != NULL; at = strchr(at + 1, ' ')) {
        if (strncmp(at + 1, (const char *)name.at, name.size) != 0)
            continue;
        if (at[1 + name.size] == ',' || at[1 + name.size] == ' ' || at[1 + name.size] == '\0')
            return true;
    }
    return false;
}

enum err config_notes_add(struct config_notes *notes, const struct config_unused *unused,
                          struct slice name)
{
    const char *text = unused->use == CONFIG_TUNES ? NULL : unused->text;
    struct buf *to = &notes->texts[unused->use];
    const char *start = to->size > 0 ? ", " : STARTS[unused->use];
    enum err e;

    if (name.size == 0 || (to->size > 0 && is_there((const char *)to->at, name)))
        return E_OK;
    e = buf_reserve(to, strlen(start) + name.size + (text == NULL ? 0 : strlen(text)) + 4);
    if (e != E_OK)
        return e == E_TOO_BIG ? E_OK : e;
    if (to->size > 0)
        to->size--; /* its NUL */
    e = buf_printf(to, "%s%.*s%s%s%s", start, (int)name.size, (const char *)name.at,
                   text == NULL ? "" : " (", text == NULL ? "" : text, text == NULL ? "" : ")");
    if (e == E_OK)
        e = buf_append(to, "", 1);
    assert(e == E_OK);
    return e;
}

const char *config_notes_text(const struct config_notes *notes, enum config_use use)
{
    const struct buf *text = &notes->texts[use];

    return text->size == 0 ? "" : (const char *)text->at;
}
