#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"
#include "meta/rights.h"

struct config;
struct request;

/*
 * The one gate. Every handler asks it before it looks at, changes or even
 * reveals a resource. With authorizer.class.name it allows what super.users and the access control
 * entries of the metadata allow (meta/rights.h), else everything.
 */
enum authorise_operation {
    AUTHORISE_NONE, /* for tables: there is nothing to ask for */
    AUTHORISE_READ = META_ACL_READ,
    AUTHORISE_WRITE = META_ACL_WRITE,
    AUTHORISE_CREATE = META_ACL_CREATE,
    AUTHORISE_DELETE = META_ACL_DELETE,
    AUTHORISE_ALTER = META_ACL_ALTER,
    AUTHORISE_DESCRIBE = META_ACL_DESCRIBE,
    AUTHORISE_CLUSTER_ACTION = META_ACL_CLUSTER_ACTION,
    AUTHORISE_DESCRIBE_CONFIGS = META_ACL_DESCRIBE_CONFIGS,
    AUTHORISE_ALTER_CONFIGS = META_ACL_ALTER_CONFIGS,
    AUTHORISE_IDEMPOTENT_WRITE = META_ACL_IDEMPOTENT_WRITE
};

enum authorise_resource {
    AUTHORISE_TOPIC = META_ACL_TOPIC,
    AUTHORISE_GROUP = META_ACL_GROUP,
    AUTHORISE_CLUSTER = META_ACL_CLUSTER, /* its name is "kafka-cluster" */
    AUTHORISE_TRANSACTIONAL_ID = META_ACL_TRANSACTIONAL_ID
};

/* What a start has set; of the broker, and the same for all of its life. */
struct authorise_rules {
    bool is_on;
    bool allows_if_no_acl;
    const char *super_users; /* borrowed, like the next */
    const char *metrics_users;
};

struct authorise_rules authorise_rules_of(const struct config *config);

/* May whoever sent `req` do `operation` on the resource called `name`? A no is audited. */
bool authorise(const struct request *req, enum authorise_operation operation,
               enum authorise_resource resource, struct slice name);

/* The same for the cluster as a whole. */
bool authorise_cluster(const struct request *req, enum authorise_operation operation);

/* The same for a topic, where that right on the cluster is enough, too. */
bool authorise_either(const struct request *req, enum authorise_operation operation,
                      struct slice topic);

/* Where a no refuses nothing that was asked for: a list leaves something out, or another right will
 * do. */
bool authorise_quietly(const struct request *req, enum authorise_operation operation,
                       enum authorise_resource resource, struct slice name);
bool authorise_cluster_quietly(const struct request *req, enum authorise_operation operation);

/* May it be done to any resource of that kind? */
bool authorise_any(const struct request *req, enum authorise_operation operation,
                   enum authorise_resource resource);

/* What may be done with a resource, as a set of Kafka's operation numbers (KIP-430). */
int32_t authorise_operations(const struct request *req, enum authorise_resource resource,
                             struct slice name);
