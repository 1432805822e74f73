#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "sasl/mechanism.h"

struct cli;

/*
 * Password: from a person, from a pipe, or made up. Never from the command line, which other users
 * of the machine can see.
 */
enum { CLI_PASSWORD_SIZE = SASL_PASSWORD_SIZE_MAX + 1 }; /* with the NUL */

/*
 * The first line of standard input. On a terminal it asks for the password of `user` and turns the
 * echo off; it asks twice for one that `is_new`.
 *
 *   E_INVAL      it is empty, too long, not text or begins with a blank; or the two differ
 *   E_CANCELLED  by a signal
 *   E_IO
 */
NODISCARD enum err cli_password_read(const struct cli *cli, const char *user, bool is_new,
                                     char password_out[CLI_PASSWORD_SIZE], struct report *report);

/* Unpredictable bytes. E_NOMEM */
NODISCARD enum err cli_password_random(uint8_t *bytes_out, size_t size);

/* 26 letters and digits, 130 random bits: no file and no shell needs quotes for it. E_NOMEM */
NODISCARD enum err cli_password_make(char password_out[CLI_PASSWORD_SIZE]);
