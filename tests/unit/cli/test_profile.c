#include "unit.h"

#include "cli/cli_file.h"
#include "lib/folder.h"
#include "run.h"

/* Which profile a command uses. Nobody listens on these ports, so the error tells where it went. */
struct home {
    char folder[TEST_FOLDER_SIZE];
    char file[TEST_FOLDER_SIZE + sizeof("/dlog/profiles")];
};

static void expect(const char *text, int code, const char *said)
{
    struct run run = run_text(text);

    if (run.code != code || (strstr(run.err, said) == NULL && strstr(run.out, said) == NULL))
        fail_msg("dlog %s: code %d, %s%s", text, run.code, run.out, run.err);
    run_release(&run);
}

static int setup(void **state)
{
    struct home *home = calloc(1, sizeof(*home));

    assert_non_null(home);
    assert_true(test_folder_make("profile", home->folder, sizeof(home->folder)));
    snprintf(home->file, sizeof(home->file), "%s/dlog/profiles", home->folder);
    setenv("XDG_CONFIG_HOME", home->folder, 1);
    unsetenv("DLOG_BROKER");
    expect("profile add a --no-check -b 127.0.0.1:1 -X sasl.username=ann -X sasl.password=x",
           CLI_DONE, "added profile a");
    expect("profile add b --no-check -b 127.0.0.1:2,127.0.0.1:3", CLI_DONE, "added profile b");
    *state = home;
    return 0;
}

/* The variable stays, and names a folder that is gone: no later test finds a profile. */
static int teardown(void **state)
{
    struct home *home = *state;

    unsetenv("DLOG_BROKER");
    unsetenv("DLOG_PROFILE");
    test_folder_remove(home->folder);
    free(home);
    return 0;
}

static void choice(void **state)
{
    expect("acl list", CLI_FAILED, "127.0.0.1:1 of profile a");
    expect("acl list -P b", CLI_FAILED, "127.0.0.1:3 of profile b");
    expect("acl list -b 127.0.0.1:2", CLI_FAILED, "127.0.0.1:2 of profile b");
    expect("acl list -b 127.0.0.1:4 -P a", CLI_FAILED, "127.0.0.1:4 of profile a");
    expect("acl list -P c", CLI_FAILED, "there is no profile c");
    setenv("DLOG_BROKER", "127.0.0.1:4", 1);
    expect("acl list -P a", CLI_FAILED, "127.0.0.1:1 of profile a");
    setenv("DLOG_PROFILE", "b", 1);
    expect("acl list", CLI_FAILED, "of profile b");
}

static void no_password_goes_elsewhere(void **state)
{
    expect("acl list -b 127.0.0.1:4", CLI_FAILED, "127.0.0.1:4: is dlogd");
    expect("acl list -b 127.0.0.1:1,127.0.0.1:4", CLI_FAILED, "127.0.0.1:4: is dlogd");
    setenv("DLOG_BROKER", "127.0.0.1:4", 1);
    expect("acl list", CLI_FAILED, "127.0.0.1:4: is dlogd");
}

static void changes(void **state)
{
    expect("profile add a --no-check", CLI_FAILED, "exists already");
    expect("profile add a.b --no-check", CLI_USAGE, "no name for a profile");
    expect("profile add c --no-check --ca none.pem", CLI_FAILED, "there is no file none.pem");
    expect("profile add c -b 127.0.0.1:4", CLI_FAILED, "profile c is not saved");
    expect("profile use c", CLI_FAILED, "there is no profile c");
    expect("profile use b", CLI_DONE, "using profile b");
    expect("completion profiles", CLI_DONE, "a\nb\n");
    expect(
        "profile list --json", CLI_DONE,
        "[{\"name\":\"a\",\"default\":false,\"broker\":\"127.0.0.1:1\",\"protocol\":\"SASL_SSL\","
        "\"user\":\"ann\"},{\"name\":\"b\",\"default\":true,");
    expect("profile remove b", CLI_DONE, "removed profile b");
    expect("profile remove a", CLI_DONE, "removed profile a");
    expect("profile list --json", CLI_DONE, "[]");
}

static void the_file(void **state)
{
    struct home *home = *state;
    struct stat status;

    assert_int_equal(stat(home->file, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    assert_int_equal(chmod(home->file, 0644), 0);
    expect("acl list", CLI_FAILED, "others can read the passwords");
    assert_int_equal(
        cli_file_write(
            home->file,
            slice_of_text("\xef\xbb\xbfw.bootstrap.servers = 127.0.0.1:4\r\ndefault=w\r\n"), true,
            NULL),
        E_OK);
    expect("acl list", CLI_FAILED, "127.0.0.1:4 of profile w");
    assert_int_equal(cli_file_write(home->file, slice_of_text("a=b\nc=\\user\n"), true, NULL),
                     E_OK);
    expect("acl list", CLI_FAILED, "profiles: line 2: broken");
}

TESTS(test_profile, cmocka_unit_test_setup_teardown(choice, setup, teardown),
      cmocka_unit_test_setup_teardown(no_password_goes_elsewhere, setup, teardown),
      cmocka_unit_test_setup_teardown(changes, setup, teardown),
      cmocka_unit_test_setup_teardown(the_file, setup, teardown));
