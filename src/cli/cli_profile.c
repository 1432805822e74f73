#include "cli/cli_profile.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "cli/cli.h"
#include "cli/cli_show.h"
#include "config/config.h"

enum { NAME_SIZE_MAX = 64, PROPERTY_SIZE = 128 };

static const char BROKER_DEFAULT[] = "localhost:9092";
static const char NAME_LETTERS[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";

/* An empty variable is as good as none. */
static const char *env_get(const char *name)
{
    const char *value = getenv(name);

    return value == NULL || value[0] == 0 ? NULL : value;
}

/* ---- the file ---- */

enum err cli_profiles_open(struct cli_profiles *p, struct report *report)
{
    const char *config = env_get("XDG_CONFIG_HOME");
    const char *home = env_get("HOME");
    struct stat status;

    cli_pairs_init(&p->pairs);
    p->path[0] = 0;
    if (config != NULL || home != NULL)
        snprintf(p->path, sizeof(p->path), "%s%s/dlog/profiles", config != NULL ? config : home,
                 config != NULL ? "" : "/.config");
    /* Services and sudo often have a home that they may not enter. */
    return stat(p->path, &status) == 0 ? cli_pairs_read(&p->pairs, p->path, report) : E_OK;
}

void cli_profiles_release(struct cli_profiles *p)
{
    if (p != NULL)
        cli_pairs_release(&p->pairs);
}

enum err cli_profiles_write(const struct cli_profiles *p, struct report *report)
{
    if (p->path[0] == 0) {
        report_set(report, "there is no place for profiles: set HOME or XDG_CONFIG_HOME");
        return E_NOT_FOUND;
    }
    return cli_pairs_write(&p->pairs,
                           "# Profiles of dlog: NAME.PROPERTY=VALUE, with the properties of "
                           "librdkafka.\n# `dlog profile` rewrites this file, without comments.\n",
                           p->path, report);
}

/* The property of "name.property"; NULL: the pair belongs to another profile. */
static const char *property_of(const struct cli_pair *pair, const char *name)
{
    size_t size = strlen(name);

    return strncmp(pair->name, name, size) == 0 && pair->name[size] == '.' ? pair->name + size + 1
                                                                           : NULL;
}

const char *cli_profiles_next(struct cli_profiles *p, size_t *at)
{
    const struct cli_pair *pair;

    while ((pair = cli_pairs_at(&p->pairs, (*at)++)) != NULL) {
        const char *dot = strchr(pair->name, '.');

        if (dot != NULL && strcmp(dot + 1, CLI_PROFILE_BROKER) == 0)
            return cli_pairs_text(&p->pairs, "%.*s", (int)(dot - pair->name), pair->name);
    }
    return NULL;
}

const char *cli_profiles_get(struct cli_profiles *p, const char *name, const char *property)
{
    return cli_pairs_get(&p->pairs, cli_pairs_text(&p->pairs, "%s.%s", name, property));
}

void cli_profiles_set(struct cli_profiles *p, const char *name, struct cli_pair property)
{
    cli_pairs_set(&p->pairs, cli_pairs_text(&p->pairs, "%s.%s", name, property.name),
                  property.value);
}

void cli_profiles_remove(struct cli_profiles *p, const char *name)
{
    for (size_t i = p->pairs.at.count; i > 0; i--) {
        const struct cli_pair *pair = cli_pairs_at(&p->pairs, i - 1);

        if (property_of(pair, name) != NULL ||
            (strcmp(pair->name, CLI_PROFILE_DEFAULT) == 0 && strcmp(pair->value, name) == 0))
            cli_pairs_set(&p->pairs, pair->name, NULL);
    }
}

enum err cli_profiles_check_known(struct cli_profiles *p, const char *name, struct report *report)
{
    if (cli_profiles_get(p, name, CLI_PROFILE_BROKER) != NULL)
        return E_OK;
    report_set(report, "there is no profile %s; `dlog profile list` shows what there is", name);
    return E_NOT_FOUND;
}

enum err cli_profiles_check_new(struct cli_profiles *p, const char *name, struct report *report)
{
    size_t size = strlen(name);

    if (size == 0 || size > NAME_SIZE_MAX || strspn(name, NAME_LETTERS) != size) {
        report_set(report, "'%s' is no name for a profile: use up to %d letters, digits, - and _",
                   name, NAME_SIZE_MAX);
        return E_INVAL;
    }
    if (cli_profiles_get(p, name, CLI_PROFILE_BROKER) == NULL)
        return E_OK;
    report_set(report, "profile %s exists already: `dlog profile remove %s` makes room", name,
               name);
    return E_EXISTS;
}

/* ---- the one of a command ---- */

static bool has_addresses(struct cli_profiles *p, const char *name, const char *broker)
{
    const char *known = cli_profiles_get(p, name, CLI_PROFILE_BROKER);
    struct slice address;
    size_t pos = 0, count = 0;

    for (; config_list_next(broker, &pos, &address); count++) {
        if (!config_list_has(known, address))
            return false;
    }
    return count > 0;
}

/* Rules 2 and 3. Of several profiles for one cluster the default wins, then the first. */
static const char *unnamed_find(struct cli_profiles *p, const char *broker)
{
    const char *name = cli_pairs_get(&p->pairs, CLI_PROFILE_DEFAULT);
    size_t at = 0;

    if (broker == NULL || (name != NULL && has_addresses(p, name, broker)))
        return name;
    do
        name = cli_profiles_next(p, &at);
    while (name != NULL && !has_addresses(p, name, broker));
    return name;
}

/* librdkafka has two names for one property, and two properties for one CA. */
static void property_set(struct cli_pairs *properties, const char *name, const char *value)
{
    if (strcmp(name, "ssl.ca.location") == 0)
        cli_pairs_set(properties, "ssl.ca.pem", NULL);
    cli_pairs_set(properties, strcmp(name, "sasl.mechanisms") == 0 ? "sasl.mechanism" : name,
                  value);
}

/* The profile, then $DLOG_PASSWORD, then -X: the later one wins. */
static enum err properties_fill(struct cli *cli, struct report *report)
{
    struct cli_pairs *to = cli->properties;
    const struct cli_pair *pair;
    const char *given, *value;
    char name[PROPERTY_SIZE];
    size_t at = 0;

    vec_clear(&to->at);
    while (cli->profile != NULL && (pair = cli_pairs_at(&cli->profiles->pairs, at++)) != NULL) {
        const char *property = property_of(pair, cli->profile);

        if (property != NULL && strcmp(property, CLI_PROFILE_BROKER) != 0)
            property_set(to, property, pair->value);
    }
    if (env_get("DLOG_PASSWORD") != NULL)
        property_set(to, "sasl.password", env_get("DLOG_PASSWORD"));
    for (at = 0; (given = cli_args_next(cli->args, "client-property", &at)) != NULL;) {
        if (cli_args_pair(given, sizeof(name), name, &value) != E_OK) {
            report_set(report, "-X %s: must be NAME=VALUE", given);
            return E_INVAL;
        }
        property_set(to, name, value);
    }
    if (cli_profile_wants_login(cli) && cli_pairs_get(to, "sasl.mechanism") == NULL &&
        cli_pairs_get(to, "sasl.username") != NULL)
        property_set(to, "sasl.mechanism", "SCRAM-SHA-512"); /* librdkafka would try Kerberos */
    return to->err;
}

static void exposure_warn(const struct cli *cli)
{
    const char *path = cli->profiles->path;
    struct stat status;

    if (cli_profiles_get(cli->profiles, cli->profile, "sasl.password") != NULL &&
        stat(path, &status) == 0 && (status.st_mode & (S_IRGRP | S_IROTH)) != 0)
        cli_note(cli, "others can read the passwords in %s: chmod 600 it", path);
}

enum err cli_profile_choose(struct cli *cli, const char *name, struct report *report)
{
    const char *broker = cli_args_get(cli->args, "broker");

    if (name == NULL)
        name = cli_args_get(cli->args, "profile");
    if (name == NULL)
        name = env_get("DLOG_PROFILE");
    if (broker == NULL && (name == NULL || name[0] == 0))
        broker = env_get("DLOG_BROKER");
    if (broker != NULL && broker[0] == 0)
        broker = NULL;
    if (name == NULL)
        name = unnamed_find(cli->profiles, broker);
    cli->profile = name == NULL || name[0] == 0 ? NULL : name;
    if (cli->profile != NULL) {
        enum err e = cli_profiles_check_known(cli->profiles, name, report);

        if (e != E_OK)
            return e;
        exposure_warn(cli);
        if (broker == NULL)
            broker = cli_profiles_get(cli->profiles, name, CLI_PROFILE_BROKER);
    }
    cli->broker = broker != NULL ? broker : BROKER_DEFAULT;
    return properties_fill(cli, report);
}

const char *cli_profile_property(const struct cli *cli, const char *name)
{
    return cli_pairs_get(cli->properties, name);
}

static bool has_protocol(const struct cli *cli, const char *name)
{
    const char *protocol = cli_profile_property(cli, "security.protocol");

    return protocol != NULL && strcasecmp(protocol, name) == 0;
}

bool cli_profile_wants_tls(const struct cli *cli)
{
    return has_protocol(cli, "ssl") || has_protocol(cli, "sasl_ssl");
}

bool cli_profile_wants_login(const struct cli *cli)
{
    return has_protocol(cli, "sasl_plaintext") || has_protocol(cli, "sasl_ssl");
}
