#include "console/filter.h"

#include "console/form.h"
#include "unit.h"

static void assert_found(struct slice found, const char *wanted)
{
    assert_int_equal(found.at == NULL, wanted == NULL);
    assert_true(wanted == NULL || slice_equal_text(found, wanted));
}

static void paths_lead_into_json(void **state)
{
    static const char JSON[] = " {\"a\" : \"x\\\"},\", \"n\":{\"id\":7,\"e\":\"\"},\r\n"
                               "\"list\":[ [1,2], {\"id\":\"]\"}, null ], \"id\":-1.5e3}";
    static const char *const CASES[][2] = {
        {"a", "x\\\"},"},    {"id", "-1.5e3"},   {"n.id", "7"},       {"n.e", ""},
        {"list[0][1]", "2"}, {"list.1.id", "]"}, {"list[2]", "null"}, {"list[0]", "[1,2]"},
        {"list[3]", NULL},   {"list.id", NULL},  {"a.x", NULL},       {"x", NULL},
        {"n.id.x", NULL},
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++)
        assert_found(console_json_find(slice_of_text(JSON), slice_of_text(CASES[i][0])),
                     CASES[i][1]);
    assert_found(console_json_find(slice_of_text("[]"), slice_of_text("[0]")), NULL);
    assert_found(console_json_find(slice_of_text("{\"a\":"), slice_of_text("a")), NULL);
    assert_found(console_json_find(slice_of(NULL, 0), slice_of_text("a")), NULL);
}

static void forms_are_decoded(void **state)
{
    static const char *const CASES[][2] = {
        {"a=1", "1"},   {"aa=1&a=x+%26%c3%A4&a=2", "x &\xc3\xa4"},
        {"b=1&a=", ""}, {"b=a=1", NULL},
        {"a", NULL},    {"", NULL},
    };
    struct slice value;
    struct arena arena;

    arena_init(&arena, 1 << 20);
    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        assert_int_equal(console_form_find(slice_of_text(CASES[i][0]), "a", &arena, &value), E_OK);
        assert_found(value, CASES[i][1]);
    }
    assert_int_equal(console_form_find(slice_of_text("a=%2"), "a", &arena, &value), E_INVAL);
    assert_int_equal(console_form_find(slice_of_text("a=%zz"), "a", &arena, &value), E_INVAL);
    arena_release(&arena);
}

TESTS(test_filter, cmocka_unit_test(paths_lead_into_json), cmocka_unit_test(forms_are_decoded));
