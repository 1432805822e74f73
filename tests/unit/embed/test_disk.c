#include <fcntl.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "os/dir.h"
#include "rig.h"
#include "unit.h"

/* A disk that gets full under an environment. The linker puts the function below in the way. */
enum { MIB = 1024 * 1024, OUR_MS_MAX = 10 * 1000 };

static atomic_int free_mib; /* of 1000; 0: as the real disk is */

enum err __real_os_dir_usage(struct os_dir *dir, struct os_disk_usage *usage_out);
enum err __wrap_os_dir_usage(struct os_dir *dir, struct os_disk_usage *usage_out);

enum err __wrap_os_dir_usage(struct os_dir *dir, struct os_disk_usage *usage_out)
{
    int mib = atomic_load(&free_mib);

    if (mib == 0)
        return __real_os_dir_usage(dir, usage_out);
    *usage_out =
        (struct os_disk_usage){.size_bytes = 1000ll * MIB, .free_bytes = (int64_t)mib * MIB};
    return E_OK;
}

static int64_t now_ms(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (int64_t)t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

/* Append until it says `wanted`: the environment asks about its disk only now and then. */
static void append_until(struct rig *r, int wanted)
{
    struct dlog_record record = rig_record("some value");
    int64_t until = now_ms() + OUR_MS_MAX;

    while (dlog_append(r->log, &record, NULL) != wanted) {
        assert_true(now_ms() < until);
        rig_sleep_ms(5);
    }
}

static void a_full_disk_is_told_and_over(void **state)
{
    struct rig r;
    int64_t count;

    (void)state;
    atomic_store(&free_mib, 900);
    rig_open(&r);
    rig_fill(&r, 3);
    atomic_store(&free_mib, 60);
    append_until(&r, DLOG_E_NO_SPACE);
    assert_non_null(strstr(r.trace, "level full: 62914560 of 1048576000 bytes are free"));
    count = dlog_end_offset(r.log);
    assert_int_equal(rig_count(&r), count);
    assert_int_equal(dlog_trim(r.log, 2), DLOG_OK);
    atomic_store(&free_mib, 900);
    append_until(&r, DLOG_OK);
    assert_non_null(strstr(r.trace, "level ok: "));
    assert_int_equal(dlog_end_offset(r.log), count + 1);
    rig_close(&r);
    atomic_store(&free_mib, 0);
}

/* Appends of the caller wait a little, those with a callback do not. */
static void a_nearly_full_disk_slows_down(void **state)
{
    struct dlog_record record = rig_record("some value");
    struct rig r;
    int64_t began;

    (void)state;
    atomic_store(&free_mib, 45);
    rig_init(&r);
    assert_int_equal(dlog_env_close(r.env), DLOG_OK);
    r.env_options.disk_throttle_percent = 90;
    r.env_options.disk_reserve_bytes = 10 * MIB;
    assert_int_equal(dlog_env_open(r.path, &r.env_options, &r.env), DLOG_OK);
    assert_non_null(strstr(r.trace, "level throttle: "));
    assert_int_equal(dlog_open(r.env, "t", &r.options, &r.log), DLOG_OK);
    began = now_ms();
    for (int i = 0; i < 4; i++)
        assert_int_equal(dlog_append(r.log, &record, NULL), DLOG_OK);
    assert_true(now_ms() - began >= 4 * 40);
    rig_close(&r);
    atomic_store(&free_mib, 0);
}

static void limits_can_be_off(void **state)
{
    struct dlog_record record = rig_record("some value");
    struct rig r;

    (void)state;
    rig_init(&r);
    assert_int_equal(dlog_env_close(r.env), DLOG_OK);
    r.env_options.disk_throttle_percent = 101;
    assert_int_equal(dlog_env_open(r.path, &r.env_options, &r.env), DLOG_E_INVAL);
    r.env_options.disk_warn_percent = 0;
    r.env_options.disk_throttle_percent = 0;
    r.env_options.disk_reserve_bytes = 0;
    atomic_store(&free_mib, 1);
    assert_int_equal(dlog_env_open(r.path, &r.env_options, &r.env), DLOG_OK);
    assert_int_equal(dlog_open(r.env, "t", &r.options, &r.log), DLOG_OK);
    assert_int_equal(dlog_append(r.log, &record, NULL), DLOG_OK);
    assert_null(strstr(r.trace, "level"));
    rig_close(&r);
    atomic_store(&free_mib, 0);
}

/* At WARN retention does not wait for maintain_ms, which is a minute. */
static void retention_makes_room(void **state)
{
    int64_t until = now_ms() + OUR_MS_MAX;
    struct rig r;

    (void)state;
    atomic_store(&free_mib, 900);
    rig_init(&r);
    r.options.segment_bytes = 4096;
    r.options.retention_ms = 1000; /* the records are of RIG_NOW, long ago */
    assert_int_equal(dlog_open(r.env, "t", &r.options, &r.log), DLOG_OK);
    rig_fill(&r, 300);
    assert_int_equal(dlog_start_offset(r.log), 0);
    atomic_store(&free_mib, 150);
    while (dlog_start_offset(r.log) == 0) {
        append_until(&r, DLOG_OK);
        assert_true(now_ms() < until);
        rig_sleep_ms(20);
    }
    rig_close(&r);
    atomic_store(&free_mib, 0);
}

static void a_full_disk_takes_what_a_reader_keeps(void **state)
{
    struct dlog_record record = rig_record("some value");
    int64_t until = now_ms() + OUR_MS_MAX;
    struct dlog_reader_options options;
    struct dlog_reader *reader;
    struct rig r;

    atomic_store(&free_mib, 900);
    rig_init(&r);
    r.options.retention_bytes = 0;
    r.options.keep_unread_bytes = -1;
    rig_open_small(&r);
    dlog_reader_options_init(&options, sizeof(options));
    options.name = "gone";
    assert_int_equal(dlog_reader_open(r.log, 0, &options, &reader), DLOG_OK);
    dlog_reader_close(reader);
    rig_fill(&r, 1000);
    assert_int_equal(dlog_start_offset(r.log), 0);
    atomic_store(&free_mib, 60);
    while (dlog_start_offset(r.log) == 0) {
        int e = dlog_append(r.log, &record, NULL);

        assert_true((e == DLOG_OK || e == DLOG_E_NO_SPACE) && now_ms() < until);
        rig_sleep_ms(20);
    }
    rig_close(&r);
    assert_non_null(strstr(r.trace, "reader gone has not read: the disk is full"));
    atomic_store(&free_mib, 0);
}

enum { NOT_ALLOWED = 77 };

/* Mounts that nobody else sees. */
static bool has_own_mounts(void)
{
    return unshare(CLONE_NEWNS) == 0 && mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
}

/* Run `look` in a process of its own. Its exit code says which step was wrong. */
static void run_apart(int (*look)(const char *path), const char *path)
{
    pid_t child = fork();
    int status;

    assert_true(child >= 0);
    if (child == 0)
        _exit(look(path));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    if (WEXITSTATUS(status) == NOT_ALLOWED) {
        fprintf(stderr, "skipped: this user may not mount\n");
        return;
    }
    assert_int_equal(WEXITSTATUS(status), 0);
}

static int open_read_only(const char *path)
{
    struct dlog_env_options options;
    char report[512] = "";
    struct dlog_env *env;
    struct dlog *log;

    if (!has_own_mounts() || mount(path, path, NULL, MS_BIND, NULL) != 0 ||
        mount("none", path, NULL, MS_REMOUNT | MS_BIND | MS_RDONLY, NULL) != 0)
        return NOT_ALLOWED;
    dlog_env_options_init(&options, sizeof(options));
    options.report = report;
    options.report_size = sizeof(report);
    if (dlog_env_open(path, &options, &env) != DLOG_E_DENIED)
        return 1;
    if (strstr(report, "may not write") == NULL || strstr(report, path) == NULL)
        return 2;
    return dlog_open_dir(path, NULL, &log) == DLOG_E_DENIED ? 0 : 3;
}

static void a_read_only_file_system_is_told(void **state)
{
    struct rig r;

    (void)state;
    rig_open(&r);
    rig_fill(&r, 3);
    assert_int_equal(dlog_close(r.log), DLOG_OK);
    assert_int_equal(dlog_env_close(r.env), DLOG_OK);
    r.log = NULL;
    r.env = NULL;
    run_apart(open_read_only, r.path);
    rig_close(&r);
}

/* Somebody else takes the last byte. */
static bool fill_disk(const char *path)
{
    static const char bytes[4096];
    char name[300];
    int fd;

    snprintf(name, sizeof(name), "%s/others", path);
    fd = creat(name, 0666);
    while (fd >= 0 && write(fd, bytes, sizeof(bytes)) > 0)
        continue;
    return fd >= 0 && close(fd) == 0;
}

/* Nothing is free, and records wait in memory for space: trimming makes some. */
static int trim_on_full_disk(const char *path)
{
    static char value[1000];
    struct dlog_record record = {.value = value, .value_size = sizeof(value)};
    struct dlog_options options;
    struct dlog *log;
    int64_t end;

    if (!has_own_mounts() || mount("none", path, "tmpfs", 0, "size=4m") != 0)
        return NOT_ALLOWED;
    dlog_options_init(&options, sizeof(options));
    options.durability = DLOG_DURABILITY_INTERVAL;
    options.segment_bytes = 64 * 1024;
    if (dlog_open_dir(path, &options, &log) != DLOG_OK)
        return 1;
    while (dlog_append(log, &record, NULL) == DLOG_OK)
        continue;
    if (!fill_disk(path))
        return 2;
    end = dlog_end_offset(log);
    if (dlog_append(log, &record, NULL) != DLOG_E_NO_SPACE || end < 1000)
        return 3;
    if (dlog_trim(log, end / 2) != DLOG_OK)
        return 4;
    if (dlog_start_offset(log) != end / 2)
        return 5;
    while (dlog_sync(log) == DLOG_E_NO_SPACE) /* the environment asks now and then */
        rig_sleep_ms(5);
    return dlog_end_offset(log) == end && dlog_close(log) == DLOG_OK ? 0 : 6;
}

static void trimming_makes_room(void **state)
{
    struct rig r;

    (void)state;
    rig_init(&r);
    run_apart(trim_on_full_disk, r.path);
    rig_close(&r);
}

TESTS(test_disk, cmocka_unit_test(trimming_makes_room),
      cmocka_unit_test(a_read_only_file_system_is_told),
      cmocka_unit_test(a_full_disk_is_told_and_over),
      cmocka_unit_test(a_nearly_full_disk_slows_down), cmocka_unit_test(limits_can_be_off),
      cmocka_unit_test(retention_makes_room),
      cmocka_unit_test(a_full_disk_takes_what_a_reader_keeps));
