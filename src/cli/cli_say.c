#include "cli/cli_say.h"

#include <stdarg.h>
#include <stdio.h>

#include "cli/cli.h"
#include "cli/cli_args.h"
#include "cli/cli_json.h"
#include "cli/cli_show.h"

enum { OUTPUT_MAX = 1024 * 1024, TEXT_SIZE = 8192 };

const struct cli_option cli_say_options[] = {CLI_SAY_OPTION, {NULL, 0, NULL, NULL}};

static void say_json(const struct cli *cli, struct cli_fields fields)
{
    struct buf text;
    struct cli_json j;

    buf_init(&text, OUTPUT_MAX);
    j = cli_json_init(&text);
    cli_json_open(&j, '{');
    for (size_t i = 0; i < fields.count; i++) {
        cli_json_key(&j, fields.at[i].key);
        if (fields.at[i].text != NULL)
            cli_json_text(&j, fields.at[i].text);
        else
            cli_json_i64(&j, fields.at[i].number);
    }
    cli_json_close(&j, '}');
    if (cli_json_done(&j) == E_OK)
        fprintf(cli->out, "%.*s\n", (int)text.size, (const char *)text.at);
    buf_release(&text);
}

void cli_say(const struct cli *cli, struct cli_fields fields, const char *format, ...)
{
    char text[TEXT_SIZE];
    struct buf shown;
    va_list args;

    if (cli_args_has(cli->args, "json")) {
        say_json(cli, fields);
        return;
    }
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    buf_init(&shown, OUTPUT_MAX);
    if (cli_show_append(slice_of_text(text), false, &shown) == E_OK)
        fprintf(cli->out, "%.*s\n", (int)shown.size, (const char *)shown.at);
    buf_release(&shown);
}
