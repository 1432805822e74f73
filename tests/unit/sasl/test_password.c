#include "sasl/password.h"

#include "unit.h"

#define BYTES(text) slice_of(text, sizeof(text) - 1)

static void plain(void **state)
{
    struct sasl_password p;

    assert_int_equal(sasl_password_of_plain(BYTES("\0ann\0se:cret"), &p), E_OK);
    assert_string_equal(p.user, "ann");
    assert_string_equal(p.password, "se:cret");
    assert_int_equal(sasl_password_of_plain(BYTES("ann\0ann\0x"), &p), E_OK);
    assert_int_equal(sasl_password_of_plain(BYTES("admin\0ann\0x"), &p), E_UNSUPPORTED);
    assert_int_equal(sasl_password_of_plain(BYTES("\0ann\0"), &p), E_CORRUPT);
    assert_int_equal(sasl_password_of_plain(BYTES("\0\0x"), &p), E_CORRUPT);
    assert_int_equal(sasl_password_of_plain(BYTES("\0ann\0x\0y"), &p), E_CORRUPT);
    assert_int_equal(sasl_password_of_plain(BYTES("ann"), &p), E_CORRUPT);
}

/* A password that is cut to fit would let in everyone who knows its beginning. */
static void what_is_too_long_is_refused(void **state)
{
    char message[3 + SASL_PASSWORD_SIZE_MAX + 1];
    struct sasl_password p;

    memset(message, 'x', sizeof(message));
    message[0] = message[2] = '\0';
    assert_int_equal(sasl_password_of_plain(slice_of(message, sizeof(message) - 1), &p), E_OK);
    assert_int_equal(sasl_password_of_plain(slice_of(message, sizeof(message)), &p), E_CORRUPT);
}

static void basic(void **state)
{
    struct sasl_password p;

    /* RFC 7617, section 2 */
    assert_int_equal(sasl_password_of_basic(BYTES("Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="), &p), E_OK);
    assert_string_equal(p.user, "Aladdin");
    assert_string_equal(p.password, "open sesame");
    assert_int_equal(sasl_password_of_basic(BYTES("bASIC  YTpiOmM="), &p), E_OK);
    assert_string_equal(p.password, "b:c");
    assert_int_equal(sasl_password_of_basic(BYTES("Bearer YTpiOmM="), &p), E_CORRUPT);
    assert_int_equal(sasl_password_of_basic(BYTES("Basic YWJj"), &p), E_CORRUPT);
    assert_int_equal(sasl_password_of_basic(slice_of(NULL, 0), &p), E_CORRUPT);
}

TESTS(test_password, cmocka_unit_test(plain), cmocka_unit_test(what_is_too_long_is_refused),
      cmocka_unit_test(basic));
