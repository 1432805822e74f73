#include "cli/cli_topic.h"

#include "cli/cli.h"
#include "cli/cli_client.h"
#include "cli/cli_setting.h"
#include "wire/error.h"
#include "wire/metadata.h"

enum { START_MS = 1500, OFFSETS_MS = 15000, PAUSE_MS = 100, SETTINGS_SIZE_MAX = 16 << 20 };

enum err cli_topic_connect(const struct cli *cli, struct cli_link **link_out, struct report *report)
{
    int64_t until_ms = cli_now_ms() + START_MS;
    enum err e = cli_client_check_properties(cli, report);

    if (e != E_OK)
        return e;
    while ((e = cli_link_open(cli, link_out, report)) == E_TIMEOUT && cli_now_ms() < until_ms)
        cli_sleep_ms(PAUSE_MS);
    return e;
}

static enum err controller_open(const struct cli *cli, const struct wire_metadata_response *m,
                                struct cli_link **link_out, struct report *report)
{
    enum err e = E_TIMEOUT;
    int32_t first = 0;

    for (int32_t i = 0; i < m->brokers_count; i++) {
        if (m->brokers[i].node_id == m->controller_id)
            first = i;
    }
    for (int32_t i = 0; e != E_OK && i < m->brokers_count; i++) {
        int32_t next = (first + i) % m->brokers_count;

        e = cli_link_open_at(cli, m->brokers[next].host, m->brokers[next].port, link_out, report);
    }
    if (e == E_TIMEOUT)
        cli_link_misled(cli, m->brokers[0].host, m->brokers[0].port, report);
    return e;
}

enum err cli_topic_connect_controller(const struct cli *cli, struct cli_link **link_out,
                                      struct report *report)
{
    const struct wire_metadata_response *metadata;
    struct cli_link *first = NULL;
    enum err e = cli_topic_connect(cli, &first, report);

    if (e == E_OK)
        e = cli_cluster_metadata(first, &(struct slice){0}, 0, &metadata, report);
    if (e == E_OK && metadata->brokers_count == 0) { /* all are fenced, but it passes requests on */
        *link_out = first;
        return E_OK;
    }
    if (e == E_OK)
        e = controller_open(cli, metadata, link_out, report);
    cli_link_close(first);
    return e;
}

static enum err settings_add(struct cli_topic_settings *s, const char *option, const char *given,
                             struct report *report)
{
    struct cli_setting *setting = arena_alloc(&s->arena, sizeof(*setting));
    enum err e = setting == NULL ? E_NOMEM : cli_setting_read(option, given, setting, report);

    if (e != E_OK)
        return e;
    s->at[s->count].name = slice_of_text(setting->name);
    s->at[s->count++].value = slice_of_text(setting->value);
    return E_OK;
}

enum err cli_topic_settings_read(const struct cli *cli, struct cli_topic_settings *settings_out,
                                 struct report *report)
{
    static const char *const OPTIONS[] = {"set", "config"};
    enum err e = E_OK;

    arena_init(&settings_out->arena, SETTINGS_SIZE_MAX);
    settings_out->count = 0;
    for (size_t i = 0; i < sizeof(OPTIONS) / sizeof(OPTIONS[0]); i++) {
        const char *given;
        size_t at = 0;

        while (e == E_OK && (given = cli_args_next(cli->args, OPTIONS[i], &at)) != NULL)
            e = settings_add(settings_out, OPTIONS[i], given, report);
    }
    return e;
}

void cli_topic_settings_release(struct cli_topic_settings *settings)
{
    arena_release(&settings->arena);
}

static bool is_passing(int16_t error)
{
    return error == WIRE_ERROR_UNKNOWN_TOPIC_OR_PARTITION ||
           error == WIRE_ERROR_LEADER_NOT_AVAILABLE || error == WIRE_ERROR_NOT_LEADER_OR_FOLLOWER ||
           error == WIRE_ERROR_OFFSET_NOT_AVAILABLE || error == WIRE_ERROR_KAFKA_STORAGE_ERROR;
}

enum err cli_topic_offsets(const struct cli *cli, struct cli_link *link,
                           struct cli_cluster_offset *offsets, size_t count, struct report *report)
{
    int64_t until_ms = cli_now_ms() + OFFSETS_MS;

    for (;;) {
        enum err e = cli_cluster_offsets(cli, link, offsets, count, report);

        for (size_t i = 0; e == E_OK && i < count; i++) {
            if (offsets[i].error == WIRE_ERROR_NONE)
                continue;
            report_set(report, "ask %s for offsets: %s", cli->broker,
                       cli_link_error_text(offsets[i].error));
            e = is_passing(offsets[i].error) ? E_TIMEOUT : E_IO;
        }
        if (e != E_TIMEOUT || cli_now_ms() >= until_ms)
            return e;
        cli_sleep_ms(PAUSE_MS);
    }
}
