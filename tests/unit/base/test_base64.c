#include "base/base64.h"

#include "unit.h"

/* RFC 4648, section 10. */
static void the_examples_of_the_rfc_go_both_ways(void **state)
{
    static const char *const TEXTS[] = {"",         "Zg==",     "Zm8=",    "Zm9v",
                                        "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy"};

    for (size_t i = 0; i < sizeof(TEXTS) / sizeof(TEXTS[0]); i++) {
        char text[BASE64_SIZE(6) + 1] = {0};
        uint8_t bytes[6];
        size_t size = 99;

        assert_int_equal(base64_encode(slice_of("foobar", i), text), BASE64_SIZE(i));
        assert_string_equal(text, TEXTS[i]);
        assert_int_equal(base64_decode(slice_of_text(text), bytes, i, &size), E_OK);
        assert_true(slice_equal(slice_of(bytes, size), slice_of("foobar", i)));
    }
}

static void each_value_has_one_text(void **state)
{
    static const char *const WRONG[] = {
        "Zg", "Zg=", "Zh==", "Zm9=", "Z===", "====", "Zm 9", "Z=9v", "Zm-_", "Zg==Zg=="};
    uint8_t bytes[8];
    size_t size;

    for (size_t i = 0; i < sizeof(WRONG) / sizeof(WRONG[0]); i++)
        assert_int_equal(base64_decode(slice_of_text(WRONG[i]), bytes, 8, &size), E_INVAL);
    assert_int_equal(base64_decode(slice_of_text("Zm9v"), bytes, 2, &size), E_TOO_BIG);
}

TESTS(test_base64, cmocka_unit_test(the_examples_of_the_rfc_go_both_ways),
      cmocka_unit_test(each_value_has_one_text));
