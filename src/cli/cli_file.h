#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"

/*
 * File: small files by their path, read and written whole. Errors are those of os/file.h; the
 * report names the path.
 */
enum { CLI_FILE_PATH_SIZE = 4096, CLI_FILE_SIZE_MAX = 1024 * 1024 };

/* Append all of it to `out`. */
NODISCARD enum err cli_file_read(const char *path, struct buf *out, struct report *report);

/*
 * Creates or replaces it, atomically and durably. Only the owner can read a secret (mode 0600), and
 * enter the directories that are made for one.
 */
NODISCARD enum err cli_file_write(const char *path, struct slice bytes, bool is_secret,
                                  struct report *report);
