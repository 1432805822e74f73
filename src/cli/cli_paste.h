#pragma once

#include <stdio.h>

#include "cli/cli_pairs.h"

/* Paste: the lines with which clients in Java, Python, Go and Node log in to a secure cluster. */
struct cli_paste {
    const char *bootstrap; /* host:port, with commas */
    const char *user;      /* like the password: nothing that needs quotes */
    const char *password;
};

/* For each language a heading, and its lines with an indent. They read the CA from ./ca.pem. */
void cli_paste_print(FILE *out, const struct cli_paste *paste);

/* Sets the properties of Java's client, except for those of the CA. */
void cli_paste_java(const struct cli_paste *paste, struct cli_pairs *out);
