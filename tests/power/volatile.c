/*
 * For LD_PRELOAD into a Linux that runs as a process: a disk with a volatile write cache.
 *
 * $VOLATILE_DISK is the file that holds the disk. Every write goes there at once; the bytes it
 * replaces are appended to $VOLATILE_UNDO, and a flush (fsync, fdatasync) empties that file. So
 * after the process was killed it has what a power cut may take back; lost_writes.py does that.
 * Once the file $VOLATILE_SWITCH exists, the next flush kills the process group instead.
 *
 * A record of $VOLATILE_UNDO is a struct replaced up to old, in the machine's byte order, and then
 * size bytes.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { WRITE_SIZE_MAX = 4 << 20, HEAD_SIZE = 16, UNDO_FD_MIN = 200 };

struct replaced {
    uint64_t pos;
    uint64_t size;
    unsigned char old[WRITE_SIZE_MAX];
};

static struct replaced replaced;
static struct stat disk;
static int undo_fd = -1;
static const char *switch_path;

/* A descriptor out of the way: the process that is preloaded numbers its own from below. */
__attribute__((constructor)) static void open_undo(void)
{
    const char *disk_path = getenv("VOLATILE_DISK");
    const char *undo_path = getenv("VOLATILE_UNDO");
    int fd;

    if (disk_path == NULL || undo_path == NULL || stat(disk_path, &disk) != 0)
        return;
    switch_path = getenv("VOLATILE_SWITCH");
    fd = open(undo_path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (fd < 0)
        abort();
    undo_fd = fcntl(fd, F_DUPFD_CLOEXEC, UNDO_FD_MIN);
    close(fd);
    if (undo_fd < 0)
        abort();
}

static int is_disk(int fd)
{
    struct stat file;

    return undo_fd >= 0 && fstat(fd, &file) == 0 && file.st_ino == disk.st_ino &&
           file.st_dev == disk.st_dev;
}

static void remember(int fd, size_t size, off64_t pos)
{
    ssize_t read_size;
    ssize_t record_size;

    if (size > WRITE_SIZE_MAX)
        abort();
    read_size = pread64(fd, replaced.old, size, pos);
    if (read_size < 0)
        abort();
    replaced.pos = (uint64_t)pos;
    replaced.size = (uint64_t)read_size;
    record_size = HEAD_SIZE + read_size;
    if (write(undo_fd, &replaced, (size_t)record_size) != record_size)
        abort();
}

static int flush(void)
{
    if (switch_path != NULL && access(switch_path, F_OK) == 0)
        kill(0, SIGKILL);
    return ftruncate(undo_fd, 0);
}

ssize_t pwrite64(int fd, const void *buf, size_t n, off64_t offset)
{
    if (is_disk(fd))
        remember(fd, n, offset);
    return (ssize_t)syscall(SYS_pwrite64, fd, buf, n, offset);
}

int fsync(int fd)
{
    return is_disk(fd) ? flush() : (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
    return is_disk(fildes) ? flush() : (int)syscall(SYS_fdatasync, fildes);
}
