#pragma once

#include <stdint.h>

#include "base/arena.h"
#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"
#include "base/vec.h"

struct cli;
struct cli_args;

/*
 * Acl: access control entries as people write and read them: roles and names in place of the
 * numbers of Kafka's protocol.
 */

/* An entry or a filter, with the fields in the order of the protocol. In a filter 1 and the null
 * slice match everything. */
struct cli_acl {
    int8_t resource;
    struct slice name;
    int8_t pattern;
    struct slice principal;
    struct slice host;
    int8_t operation;
    int8_t permission;
};

/* A list that owns its texts. The error of cli_acls_add() is sticky. */
struct cli_acls {
    struct vec at; /* struct cli_acl */
    struct arena texts;
    enum err err;
};

void cli_acls_init(struct cli_acls *acls);
void cli_acls_release(struct cli_acls *acls);
void cli_acls_add(struct cli_acls *acls, const struct cli_acl *acl);

enum cli_acls_use {
    CLI_ACLS_ENTRIES,   /* each user with each right, from each host */
    CLI_ACLS_OF_USERS,  /* filters for all entries that name the users */
    CLI_ACLS_THAT_COUNT /* filters for all entries that apply to the users and resources */
};

/*
 * Adds what the words and options of `dlog acl` stand for.
 *
 *   E_INVAL  they contradict each other, or something is missing
 *   E_TOO_BIG, E_NOMEM
 */
NODISCARD enum err cli_acls_read(struct cli_acls *acls, const struct cli_args *args,
                                 enum cli_acls_use use, struct report *report);

/* Sorts them and prints each once, as a table or JSON; the exit code of the command. */
int cli_acls_print(struct cli_acls *acls, const struct cli *cli);
