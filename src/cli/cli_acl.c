#include "cli/cli_acl.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/address.h"
#include "base/sort.h"
#include "cli/cli.h"
#include "cli/cli_rows.h"
#include "config/config.h"
#include "wire/acl.h"

enum { ACLS_MAX = 10 * 1000 * 1000, TEXTS_SIZE_MAX = 1 << 30, PRINCIPAL_SIZE = 4096 };

/* The numbers of Kafka's protocol, and their names. */
enum { ANY = 1 };
enum { TOPIC = 2, GROUP, CLUSTER, TRANSACTIONAL_ID };
enum { MATCH = 2, LITERAL, PREFIXED };
enum { DENY = 2, ALLOW };
enum {
    ALL = 2,
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    CLUSTER_ACTION,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    IDEMPOTENT_WRITE,
    TWO_PHASE_COMMIT = 15,
    OPERATION_END
};
enum { FIRST_NAMED = 2 };

static const char *const PATTERNS[] = {"match", "literal", "prefixed", NULL};
static const char *const PERMISSIONS[] = {"deny", "allow", NULL};

static const char USER[] = "User:";
static const char CLUSTER_NAME[] = "kafka-cluster";

#define BIT(operation) (1u << (operation))
#define CONFIGS        (BIT(DESCRIBE_CONFIGS) | BIT(ALTER_CONFIGS))

/*
 * Sets of operations on a kind of resource. The roles are those of kafka-acls.sh, so that each tool
 * removes what the other has added.
 */
static const struct kind {
    int8_t resource;
    unsigned has; /* besides ALL */
    unsigned producer;
    unsigned consumer;
} KINDS[] = {
    {TOPIC,
     BIT(READ) | BIT(WRITE) | BIT(CREATE) | BIT(DELETE) | BIT(ALTER) | BIT(DESCRIBE) | CONFIGS,
     BIT(WRITE) | BIT(DESCRIBE) | BIT(CREATE), BIT(READ) | BIT(DESCRIBE)},
    {GROUP, BIT(READ) | BIT(DELETE) | BIT(DESCRIBE) | CONFIGS, 0, BIT(READ)},
    {CLUSTER,
     BIT(CREATE) | BIT(ALTER) | BIT(DESCRIBE) | BIT(CLUSTER_ACTION) | BIT(IDEMPOTENT_WRITE) |
         CONFIGS,
     0, 0},
    {TRANSACTIONAL_ID, BIT(WRITE) | BIT(DESCRIBE) | BIT(TWO_PHASE_COMMIT),
     BIT(WRITE) | BIT(DESCRIBE), 0},
};
enum { KIND_COUNT = sizeof(KINDS) / sizeof(KINDS[0]) };

static const char *name_of(const char *const *names, int number)
{
    for (int i = 0; names[i] != NULL; i++) {
        if (FIRST_NAMED + i == number)
            return names[i];
    }
    return "unknown";
}

void cli_acls_init(struct cli_acls *acls)
{
    vec_init(&acls->at, sizeof(struct cli_acl), ACLS_MAX);
    arena_init(&acls->texts, TEXTS_SIZE_MAX);
    acls->err = E_OK;
}

void cli_acls_release(struct cli_acls *acls)
{
    if (acls == NULL)
        return;
    vec_release(&acls->at);
    arena_release(&acls->texts);
}

static struct slice text_keep(struct cli_acls *acls, struct slice text)
{
    struct slice copy = text.at == NULL ? text : arena_copy(&acls->texts, text);

    if (text.size > 0 && copy.at == NULL)
        acls->err = E_NOMEM;
    return copy;
}

void cli_acls_add(struct cli_acls *acls, const struct cli_acl *acl)
{
    struct cli_acl copy = *acl;

    copy.name = text_keep(acls, acl->name);
    copy.principal = text_keep(acls, acl->principal);
    copy.host = text_keep(acls, acl->host);
    if (acls->err == E_OK)
        acls->err = vec_push(&acls->at, &copy);
}

/* ---- from options ---- */

/* One list in the making; `acl` has the fields that are chosen so far. */
struct reading {
    struct cli_acls *acls;
    const struct cli_args *args;
    struct cli_acl acl;
    unsigned operations; /* of --operation */
    struct report *report;
};

static enum err refuse(const struct reading *r, const char *complaint)
{
    report_set(r->report, "%s", complaint);
    return E_INVAL;
}

/* describe-configs is DescribeConfigs and DESCRIBE_CONFIGS, too. */
static bool is_spelling_of(struct slice given, const char *name)
{
    for (size_t i = 0; i < given.size; i++) {
        if (given.at[i] == '-' || given.at[i] == '_')
            continue;
        name += *name == '-';
        if (*name == 0 || tolower(given.at[i]) != *name++)
            return false;
    }
    return *name == 0;
}

static enum err operations_read(struct reading *r)
{
    struct slice item;
    const char *list;

    for (size_t at = 0; (list = cli_args_next(r->args, "operation", &at)) != NULL;) {
        for (size_t pos = 0; config_list_next(list, &pos, &item);) {
            int i = 0;

            while (wire_acl_operations[i] != NULL && !is_spelling_of(item, wire_acl_operations[i]))
                i++;
            if (wire_acl_operations[i] == NULL) {
                report_set(r->report, "--operation %s: must be one of", list);
                for (i = 0; wire_acl_operations[i] != NULL; i++)
                    report_append(r->report, "%s %s", i == 0 ? "" : ",", wire_acl_operations[i]);
                return E_INVAL;
            }
            r->operations |= BIT(FIRST_NAMED + i);
        }
    }
    return E_OK;
}

/* The next name of that kind of resource in the options, or NULL. Start with `*at` 0. */
static const char *name_next(const struct reading *r, const struct kind *kind, size_t *at)
{
    if (kind->resource != CLUSTER)
        return cli_args_next(r->args, name_of(wire_acl_resources, kind->resource), at);
    return cli_args_has(r->args, "cluster") && (*at)++ == 0 ? CLUSTER_NAME : NULL;
}

static bool has_resource(const struct reading *r)
{
    for (size_t i = 0; i < KIND_COUNT; i++) {
        if (cli_args_has(r->args, name_of(wire_acl_resources, KINDS[i].resource)))
            return true;
    }
    return false;
}

static void operations_add(struct reading *r, unsigned operations)
{
    for (int operation = ALL; operation < OPERATION_END; operation++) {
        r->acl.operation = (int8_t)operation;
        if ((operations & BIT(operation)) != 0)
            cli_acls_add(r->acls, &r->acl);
    }
}

/* An entry that could never apply is a mistake, and one that denies would give false safety. */
static enum err resource_check(const struct reading *r, const struct kind *kind, const char *name,
                               unsigned operations)
{
    const char *option = name_of(wire_acl_resources, kind->resource);
    bool is_all = strcmp(name, "*") == 0;

    if (name[0] == 0) {
        report_set(r->report, "--%s: the name is empty", option);
    } else if (is_all ? r->acl.pattern == PREFIXED : name[strlen(name) - 1] == '*') {
        report_set(r->report,
                   "--%s %s: '*' alone means all; for names that begin alike, give the beginning "
                   "and --prefix",
                   option, name);
    } else if (operations == 0) {
        report_set(r->report, "--%s does not belong to this role; use --operation", option);
    } else if ((operations & ~(kind->has | BIT(ALL))) != 0) {
        report_set(r->report, "--%s has only the operations all", option);
        for (int operation = READ; operation < OPERATION_END; operation++) {
            if ((kind->has & BIT(operation)) != 0)
                report_append(r->report, ", %s", name_of(wire_acl_operations, operation));
        }
    } else {
        return E_OK;
    }
    return E_INVAL;
}

static enum err kind_add(struct reading *r, const struct kind *kind)
{
    bool is_prefix = cli_args_has(r->args, "prefix") && kind->resource != CLUSTER;
    unsigned operations = r->operations | (cli_args_has(r->args, "producer") ? kind->producer : 0) |
                          (cli_args_has(r->args, "consumer") ? kind->consumer : 0);
    const char *name;
    enum err e = E_OK;

    r->acl.resource = kind->resource;
    r->acl.pattern = is_prefix ? PREFIXED : LITERAL;
    if (cli_args_has(r->args, "admin")) {
        r->acl.name = slice_of_text(kind->resource == CLUSTER ? CLUSTER_NAME : "*");
        operations_add(r, BIT(ALL));
    }
    for (size_t at = 0; e == E_OK && (name = name_next(r, kind, &at)) != NULL;) {
        e = resource_check(r, kind, name, operations);
        r->acl.name = slice_of_text(name);
        operations_add(r, operations);
    }
    return e;
}

static enum err host_add(struct reading *r, const char *host)
{
    struct address_range range;
    enum err e = E_OK;

    r->acl.host = slice_of_text(host);
    if (strcmp(host, "*") != 0 && address_parse(r->acl.host, &range) != E_OK) {
        report_set(r->report, "--host %s: must be an address or a range; names are not looked up",
                   host);
        return E_INVAL;
    }
    for (size_t i = 0; e == E_OK && i < KIND_COUNT; i++)
        e = kind_add(r, &KINDS[i]);
    return e;
}

static enum err entries_add(struct reading *r)
{
    bool has_role = cli_args_has(r->args, "producer") || cli_args_has(r->args, "consumer");
    const char *host;
    enum err e = E_OK;

    if (cli_args_has(r->args, "admin")) {
        if (has_role || r->operations != 0 || has_resource(r) || cli_args_has(r->args, "prefix"))
            return refuse(r, "--admin is about everything; for less use --operation all");
    } else if (!has_role && r->operations == 0) {
        return refuse(r, "say which rights: --producer, --consumer, --admin or --operation");
    } else if (!has_resource(r)) {
        return refuse(r, "say on what: --topic, --group, --transactional-id or --cluster");
    }
    r->acl.permission = cli_args_has(r->args, "deny") ? DENY : ALLOW;
    if (!cli_args_has(r->args, "host"))
        return host_add(r, "*");
    for (size_t at = 0; e == E_OK && (host = cli_args_next(r->args, "host", &at)) != NULL;)
        e = host_add(r, host);
    return e;
}

/* Filters for the resources of the options, or one for all. */
static void filters_add(struct reading *r)
{
    const char *name;

    if (!has_resource(r))
        cli_acls_add(r->acls, &r->acl);
    for (size_t i = 0; i < KIND_COUNT; i++) {
        for (size_t at = 0; (name = name_next(r, &KINDS[i], &at)) != NULL;) {
            struct cli_acl filter = r->acl;

            filter.resource = KINDS[i].resource;
            filter.name = slice_of_text(name);
            filter.pattern = MATCH;
            cli_acls_add(r->acls, &filter);
        }
    }
}

static enum err user_add(struct reading *r, const char *user, enum cli_acls_use use)
{
    char principal[PRINCIPAL_SIZE];
    enum err e = E_OK;

    if (strncmp(user, USER, strlen(USER)) == 0)
        user += strlen(USER);
    if (user[0] == 0 || strlen(USER) + strlen(user) >= sizeof(principal))
        return refuse(r, "the name of a user is empty or too long");
    snprintf(principal, sizeof(principal), "%s%s", USER, user);
    r->acl.principal = slice_of_text(principal);
    if (use == CLI_ACLS_ENTRIES)
        e = entries_add(r);
    else
        filters_add(r);
    r->acl.principal = slice_of(NULL, 0);
    return e;
}

enum err cli_acls_read(struct cli_acls *acls, const struct cli_args *args, enum cli_acls_use use,
                       struct report *report)
{
    static const char *const NARROWING[] = {"producer", "consumer", "admin", "operation",
                                            "prefix",   "host",     "deny"};
    struct reading r = {
        .acls = acls,
        .args = args,
        .acl = {.resource = ANY, .pattern = ANY, .operation = ANY, .permission = ANY},
        .report = report,
    };
    int count = cli_args_word_count(args);
    enum err e = operations_read(&r);

    for (size_t i = 0; use == CLI_ACLS_OF_USERS && i < sizeof(NARROWING) / sizeof(*NARROWING);
         i++) {
        if (cli_args_has(args, NARROWING[i]) || has_resource(&r))
            return refuse(&r, "--all removes every entry of a user, and takes no other options");
    }
    for (int i = 0; e == E_OK && i < count; i++)
        e = user_add(&r, cli_args_word(args, i), use);
    if (e == E_OK && use == CLI_ACLS_THAT_COUNT && count > 0)
        e = user_add(&r, "*", use);
    else if (e == E_OK && use == CLI_ACLS_THAT_COUNT)
        filters_add(&r);
    return e == E_OK ? acls->err : e;
}

/* ---- for people ---- */

static int by_user(const void *left, const void *right)
{
    const struct cli_acl *a = left, *b = right;
    const int orders[] = {
        slice_compare(a->principal, b->principal),
        a->resource - b->resource,
        slice_compare(a->name, b->name),
        a->pattern - b->pattern,
        a->permission - b->permission,
        a->operation - b->operation,
        slice_compare(a->host, b->host),
    };

    for (size_t i = 0; i < sizeof(orders) / sizeof(orders[0]); i++) {
        if (orders[i] != 0)
            return orders[i];
    }
    return 0;
}

int cli_acls_print(struct cli_acls *acls, const struct cli *cli)
{
    static const struct cli_column COLUMNS[] = {{"PRINCIPAL", "principal"},
                                                {"PERMISSION", "permission"},
                                                {"OPERATION", "operation"},
                                                {"RESOURCE", "resource"},
                                                {"NAME", "name"},
                                                {"PATTERN", "pattern"},
                                                {"HOST", "host"}};
    struct cli_rows rows;

    if (acls->err != E_OK)
        return cli_failed(cli, acls->err, &(struct report){0});
    sort_array(acls->at.at, acls->at.count, sizeof(struct cli_acl), by_user);
    cli_rows_init(&rows, cli, COLUMNS, sizeof(COLUMNS) / sizeof(COLUMNS[0]));
    for (size_t i = 0; i < acls->at.count; i++) {
        const struct cli_acl *a = vec_at(&acls->at, i);

        if (i > 0 && by_user(a, a - 1) == 0)
            continue;
        cli_rows_slice(&rows, a->principal);
        cli_rows_text(&rows, name_of(PERMISSIONS, a->permission));
        cli_rows_text(&rows, name_of(wire_acl_operations, a->operation));
        cli_rows_text(&rows, name_of(wire_acl_resources, a->resource));
        cli_rows_slice(&rows, a->name);
        cli_rows_text(&rows, name_of(PATTERNS, a->pattern));
        cli_rows_slice(&rows, a->host);
    }
    return cli_rows_print(&rows);
}
