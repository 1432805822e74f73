#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"

struct config;

/*
 * Config_kafka_env: settings as the container images of Apache Kafka, Confluent and Bitnami take
 * them, for `dlogd --kafka-env`. docs/containers.md is the manual.
 *
 *     KAFKA_LOG_DIRS, KAFKA_CFG_LOG_DIRS    log.dirs      _ is '.', __ is '_', ___ is '-'
 *     CLUSTER_ID, KAFKA_KRAFT_CLUSTER_ID    cluster.id
 *     KAFKA_HEAP_OPTS and its like          nothing: they are for Java or for the image's scripts
 *
 *     config_set_kafka_env(c, envp, &report);
 *     ... DLOG_ variables, which win; a file, which loses ...
 *     config_complete_as_kafka(c, envp, &report);
 */

/*
 * `envp`: NAME=VALUE, and NULL at the end. KAFKA_CFG_ wins over KAFKA_. From now on `c` tolerates
 * unknown names (config_tolerate_unknown). Errors as config_set, and
 *
 *   E_INVAL  the variables are those of a cluster with ZooKeeper, or name a Java class that decides
 *            who a client is
 */
NODISCARD enum err config_set_kafka_env(struct config *c, char *const *envp, struct report *report);

/*
 * After all is set: without `listeners`, listen on every address at the ports of
 * KAFKA_ADVERTISED_LISTENERS, or at 9092; serve no gRPC unless asked to.
 *
 *   E_INVAL  nothing says what a listener speaks. Kafka refuses that, too; to guess PLAINTEXT would
 *            open a port whose protection was mistyped
 *   E_NOMEM
 */
NODISCARD enum err config_complete_as_kafka(struct config *c, char *const *envp,
                                            struct report *report);

/* Might an unknown setting of this name be meant to keep somebody out? */
bool config_sounds_protective(struct slice name);
