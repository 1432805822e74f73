#include "unit.h"

#include "base/jsonw.h"
#include "cli/cli_show.h"

static void expect(struct slice text, bool has_lines, const char *shown)
{
    char name[CLI_SHOW_SIZE];
    struct buf out;

    buf_init(&out, 1 << 20);
    assert_int_equal(cli_show_append(text, has_lines, &out), E_OK);
    if (!slice_equal_text(buf_slice(&out), shown))
        fail_msg("%.*s, not %s", (int)out.size, (const char *)out.at, shown);
    if (!has_lines)
        assert_string_equal(cli_show(text, name), shown);
    buf_release(&out);
}

static void nothing_acts_on_a_terminal(void **state)
{
    expect(slice_of_text("plain Käse 𝄞 \\"), false, "plain Käse 𝄞 \\");
    expect(slice_of_text("\x1b[31mred\r\n"), false, "\\x1b[31mred\\x0d\\x0a");
    expect(slice_of_text("\x1b]0;t\a\n\tx\r"), true, "\\x1b]0;t\\x07\n\tx\\x0d");
    expect(slice_of("a\0b\x7f", 4), false, "a\\x00b\\x7f");
    expect(slice_of_text("\xc2\x9b"
                         "31m\xc2\xa0"),
           false, "\\xc2\\x9b31m\xc2\xa0"); /* CSI of one character; a blank that does not break */
    expect(slice_of_text("\x9b\xff\xc3"), false, "\\x9b\\xff\\xc3");
    expect(slice_of_text(""), false, "");
    expect(slice_of(NULL, 0), false, "");
}

static void a_long_name_is_cut(void **state)
{
    char text[2 * CLI_SHOW_SIZE], shown[CLI_SHOW_SIZE];

    memset(text, 'a', sizeof(text));
    assert_int_equal(strlen(cli_show(slice_of(text, sizeof(text)), shown)), CLI_SHOW_SIZE - 1);
    memset(text, 1, sizeof(text));
    assert_true(strlen(cli_show(slice_of(text, sizeof(text)), shown)) >= CLI_SHOW_SIZE - 5);
}

static void json_escapes_them_too(void **state)
{
    struct buf out;
    struct jsonw j;

    buf_init(&out, 1 << 20);
    j = jsonw_init(&out);
    jsonw_text(&j, "\x1b\xc2\x9bm\xc2\xa0");
    assert_int_equal(jsonw_done(&j), E_OK);
    assert_true(slice_equal_text(buf_slice(&out), "\"\\u001b\\u009bm\xc2\xa0\""));
    buf_release(&out);
}

TESTS(test_show, cmocka_unit_test(nothing_acts_on_a_terminal), cmocka_unit_test(a_long_name_is_cut),
      cmocka_unit_test(json_escapes_them_too));
