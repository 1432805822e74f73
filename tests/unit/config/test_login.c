#include "config/login.h"

#include "config/config.h"
#include "config/jaas.h"
#include "config/listener.h"
#include "unit.h"

static struct config *config_of(const char *text)
{
    struct config *c = config_new();

    assert_int_equal(config_parse_properties(c, slice_of_text(text), "f", NULL), E_OK);
    return c;
}

static void options_as_people_write_them(void **state)
{
    static const char *const CASES[][2] = {
        {"a.B required x=\"1 2\";", "1 2"},     {"a.B required\n\ty=\"0\"\r\n x = '1;2' ; ", "1;2"},
        {"a.B required x=word", "word"},        {"a.B required x=\"a\\\"b\\\\\";", "a\"b\\"},
        {"a.B required \"x\"=\"\";", ""},       {"a.B required xx=\"1\";", NULL},
        {"a.B required x=\"open;", NULL},       {"a.B required x=\"ends\\", NULL},
        {"a.B required x=\"12345678\";", NULL}, /* it does not fit, and must not be cut */
    };
    char value[8];

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        assert_int_equal(config_jaas_find(CASES[i][0], "x", value, sizeof(value)),
                         CASES[i][1] != NULL);
        if (CASES[i][1] != NULL)
            assert_string_equal(value, CASES[i][1]);
    }
}

static void a_node_logs_in_as_the_listener_says(void **state)
{
    struct config *c =
        config_of("sasl.jaas.config=x required username=\"all\" password=\"0\";\n"
                  "sasl.mechanism.controller.protocol=PLAIN\n"
                  "listener.name.controller.plain.sasl.jaas.config=x required username=\"c\" "
                  "password=\"1\" user_ann=\"2\";\n"
                  "listener.name.inside.sasl.enabled.mechanisms=GSSAPI,SCRAM-SHA-256\n");
    char password[CONFIG_PASSWORD_SIZE];
    struct config_login own;

    config_own_login(c, "CONTROLLER", &own);
    assert_string_equal(own.mechanism, "PLAIN");
    assert_string_equal(own.user, "c");
    assert_string_equal(own.password, "1");
    config_own_login(c, "INSIDE", &own);
    assert_string_equal(own.mechanism, "SCRAM-SHA-256");
    assert_string_equal(own.user, "all");
    assert_true(config_plain_password(c, "CONTROLLER", "ann", password));
    assert_string_equal(password, "2");
    assert_false(config_plain_password(c, "INSIDE", "ann", password));
    config_free(c);
}

/* KIP-684 */
static void with_a_login_only_the_listener_asks_for_certificates(void **state)
{
    struct config *c = config_of("ssl.client.auth=required\n"
                                 "listener.security.protocol.map=BOTH:SASL_SSL\n"
                                 "listener.name.both.ssl.client.auth=requested\n");

    assert_int_equal(config_listener_client_auth(c, "SSL"), CONFIG_CLIENT_AUTH_REQUIRED);
    assert_int_equal(config_listener_client_auth(c, "SASL_SSL"), CONFIG_CLIENT_AUTH_NONE);
    assert_int_equal(config_listener_client_auth(c, "BOTH"), CONFIG_CLIENT_AUTH_REQUESTED);
    config_free(c);
}

TESTS(test_login, cmocka_unit_test(options_as_people_write_them),
      cmocka_unit_test(a_node_logs_in_as_the_listener_says),
      cmocka_unit_test(with_a_login_only_the_listener_asks_for_certificates));
