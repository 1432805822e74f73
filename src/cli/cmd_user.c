#include <string.h>

#include "base/sort.h"
#include "cli/cli.h"
#include "cli/cli_each.h"
#include "cli/cli_link.h"
#include "cli/cli_login.h"
#include "cli/cli_names.h"
#include "cli/cli_password.h"
#include "cli/cli_profile.h"
#include "cli/cli_rows.h"
#include "cli/cli_say.h"
#include "cli/cli_show.h"
#include "cli/cmd.h"
#include "wire/alter_user_scram_credentials.h"
#include "wire/describe_user_scram_credentials.h"
#include "wire/error.h"

/*
 * dlog user add, password, remove, list: the users of SCRAM (KIP-554). A user has one credential
 * for each mechanism; these commands treat them as one password. A request may name a user only
 * once, so each mechanism takes a request of its own.
 */
static const enum sasl_mechanism MECHANISMS[] = {SASL_SCRAM_SHA_256, SASL_SCRAM_SHA_512};
enum { MECHANISM_COUNT = sizeof(MECHANISMS) / sizeof(MECHANISMS[0]) };

struct user {
    const char *name;
    int32_t iterations[MECHANISM_COUNT]; /* 0: no credential */
};

static int32_t iterations_of(
    const struct
    wire_describe_user_scram_credentials_response_describe_user_scram_credentials_result *r,
    enum sasl_mechanism mechanism)
{
    for (int32_t i = 0; i < r->credential_infos_count; i++) {
        if (r->credential_infos[i].mechanism == (int8_t)mechanism)
            return r->credential_infos[i].iterations;
    }
    return 0;
}

/* E_NOT_FOUND: the cluster has no such user. */
static enum err user_ask(struct cli_link *link, struct user *user, struct report *report)
{
    struct wire_describe_user_scram_credentials_request_user_name name = {
        slice_of_text(user->name)};
    struct wire_describe_user_scram_credentials_request in = {.users = &name, .users_count = 1};
    struct wire_describe_user_scram_credentials_response out;
    enum err e = CLI_LINK_CALL(link, describe_user_scram_credentials,
                               DESCRIBE_USER_SCRAM_CREDENTIALS, &in, &out, report);

    if (e == E_OK)
        e = cli_link_error(out.error_code, out.error_message, "look up the user", report);
    if (e != E_OK)
        return e;
    if (out.results_count != 1)
        return cli_link_broken(link, report);
    if (out.results[0].error_code == WIRE_ERROR_RESOURCE_NOT_FOUND) {
        report_set(report, "there is no user %s; `dlog user list` shows who there is", user->name);
        return E_NOT_FOUND;
    }
    for (size_t i = 0; i < MECHANISM_COUNT; i++)
        user->iterations[i] = iterations_of(&out.results[0], MECHANISMS[i]);
    return cli_link_error(out.results[0].error_code, out.results[0].error_message,
                          "look up the user", report);
}

static enum err alter(struct cli_link *link,
                      const struct wire_alter_user_scram_credentials_request *in, const char *what,
                      struct report *report)
{
    struct wire_alter_user_scram_credentials_response out;
    enum err e = CLI_LINK_CALL(link, alter_user_scram_credentials, ALTER_USER_SCRAM_CREDENTIALS, in,
                               &out, report);

    if (e != E_OK)
        return e;
    return out.results_count != 1 ? cli_link_broken(link, report)
                                  : cli_link_error(out.results[0].error_code,
                                                   out.results[0].error_message, what, report);
}

/* ---- add, password ---- */

static enum err password_send(struct cli_link *link, const struct user *user, const char *password,
                              struct report *report)
{
    enum err e = E_OK;

    for (size_t i = 0; e == E_OK && i < MECHANISM_COUNT; i++) {
        struct wire_alter_user_scram_credentials_request_scram_credential_upsertion one;
        struct wire_alter_user_scram_credentials_request in = {.upsertions = &one,
                                                               .upsertions_count = 1};
        struct cli_salted salted;

        e = cli_login_salt(MECHANISMS[i], user->iterations[i], password, &salted);
        if (e != E_OK)
            return e;
        one.name = slice_of_text(user->name);
        one.mechanism = (int8_t)MECHANISMS[i];
        one.iterations = salted.credential.iterations;
        one.salt = slice_of(salted.credential.salt, salted.credential.salt_size);
        one.salted_password = slice_of(salted.password, salted.password_size);
        e = alter(link, &in, "set the password", report);
        if (e != E_OK && i > 0)
            report_append(report, "; only %s has the new one: run `dlog user password %s`",
                          sasl_mechanism_name(MECHANISMS[0]), user->name);
    }
    return e;
}

/* A profile must not lock its owner out after a change of the password that it holds. */
static enum err profile_follow(struct cli *cli, const char *name, const char *password,
                               struct report *report)
{
    struct cli_profiles *p = cli->profiles;
    const char *user =
        cli->profile == NULL ? NULL : cli_profiles_get(p, cli->profile, "sasl.username");

    if (user == NULL || strcmp(user, name) != 0 ||
        cli_profiles_get(p, cli->profile, "sasl.password") == NULL)
        return E_OK;
    cli_profiles_set(p, cli->profile, (struct cli_pair){"sasl.password", password});
    cli_note(cli, "saving the new password in profile %s", cli->profile);
    return cli_profiles_write(p, report);
}

static enum err password_set(struct cli *cli, struct cli_link *link, const struct user *user,
                             const char *done, struct report *report)
{
    bool is_made = cli_args_has(cli->args, "generate");
    char password[CLI_PASSWORD_SIZE];
    enum err e = is_made ? cli_password_make(password)
                         : cli_password_read(cli, user->name, true, password, report);

    if (e == E_OK)
        e = password_send(link, user, password, report);
    if (e != E_OK)
        return e;
    if (is_made)
        cli_say(cli, CLI_FIELDS({"done", done}, {"user", user->name}, {"password", password}),
                "%s user %s with the password %s", done, user->name, password);
    else
        cli_say(cli, CLI_FIELDS({"done", done}, {"user", user->name}), "%s user %s", done,
                user->name);
    return profile_follow(cli, user->name, password, report);
}

static enum err add_one(struct cli *cli, struct cli_link *link, const char *name,
                        struct report *report)
{
    struct user user = {.name = name};
    enum err e = user_ask(link, &user, report);

    if (e == E_OK) {
        report_set(report, "user %s exists already; `dlog user password %s` changes the password",
                   name, name);
        return E_EXISTS;
    }
    if (e != E_NOT_FOUND)
        return e;
    report->text[0] = 0;
    return password_set(cli, link, &user, "added", report);
}

static enum err password_one(struct cli *cli, struct cli_link *link, const char *name,
                             struct report *report)
{
    struct user user = {.name = name};
    enum err e = user_ask(link, &user, report);

    return e == E_OK ? password_set(cli, link, &user, "changed", report) : e;
}

static int add_run(struct cli *cli)
{
    return cli_each_word(cli, add_one);
}

static int password_run(struct cli *cli)
{
    return cli_each_word(cli, password_one);
}

static const struct cli_option PASSWORD_OPTIONS[] = {
    {"generate", 'g', NULL, "make up a password and print it"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_user_add = {
    .noun = "user",
    .verb = "add",
    .arguments = "NAME",
    .words_min = 1,
    .words_max = 1,
    .summary = "add a user who logs in with a password",
    .notes =
        "The password comes from the terminal, or is the first line of standard input. It works\n"
        "with SCRAM-SHA-512, SCRAM-SHA-256 and PLAIN. `dlog acl add` gives the user rights.\n\n"
        "Examples:\n"
        "  dlog user add alice\n"
        "  dlog user add billing --generate\n"
        "  dlog user add shop < /run/secrets/shop\n",
    .options = PASSWORD_OPTIONS,
    .run = add_run,
};

const struct cli_command cli_user_password = {
    .noun = "user",
    .verb = "password",
    .arguments = "USER",
    .words_min = 1,
    .words_max = 1,
    .summary = "change the password of a user",
    .notes =
        "Connections that are logged in stay. If the profile in use has this user, it gets the\n"
        "new password.\n\n"
        "Examples:\n"
        "  dlog user password alice\n",
    .options = PASSWORD_OPTIONS,
    .run = password_run,
};

/* ---- remove ---- */

static enum err remove_one(struct cli *cli, struct cli_link *link, const char *name,
                           struct report *report)
{
    const char *own =
        cli_profile_wants_login(cli) ? cli_profile_property(cli, "sasl.username") : "";
    struct user user = {.name = name};
    enum err e = user_ask(link, &user, report);

    if (e == E_OK && strcmp(name, own) == 0) {
        report_set(report, "this command is logged in as %s: remove that user as another one",
                   name);
        return E_DENIED;
    }
    for (size_t i = 0; e == E_OK && i < MECHANISM_COUNT; i++) {
        struct wire_alter_user_scram_credentials_request_scram_credential_deletion one = {
            slice_of_text(name), (int8_t)MECHANISMS[i]};
        struct wire_alter_user_scram_credentials_request in = {.deletions = &one,
                                                               .deletions_count = 1};

        if (user.iterations[i] != 0)
            e = alter(link, &in, "remove the user", report);
    }
    if (e == E_OK)
        cli_say(cli, CLI_FIELDS({"done", "removed"}, {"user", name}), "removed user %s", name);
    return e;
}

static int remove_run(struct cli *cli)
{
    return cli_each_word(cli, remove_one);
}

const struct cli_command cli_user_remove = {
    .noun = "user",
    .verb = "remove",
    .arguments = "USER...",
    .words_min = 1,
    .words_max = CLI_ARGS_MAX,
    .summary = "remove users",
    .notes = "Connections that are logged in stay, and keep their rights: `dlog acl remove USER\n"
             "--all` takes those at once.\n\n"
             "Examples:\n"
             "  dlog acl remove alice --all && dlog user remove alice\n",
    .options = cli_say_options,
    .run = remove_run,
};

/* ---- list ---- */

static int by_name(const void *a, const void *b)
{
    return slice_compare(*(const struct slice *)a, *(const struct slice *)b); /* the first field */
}

static int list_ask(struct cli *cli, struct cli_link *link)
{
    static const struct cli_column COLUMNS[] = {
        {"USER", "name"}, {"SCRAM-SHA-256", "scram_sha_256"}, {"SCRAM-SHA-512", "scram_sha_512"}};
    struct wire_describe_user_scram_credentials_response out;
    struct report report = {0};
    struct cli_rows rows;
    enum err e = cli_names_ask_users(link, &out, &report);

    if (e != E_OK)
        return cli_failed(cli, e, &report);
    sort_array(out.results, (size_t)out.results_count, sizeof(*out.results), by_name);
    cli_rows_init(&rows, cli, COLUMNS, 1 + MECHANISM_COUNT);
    for (int32_t i = 0; i < out.results_count; i++) {
        cli_rows_slice(&rows, out.results[i].user);
        for (size_t m = 0; m < MECHANISM_COUNT; m++)
            cli_rows_bool(&rows, iterations_of(&out.results[i], MECHANISMS[m]) != 0);
    }
    return cli_rows_print(&rows);
}

const struct cli_command cli_user_list = {
    .noun = "user",
    .verb = "list",
    .arguments = "",
    .summary = "list the users who log in with a password",
    .notes = "Examples:\n"
             "  dlog user list\n",
    .options = cli_rows_options,
    .ask = list_ask,
};
