#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/report.h"
#include "cli/cli_args.h"
#include "cli/cli_cluster.h"
#include "wire/create_topics.h"

struct cli;

/*
 * Topic: what the topic commands share. Answers live in the arena of the link.
 */
enum { CLI_TOPIC_CHANGE_MS = CLI_LINK_TIMEOUT_MS - 1000 }; /* the broker gives up before we do */

/*
 * Like cli_link_open(), but rejects unknown properties, and waits a moment for a broker that is
 * starting: a topic command is often the next line of a script.
 */
NODISCARD enum err cli_topic_connect(const struct cli *cli, struct cli_link **link_out,
                                     struct report *report);

/*
 * A link to the broker that the cluster names as its controller, or else to any other.
 *
 *   E_TIMEOUT  no broker answers at its advertised address; errors of cli_topic_connect()
 */
NODISCARD enum err cli_topic_connect_controller(const struct cli *cli, struct cli_link **link_out,
                                                struct report *report);

/* The settings of --set and --config, for a new topic. */
struct cli_topic_settings {
    struct arena arena; /* owns the texts */
    struct wire_create_topics_request_creatable_topic_config at[CLI_ARGS_MAX + 1];
    int32_t count; /* at most CLI_ARGS_MAX, so that the caller can add one */
};

/* Release `settings_out` also after an error. E_INVAL, E_NOMEM */
NODISCARD enum err cli_topic_settings_read(const struct cli *cli,
                                           struct cli_topic_settings *settings_out,
                                           struct report *report);
void cli_topic_settings_release(struct cli_topic_settings *settings);

/*
 * Like cli_cluster_offsets(), but tries again while leaders change.
 *
 *   E_TIMEOUT  a partition still has no leader that answers
 *   E_IO       a leader refuses; errors of a link
 */
NODISCARD enum err cli_topic_offsets(const struct cli *cli, struct cli_link *link,
                                     struct cli_cluster_offset *offsets, size_t count,
                                     struct report *report);
