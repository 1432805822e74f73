#pragma once

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"

struct cli;
struct cli_link;
struct wire_describe_user_scram_credentials_response;

/*
 * Names: each topic, group or user that there is, one call a name; `name` is borrowed for the call.
 */
struct cli_names {
    void (*take)(struct cli_names *names, struct slice name);
};

/* Errors of a link. */
NODISCARD enum err cli_names_topics(struct cli_link *link, struct cli_names *names,
                                    struct report *report);
NODISCARD enum err cli_names_groups(const struct cli *cli, struct cli_link *link,
                                    struct cli_names *names, struct report *report);
NODISCARD enum err cli_names_users(struct cli_link *link, struct cli_names *names,
                                   struct report *report);

/* All users with their mechanisms. Errors of a link; E_IO: the broker refuses. */
NODISCARD enum err cli_names_ask_users(struct cli_link *link,
                                       struct wire_describe_user_scram_credentials_response *out,
                                       struct report *report);

/*
 * After a topic or group was not found: adds the one that was perhaps meant (cli_nearest.h) to the
 * report, or nothing when the cluster does not tell its names.
 */
void cli_nearest_topic_of(struct cli_link *link, struct slice name, struct report *report);
void cli_nearest_topic(const struct cli *cli, struct slice name, struct report *report);
void cli_nearest_group(const struct cli *cli, struct slice name, struct report *report);
