#include "cli/cli.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli_link.h"
#include "cli/cli_nearest.h"
#include "cli/cli_profile.h"
#include "cli/cli_say.h"
#include "cli/cli_show.h"
#include "cli/cmd.h"

enum { HELP_COLUMN = 34, HELP_TEXT_MAX = 64 };

static const struct cli_command *const COMMANDS[] = {
    &cli_produce,
    &cli_consume,
    &cli_topic_create,
    &cli_topic_list,
    &cli_topic_describe,
    &cli_topic_alter,
    &cli_topic_add_partitions,
    &cli_topic_delete,
    &cli_topic_adopt,
    &cli_group_list,
    &cli_group_describe,
    &cli_group_reset_offsets,
    &cli_group_delete,
    &cli_txn_list,
    &cli_txn_describe,
    &cli_txn_abort,
    &cli_config_describe,
    &cli_config_alter,
    &cli_secure,
    &cli_user_add,
    &cli_user_list,
    &cli_user_password,
    &cli_user_remove,
    &cli_acl_add,
    &cli_acl_list,
    &cli_acl_remove,
    &cli_profile_add,
    &cli_profile_list,
    &cli_profile_use,
    &cli_profile_remove,
    &cli_cluster_status,
    &cli_cluster_brokers,
    &cli_cluster_quorum,
    &cli_cluster_add_voter,
    &cli_cluster_remove_voter,
    &cli_cluster_elect,
    &cli_cluster_reassign,
    &cli_cluster_spread,
    &cli_cluster_replace_disk,
    &cli_cluster_unregister,
    &cli_cluster_verify,
    &cli_feature_list,
    &cli_feature_upgrade,
    &cli_feature_downgrade,
    &cli_probe,
    &cli_bench_produce,
    &cli_bench_consume,
    &cli_bench_latency_command,
    &cli_backup_create_command,
    &cli_backup_verify_command,
    &cli_backup_restore_command,
    &cli_log_verify,
    &cli_log_dump,
    &cli_log_repair,
    &cli_log_export,
    &cli_log_import,
    &cli_log_convert,
    &cli_completion,
};
enum { COMMAND_COUNT = sizeof(COMMANDS) / sizeof(COMMANDS[0]) };

static const struct cli_option GLOBAL_OPTIONS[] = {
    {"broker", 'b', "HOST:PORT", "the broker (default $DLOG_BROKER, the profile, localhost:9092)"},
    {"profile", 'P', "NAME", "a cluster and login that `dlog profile add` has saved"},
    {"client-property", 'X', "NAME=VALUE", "set a property of librdkafka; may repeat"},
    {"verbose", 'v', NULL, "print more on standard error"},
    {"help", 'h', NULL, "this text"},
    {"version", 0, NULL, "print the version"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command *cli_command_at(size_t index)
{
    return index < COMMAND_COUNT ? COMMANDS[index] : NULL;
}

const struct cli_option *cli_global_options(void)
{
    return GLOBAL_OPTIONS;
}

const struct cli_command *cli_command_find(char *const *words, int count, int *taken_out)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        const struct cli_command *command = COMMANDS[i];
        int taken = command->noun != NULL ? 2 : 1;

        if (count < taken || strcmp(words[taken - 1], command->verb) != 0)
            continue;
        if (command->noun != NULL && strcmp(words[0], command->noun) != 0)
            continue;
        *taken_out = taken;
        return command;
    }
    return NULL;
}

/* A command or option with its description: beside the name, or below a long one. */
static void help_line(FILE *to, const char *name, const char *text)
{
    if (strlen(name) < HELP_COLUMN)
        fprintf(to, "%-*s %s\n", HELP_COLUMN, name, text);
    else
        fprintf(to, "%s\n%*s%s\n", name, HELP_COLUMN + 1, "", text);
}

static void help_options(FILE *to, const struct cli_option *options)
{
    for (; options->name != NULL; options++) {
        char text[HELP_TEXT_MAX];
        char letter[] = "-x, ";

        letter[1] = options->letter;
        snprintf(text, sizeof(text), "  %s--%s %s", options->letter != 0 ? letter : "    ",
                 options->name, options->argument != NULL ? options->argument : "");
        help_line(to, text, options->help);
    }
}

static void help_command(FILE *to, const struct cli_command *command)
{
    fprintf(to, "usage: dlog %s%s%s%s%s [options]\n\n%s\n",
            command->noun != NULL ? command->noun : "", command->noun != NULL ? " " : "",
            command->verb, command->arguments[0] != 0 ? " " : "", command->arguments,
            command->summary);
    if (command->options[0].name != NULL)
        fprintf(to, "\nOptions:\n");
    help_options(to, command->options);
    fprintf(to, "\nEverywhere:\n");
    help_options(to, GLOBAL_OPTIONS);
    if (command->notes != NULL)
        fprintf(to, "\n%s", command->notes);
}

/* All commands, or those of one noun. Returns how many there were. */
static int help_commands(FILE *to, const char *noun)
{
    int count = 0;

    fprintf(to, "usage: dlog COMMAND [options]\n\n");
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        const struct cli_command *command = COMMANDS[i];
        char text[HELP_TEXT_MAX];

        if (noun != NULL && (command->noun == NULL || strcmp(command->noun, noun) != 0))
            continue;
        snprintf(text, sizeof(text), "  %s%s%s %s", command->noun != NULL ? command->noun : "",
                 command->noun != NULL ? " " : "", command->verb, command->arguments);
        help_line(to, text, command->summary);
        count++;
    }
    fprintf(to, "\nEverywhere:\n");
    help_options(to, GLOBAL_OPTIONS);
    fprintf(to, "\n`dlog COMMAND --help` says more about one. Exit codes: 0 done, 1 failed, "
                "2 usage, 3 found damage.\n");
    return count;
}

static bool noun_exists(const char *word)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        if (COMMANDS[i]->noun != NULL && strcmp(COMMANDS[i]->noun, word) == 0)
            return true;
    }
    return false;
}

/* The command that was perhaps meant: a wrong letter, "topics list", or "list topic". */
static void command_guess(char *const *words, int count, struct report *report)
{
    bool has_two = count > 1 && words[1][0] != '-';
    char typed[2 * HELP_TEXT_MAX], turned[2 * HELP_TEXT_MAX], name[HELP_TEXT_MAX];
    struct cli_nearest one, two, swapped;

    snprintf(typed, sizeof(typed), "%s %s", words[0], has_two ? words[1] : "");
    snprintf(turned, sizeof(turned), "%s %s", has_two ? words[1] : "", words[0]);
    one = cli_nearest_init(slice_of_text(words[0]));
    two = cli_nearest_init(slice_of_text(typed));
    swapped = cli_nearest_init(slice_of_text(turned));
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        const struct cli_command *command = COMMANDS[i];

        snprintf(name, sizeof(name), "%s %s", command->noun != NULL ? command->noun : "",
                 command->verb);
        if (command->noun == NULL || !has_two)
            cli_nearest_try(&one,
                            slice_of_text(command->noun != NULL ? command->noun : command->verb));
        if (command->noun != NULL && has_two) {
            cli_nearest_try(&two, slice_of_text(name));
            cli_nearest_try(&swapped, slice_of_text(name));
        }
    }
    if (two.best[0] != 0 && two.distance <= swapped.distance)
        cli_nearest_tell(&two, report);
    else
        cli_nearest_tell(swapped.best[0] != 0 ? &swapped : &one, report);
}

/* No command in `words`: help when asked for, otherwise say what is wrong. */
static int no_command(const struct cli *cli, char *const *words, int count)
{
    const char *noun = count > 0 && noun_exists(words[0]) ? words[0] : NULL;
    struct report report = {0};

    if (count > 1 && noun != NULL && words[1][0] != '-')
        report_set(&report, "unknown command '%s %s'", noun, words[1]);
    else if (count > 0 && noun == NULL)
        report_set(&report, "unknown command '%s'", words[0]);
    if (report.text[0] != 0) {
        command_guess(words, count, &report);
        report_append(&report, "; see dlog %s%s--help", noun != NULL ? noun : "",
                      noun != NULL ? " " : "");
        return cli_usage_error(cli, &report);
    }
    help_commands(cli->err, noun);
    return CLI_USAGE;
}

static bool is_terminal(FILE *file)
{
    int descriptor = fileno(file);

    return descriptor >= 0 && isatty(descriptor);
}

static void cli_init(struct cli *cli, const struct cli_args *args, FILE *out, FILE *err)
{
    const char *no_colour = getenv("NO_COLOR"); /* https://no-color.org */

    *cli = (struct cli){.out = out, .err = err, .args = args};
    cli->out_terminal = is_terminal(out);
    cli->err_terminal = is_terminal(err);
    cli->colour = cli->out_terminal && (no_colour == NULL || no_colour[0] == 0);
}

/* What the global options say, once all of them are read. */
static enum err cli_settle(struct cli *cli, const struct cli_command *command,
                           struct report *report)
{
    enum err e = cli_profiles_open(cli->profiles, report);

    cli->verbose = cli_args_has(cli->args, "verbose");
    if (e == E_OK)
        e = cli_profile_choose(cli, command->ignores_profile ? "" : NULL, report);
    if (e != E_OK)
        return e;
    if (strncmp(cli->broker, "http", 4) == 0 && strstr(cli->broker, "://") != NULL)
        report_set(report,
                   "--broker %s: must be HOST:PORT of a listener, such as localhost:9092, "
                   "and no URL",
                   cli->broker);
    else if (!cli_link_is_address(cli->broker))
        report_set(report, "--broker %s: must be HOST:PORT, or several with commas", cli->broker);
    else
        return E_OK;
    return E_INVAL;
}

/* Print --version or --help if asked for. */
static bool answer_global(const struct cli *cli, const struct cli_command *command,
                          const char *noun)
{
    if (cli_args_has(cli->args, "version"))
        fprintf(cli->out, "dlog %s\n", DLOG_VERSION);
    else if (!cli_args_has(cli->args, "help"))
        return false;
    else if (command != NULL)
        help_command(cli->out, command);
    else
        help_commands(cli->out, noun);
    return true;
}

static bool has_option(const struct cli_command *command, const char *name)
{
    const struct cli_option *o = command->options;

    while (o != NULL && o->name != NULL && strcmp(o->name, name) != 0)
        o++;
    return o != NULL && o->name != NULL;
}

static int misuse(const struct cli *cli, const struct cli_command *command, struct report *report)
{
    report_append(report, "; see dlog %s%s%s --help", command->noun != NULL ? command->noun : "",
                  command->noun != NULL ? " " : "", command->verb);
    return cli_usage_error(cli, report);
}

static int linked_run(struct cli *cli, const struct cli_command *command)
{
    struct cli_link *link = NULL;
    struct report report = {0};
    enum err e = cli_link_open(cli, &link, &report);
    int code = e == E_OK ? command->ask(cli, link) : cli_failed(cli, e, &report);

    cli_link_close(link);
    return code;
}

static int command_run(struct cli *cli, const struct cli_command *command)
{
    int words = cli_args_word_count(cli->args);
    struct report report = {0};
    enum err e;
    int code;

    if (words < command->words_min)
        report_set(&report, "%s is missing", command->arguments);
    else if (words > command->words_max)
        report_set(&report, "unexpected argument '%s'%s",
                   cli_args_word(cli->args, command->words_max),
                   has_option(command, "file") ? " (a file is given with --file)" : "");
    if (report.text[0] != 0)
        return misuse(cli, command, &report);
    code = command->run != NULL ? command->run(cli) : linked_run(cli, command);
    e = cli_out_flush(cli, &report);
    return e == E_IO && code == CLI_DONE ? cli_fail(cli, &report) : code;
}

/* Runs it with the cluster and the login that the options and the profiles say. */
static int settled_run(const struct cli *given, const struct cli_command *command)
{
    struct cli_profiles profiles;
    struct cli_pairs properties;
    struct report report = {0};
    struct cli cli = *given;
    enum err e;
    int code;

    cli_pairs_init(&properties);
    cli.properties = &properties;
    cli.profiles = &profiles;
    e = cli_settle(&cli, command, &report);
    code = e == E_OK ? command_run(&cli, command) : cli_failed(&cli, e, &report);
    cli_profiles_release(&profiles);
    cli_pairs_release(&properties);
    return code;
}

/* `argv` holds the words of the command and what follows them; args has the options before. */
static int cli_run(struct cli *cli, struct cli_args *args, int argc, char **argv)
{
    struct cli_args_tables tables = {.first = GLOBAL_OPTIONS};
    const struct cli_command *command;
    struct report report = {0};
    int taken;

    command = cli_command_find(argv, argc, &taken);
    if (command == NULL) { /* dlog topic --help */
        bool is_noun = argc > 0 && noun_exists(argv[0]);

        if (is_noun && cli_args_read(args, tables, argc, argv, &report) != E_OK)
            return cli_usage_error(cli, &report);
        if ((argc == 0 || (is_noun && cli_args_word_count(args) == 0)) &&
            answer_global(cli, NULL, is_noun ? argv[0] : NULL))
            return CLI_DONE;
        return no_command(cli, argv, argc);
    }
    tables.second = command->options;
    if (cli_args_read(args, tables, argc - taken + 1, argv + taken - 1, &report) != E_OK)
        return misuse(cli, command, &report);
    if (answer_global(cli, command, NULL))
        return CLI_DONE;
    return settled_run(cli, command);
}

int cli_main(int argc, char **argv, FILE *out, FILE *err)
{
    struct cli_args_tables tables = {.first = GLOBAL_OPTIONS, .until_word = true};
    struct report report = {0};
    struct cli_args args;
    struct cli cli;
    int code = CLI_USAGE;

    signal(SIGPIPE, SIG_IGN); /* a closed pipe is an error of write */
    signal(SIGXFSZ, SIG_IGN); /* and so is a file that may not grow */
    cli_args_init(&args);
    cli_init(&cli, &args, out, err);
    if (cli_args_read(&args, tables, argc, argv, &report) != E_OK) {
        report_append(&report, "; see dlog --help");
        cli_usage_error(&cli, &report);
    } else {
        code = cli_run(&cli, &args, argc - args.read, argv + args.read);
    }
    cli_args_release(&args);
    return code;
}
