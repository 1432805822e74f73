#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/cli_link.h"
#include "cli/cli_names.h"
#include "cli/cli_profile.h"
#include "cli/cli_show.h"
#include "cli/cmd.h"
#include "config/config.h"

/*
 * dlog completion: scripts that let a shell complete dlog, made from the table of commands. They
 * ask `dlog completion topics` and its like for names, which come as lines and are never part of a
 * script.
 */

static const struct cli_option NO_OPTIONS[] = {{NULL, 0, NULL, NULL}};

static const char KINDS[] = "topics,groups,users,profiles";

/* What is said to a shell, without what it would take for more than text. */
static void plain(FILE *out, const char *text)
{
    for (; *text != 0; text++)
        fputc(strchr("'`$\\\"[]:", *text) != NULL ? ' ' : *text, out);
}

/* The kind of names that a command takes: one of KINDS; NULL: files, or none to complete. */
static const char *argument_names(const struct cli_command *c)
{
    if (strstr(c->arguments, "TOPIC") != NULL)
        return "topics";
    if (strstr(c->arguments, "GROUP") != NULL)
        return "groups";
    if (strstr(c->arguments, "USER") != NULL)
        return "users";
    if (strstr(c->arguments, "PROFILE") != NULL)
        return "profiles";
    if (c->noun != NULL && strcmp(c->noun, "topic") == 0 && strcmp(c->verb, "create") != 0 &&
        strncmp(c->arguments, "NAME", 4) == 0)
        return "topics";
    return NULL;
}

static void name_print(FILE *out, const struct cli_command *c)
{
    fprintf(out, "%s%s%s", c->noun != NULL ? c->noun : "", c->noun != NULL ? " " : "", c->verb);
}

static bool is_first_of_noun(size_t index)
{
    const char *noun = cli_command_at(index)->noun;

    for (size_t i = 0; noun != NULL && i < index; i++) {
        const struct cli_command *c = cli_command_at(i);

        if (c->noun != NULL && strcmp(c->noun, noun) == 0)
            return false;
    }
    return true;
}

/* ---- bash ---- */

static void options_print(FILE *out, const struct cli_option *options)
{
    for (; options->name != NULL; options++)
        fprintf(out, " --%s", options->name);
}

/* Names that the cluster knows, as text: no shell may run what somebody called a group. */
static const char BASH_NAMES[] =
    "# bash completion of dlog: source <(dlog completion bash)\n"
    "_dlog_names() {\n"
    "    local i name at=()\n"
    "    for ((i = 1; i < COMP_CWORD - 1; i++)); do\n"
    "        [[ ${COMP_WORDS[i]} =~ ^(-b|--broker|-P|--profile)$ ]] || continue\n"
    "        at+=(\"${COMP_WORDS[i]}\" \"${COMP_WORDS[i + 1]}\")\n"
    "        [ \"${COMP_WORDS[i + 2]}\" != : ] || at[-1]+=:${COMP_WORDS[i + 3]}\n"
    "    done\n"
    "    while IFS= read -r name; do\n"
    "        [[ $name != \"$cur\"* ]] || COMPREPLY+=(\"$name\")\n"
    "    done < <(dlog completion \"$1\" \"${at[@]}\" 2>/dev/null)\n"
    "}\n";

/* Words behind a command that takes topics or groups. */
static void bash_arguments(FILE *out)
{
    fprintf(out, "    COMPREPLY=()\n"
                 "    case ${COMP_WORDS[COMP_CWORD - 1]} in\n"
                 "        --topic) _dlog_names topics; return ;;\n"
                 "        --group) _dlog_names groups; return ;;\n"
                 "        --profile|-P) _dlog_names profiles; return ;;\n"
                 "    esac\n"
                 "    if [[ $cur != -* ]]; then\n        case $two in\n");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *c = cli_command_at(i);

        if (argument_names(c) == NULL)
            continue;
        fprintf(out, "        '");
        name_print(out, c);
        fprintf(out, "'%s) [ \"$COMP_CWORD\" -le %d ] || { _dlog_names %s; return; } ;;\n",
                c->noun == NULL ? "\\ *" : "", c->noun == NULL ? 1 : 2, argument_names(c));
    }
    fprintf(out, "        'config describe'|'config alter')\n"
                 "            [ \"$COMP_CWORD\" != 4 ] || case ${COMP_WORDS[3]} in\n"
                 "                topic|group) _dlog_names \"${COMP_WORDS[3]}s\"; return ;;\n"
                 "            esac ;;\n"
                 "        esac\n    fi\n");
}

static void bash_print(FILE *out)
{
    fprintf(out, "%s", BASH_NAMES);
    fprintf(out, "_dlog() {\n"
                 "    local cur=${COMP_WORDS[COMP_CWORD]} words='' one=${COMP_WORDS[1]} "
                 "two=${COMP_WORDS[1]}\\ ${COMP_WORDS[2]}\n"
                 "    if [ \"$COMP_CWORD\" = 1 ]; then\n        words='");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        if (is_first_of_noun(i))
            fprintf(out, "%s%s", i == 0 ? "" : " ",
                    cli_command_at(i)->noun != NULL ? cli_command_at(i)->noun
                                                    : cli_command_at(i)->verb);
    }
    fprintf(out, "'\n    elif [ \"$COMP_CWORD\" = 2 ] && [[ $cur != -* ]]; then\n"
                 "        case $one in\n");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const char *noun = cli_command_at(i)->noun;

        if (noun == NULL || !is_first_of_noun(i))
            continue;
        fprintf(out, "        %s) words='", noun);
        for (size_t k = 0; cli_command_at(k) != NULL; k++) {
            if (cli_command_at(k)->noun != NULL && strcmp(cli_command_at(k)->noun, noun) == 0)
                fprintf(out, "%s%s", k == i ? "" : " ", cli_command_at(k)->verb);
        }
        fprintf(out, "' ;;\n");
    }
    fprintf(out, "        esac\n    fi\n    if [[ $cur == -* ]]; then\n        words='");
    options_print(out, cli_global_options());
    fprintf(out, "'\n        case $two in\n");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        fprintf(out, "        '");
        name_print(out, cli_command_at(i));
        fprintf(out, "'%s) words+='", cli_command_at(i)->noun == NULL ? "\\ *" : "");
        options_print(out, cli_command_at(i)->options);
        fprintf(out, "' ;;\n");
    }
    fprintf(out, "        esac\n    fi\n");
    bash_arguments(out);
    fprintf(out,
            "    mapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$cur\")\n"
            "    [ ${#COMPREPLY[@]} -gt 0 ] || mapfile -t COMPREPLY < <(compgen -f -- \"$cur\")\n"
            "}\ncomplete -o filenames -F _dlog dlog\n");
}

/* ---- zsh ---- */

static void zsh_options(FILE *out, const struct cli_option *options)
{
    for (; options->name != NULL; options++) {
        fprintf(out, " '--%s%s[", options->name, options->argument != NULL ? "=" : "");
        plain(out, options->help);
        fprintf(out, "]%s%s'", options->argument != NULL ? ":value:" : "",
                strcmp(options->name, "topic") == 0     ? "_dlog_topics"
                : strcmp(options->name, "group") == 0   ? "_dlog_groups"
                : strcmp(options->name, "profile") == 0 ? "_dlog_profiles"
                                                        : "");
    }
}

static void zsh_words(FILE *out, const char *noun)
{
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *c = cli_command_at(i);

        if (noun == NULL ? !is_first_of_noun(i) : c->noun == NULL || strcmp(c->noun, noun) != 0)
            continue;
        fprintf(out, " '%s:", noun == NULL && c->noun != NULL ? c->noun : c->verb);
        plain(out, noun == NULL && c->noun != NULL ? c->noun : c->summary);
        fputc('\'', out);
    }
}

static void zsh_print(FILE *out)
{
    fprintf(out, "#compdef dlog\n"
                 "# zsh completion of dlog: dlog completion zsh > DIR/_dlog, with DIR in $fpath\n"
                 "_dlog_names() {\n"
                 "    local -a names at\n"
                 "    local i=${words[(i)(-b|--broker)]}\n"
                 "    (( i < CURRENT )) && at=(--broker ${(Q)words[i+1]})\n"
                 "    i=${words[(i)(-P|--profile)]}\n"
                 "    (( i + 1 < CURRENT )) && at+=(--profile ${(Q)words[i+1]})\n"
                 "    names=(${(f)\"$(dlog completion $1 $at 2>/dev/null)\"})\n"
                 "    compadd -a names\n"
                 "}\n"
                 "_dlog_topics() { _dlog_names topics }\n"
                 "_dlog_groups() { _dlog_names groups }\n"
                 "_dlog_users() { _dlog_names users }\n"
                 "_dlog_profiles() { _dlog_names profiles }\n"
                 "_dlog() {\n    local -a choices\n"
                 "    if (( CURRENT == 2 )); then\n        choices=(");
    zsh_words(out, NULL);
    fprintf(out,
            ")\n        _describe command choices\n        return\n    fi\n"
            "    if (( CURRENT == 3 )); then\n        choices=()\n        case $words[2] in\n");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const char *noun = cli_command_at(i)->noun;

        if (noun == NULL || !is_first_of_noun(i))
            continue;
        fprintf(out, "        %s) choices=(", noun);
        zsh_words(out, noun);
        fprintf(out, ") ;;\n");
    }
    fprintf(out, "        esac\n        if (( $#choices )); then\n"
                 "            _describe command choices\n            return\n        fi\n    fi\n"
                 "    case \"$words[2] $words[3]\" in\n");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        fprintf(out, "    ");
        if (cli_command_at(i)->noun != NULL)
            fprintf(out, "'%s %s'", cli_command_at(i)->noun, cli_command_at(i)->verb);
        else
            fprintf(out, "'%s '*", cli_command_at(i)->verb);
        fprintf(out, ") _arguments '*:%s:_%s%s'",
                argument_names(cli_command_at(i)) != NULL ? "name" : "file",
                argument_names(cli_command_at(i)) != NULL ? "dlog_" : "",
                argument_names(cli_command_at(i)) != NULL ? argument_names(cli_command_at(i))
                                                          : "files");
        zsh_options(out, cli_command_at(i)->options);
        zsh_options(out, cli_global_options());
        fprintf(out, " ;;\n");
    }
    fprintf(out, "    *) _files ;;\n    esac\n}\n_dlog \"$@\"\n");
}

/* ---- fish ---- */

static void fish_command(FILE *out, const struct cli_command *c)
{
    if (c->noun == NULL) {
        fprintf(out, "complete -c dlog -f -n __fish_use_subcommand -a %s -d '", c->verb);
    } else {
        fprintf(out, "complete -c dlog -f -n '__fish_seen_subcommand_from %s' -a %s -d '", c->noun,
                c->verb);
    }
    plain(out, c->summary);
    fprintf(out, "'\n");
    if (argument_names(c) != NULL) {
        fprintf(out, "complete -c dlog -f -n '__fish_seen_subcommand_from %s", c->verb);
        if (c->noun != NULL)
            fprintf(out, "; and __fish_seen_subcommand_from %s", c->noun);
        fprintf(out, "' -a '(dlog completion %s 2>/dev/null)'\n", argument_names(c));
    }
    for (const struct cli_option *o = c->options; o->name != NULL; o++) {
        fprintf(out, "complete -c dlog -n '__fish_seen_subcommand_from %s", c->verb);
        if (c->noun != NULL)
            fprintf(out, "; and __fish_seen_subcommand_from %s", c->noun);
        fprintf(out, "' -l %s%s", o->name, o->argument != NULL ? " -r" : "");
        if (o->letter != 0)
            fprintf(out, " -s %c", o->letter);
        fprintf(out, " -d '");
        plain(out, o->help);
        fprintf(out, "'\n");
    }
}

static void fish_print(FILE *out)
{
    fprintf(out, "# fish completion of dlog: dlog completion fish | source\n");
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *c = cli_command_at(i);

        if (c->noun != NULL && is_first_of_noun(i))
            fprintf(out, "complete -c dlog -f -n __fish_use_subcommand -a %s\n", c->noun);
        fish_command(out, c);
    }
    for (const struct cli_option *o = cli_global_options(); o->name != NULL; o++) {
        fprintf(out, "complete -c dlog -l %s%s -d '", o->name, o->argument != NULL ? " -r" : "");
        plain(out, o->help);
        fprintf(out, "'\n");
    }
}

/* ---- names ---- */

enum { NAMES_S_MAX = 2 };

struct printing {
    struct cli_names names;
    FILE *out;
};

/* Names that nobody can type are left out. */
static void name_take(struct cli_names *names, struct slice name)
{
    char shown[CLI_SHOW_SIZE];

    if (slice_equal_text(name, cli_show(name, shown)))
        fprintf(((struct printing *)names)->out, "%s\n", shown);
}

static void on_alarm(int signal)
{
    (void)signal;
    _exit(CLI_FAILED);
}

/* Somebody waits at a prompt: soon, or not at all. */
static int names_run(struct cli *cli, const char *kind)
{
    struct printing printing = {.names.take = name_take, .out = cli->out};
    struct report report = {0};
    struct cli_link *link;
    const char *name;
    enum err e;

    if (strcmp(kind, "profiles") == 0) {
        for (size_t at = 0; (name = cli_profiles_next(cli->profiles, &at)) != NULL;)
            name_take(&printing.names, slice_of_text(name));
        return CLI_DONE;
    }
    signal(SIGALRM, on_alarm);
    alarm(NAMES_S_MAX);
    e = cli_link_open(cli, &link, &report);
    if (e != E_OK)
        return cli_failed(cli, e, &report);
    if (strcmp(kind, "topics") == 0)
        e = cli_names_topics(link, &printing.names, &report);
    else if (strcmp(kind, "users") == 0)
        e = cli_names_users(link, &printing.names, &report);
    else
        e = cli_names_groups(cli, link, &printing.names, &report);
    cli_link_close(link);
    alarm(0);
    return e == E_OK ? CLI_DONE : cli_failed(cli, e, &report);
}

static int run(struct cli *cli)
{
    const char *shell = cli_args_word(cli->args, 0);
    struct report report = {0};

    if (config_list_has(KINDS, slice_of_text(shell)))
        return names_run(cli, shell);
    if (strcmp(shell, "bash") == 0) {
        bash_print(cli->out);
    } else if (strcmp(shell, "zsh") == 0) {
        zsh_print(cli->out);
    } else if (strcmp(shell, "fish") == 0) {
        fish_print(cli->out);
    } else {
        report_set(&report, "'%s' is none of bash, zsh and fish", shell);
        return cli_usage_error(cli, &report);
    }
    return CLI_DONE;
}

const struct cli_command cli_completion = {
    .verb = "completion",
    .arguments = "bash|zsh|fish",
    .words_min = 1,
    .words_max = 1,
    .summary = "print a script that lets a shell complete dlog",
    .notes =
        "The scripts ask `dlog completion topics`, `groups`, `users` and `profiles` for names.\n\n"
        "Examples:\n"
        "  source <(dlog completion bash)\n"
        "  dlog completion zsh > ~/.zfunc/_dlog      # with ~/.zfunc in $fpath\n"
        "  dlog completion fish | source\n",
    .options = NO_OPTIONS,
    .run = run,
};
