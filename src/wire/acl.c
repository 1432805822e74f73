#include "wire/acl.h"

#include <stddef.h>

const char *const wire_acl_resources[] = {
    "topic", "group", "cluster", "transactional-id", "delegation-token", "user", NULL};
const char *const wire_acl_operations[] = {"all",
                                           "read",
                                           "write",
                                           "create",
                                           "delete",
                                           "alter",
                                           "describe",
                                           "cluster-action",
                                           "describe-configs",
                                           "alter-configs",
                                           "idempotent-write",
                                           "create-tokens",
                                           "describe-tokens",
                                           "two-phase-commit",
                                           NULL};

static const char *name_of(const char *const *names, int number)
{
    for (int i = 0; names[i] != NULL; i++) {
        if (i + 2 == number)
            return names[i];
    }
    return "any";
}

const char *wire_acl_resource_name(int resource)
{
    return name_of(wire_acl_resources, resource);
}

const char *wire_acl_operation_name(int operation)
{
    return name_of(wire_acl_operations, operation);
}
