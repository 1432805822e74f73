#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <sys/types.h>

#include "os/os.h"

/* Everything opened through an os counts here, so that os_close can insist on order. */
struct os {
    atomic_int handle_count;
    _Atomic int64_t start_wall_ms; /* of the process; 0: nobody has asked */
    _Atomic int64_t earliest_ms;   /* less os_mono_ms(); 0: no bounds */
    _Atomic int64_t latest_ms;
};

/* What memory holds of all file systems and disks do not have yet; INT64_MAX: it cannot be told. */
int64_t os_dirty_bytes(void);

/* A small file of /proc or /sys as text; "" when it cannot be read. */
enum { OS_PROC_SIZE = 4096 };
void os_proc_read(const char *path, char text_out[OS_PROC_SIZE]);

/*
 * The least limit of the control groups that this process is in, INT64_MAX without one. `root`:
 * what stands before /proc and /sys, "" but for tests.
 */
int64_t os_memory_allowed(const char *root);

/* os_dir_skips_flushes() of the file system on `device`, under this release of Linux; `root` as
 * above. */
bool os_device_skips_flushes(const char *root, dev_t device, const char *release);

/*
 * openat(2), also after EINTR; errno says why it is -1. Never the number of a standard stream: a
 * process that was started without one would print its next message into a log.
 */
int os_open_at(int at, const char *name, int flags, mode_t permissions);

struct os_dir {
    struct os *os;
    int fd;
    bool leaves_syncs;
};
