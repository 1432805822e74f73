#pragma once

#include "console/ask_priv.h"

/* The pages of the API; docs/console.md has their parameters and answers. */

/* cluster.c */
NODISCARD enum err console_page_session(struct console_job *job);
NODISCARD enum err console_page_status(struct console_job *job);
NODISCARD enum err console_page_rates(struct console_job *job);
NODISCARD enum err console_page_cluster(struct console_job *job);

/* topics.c */
NODISCARD enum err console_page_topics(struct console_job *job);
NODISCARD enum err console_page_topic(struct console_job *job);
NODISCARD enum err console_page_create_topic(struct console_job *job);
NODISCARD enum err console_page_settings(struct console_job *job);
NODISCARD enum err console_page_alter_setting(struct console_job *job);

/* search.c, tail.c, message.c */
NODISCARD enum err console_page_messages(struct console_job *job);
NODISCARD enum err console_page_tail(struct console_job *job);
NODISCARD enum err console_page_message(struct console_job *job);
NODISCARD enum err console_page_produce(struct console_job *job);
NODISCARD enum err console_page_resend(struct console_job *job);

/* groups.c, reset.c */
NODISCARD enum err console_page_groups(struct console_job *job);
NODISCARD enum err console_page_group(struct console_job *job);
NODISCARD enum err console_page_reset_preview(struct console_job *job);
NODISCARD enum err console_page_reset(struct console_job *job);

/* lists.c */
NODISCARD enum err console_page_transactions(struct console_job *job);
NODISCARD enum err console_page_users(struct console_job *job);
NODISCARD enum err console_page_acls(struct console_job *job);

/* ---- common.c: what pages share ---- */

/* A parameter; the null slice: it is not there. */
NODISCARD enum err console_text(struct console_job *job, const char *name, struct slice *text_out);

/* One that is a number from 0 to `max`. `*number` stays when it is not there, or empty. */
NODISCARD enum err console_number(struct console_job *job, const char *name, int64_t max,
                                  int64_t *number);

/* The topic that the parameter `topic` names. */
NODISCARD enum err console_named_topic(
    struct console_job *job, const struct wire_metadata_response_metadata_response_topic **out);

/* A place for each partition of a topic; NULL: the arena is full. */
struct console_place *console_partitions(
    struct console_job *job, const struct wire_metadata_response_metadata_response_topic *topic);

/* A number, or null where it is below 0. */
void console_put_known(struct jsonw *j, const char *key, int64_t number);
void console_put_ids(struct jsonw *j, const char *key, const int32_t *ids, int32_t count);

/*
 * List: rows that are paged on the server. Those whose name holds the parameter `filter` are sorted
 * by name, and the parameter `page`, from 0, says which of them are shown.
 */
struct console_row {
    struct slice name;
    const void *item;
    const void *more;
    int32_t node_id; /* that told of it */
};

struct console_list {
    struct console_row *rows;
    size_t count;
    size_t total; /* of all pages, after console_list_cut() */
    struct slice filter;
    int64_t page;
};

/* With room for `count_max` rows. */
NODISCARD enum err console_list_init(struct console_job *job, struct console_list *list,
                                     size_t count_max);
void console_list_add(struct console_list *list, struct console_row row);

/* Leave only the rows of the page. */
void console_list_cut(struct console_list *list);

/* {"total":7,"page":0,"page_size":50,"items":[ and its end. */
void console_list_begin(struct jsonw *j, const struct console_list *list);
void console_list_end(struct jsonw *j);
