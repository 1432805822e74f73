#include "console/page/pages_priv.h"

#include "base/parse.h"
#include "base/sort.h"
#include "console/filter.h"
#include "console/form.h"
#include "wire/metadata.h"

enum err console_text(struct console_job *job, const char *name, struct slice *text_out)
{
    enum err e = console_form_find(job->form, name, &job->kept, text_out);

    return e == E_INVAL ? console_fail(job, HTTP_BAD_REQUEST, "%s has a broken %% escape", name)
                        : e;
}

enum err console_number(struct console_job *job, const char *name, int64_t max, int64_t *number)
{
    struct slice text;
    uint64_t value;
    enum err e = console_text(job, name, &text);

    if (e != E_OK || text.size == 0)
        return e;
    if (parse_u64(text, &value) != E_OK || value > (uint64_t)max)
        return console_fail(job, HTTP_BAD_REQUEST, "%s is a number from 0 to %lld", name,
                            (long long)max);
    *number = (int64_t)value;
    return E_OK;
}

enum err console_named_topic(struct console_job *job,
                             const struct wire_metadata_response_metadata_response_topic **out)
{
    struct slice name;
    enum err e = console_text(job, "topic", &name);

    return e == E_OK ? console_topic(job, name, out) : e;
}

struct console_place *console_partitions(
    struct console_job *job, const struct wire_metadata_response_metadata_response_topic *topic)
{
    struct console_place *all = console_items(job, (size_t)topic->partitions_count, sizeof(*all));

    for (int32_t i = 0; all != NULL && i < topic->partitions_count; i++)
        all[i] = (struct console_place){.name = topic->name, .partition = i};
    return all;
}

void console_put_known(struct jsonw *j, const char *key, int64_t number)
{
    jsonw_key(j, key);
    if (number < 0)
        jsonw_null(j);
    else
        jsonw_i64(j, number);
}

void console_put_ids(struct jsonw *j, const char *key, const int32_t *ids, int32_t count)
{
    jsonw_put_open(j, key, '[');
    for (int32_t i = 0; i < count; i++)
        jsonw_i64(j, ids[i]);
    jsonw_close(j, ']');
}

/* ---- lists ---- */

enum err console_list_init(struct console_job *job, struct console_list *list, size_t count_max)
{
    enum err e;

    *list = (struct console_list){.rows = console_items(job, count_max, sizeof(*list->rows))};
    e = list->rows == NULL ? E_NOMEM : console_text(job, "filter", &list->filter);
    return e == E_OK ? console_number(job, "page", INT32_MAX, &list->page) : e;
}

void console_list_add(struct console_list *list, struct console_row row)
{
    if (console_contains(row.name, list->filter))
        list->rows[list->count++] = row;
}

static int by_name(const void *a, const void *b)
{
    const struct console_row *x = a;
    const struct console_row *y = b;
    int order = slice_compare(x->name, y->name);

    /* Rows of one name keep an order, or pages would overlap. */
    return order != 0 ? order
                      : ((uintptr_t)x->item > (uintptr_t)y->item) -
                            ((uintptr_t)x->item < (uintptr_t)y->item);
}

void console_list_cut(struct console_list *list)
{
    size_t from = (size_t)list->page * CONSOLE_PAGE_SIZE;

    sort_array(list->rows, list->count, sizeof(*list->rows), by_name);
    list->total = list->count;
    from = from < list->total ? from : list->total;
    list->rows += from;
    list->count = list->total - from < CONSOLE_PAGE_SIZE ? list->total - from : CONSOLE_PAGE_SIZE;
}

void console_list_begin(struct jsonw *j, const struct console_list *list)
{
    jsonw_open(j, '{');
    jsonw_put_i64(j, "total", (int64_t)list->total);
    jsonw_put_i64(j, "page", list->page);
    jsonw_put_i64(j, "page_size", CONSOLE_PAGE_SIZE);
    jsonw_put_open(j, "items", '[');
}

void console_list_end(struct jsonw *j)
{
    jsonw_close(j, ']');
    jsonw_close(j, '}');
}
