#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "lib/folder.h"
#include "os/os_priv.h"
#include "unit.h"

/* What the control groups of a process allow, and whether ext4 has a journal, in files as Linux
 * shows them. */

struct root {
    char path[TEST_FOLDER_SIZE];
};

static void put(const struct root *root, const char *name, const char *text)
{
    char path[512];
    FILE *file;

    snprintf(path, sizeof(path), "%s%s", root->path, name);
    for (char *at = path + strlen(root->path) + 1; (at = strchr(at, '/')) != NULL; at++) {
        *at = '\0';
        mkdir(path, 0700);
        *at = '/';
    }
    file = fopen(path, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static int open_root(void **state)
{
    static struct root root;

    assert_true(test_folder_make("os-memory", root.path, sizeof(root.path)));
    *state = &root;
    return 0;
}

static int close_root(void **state)
{
    return test_folder_remove(((struct root *)*state)->path) ? 0 : 1;
}

static void no_group_is_no_limit(void **state)
{
    const struct root *root = *state;

    assert_int_equal(os_memory_allowed(root->path), INT64_MAX);
    put(root, "/proc/self/cgroup", "0::/\n");
    assert_int_equal(os_memory_allowed(root->path), INT64_MAX);
    put(root, "/sys/fs/cgroup/memory.max", "max\n");
    assert_int_equal(os_memory_allowed(root->path), INT64_MAX);
}

static void the_least_limit_above_holds(void **state)
{
    const struct root *root = *state;

    put(root, "/proc/self/cgroup", "0::/system.slice/dlogd.service\n");
    put(root, "/sys/fs/cgroup/system.slice/dlogd.service/memory.max", "max\n");
    assert_int_equal(os_memory_allowed(root->path), INT64_MAX);
    put(root, "/sys/fs/cgroup/system.slice/memory.max", "900000000\n");
    assert_int_equal(os_memory_allowed(root->path), 900000000);
    put(root, "/sys/fs/cgroup/system.slice/dlogd.service/memory.max", "800000000\n");
    assert_int_equal(os_memory_allowed(root->path), 800000000);
    put(root, "/sys/fs/cgroup/system.slice/dlogd.service/memory.high", "700000000\n");
    assert_int_equal(os_memory_allowed(root->path), 700000000);
}

static void version_1_has_a_tree_of_its_own(void **state)
{
    const struct root *root = *state;

    put(root, "/proc/self/cgroup",
        "5:cpu,cpuacct:/a\n4:memory:/docker/0123\n1:name=systemd:/b\n0::/c\n");
    put(root, "/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    assert_int_equal(os_memory_allowed(root->path), 9223372036854771712);
    put(root, "/sys/fs/cgroup/memory/docker/0123/memory.limit_in_bytes", "536870912\n");
    assert_int_equal(os_memory_allowed(root->path), 536870912);
}

/* A container that sees its own group as the top one, and the name that it has outside. */
static void a_group_that_is_not_there_is_the_mount_point(void **state)
{
    const struct root *root = *state;

    put(root, "/sys/fs/cgroup/memory.max", "268435456\n");
    put(root, "/proc/self/cgroup", "0::/kubepods/pod1/0123\n");
    assert_int_equal(os_memory_allowed(root->path), 268435456);
    put(root, "/proc/self/cgroup", "0::/../other\n");
    assert_int_equal(os_memory_allowed(root->path), 268435456);
}

static void a_machine_has_memory(void **state)
{
    struct os *os;

    assert_int_equal(os_open(&os), E_OK);
    assert_true(os_memory_bytes(os) > 1 << 20);
    os_close(os);
}

#define ROOT_TEST(f) cmocka_unit_test_setup_teardown(f, open_root, close_root)

static void ext4_without_a_journal_skips_flushes_on_old_kernels(void **state)
{
    const struct root *root = *state;
    dev_t device = makedev(8, 17);

    assert_false(os_device_skips_flushes(root->path, device, "6.1.0-18-amd64"));
    put(root, "/sys/dev/block/8:17/uevent", "MAJOR=8\nMINOR=17\nDEVNAME=sdb1\nDEVTYPE=partition\n");
    put(root, "/sys/fs/ext4/sdb1/journal_task", "312\n");
    assert_false(os_device_skips_flushes(root->path, device, "6.1.0-18-amd64"));
    put(root, "/sys/fs/ext4/sdb1/journal_task", "<none>\n");
    assert_true(os_device_skips_flushes(root->path, device, "6.1.0-18-amd64"));
    assert_true(os_device_skips_flushes(root->path, device, "5.15.0"));
    assert_false(os_device_skips_flushes(root->path, device, "6.12.9"));
    assert_false(os_device_skips_flushes(root->path, device, "7.0.0"));
}

TESTS(test_memory, ROOT_TEST(ext4_without_a_journal_skips_flushes_on_old_kernels),
      ROOT_TEST(no_group_is_no_limit), ROOT_TEST(the_least_limit_above_holds),
      ROOT_TEST(version_1_has_a_tree_of_its_own),
      ROOT_TEST(a_group_that_is_not_there_is_the_mount_point),
      cmocka_unit_test(a_machine_has_memory));
