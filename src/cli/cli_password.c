#include "cli/cli_password.h"

#include <ctype.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "base/utf8.h"
#include "cli/cli.h"
#include "cli/cli_lines.h"
#include "cli/cli_show.h"
#include "cli/cli_stop.h"
#include "os/os.h"

enum { MADE_SIZE = 26 };

struct input {
    struct cli_lines lines;
    struct cli_stop stop; /* a signal must not leave the terminal without its echo */
};

static enum err line_read(struct input *in, char line_out[CLI_PASSWORD_SIZE], struct report *report)
{
    struct slice line = slice_of_text("");
    enum err e = E_OK;

    while (e == E_OK && !cli_lines_next(&in->lines, &line) && !in->lines.ended)
        e = cli_stop_wait(&in->stop, STDIN_FILENO) ? cli_lines_read(&in->lines) : E_CANCELLED;
    if (e != E_OK) {
        report_set(report, "cannot read the password: %s", err_text(e));
        return e;
    }
    if (line.size > 0 && !isspace(line.at[0]) && line.size < CLI_PASSWORD_SIZE &&
        slice_is_utf8(line) && !cli_text_is_binary(line)) {
        slice_to_text(line, line_out, CLI_PASSWORD_SIZE);
        return E_OK;
    }
    if (line.size == 0)
        report_set(report, "the password is empty: type it, or pipe it to standard input");
    else if (isspace(line.at[0]))
        report_set(report, "the password begins with a blank, which librdkafka would drop");
    else
        report_set(report, "the password must be text in UTF-8, of at most %d bytes",
                   CLI_PASSWORD_SIZE - 1);
    return E_INVAL;
}

static enum err prompt(const struct cli *cli, struct input *in, const char *user,
                       char password_out[CLI_PASSWORD_SIZE], struct report *report)
{
    char shown[CLI_SHOW_SIZE];
    enum err e;

    if (user != NULL)
        fprintf(cli->err, "Password of %s: ", cli_show(slice_of_text(user), shown));
    else
        fprintf(cli->err, "The same again: ");
    fflush(cli->err);
    e = line_read(in, password_out, report);
    fputc('\n', cli->err);
    return e;
}

static enum err confirm(const struct cli *cli, struct input *in, const char *password,
                        struct report *report)
{
    char again[CLI_PASSWORD_SIZE];
    enum err e = prompt(cli, in, NULL, again, report);

    if (e != E_OK || strcmp(password, again) == 0)
        return e;
    report_set(report, "the two passwords differ");
    return E_INVAL;
}

enum err cli_password_read(const struct cli *cli, const char *user, bool is_new,
                           char password_out[CLI_PASSWORD_SIZE], struct report *report)
{
    struct termios before, silent;
    struct input in;
    enum err e = cli_stop_open(&in.stop);

    if (e != E_OK)
        return e;
    cli_lines_init(&in.lines, STDIN_FILENO);
    if (tcgetattr(STDIN_FILENO, &before) != 0) {
        e = line_read(&in, password_out, report);
    } else {
        silent = before;
        silent.c_lflag &= ~(tcflag_t)ECHO;
        e = tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent) == 0
                ? prompt(cli, &in, user, password_out, report)
                : E_IO;
        if (e == E_OK && is_new)
            e = confirm(cli, &in, password_out, report);
        (void)tcsetattr(STDIN_FILENO, TCSANOW, &before);
    }
    cli_lines_release(&in.lines);
    cli_stop_let_go(&in.stop);
    return e;
}

enum err cli_password_random(uint8_t *bytes_out, size_t size)
{
    struct os *os;
    enum err e = os_open(&os);

    if (e != E_OK)
        return e;
    os_random(os, bytes_out, size);
    os_close(os);
    return E_OK;
}

enum err cli_password_make(char password_out[CLI_PASSWORD_SIZE])
{
    static const char LETTERS[] =
        "abcdefghijkmnpqrstuvwxyz23456789"; /* 32: no bias; no l, 1, o, 0 */
    uint8_t bytes[MADE_SIZE];
    enum err e = cli_password_random(bytes, sizeof(bytes));

    if (e != E_OK)
        return e;
    for (size_t i = 0; i < MADE_SIZE; i++)
        password_out[i] = LETTERS[bytes[i] % (sizeof(LETTERS) - 1)];
    password_out[MADE_SIZE] = 0;
    return E_OK;
}
