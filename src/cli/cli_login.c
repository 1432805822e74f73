#include "cli/cli_login.h"

#include "cli/cli.h"
#include "cli/cli_link.h"
#include "cli/cli_password.h"
#include "cli/cli_profile.h"
#include "sasl/client.h"
#include "wire/error.h"
#include "wire/sasl_authenticate.h"
#include "wire/sasl_handshake.h"

static enum err account_read(const struct cli *cli, struct sasl_account *account,
                             struct report *report)
{
    const char *mechanism = cli_profile_property(cli, "sasl.mechanism");

    account->user = slice_of_text(cli_profile_property(cli, "sasl.username"));
    account->password = slice_of_text(cli_profile_property(cli, "sasl.password"));
    account->mechanism = sasl_mechanism_find(slice_of_text(mechanism));
    if (mechanism != NULL && account->mechanism == SASL_MECHANISMS)
        report_set(report,
                   "sasl.mechanism=%s: this command logs in with SCRAM-SHA-512, "
                   "SCRAM-SHA-256 or PLAIN",
                   mechanism);
    else if (account->user.size == 0 || account->password.size == 0)
        report_set(report, "a login needs a user and a password: " CLI_PROFILE_LOGIN_ADVICE);
    else
        return E_OK;
    return E_INVAL;
}

static enum err handshake(struct cli_link *link, const char *mechanism, struct report *report)
{
    struct wire_sasl_handshake_request in = {.mechanism = slice_of_text(mechanism)};
    struct wire_sasl_handshake_response out;
    enum err e = CLI_LINK_CALL(link, sasl_handshake, SASL_HANDSHAKE, &in, &out, report);

    if (e == E_OK && out.error_code == WIRE_ERROR_NONE)
        return E_OK;
    if (e != E_OK && e != E_UNSUPPORTED)
        return e;
    if (e == E_UNSUPPORTED || out.mechanisms_count <= 0) {
        report_set(report,
                   "%s takes no logins: connect to a listener with SASL, or pass -X "
                   "security.protocol=ssl or plaintext",
                   cli_link_name(link));
        return E_DENIED;
    }
    report_set(report, "%s does not take %s: pass -X sasl.mechanism=", cli_link_name(link),
               mechanism);
    for (int32_t i = 0; i < out.mechanisms_count; i++)
        report_append(report, "%s%.*s", i == 0 ? "" : " or ", (int)out.mechanisms[i].size,
                      (const char *)out.mechanisms[i].at);
    return E_DENIED;
}

static enum err refused(const struct cli *cli, const struct cli_link *link, struct report *report)
{
    report_set(report,
               "%s refuses the login of %s: wrong user or password, or the user has none "
               "for %s",
               cli_link_name(link), cli_profile_property(cli, "sasl.username"),
               cli_profile_property(cli, "sasl.mechanism"));
    if (cli->profile != NULL)
        report_append(report, "; to save another one, remove profile %s and add it again",
                      cli->profile);
    report_append(report, "; an administrator sets one with `dlog user password`");
    return E_DENIED;
}

static enum err exchange(const struct cli *cli, struct cli_link *link, struct sasl_client *client,
                         struct buf *message, struct report *report)
{
    struct wire_sasl_authenticate_response out = {0};
    enum err e;

    while ((e = sasl_client_step(client, out.auth_bytes, message)) == E_AGAIN) {
        struct wire_sasl_authenticate_request in = {.auth_bytes = buf_slice(message)};

        e = CLI_LINK_CALL(link, sasl_authenticate, SASL_AUTHENTICATE, &in, &out, report);
        if (e == E_OK && out.error_code == WIRE_ERROR_SASL_AUTHENTICATION_FAILED)
            return refused(cli, link, report);
        if (e == E_OK)
            e = cli_link_error(out.error_code, out.error_message, "log in", report);
        if (e != E_OK)
            return e;
    }
    if (e == E_DENIED)
        report_set(report, "%s cannot prove that it knows this user: is it the right broker?",
                   cli_link_name(link));
    return e == E_CORRUPT ? cli_link_broken(link, report) : e;
}

enum err cli_login(const struct cli *cli, struct cli_link *link, struct report *report)
{
    uint8_t random[SASL_RANDOM_SIZE];
    struct sasl_account account;
    struct sasl_client client;
    struct buf message;
    enum err e = account_read(cli, &account, report);

    if (e == E_OK)
        e = cli_password_random(random, sizeof(random));
    if (e == E_OK)
        e = handshake(link, sasl_mechanism_name(account.mechanism), report);
    if (e != E_OK)
        return e;
    buf_init(&message, SASL_MESSAGE_SIZE_MAX);
    sasl_client_init(&client, &account, random);
    e = exchange(cli, link, &client, &message, report);
    sasl_client_release(&client);
    buf_release(&message);
    return e;
}

enum err cli_login_salt(enum sasl_mechanism mechanism, int32_t iterations, const char *password,
                        struct cli_salted *salted_out)
{
    uint8_t random[SASL_RANDOM_SIZE];
    enum err e = cli_password_random(random, sizeof(random));

    if (e != E_OK)
        return e;
    sasl_credential_init(&salted_out->credential, mechanism, random);
    if (iterations != 0)
        salted_out->credential.iterations = iterations;
    salted_out->password_size = sasl_key_size(mechanism);
    return sasl_salt_password(&salted_out->credential, slice_of_text(password),
                              salted_out->password);
}
