/*
 * The files that dlog keeps, such as its profiles: any bytes. What it writes of them it reads as
 * the same pairs again.
 */
#include "cli/cli_pairs.h"

#include <string.h>

#include "fuzz.h"

enum { LIMIT = 1 << 24 };

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct cli_pairs first, second;
    struct buf text;

    cli_pairs_init(&first);
    cli_pairs_init(&second);
    buf_init(&text, LIMIT);
    /* Behind a comment, as in the files: a name may begin with a byte-order mark. */
    if (cli_pairs_parse(&first, slice_of(bytes, size), NULL) == E_OK &&
        buf_printf(&text, "# comment\n") == E_OK && cli_pairs_print(&first, &text) == E_OK) {
        FUZZ_CHECK(cli_pairs_parse(&second, buf_slice(&text), NULL) == E_OK);
        FUZZ_CHECK(first.at.count == second.at.count);
        for (size_t i = 0; i < first.at.count; i++) {
            FUZZ_CHECK(strcmp(cli_pairs_at(&first, i)->name, cli_pairs_at(&second, i)->name) == 0);
            FUZZ_CHECK(strcmp(cli_pairs_at(&first, i)->value, cli_pairs_at(&second, i)->value) ==
                       0);
        }
    }
    buf_release(&text);
    cli_pairs_release(&first);
    cli_pairs_release(&second);
    return 0;
}
