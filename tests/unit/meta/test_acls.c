#include "meta/acls.h"

#include <stdio.h>
#include <string.h>

#include "meta/rights.h"
#include "unit.h"
#include "wire/create_acls.h"
#include "wire/delete_acls.h"
#include "wire/describe_acls.h"

/*
 * Entries are written as kafka-acls.sh lists them:
 *
 *     "allow User:ann from * READ topic orders", "deny User:* from 10.0.0.0/8 ALL topic pay*"
 *
 * A name that ends in '*' is a prefix, unless it is "*" alone.
 */
struct world {
    struct meta_image *image;
    struct meta_records records;
    struct arena arena;
    struct rng rng;
    struct meta_control control;
};

static void world_open(struct world *w)
{
    *w = (struct world){.image = meta_image_new(1)};
    rng_init(&w->rng, 1);
    meta_records_init(&w->records);
    arena_init(&w->arena, 1 << 24);
    w->control = (struct meta_control){
        .image = w->image, .arena = &w->arena, .rng = &w->rng, .records = &w->records};
}

static void world_close(struct world *w)
{
    meta_records_release(&w->records);
    arena_release(&w->arena);
    meta_image_free(w->image);
}

/* What was decided happens. */
static size_t commit(struct world *w)
{
    struct report report = {{0}};
    size_t count = meta_records_count(&w->records);

    for (size_t i = 0; i < count; i++)
        assert_int_equal(meta_image_apply(w->image, meta_records_at(&w->records, i), NULL, &report),
                         E_OK);
    meta_records_clear(&w->records);
    return count;
}

static int8_t number_of(const char *word, const char *words)
{
    int8_t number = 2; /* the first word */

    for (const char *at = words; *at != 0; number++) {
        size_t size = strcspn(at, " ");

        if (size == strlen(word) && memcmp(at, word, size) == 0)
            return number;
        at += size + (at[size] == ' ');
    }
    fail_msg("%s is none of %s", word, words);
    return 0;
}

static const char OPERATIONS[] = "ALL READ WRITE CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION "
                                 "DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE";
static const char RESOURCES[] = "topic group cluster txn token user";

struct words {
    char at[7][64];
};

static struct words split(const char *text)
{
    struct words w = {{{0}}};

    assert_int_equal(sscanf(text, "%63s %63s from %63s %63s %63s %63s", w.at[0], w.at[1], w.at[2],
                            w.at[3], w.at[4], w.at[5]),
                     6);
    return w;
}

static struct wire_create_acls_request_acl_creation entry_of(struct words *w)
{
    struct wire_create_acls_request_acl_creation in;
    size_t size = strlen(w->at[5]);
    bool is_prefix = size > 1 && w->at[5][size - 1] == '*';

    wire_create_acls_request_acl_creation_init(&in);
    in.permission_type = strcmp(w->at[0], "deny") == 0 ? META_ACL_DENY : META_ACL_ALLOW;
    in.principal = slice_of_text(w->at[1]);
    in.host = slice_of_text(w->at[2]);
    in.operation = number_of(w->at[3], OPERATIONS);
    in.resource_type = number_of(w->at[4], RESOURCES);
    in.resource_pattern_type = is_prefix ? META_ACL_PREFIXED : META_ACL_LITERAL;
    in.resource_name = slice_of(w->at[5], size - is_prefix);
    return in;
}

/* Returns the error. */
static int create(struct world *world, const char *text)
{
    struct words words = split(text);
    struct wire_create_acls_request_acl_creation entry = entry_of(&words);
    struct wire_create_acls_request in = {.creations = &entry, .creations_count = 1};
    struct wire_create_acls_response out = {0};

    assert_int_equal(meta_create_acls(&world->control, &in, &out), E_OK);
    assert_int_equal(out.results_count, 1);
    commit(world);
    return out.results[0].error_code;
}

struct judged {
    const char *who; /* "User:ann from 10.1.2.3 READ topic orders", behind a word for split() */
    enum meta_verdict verdict;
};

static void judge(const struct world *world, const struct judged *cases, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct words w = split(cases[i].who);
        struct meta_user user = {slice_of_text(w.at[1]), slice_of_text(w.at[2])};
        enum meta_verdict got = meta_judge(
            world->image, &user, (enum meta_acl_operation)number_of(w.at[3], OPERATIONS),
            (enum meta_acl_resource)number_of(w.at[4], RESOURCES), slice_of_text(w.at[5]));

        if (got != cases[i].verdict)
            fail_msg("%s: %d, not %d", cases[i].who, got, cases[i].verdict);
    }
}

/* The rules of rights.h, as Apache Kafka's StandardAuthorizer has them. */
static void rules(void **state)
{
    static const char *const ENTRIES[] = {
        "allow User:ann from * READ topic orders",
        "allow User:bob from * WRITE topic ord*",
        "deny User:bob from 10.0.0.9 WRITE topic orders-eu",
        "deny User:bob from * READ topic or*",
        "allow User:* from 10.0.0.0/8 DESCRIBE group *",
        "deny User:eve from * ALL topic *",
        "allow User:eve from * ALL topic eves",
        "allow User:ann from * ALTER_CONFIGS cluster kafka-cluster",
        "allow User:ann from 2001:db8::/32 ALL txn pay",
        "deny User:ann from 2001:db8:0:0:0:0:0:9 ALL txn pay",
        "allow User:zoe from * ALL topic zoe",
    };
    static const struct judged CASES[] = {
        {"? User:ann from 1.2.3.4 READ topic orders", META_ALLOWED},
        {"? User:ann from 1.2.3.4 DESCRIBE topic orders", META_ALLOWED}, /* implied */
        {"? User:ann from 1.2.3.4 WRITE topic orders", META_DENIED},
        {"? User:ann from 1.2.3.4 READ topic order", META_DENIED}, /* "ord*" is about it */
        {"? User:ann from 1.2.3.4 READ group orders", META_DENIED},
        {"? User:ann from 1.2.3.4 READ txn orders", META_NO_ACL},
        {"? User:bob from 1.2.3.4 WRITE topic ord", META_ALLOWED},
        {"? User:bob from 1.2.3.4 WRITE topic orders-eu", META_ALLOWED},
        {"? User:bob from 10.0.0.9 WRITE topic orders-eu", META_DENIED},
        {"? User:bob from 10.0.0.9 WRITE topic orders-us", META_ALLOWED},
        {"? User:bob from 1.2.3.4 READ topic orders", META_DENIED},
        {"? User:bob from 1.2.3.4 DESCRIBE topic orders", META_ALLOWED}, /* deny implies nothing */
        {"? User:bob from 1.2.3.4 WRITE topic or", META_DENIED},
        {"? User:joe from 10.200.0.1 DESCRIBE group any", META_ALLOWED},
        {"? User:joe from 11.0.0.1 DESCRIBE group any", META_DENIED},
        {"? User:joe from 10.200.0.1 READ group any", META_DENIED},
        {"? User:eve from 1.2.3.4 READ topic eves", META_DENIED},
        {"? User:ann from 1.2.3.4 DESCRIBE_CONFIGS cluster kafka-cluster", META_ALLOWED},
        {"? User:ann from 1.2.3.4 ALTER cluster kafka-cluster", META_DENIED},
        {"? User:ann from 2001:db8::7 WRITE txn pay", META_ALLOWED},
        {"? User:ann from 2001:db8::9 WRITE txn pay", META_DENIED}, /* as Java spells it */
        {"? User:ann from 1.2.3.4 WRITE txn pay", META_DENIED},
        {"? User:Ann from 1.2.3.4 READ topic orders", META_DENIED},
        {"? User:zoe from 1.2.3.4 ALTER topic zoe", META_ALLOWED},
    };
    struct world w;

    world_open(&w);
    judge(&w, &(struct judged){"? User:ann from 1.2.3.4 READ topic orders", META_NO_ACL}, 1);
    for (size_t i = 0; i < sizeof(ENTRIES) / sizeof(ENTRIES[0]); i++)
        assert_int_equal(create(&w, ENTRIES[i]), 0);
    judge(&w, CASES, sizeof(CASES) / sizeof(CASES[0]));
    world_close(&w);
}

static bool may_write_somewhere(const struct world *w, const char *principal, bool if_no_acl)
{
    struct meta_user user = {slice_of_text(principal), slice_of_text("1.2.3.4")};

    return meta_judge_any(w->image, &user, META_ACL_WRITE, META_ACL_TOPIC, if_no_acl);
}

/* Who may write to some topic may use an idempotent producer. */
static void some_resource(void **state)
{
    struct world w;

    world_open(&w);
    assert_false(may_write_somewhere(&w, "User:ann", false));
    assert_true(may_write_somewhere(&w, "User:ann", true));
    create(&w, "allow User:ann from * WRITE topic a*");
    create(&w, "allow User:bob from * WRITE topic b");
    create(&w, "allow User:eve from * WRITE topic eve");
    create(&w, "deny User:eve from * WRITE topic e*");
    create(&w, "allow User:joe from * READ topic joe");
    assert_true(may_write_somewhere(&w, "User:ann", false));
    assert_true(may_write_somewhere(&w, "User:bob", false));
    assert_false(may_write_somewhere(&w, "User:eve", false));
    assert_false(may_write_somewhere(&w, "User:joe", false));
    create(&w, "deny User:bob from * WRITE topic b");
    assert_false(may_write_somewhere(&w, "User:bob", false));
    create(&w, "deny User:ann from * WRITE topic *");
    assert_false(may_write_somewhere(&w, "User:ann", false));
    world_close(&w);
}

static void creation(void **state)
{
    struct world w;
    struct words words = split("allow User:ann from * READ topic orders");
    struct wire_create_acls_request_acl_creation entries[9];
    struct wire_create_acls_request in = {.creations = entries, .creations_count = 9};
    struct wire_create_acls_response out = {0};

    world_open(&w);
    assert_int_equal(create(&w, "allow User:old from * READ topic orders"), 0);
    for (int i = 0; i < 9; i++)
        entries[i] = entry_of(&words);
    entries[2].principal = slice_of_text("User:old");
    entries[3].principal = slice_of_text("ann");
    entries[4].resource_type = 1;
    entries[5].operation = 1;
    entries[6].resource_pattern_type = META_ACL_MATCH;
    entries[7].resource_name = slice_of_text("");
    entries[8].resource_type = META_ACL_CLUSTER;
    assert_int_equal(meta_create_acls(&w.control, &in, &out), E_OK);
    for (int i = 0; i < 9; i++)
        assert_int_equal(out.results[i].error_code, i < 3 ? 0 : WIRE_ERROR_INVALID_REQUEST);
    assert_int_equal(commit(&w), 1); /* its twin, and the one that exists, add nothing */
    world_close(&w);
}

/* How many entries a filter shows, and then deletes. */
static size_t delete (struct world *w, struct wire_describe_acls_request show)
{
    struct wire_delete_acls_request_delete_acls_filter filters[2];
    struct wire_delete_acls_request in = {.filters = filters, .filters_count = 2};
    struct wire_delete_acls_response out = {0};
    struct wire_describe_acls_response shown = {0};
    size_t count = 0;

    wire_delete_acls_request_delete_acls_filter_init(&filters[0]);
    filters[0].resource_type_filter = show.resource_type_filter;
    filters[0].resource_name_filter = show.resource_name_filter;
    filters[0].pattern_type_filter = show.pattern_type_filter;
    filters[0].principal_filter = show.principal_filter;
    filters[0].host_filter = show.host_filter;
    filters[0].operation = show.operation;
    filters[0].permission_type = show.permission_type;
    filters[1] = filters[0];
    assert_int_equal(meta_describe_acls(w->image, &w->arena, &show, &shown), E_OK);
    assert_int_equal(shown.error_code, 0);
    for (int32_t i = 0; i < shown.resources_count; i++)
        count += (size_t)shown.resources[i].acls_count;
    assert_int_equal(meta_delete_acls(&w->control, &in, &out), E_OK);
    assert_int_equal(out.filter_results[0].matching_acls_count, count);
    assert_int_equal(out.filter_results[1].matching_acls_count, count);
    assert_int_equal(commit(w), count);
    return count;
}

static void filters(void **state)
{
    struct wire_describe_acls_request any = {.resource_type_filter = META_ACL_ANY,
                                             .pattern_type_filter = META_ACL_ANY,
                                             .operation = META_ACL_ANY,
                                             .permission_type = META_ACL_ANY};
    struct wire_describe_acls_request f = any;
    struct wire_describe_acls_response out = {0};
    struct world w;

    world_open(&w);
    create(&w, "allow User:ann from * READ topic orders");
    create(&w, "allow User:bob from * READ topic ord*");
    create(&w, "allow User:bob from * READ topic *");
    create(&w, "allow User:bob from * READ topic order");
    create(&w, "deny User:bob from 10.0.0.1 WRITE group orders");
    f.resource_type_filter = META_ACL_TOPIC;
    f.pattern_type_filter = META_ACL_MATCH;
    f.resource_name_filter = slice_of_text("orders");
    assert_int_equal(delete (&w, f), 3);
    f = any;
    f.principal_filter = slice_of_text("User:ann");
    assert_int_equal(delete (&w, f), 0);
    f = any;
    f.host_filter = slice_of_text("10.0.0.1");
    assert_int_equal(delete (&w, f), 1);
    f = any;
    f.resource_name_filter = slice_of_text("orders");
    assert_int_equal(delete (&w, f), 0);
    assert_int_equal(delete (&w, any), 1);
    assert_int_equal(delete (&w, any), 0);
    f.operation = 0;
    assert_int_equal(meta_describe_acls(w.image, &w.arena, &f, &out), E_OK);
    assert_int_equal(out.error_code, WIRE_ERROR_INVALID_REQUEST);
    world_close(&w);
}

TESTS(test_acls, cmocka_unit_test(rules), cmocka_unit_test(some_resource),
      cmocka_unit_test(creation), cmocka_unit_test(filters));
