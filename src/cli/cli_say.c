#include "cli/cli_say.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/jsonw.h"
#include "cli/cli.h"
#include "cli/cli_args.h"
#include "cli/cli_show.h"

enum { OUTPUT_MAX = 1024 * 1024, TEXT_SIZE = 8192 };

const struct cli_option cli_say_options[] = {CLI_SAY_OPTION, {NULL, 0, NULL, NULL}};

static void say_json(const struct cli *cli, struct cli_fields fields)
{
    struct buf text;
    struct jsonw j;

    buf_init(&text, OUTPUT_MAX);
    j = jsonw_init(&text);
    jsonw_open(&j, '{');
    for (size_t i = 0; i < fields.count; i++) {
        jsonw_key(&j, fields.at[i].key);
        if (fields.at[i].text != NULL)
            jsonw_text(&j, fields.at[i].text);
        else
            jsonw_i64(&j, fields.at[i].number);
    }
    jsonw_close(&j, '}');
    if (jsonw_done(&j) == E_OK)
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
