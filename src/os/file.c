#include "os/file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/mem.h"
#include "os/errno.h"
#include "os/os_priv.h"

struct os_file {
    struct os *os;
    int fd;
    bool leaves_syncs; /* as its directory's handle */
    atomic_int ref_count;
    ino_t inode; /* with the device, once os_file_is_named() has asked; else 0 */
    dev_t device;
};

static const mode_t FILE_PERMISSIONS = 0644;

static int flags_of(enum os_file_mode mode)
{
    switch (mode) {
    case OS_FILE_READ:
        return O_RDONLY | O_CLOEXEC;
    case OS_FILE_WRITE:
        return O_RDWR | O_CLOEXEC;
    case OS_FILE_CREATE:
        return O_RDWR | O_CREAT | O_CLOEXEC;
    case OS_FILE_NEW:
        return O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
    }
    assert(!"a mode of enum os_file_mode");
    return O_RDONLY | O_CLOEXEC;
}

enum err os_file_open(struct os_dir *dir, const char *name, enum os_file_mode mode,
                      struct os_file **file_out)
{
    struct os_file *file = mem_alloc_zero(sizeof(*file));

    if (file == NULL)
        return E_NOMEM;
    file->fd = os_open_at(dir->fd, name, flags_of(mode), FILE_PERMISSIONS);
    if (file->fd < 0) {
        enum err e = os_err_from_errno(errno);

        mem_free(file);
        return e;
    }
    file->os = dir->os;
    file->leaves_syncs = dir->leaves_syncs;
    atomic_init(&file->ref_count, 1);
    atomic_fetch_add(&file->os->handle_count, 1);
    *file_out = file;
    return E_OK;
}

struct os_file *os_file_ref(struct os_file *file)
{
    atomic_fetch_add_explicit(&file->ref_count, 1, memory_order_relaxed);
    return file;
}

void os_file_unref(struct os_file *file)
{
    if (file == NULL || atomic_fetch_sub(&file->ref_count, 1) > 1)
        return;
    close(file->fd); /* nothing to learn here: what must last was synced before */
    atomic_fetch_sub(&file->os->handle_count, 1);
    mem_free(file);
}

enum err os_file_size(struct os_file *file, int64_t *size_out)
{
    struct stat status;

    if (fstat(file->fd, &status) != 0)
        return os_err_from_errno(errno);
    *size_out = status.st_size;
    return E_OK;
}

enum err os_file_read(struct os_file *file, int64_t pos, void *bytes_out, size_t size,
                      size_t *read_out)
{
    size_t done = 0;

    while (done < size) {
        ssize_t got =
            pread(file->fd, (uint8_t *)bytes_out + done, size - done, pos + (int64_t)done);

        if (got == 0)
            break;
        if (got > 0)
            done += (size_t)got;
        else if (errno != EINTR)
            return os_err_from_errno(errno);
    }
    *read_out = done;
    return E_OK;
}

enum err os_file_write(struct os_file *file, int64_t pos, const void *bytes, size_t size)
{
    size_t done = 0;

    while (done < size) {
        ssize_t put =
            pwrite(file->fd, (const uint8_t *)bytes + done, size - done, pos + (int64_t)done);

        if (put > 0)
            done += (size_t)put;
        else if (put == 0)
            return E_IO; /* a file that takes nothing would keep us here for ever */
        else if (errno != EINTR)
            return os_err_from_errno(errno);
    }
    return E_OK;
}

/* Drop `put` bytes from the front; returns how many vectors are used up. */
static size_t vectors_advance(struct iovec *vectors, size_t count, size_t put)
{
    size_t used = 0;

    while (used < count && put >= vectors[used].iov_len)
        put -= vectors[used++].iov_len;
    if (used < count) {
        vectors[used].iov_base = (uint8_t *)vectors[used].iov_base + put;
        vectors[used].iov_len -= put;
    }
    return used;
}

enum err os_file_write_slices(struct os_file *file, int64_t pos, const struct slice *slices,
                              size_t count)
{
    struct iovec vectors[OS_SLICES_MAX];
    struct iovec *at = vectors;
    size_t left = 0;

    assert(count <= OS_SLICES_MAX);
    for (size_t i = 0; i < count; i++) {
        /* pwritev only reads from it, but its type cannot say so */
        vectors[i].iov_base = (void *)(uintptr_t)slices[i].at;
        vectors[i].iov_len = slices[i].size;
        left += slices[i].size;
    }
    while (left > 0) {
        ssize_t put = pwritev(file->fd, at, (int)count, pos);
        size_t used;

        if (put == 0)
            return E_IO;
        if (put < 0) {
            if (errno == EINTR)
                continue;
            return os_err_from_errno(errno);
        }
        pos += put;
        left -= (size_t)put;
        used = vectors_advance(at, count, (size_t)put);
        at += used;
        count -= used;
    }
    return E_OK;
}

enum err os_file_sync(struct os_file *file)
{
    if (file->leaves_syncs)
        return E_OK;
    /* Not even EINTR is tried again: a second fdatasync may succeed with the data lost. */
    if (fdatasync(file->fd) != 0)
        return os_err_from_errno(errno);
    return E_OK;
}

enum err os_file_check_written(struct os_file *file)
{
    if (sync_file_range(file->fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE) == 0)
        return E_OK;
    if (errno == ENOSYS || errno == EPERM) /* a system, or a sandbox, that lacks it */
        return os_file_sync(file);
    return os_err_from_errno(errno);
}

void os_file_write_soon(struct os_file *file)
{
    (void)sync_file_range(file->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

enum err os_file_truncate(struct os_file *file, int64_t size)
{
    int failed;

    do
        failed = ftruncate(file->fd, size);
    while (failed != 0 && errno == EINTR);
    return failed != 0 ? os_err_from_errno(errno) : E_OK;
}

enum err os_file_zero_fill(struct os_file *file, int64_t pos, int64_t size)
{
    enum { ZERO_SIZE = 16 << 10 };
    static const uint8_t zeroes[ZERO_SIZE];

    while (size > 0) { /* in calls of OS_SLICES_MAX * 16 KiB = 1 MiB */
        struct slice slices[OS_SLICES_MAX];
        int64_t piece = 0;
        size_t count = 0;
        enum err e;

        for (; count < OS_SLICES_MAX && piece < size; count++) {
            int64_t left = size - piece;

            slices[count] = slice_of(zeroes, left < ZERO_SIZE ? (size_t)left : (size_t)ZERO_SIZE);
            piece += (int64_t)slices[count].size;
        }
        e = os_file_write_slices(file, pos, slices, count);
        if (e != E_OK)
            return e;
        pos += piece;
        size -= piece;
    }
    return E_OK;
}

void os_file_will_read(struct os_file *file, int64_t pos, int64_t size)
{
    (void)posix_fadvise(file->fd, pos, size, POSIX_FADV_WILLNEED);
}

/* A file system that cannot say has its files in memory only when it has no disk. */
static bool is_in_memory(struct os_file *file, int64_t pos)
{
    char byte;
    struct iovec to = {&byte, 1};
    struct statfs status;

    if (preadv2(file->fd, &to, 1, pos, RWF_NOWAIT) >= 0)
        return true;
    return errno == EOPNOTSUPP && fstatfs(file->fd, &status) == 0 && status.f_type == TMPFS_MAGIC;
}

bool os_file_is_in_memory(struct os_file *file, int64_t pos, int64_t size)
{
    const int64_t step = 64 * 1024; /* the system reads ahead in larger pieces */

    for (int64_t at = 0; at < size; at += step) {
        if (!is_in_memory(file, pos + at))
            return false;
    }
    return size == 0 || is_in_memory(file, pos + size - 1);
}

void os_file_forget(struct os_file *file, int64_t pos, int64_t size)
{
    (void)posix_fadvise(file->fd, pos, size, POSIX_FADV_DONTNEED);
}

bool os_file_is_named(struct os_file *file, struct os_dir *dir, const char *name)
{
    struct stat status;

    if (file->inode == 0) {
        if (fstat(file->fd, &status) != 0)
            return false;
        file->inode = status.st_ino;
        file->device = status.st_dev;
    }
    return fstatat(dir->fd, name, &status, 0) == 0 && status.st_ino == file->inode &&
           status.st_dev == file->device;
}

enum err os_file_claim(struct os_file *file, int64_t pos)
{
    struct flock byte = {.l_type = F_RDLCK, .l_whence = SEEK_SET, .l_start = pos, .l_len = 1};

    return fcntl(file->fd, F_OFD_SETLK, &byte) == 0 ? E_OK : os_err_from_errno(errno);
}

enum err os_file_find_claim(struct os_file *file, int64_t from, int64_t end, int64_t *pos_out)
{
    struct flock range = {
        .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = from, .l_len = end - from};

    if (from >= end) /* a length of 0 would mean all that follows */
        return E_NOT_FOUND;
    if (fcntl(file->fd, F_OFD_GETLK, &range) != 0)
        return os_err_from_errno(errno);
    if (range.l_type == F_UNLCK)
        return E_NOT_FOUND;
    *pos_out = range.l_start > from ? range.l_start : from;
    return E_OK;
}

int os_file_descriptor(const struct os_file *file)
{
    return file->fd;
}
