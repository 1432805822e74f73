#include <stdlib.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/cli_link.h"
#include "cli/cli_password.h"
#include "cli/cli_profile.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"

/* dlog profile add, list, use, remove: the clusters that dlog remembers (cli_profile.h). */

/* Ends a command that has changed the profile of its first word, unless `e` says otherwise. */
static int change_end(struct cli *cli, enum err e, const char *done, struct report *report)
{
    const char *name = cli_args_word(cli->args, 0);

    if (e == E_OK)
        e = cli_profiles_write(cli->profiles, report);
    if (e != E_OK)
        return cli_failed(cli, e, report);
    cli_say(cli, CLI_FIELDS({"done", done}, {"profile", name}), "%s profile %s", done, name);
    return CLI_DONE;
}

/* ---- add ---- */

/* Files are remembered by their absolute path: later commands run in other directories. */
static enum err property_keep(struct cli *cli, const char *name, struct cli_pair property,
                              struct report *report)
{
    const char *last = strrchr(property.name, '.');
    char path[CLI_FILE_PATH_SIZE];

    if (last != NULL && strcmp(last, ".location") == 0 && property.value[0] != '/') {
        if (realpath(property.value, path) == NULL) {
            report_set(report, "there is no file %s", property.value);
            return E_NOT_FOUND;
        }
        property.value = path;
    }
    cli_profiles_set(cli->profiles, name, property);
    return E_OK;
}

/* --user and --ca, as the properties that they stand for. */
static enum err login_take(struct cli *cli, struct report *report)
{
    const char *user = cli_args_get(cli->args, "user");
    const char *ca = cli_args_get(cli->args, "ca");
    struct cli_pairs *properties = cli->properties;
    char password[CLI_PASSWORD_SIZE];
    enum err e;

    if (ca != NULL)
        cli_pairs_set(properties, "ssl.ca.location", ca);
    if (user != NULL)
        cli_pairs_set(properties, "sasl.username", user);
    user = cli_pairs_get(properties, "sasl.username");
    if ((user != NULL || ca != NULL) && cli_pairs_get(properties, "security.protocol") == NULL)
        cli_pairs_set(properties, "security.protocol", user != NULL ? "SASL_SSL" : "SSL");
    if (user == NULL)
        cli_pairs_set(properties, "sasl.password", NULL); /* that of the environment */
    if (user == NULL || cli_pairs_get(properties, "sasl.password") != NULL)
        return properties->err;
    e = cli_password_read(cli, user, false, password, report);
    if (e == E_OK)
        cli_pairs_set(properties, "sasl.password", password);
    return e;
}

static enum err try_out(struct cli *cli, const char *name, struct report *report)
{
    enum err e = cli_profile_choose(cli, name, report);

    cli->profile = NULL; /* it is not saved yet, so no error may advise to remove it */
    if (e == E_OK)
        e = cli_link_try(cli, report);
    if (e != E_OK)
        report_prefix(report, "profile %s is not saved (--no-check saves it untried)", name);
    return e;
}

static int add_run(struct cli *cli)
{
    const char *name = cli_args_word(cli->args, 0);
    struct cli_pairs *file = &cli->profiles->pairs;
    const struct cli_pair *property;
    struct report report = {0};
    enum err e = cli_profiles_check_new(cli->profiles, name, &report);

    if (e == E_OK)
        e = login_take(cli, &report);
    cli_profiles_set(cli->profiles, name, (struct cli_pair){CLI_PROFILE_BROKER, cli->broker});
    for (size_t i = 0; e == E_OK && (property = cli_pairs_at(cli->properties, i)) != NULL; i++)
        e = property_keep(cli, name, *property, &report);
    if (e == E_OK && !cli_args_has(cli->args, "no-check"))
        e = try_out(cli, name, &report);
    if (cli_pairs_get(file, CLI_PROFILE_DEFAULT) == NULL)
        cli_pairs_set(file, CLI_PROFILE_DEFAULT, name);
    return change_end(cli, e, "added", &report);
}

static const struct cli_option ADD_OPTIONS[] = {
    {"user", 'u', "NAME", "log in as this user, over TLS; asks for the password"},
    {"ca", 0, "FILE", "the CA that signed the certificates of the brokers"},
    {"no-check", 0, NULL, "save it without connecting first"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_profile_add = {
    .noun = "profile",
    .verb = "add",
    .arguments = "NAME",
    .words_min = 1,
    .words_max = 1,
    .summary = "remember where a cluster is and how to log in",
    .notes =
        "Saves --broker, the login and every -X in ~/.config/dlog/profiles, which only you can\n"
        "read. The password comes from the terminal, standard input or $DLOG_PASSWORD. The\n"
        "first profile becomes the default.\n\n"
        "Examples:\n"
        "  dlog profile add shop -b a.example.com:9092 --user alice --ca ca.pem\n"
        "  dlog profile add test -b localhost:19092\n"
        "  dlog topic list --profile test\n",
    .options = ADD_OPTIONS,
    .run = add_run,
    .ignores_profile = true,
};

/* ---- list ---- */

static int list_run(struct cli *cli)
{
    static const struct cli_column COLUMNS[] = {{"PROFILE", "name"},
                                                {"DEFAULT", "default"},
                                                {"BROKER", "broker"},
                                                {"PROTOCOL", "protocol"},
                                                {"USER", "user"}};
    struct cli_profiles *p = cli->profiles;
    const char *chosen = cli_pairs_get(&p->pairs, CLI_PROFILE_DEFAULT);
    struct cli_rows rows;
    const char *name;

    cli_rows_init(&rows, cli, COLUMNS, sizeof(COLUMNS) / sizeof(COLUMNS[0]));
    for (size_t at = 0; (name = cli_profiles_next(p, &at)) != NULL;) {
        const char *protocol = cli_profiles_get(p, name, "security.protocol");

        cli_rows_text(&rows, name);
        cli_rows_bool(&rows, chosen != NULL && strcmp(chosen, name) == 0);
        cli_rows_text(&rows, cli_profiles_get(p, name, CLI_PROFILE_BROKER));
        cli_rows_text(&rows, protocol != NULL ? protocol : "PLAINTEXT");
        cli_rows_text(&rows, cli_profiles_get(p, name, "sasl.username"));
    }
    return cli_rows_print(&rows);
}

const struct cli_command cli_profile_list = {
    .noun = "profile",
    .verb = "list",
    .arguments = "",
    .summary = "list the clusters that dlog remembers",
    .notes = "Examples:\n"
             "  dlog profile list\n",
    .options = cli_rows_options,
    .run = list_run,
    .ignores_profile = true,
};

/* ---- use, remove ---- */

static int use_run(struct cli *cli)
{
    const char *name = cli_args_word(cli->args, 0);
    struct report report = {0};
    enum err e = cli_profiles_check_known(cli->profiles, name, &report);

    cli_pairs_set(&cli->profiles->pairs, CLI_PROFILE_DEFAULT, name);
    return change_end(cli, e, "using", &report);
}

const struct cli_command cli_profile_use = {
    .noun = "profile",
    .verb = "use",
    .arguments = "PROFILE",
    .words_min = 1,
    .words_max = 1,
    .summary = "make a profile the default",
    .notes = "Commands use the default unless --profile or --broker says otherwise.\n\n"
             "Examples:\n"
             "  dlog profile use shop\n",
    .options = cli_say_options,
    .run = use_run,
    .ignores_profile = true,
};

static int remove_run(struct cli *cli)
{
    const char *name = cli_args_word(cli->args, 0);
    struct report report = {0};
    enum err e = cli_profiles_check_known(cli->profiles, name, &report);

    cli_profiles_remove(cli->profiles, name);
    return change_end(cli, e, "removed", &report);
}

const struct cli_command cli_profile_remove = {
    .noun = "profile",
    .verb = "remove",
    .arguments = "PROFILE",
    .words_min = 1,
    .words_max = 1,
    .summary = "forget a profile and its password",
    .notes = "Examples:\n"
             "  dlog profile remove test\n",
    .options = cli_say_options,
    .run = remove_run,
    .ignores_profile = true,
};
