#pragma once

#include <stddef.h>
#include <stdint.h>

#include "cli/cli_args.h"

struct cli;

/*
 * Say: what a command has done to one thing: a line for people, or with --json an object on a line.
 *
 *     cli_say(cli, CLI_FIELDS({"done", "deleted"}, {"group", name}), "deleted %s", name);
 *
 *     deleted billing          {"done":"deleted","group":"billing"}
 */
struct cli_field {
    const char *key;
    const char *text; /* NULL: the number */
    int64_t number;
};

struct cli_fields {
    const struct cli_field *at;
    size_t count;
};

#define CLI_FIELDS(...)                                                                 \
    (struct cli_fields)                                                                 \
    {                                                                                   \
        (const struct cli_field[]){__VA_ARGS__},                                        \
            sizeof((const struct cli_field[]){__VA_ARGS__}) / sizeof(struct cli_field), \
    }

__attribute__((format(printf, 3, 4))) void cli_say(const struct cli *cli, struct cli_fields fields,
                                                   const char *format, ...);

/* For the table of options; and the table of a command that has no other. */
#define CLI_SAY_OPTION                                \
    {                                                 \
        "json", 'j', NULL, "one JSON object for each" \
    }
extern const struct cli_option cli_say_options[];
