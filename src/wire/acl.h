#pragma once

/* Words for the numbers in access control entries. Each list begins at the number 2 and ends with
 * NULL. */
extern const char *const wire_acl_resources[];
extern const char *const wire_acl_operations[];

/* "topic", "idempotent-write"; "any" for a number without a word. */
const char *wire_acl_resource_name(int resource);
const char *wire_acl_operation_name(int operation);
