#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "base/report.h"
#include "cli/cli_file.h"
#include "cli/cli_pairs.h"

struct cli;

/*
 * Profile: where a cluster is and how to log in to it, under a name. All profiles are in one file
 * that only its owner can read, $XDG_CONFIG_HOME/dlog/profiles, with the properties of librdkafka:
 *
 *     default=shop
 *     shop.bootstrap.servers=a.example.com:9092,b.example.com:9092
 *     shop.security.protocol=SASL_SSL
 *
 * A command uses the first of these:
 *
 *   (1) the profile that --profile names, or $DLOG_PROFILE
 *   (2) with --broker or $DLOG_BROKER: the profile that has all these addresses, else none, so that
 *       no password goes to another cluster
 *   (3) the default profile
 */
struct cli_profiles {
    char path[CLI_FILE_PATH_SIZE]; /* "": this user has no home */
    struct cli_pairs pairs;
};

#define CLI_PROFILE_BROKER  "bootstrap.servers"
#define CLI_PROFILE_DEFAULT "default"
#define CLI_PROFILE_LOGIN_ADVICE                                                                 \
    "save them with `dlog profile add NAME --user USER`, or pass -X sasl.username=USER and set " \
    "DLOG_PASSWORD"

/*
 * Reads the file; without one there are no profiles. Release them whatever the result. Errors of
 * cli_pairs_read().
 */
NODISCARD enum err cli_profiles_open(struct cli_profiles *p, struct report *report);
void cli_profiles_release(struct cli_profiles *p);

/* E_NOT_FOUND: this user has no home; errors of cli_pairs_write(). */
NODISCARD enum err cli_profiles_write(const struct cli_profiles *p, struct report *report);

/* The name of the next profile, NULL after the last. Start with `*at` 0. */
const char *cli_profiles_next(struct cli_profiles *p, size_t *at);

/* A property of a profile, or NULL. Every profile has CLI_PROFILE_BROKER. */
const char *cli_profiles_get(struct cli_profiles *p, const char *name, const char *property);
void cli_profiles_set(struct cli_profiles *p, const char *name, struct cli_pair property);
void cli_profiles_remove(struct cli_profiles *p, const char *name);

/* E_NOT_FOUND: there is no such profile. */
NODISCARD enum err cli_profiles_check_known(struct cli_profiles *p, const char *name,
                                            struct report *report);

/* E_INVAL: it cannot be the name of a profile. E_EXISTS: it is that of another. */
NODISCARD enum err cli_profiles_check_new(struct cli_profiles *p, const char *name,
                                          struct report *report);

/*
 * Sets cli->broker, cli->profile and cli->properties from cli->profiles, the environment and the
 * options. With `name` that profile counts, whatever they say; "" is none.
 *
 *   E_INVAL      an option is wrong
 *   E_NOT_FOUND  there is no such profile
 */
NODISCARD enum err cli_profile_choose(struct cli *cli, const char *name, struct report *report);

/* The value that counts of a property of librdkafka, or NULL. */
const char *cli_profile_property(const struct cli *cli, const char *name);

/* What security.protocol asks for. */
bool cli_profile_wants_tls(const struct cli *cli);
bool cli_profile_wants_login(const struct cli *cli);
