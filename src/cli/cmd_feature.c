#include <stdio.h>
#include <string.h>

#include "base/parse.h"
#include "cli/cli.h"
#include "cli/cli_link.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"
#include "wire/api_versions.h"
#include "wire/update_features.h"

/*
 * dlog feature list, upgrade, downgrade: what the brokers of a cluster may do that older ones do
 * not understand (KIP-584).
 */
enum { UPGRADE = 1, SAFE_DOWNGRADE = 2, NAME_SIZE = 100, WAIT_MS = 20 * 1000 };

static enum err features_ask(struct cli_link *link, struct wire_api_versions_response *out,
                             struct report *report)
{
    struct wire_api_versions_request in;
    enum err e;

    wire_api_versions_request_init(&in);
    in.client_software_name = slice_of_text("dlog");
    in.client_software_version = slice_of_text(DLOG_VERSION);
    e = CLI_LINK_CALL(link, api_versions, API_VERSIONS, &in, out, report);
    return e != E_OK
               ? e
               : cli_link_error(out->error_code, slice_of(NULL, 0), "ask for the features", report);
}

/* The level that the cluster uses; 0: it does not use the feature. */
static int16_t level_of(const struct wire_api_versions_response *v, struct slice name)
{
    for (int32_t i = 0; i < v->finalized_features_count; i++) {
        if (slice_equal(v->finalized_features[i].name, name))
            return v->finalized_features[i].max_version_level;
    }
    return 0;
}

/* ---- list ---- */

static int list_ask(struct cli *cli, struct cli_link *link)
{
    static const struct cli_column COLUMNS[] = {
        {"FEATURE", "feature"}, {">LEVEL", "level"}, {">LEAST", "least"}, {">MOST", "most"}};
    struct wire_api_versions_response v;
    struct report report = {0};
    struct cli_rows rows;
    enum err e = features_ask(link, &v, &report);

    if (e != E_OK)
        return cli_failed(cli, e, &report);
    cli_rows_init(&rows, cli, COLUMNS, 4);
    for (int32_t i = 0; i < v.supported_features_count; i++) {
        cli_rows_slice(&rows, v.supported_features[i].name);
        cli_rows_i64(&rows, level_of(&v, v.supported_features[i].name));
        cli_rows_i64(&rows, v.supported_features[i].min_version);
        cli_rows_i64(&rows, v.supported_features[i].max_version);
    }
    return cli_rows_print(&rows);
}

const struct cli_command cli_feature_list = {
    .noun = "feature",
    .verb = "list",
    .arguments = "",
    .summary = "list the features of the cluster and the levels in use",
    .notes = "Examples:\n"
             "  dlog feature list\n",
    .options = cli_rows_options,
    .ask = list_ask,
};

/* ---- upgrade, downgrade ---- */

static const struct cli_option CHANGE_OPTIONS[] = {
    {"dry-run", 'n', NULL, "check whether the cluster would accept it, change nothing"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

struct change {
    struct cli *cli;
    struct cli_link *link;
    struct arena *arena;
    struct wire_update_features_request in;
};

static struct wire_update_features_request_feature_update_key *updates_new(struct change *c,
                                                                           size_t count)
{
    struct wire_update_features_request_feature_update_key *updates =
        arena_alloc_array(c->arena, count + 1, sizeof(*updates));

    c->in.feature_updates = updates;
    return updates;
}

/* NAME=LEVEL each. */
static enum err words_take(struct change *c, int8_t type, struct report *report)
{
    int count = cli_args_word_count(c->cli->args);
    struct wire_update_features_request_feature_update_key *updates = updates_new(c, (size_t)count);

    for (int i = 0; i < count && updates != NULL; i++) {
        const char *word = cli_args_word(c->cli->args, i);
        char name[NAME_SIZE];
        const char *text;
        int64_t level;

        if (cli_args_pair(word, sizeof(name), name, &text) != E_OK ||
            parse_i64(slice_of_text(text), &level) != E_OK || level < 0 || level > INT16_MAX) {
            report_set(report, "%s: must be NAME=LEVEL, such as group.version=1", word);
            return E_INVAL;
        }
        updates[i].feature = arena_copy(c->arena, slice_of_text(name));
        updates[i].max_version_level = (int16_t)level;
        updates[i].upgrade_type = type;
        updates[i].allow_downgrade = type != UPGRADE; /* version 0 */
        c->in.feature_updates_count++;
    }
    return updates == NULL ? E_NOMEM : E_OK;
}

/* Every feature that the broker knows a higher level of. */
static enum err all_take(struct change *c, struct report *report)
{
    struct wire_update_features_request_feature_update_key *updates;
    struct wire_api_versions_response v;
    enum err e = features_ask(c->link, &v, report);

    if (e != E_OK)
        return e;
    updates = updates_new(c, (size_t)v.supported_features_count);
    for (int32_t i = 0; i < v.supported_features_count && updates != NULL; i++) {
        struct slice name = v.supported_features[i].name;
        int16_t most = v.supported_features[i].max_version;

        if (level_of(&v, name) < most)
            updates[c->in.feature_updates_count++] =
                (struct wire_update_features_request_feature_update_key){
                    .feature = name, .max_version_level = most, .upgrade_type = UPGRADE};
    }
    return updates == NULL ? E_NOMEM : E_OK;
}

static enum err change_send(struct change *c, struct report *report)
{
    struct wire_update_features_response out;
    enum err e;

    if (c->in.feature_updates_count == 0)
        return E_OK;
    e = CLI_LINK_CALL(c->link, update_features, UPDATE_FEATURES, &c->in, &out, report);
    if (e == E_OK)
        e = cli_link_error(out.error_code, out.error_message, "change the features", report);
    for (int32_t i = 0; e == E_OK && i < out.results_count; i++) /* before version 2 */
        e = cli_link_error(out.results[i].error_code, out.results[i].error_message,
                           "change the features", report);
    return e;
}

static void change_tell(const struct change *c)
{
    const char *done = c->in.validate_only ? "would change" : "changed";

    if (c->in.feature_updates_count == 0)
        fprintf(c->cli->err, "every feature is at the highest level that the broker knows\n");
    for (int32_t i = 0; i < c->in.feature_updates_count; i++) {
        struct slice name = c->in.feature_updates[i].feature;
        int16_t level = c->in.feature_updates[i].max_version_level;
        char text[NAME_SIZE];

        slice_to_text(name, text, sizeof(text));
        cli_say(c->cli, CLI_FIELDS({"done", done}, {"feature", text}, {"level", .number = level}),
                "%s %s to %d", done, text, (int)level);
    }
}

static int change_run(struct cli *cli, int8_t type)
{
    struct change c = {.cli = cli};
    struct report report = {0};
    enum err e = cli_link_open(cli, &c.link, &report);
    int code = CLI_DONE;

    wire_update_features_request_init(&c.in);
    c.in.timeout_ms = WAIT_MS;
    c.in.validate_only = cli_args_has(cli->args, "dry-run");
    if (e == E_OK) {
        c.arena = cli_link_arena(c.link);
        e = cli_args_word_count(cli->args) > 0 ? words_take(&c, type, &report)
                                               : all_take(&c, &report);
    }
    if (e == E_OK)
        e = change_send(&c, &report);
    if (e == E_OK)
        change_tell(&c);
    else
        code = cli_failed(cli, e, &report);
    cli_link_close(c.link);
    return code;
}

static int upgrade_run(struct cli *cli)
{
    return change_run(cli, UPGRADE);
}

static int downgrade_run(struct cli *cli)
{
    return change_run(cli, SAFE_DOWNGRADE);
}

const struct cli_command cli_feature_upgrade = {
    .noun = "feature",
    .verb = "upgrade",
    .arguments = "[NAME=LEVEL...]",
    .words_max = CLI_ARGS_MAX,
    .summary = "raise feature levels; without names: all features to the newest",
    .notes =
        "Brokers of an older version cannot take part any more: first upgrade them all, and wait\n"
        "until nobody wants to go back (docs/rollout.md).\n\n"
        "Examples:\n"
        "  dlog feature upgrade --dry-run\n"
        "  dlog feature upgrade\n",
    .options = CHANGE_OPTIONS,
    .run = upgrade_run,
};

const struct cli_command cli_feature_downgrade = {
    .noun = "feature",
    .verb = "downgrade",
    .arguments = "NAME=LEVEL...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "lower feature levels, if no data is lost; level 0 is off",
    .notes = "Examples:\n"
             "  dlog feature downgrade transaction.version=1 --dry-run\n",
    .options = CHANGE_OPTIONS,
    .run = downgrade_run,
};
