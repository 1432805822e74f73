#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/utsname.h>

#include "os/dir.h"
#include "os/os_priv.h"

/*
 * ext4 without a journal. Before Linux 6.5, ext4_fsync_nojournal returns without a flush of the
 * disk's cache when the inode is clean: after a write in place, or when background writeback came
 * first. No other call makes up for that reliably, so all that a program can do is to say so.
 */
enum { MENDED_MAJOR = 6, MENDED_MINOR = 5 };

static bool has_no_journal(const char *root, dev_t device)
{
    char path[PATH_MAX], text[OS_PROC_SIZE], name[NAME_MAX + 1];
    const char *at;

    snprintf(path, sizeof(path), "%s/sys/dev/block/%u:%u/uevent", root, major(device),
             minor(device));
    os_proc_read(path, text);
    at = strstr(text, "DEVNAME=");
    if (at == NULL || sscanf(at, "DEVNAME=%255s", name) != 1)
        return false;
    snprintf(path, sizeof(path), "%s/sys/fs/ext4/%s/journal_task", root, name);
    os_proc_read(path, text);
    return strncmp(text, "<none>", strlen("<none>")) == 0;
}

bool os_device_skips_flushes(const char *root, dev_t device, const char *release)
{
    int first, second;

    if (sscanf(release, "%d.%d", &first, &second) != 2 || first > MENDED_MAJOR ||
        (first == MENDED_MAJOR && second >= MENDED_MINOR))
        return false;
    return has_no_journal(root, device);
}

bool os_dir_skips_flushes(const struct os_dir *dir)
{
    struct utsname kernel;
    struct stat status;

    return uname(&kernel) == 0 && fstat(dir->fd, &status) == 0 &&
           os_device_skips_flushes("", status.st_dev, kernel.release);
}
