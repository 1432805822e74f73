#include "sasl/client.h"
#include "sasl/server.h"

#include "base/base64.h"
#include "unit.h"

static const uint8_t RANDOM[SASL_RANDOM_SIZE] = {1, 2, 3};
static const uint8_t OTHER_RANDOM[SASL_RANDOM_SIZE] = {4, 5, 6};

/* Both sides of one login. */
struct login {
    struct sasl_credential credential;
    struct sasl_client client;
    struct sasl_server server;
    struct buf message;
    struct buf answer;
};

/* The server knows "pencil". It has sent its challenge when this returns. */
static void login_begin(struct login *l, enum sasl_mechanism mechanism, const char *user,
                        const char *password)
{
    const struct sasl_account account = {mechanism, slice_of_text(user), slice_of_text(password)};

    sasl_credential_init(&l->credential, mechanism, RANDOM);
    assert_int_equal(sasl_credential_set_password(&l->credential, slice_of_text("pencil")), E_OK);
    sasl_client_init(&l->client, &account, RANDOM);
    sasl_server_init(&l->server);
    buf_init(&l->message, SASL_MESSAGE_SIZE_MAX);
    buf_init(&l->answer, SASL_MESSAGE_SIZE_MAX);
    assert_int_equal(sasl_client_step(&l->client, slice_of(NULL, 0), &l->message), E_AGAIN);
    assert_int_equal(sasl_server_begin(&l->server, buf_slice(&l->message)), E_OK);
    assert_string_equal(l->server.user, user);
    assert_int_equal(sasl_server_challenge(&l->server, &l->credential, OTHER_RANDOM, &l->answer),
                     E_OK);
}

static enum err login_prove(struct login *l)
{
    assert_int_equal(sasl_client_step(&l->client, buf_slice(&l->answer), &l->message), E_AGAIN);
    buf_clear(&l->answer);
    return sasl_server_finish(&l->server, buf_slice(&l->message), &l->answer);
}

static void login_release(struct login *l)
{
    sasl_client_release(&l->client);
    sasl_server_release(&l->server);
    buf_release(&l->message);
    buf_release(&l->answer);
}

static void the_password_lets_in_and_no_other(void **state)
{
    for (enum sasl_mechanism m = SASL_SCRAM_SHA_256; m <= SASL_SCRAM_SHA_512; m++) {
        struct login l;

        login_begin(&l, m, "CN=ann,O=\xc3\xa4", "pencil");
        assert_int_equal(login_prove(&l), E_OK);
        assert_int_equal(sasl_client_step(&l.client, buf_slice(&l.answer), &l.message), E_OK);
        assert_int_equal(sasl_credential_check(&l.credential, slice_of_text("pencil")), E_OK);
        assert_int_equal(sasl_credential_check(&l.credential, slice_of_text("pen")), E_DENIED);
        login_release(&l);

        login_begin(&l, m, "ann", "Pencil");
        assert_int_equal(login_prove(&l), E_DENIED);
        assert_int_equal(l.answer.size, 0);
        login_release(&l);
    }
}

/* RFC 7677, section 3. Its nonce is not of our kind, so the challenge is put in by hand. */
static void the_example_of_the_rfc(void **state)
{
#define NONCE "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
    static const char PROOF[] = "c=biws,r=" NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
    struct sasl_server s;
    struct sasl_credential *c = &s.credential;
    struct buf out;

    sasl_server_init(&s);
    buf_init(&out, SASL_MESSAGE_SIZE_MAX);
    assert_int_equal(sasl_server_begin(&s, slice_of_text("n,,n=user,r=rOprNGfwEbeRWgbNEkqO")),
                     E_OK);
    sasl_credential_init(c, SASL_SCRAM_SHA_256, RANDOM);
    assert_int_equal(base64_decode(slice_of_text("W22ZaJ0SNY7soEsUEjb6gQ=="), c->salt,
                                   sizeof(c->salt), &c->salt_size),
                     E_OK);
    assert_int_equal(sasl_credential_set_password(c, slice_of_text("pencil")), E_OK);
    s.nonce_pos = s.said.size + 3;
    s.nonce_size = strlen(NONCE);
    assert_int_equal(buf_printf(&s.said, ",r=%s,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", NONCE), E_OK);
    assert_int_equal(sasl_server_finish(&s, slice_of_text(PROOF), &out), E_OK);
    assert_true(
        slice_equal_text(buf_slice(&out), "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
    buf_release(&out);
    sasl_server_release(&s);
}

/* CVE-2024-56128: a proof counts only for the nonce that this server just made. */
static void a_proof_that_was_overheard_is_worthless(void **state)
{
    struct login l;
    struct sasl_server again;
    char first[100];

    login_begin(&l, SASL_SCRAM_SHA_256, "ann", "pencil");
    slice_to_text(buf_slice(&l.message), first, sizeof(first));
    assert_int_equal(login_prove(&l), E_OK);
    sasl_server_init(&again);
    assert_int_equal(sasl_server_begin(&again, slice_of_text(first)), E_OK);
    assert_int_equal(sasl_server_challenge(&again, &l.credential, RANDOM, &l.answer), E_OK);
    assert_int_equal(sasl_server_finish(&again, buf_slice(&l.message), &l.answer), E_DENIED);
    sasl_server_release(&again);
    login_release(&l);
}

static void no_password_fits_the_stand_in_for_an_unknown_user(void **state)
{
    struct sasl_credential c;

    sasl_credential_init(&c, SASL_SCRAM_SHA_256, RANDOM);
    assert_int_equal(sasl_credential_check(&c, slice_of_text("")), E_DENIED);
    assert_int_equal(sasl_credential_check(&c, slice_of_text("pencil")), E_DENIED);
}

static void first_messages(void **state)
{
    static const struct {
        const char *message;
        enum err e;
    } CASES[] = {
        {"n,,n=ann,r=x", E_OK},
        {"y,,n=ann,r=x", E_OK},
        {"n,a=ann,n=ann,r=x,more=1", E_OK},
        {"n,a=admin,n=ann,r=x", E_UNSUPPORTED}, /* CVE-2017-12610 */
        {"p=tls-unique,,n=ann,r=x", E_UNSUPPORTED},
        {"n,,n=ann,r=x,tokenauth=true", E_UNSUPPORTED},
        {"n,,m=must,n=ann,r=x", E_CORRUPT},
        {"n,,n=,r=x", E_CORRUPT},
        {"n,,n=a=2,r=x", E_CORRUPT},
        {"n,,n=a=41,r=x", E_CORRUPT},
        {"n,,n=ann,r=", E_CORRUPT},
        {"n,,n=ann", E_CORRUPT},
        {"", E_CORRUPT},
    };

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        struct sasl_server s;

        sasl_server_init(&s);
        assert_int_equal(sasl_server_begin(&s, slice_of_text(CASES[i].message)), CASES[i].e);
        sasl_server_release(&s);
    }
}

static void a_client_believes_no_server_without_the_password(void **state)
{
    struct login l;

    login_begin(&l, SASL_SCRAM_SHA_512, "ann", "pencil");
    assert_int_equal(login_prove(&l), E_OK);
    l.answer.at[5] ^= 1;
    assert_int_equal(sasl_client_step(&l.client, buf_slice(&l.answer), &l.message), E_DENIED);
    login_release(&l);

    /* With one iteration it could guess the password from the proof. */
    login_begin(&l, SASL_SCRAM_SHA_512, "ann", "pencil");
    l.answer.size -= 3;
    assert_int_equal(sasl_client_step(&l.client, buf_slice(&l.answer), &l.message), E_CORRUPT);
    login_release(&l);
}

TESTS(test_scram, cmocka_unit_test(the_password_lets_in_and_no_other),
      cmocka_unit_test(the_example_of_the_rfc),
      cmocka_unit_test(a_proof_that_was_overheard_is_worthless),
      cmocka_unit_test(no_password_fits_the_stand_in_for_an_unknown_user),
      cmocka_unit_test(first_messages),
      cmocka_unit_test(a_client_believes_no_server_without_the_password));
