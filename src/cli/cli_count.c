#include "cli/cli_count.h"

#include <stdio.h>

#include "cli/cli.h"
#include "cli/cli_show.h"

enum { FIRST_MS = 1000, AGAIN_MS = 200 };

void cli_count_tell(struct cli_count *c, uint64_t records, int64_t part, int64_t whole)
{
    char what[CLI_SHOW_SIZE];
    int64_t now_ms;

    if (c->cli == NULL || !c->cli->err_terminal)
        return;
    now_ms = cli_now_ms();
    if (c->next_ms == 0)
        c->next_ms = now_ms + FIRST_MS;
    if (now_ms < c->next_ms)
        return;
    c->next_ms = now_ms + AGAIN_MS;
    c->is_shown = true;
    fprintf(c->cli->err, "\r%s: %llu records", cli_show(slice_of_text(c->what), what),
            (unsigned long long)records);
    if (whole > 0)
        fprintf(c->cli->err, ", %lld %%", (long long)((double)part / (double)whole * 100));
    fprintf(c->cli->err, "\x1b[K");
}

void cli_count_end(struct cli_count *c)
{
    if (c->is_shown)
        fprintf(c->cli->err, "\r\x1b[K");
    c->is_shown = false;
}
