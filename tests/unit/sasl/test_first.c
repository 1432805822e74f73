#include "sasl/first.h"

#include "unit.h"

#define KEY "mT0yyUUxnlJaC99HXgRTSYlbuqa4FSGtJCJfTMvjYCE="

static const uint8_t RANDOM[SASL_RANDOM_SIZE] = {0};

static void users_in_the_forms_of_kafka(void **state)
{
    struct slice text =
        slice_of_text(" SCRAM-SHA-512=[name=admin, password=\"a,b];c\"] ;\r\n"
                      "SCRAM-SHA-256=[name=\"ann\",iterations=8192,salt=\"c2FsdA==\","
                      "saltedpassword=" KEY "];");
    struct sasl_first first;
    size_t pos = 0;

    assert_int_equal(sasl_first_next(text, &pos, RANDOM, &first, NULL), E_OK);
    assert_true(slice_equal_text(first.user, "admin"));
    assert_true(slice_equal_text(first.password, "a,b];c"));
    assert_int_equal(first.credential.mechanism, SASL_SCRAM_SHA_512);
    assert_int_equal(first.credential.iterations, 4096);
    assert_int_equal(first.credential.salt_size, SASL_SALT_SIZE);

    assert_int_equal(sasl_first_next(text, &pos, RANDOM, &first, NULL), E_OK);
    assert_true(slice_equal_text(first.user, "ann"));
    assert_null(first.password.at);
    assert_int_equal(first.credential.iterations, 8192);
    assert_memory_equal(first.credential.salt, "salt", 4);
    assert_memory_equal(first.salted, "\x99\x3d\x32", 3);
    assert_int_equal(sasl_first_next(text, &pos, RANDOM, &first, NULL), E_NOT_FOUND);
}

static void mistakes_are_named_without_the_password(void **state)
{
    static const char *const CASES[][2] = {
        {"admin:secret", "write SCRAM-SHA-256=["},
        {"PLAIN=[name=a,password=secret]", "write SCRAM-SHA-256=["},
        {"SCRAM-SHA-256=[name=a,password=secret", "write SCRAM-SHA-256=["},
        {"SCRAM-SHA-256=[name=a,password=se]cret]", "write SCRAM-SHA-256=["},
        {"SCRAM-SHA-256=[name=a,password=x,secret]", "double quotes"},
        {"SCRAM-SHA-256=[password=secret]", "a name has"},
        {"SCRAM-SHA-256=[name=a]", "needs a password"},
        {"SCRAM-SHA-256=[name=a,password=secret,iterations=1]", "4096 to 16384"},
        {"SCRAM-SHA-256=[name=a,saltedpassword=" KEY "]", "goes with salt"},
        {"SCRAM-SHA-512=[name=a,salt=c2FsdA==,saltedpassword=" KEY "]", "64 for SHA-512"},
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        struct report report = {{0}};
        struct sasl_first first;
        size_t pos = 0;

        assert_int_equal(sasl_first_next(slice_of_text(CASES[i][0]), &pos, RANDOM, &first, &report),
                         E_INVAL);
        assert_non_null(strstr(report.text, CASES[i][1]));
        assert_null(strstr(report.text, "cret"));
    }
}

TESTS(test_first, cmocka_unit_test(users_in_the_forms_of_kafka),
      cmocka_unit_test(mistakes_are_named_without_the_password));
