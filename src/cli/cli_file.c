#include "cli/cli_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "os/dir.h"
#include "os/os.h"

struct place {
    struct os *os;
    struct os_dir *dir;
    const char *name;
};

/* Close it whatever the result. */
static enum err place_open(struct place *at, const char *path, bool create)
{
    const char *slash = strrchr(path, '/');
    char folder[CLI_FILE_PATH_SIZE];
    enum err e;

    *at = (struct place){.name = slash == NULL ? path : slash + 1};
    if (strlen(path) >= sizeof(folder))
        return E_TOO_BIG;
    slice_to_text(slash == NULL ? slice_of_text(".") : slice_of(path, (size_t)(at->name - path)),
                  folder, sizeof(folder));
    e = os_open(&at->os);
    return e == E_OK ? os_dir_open(at->os, folder, create, &at->dir) : e;
}

static void place_close(struct place *at)
{
    os_dir_close(at->dir);
    if (at->os != NULL)
        os_close(at->os);
}

static const char *fault_text(enum err e)
{
    return e == E_INVAL ? "a part of the path is a file where a directory must be, or the reverse"
                        : err_text(e);
}

enum err cli_file_read(const char *path, struct buf *out, struct report *report)
{
    struct place at;
    enum err e = place_open(&at, path, false);

    if (e == E_OK)
        e = os_dir_read_file(at.dir, at.name, out);
    place_close(&at);
    if (e != E_OK)
        report_set(report, "cannot read %s: %s", path, fault_text(e));
    return e;
}

enum err cli_file_write(const char *path, struct slice bytes, bool is_secret, struct report *report)
{
    mode_t before = umask(is_secret ? S_IRWXG | S_IRWXO : S_IWGRP | S_IWOTH);
    char temporary[CLI_FILE_PATH_SIZE + sizeof(".tmp")];
    struct place at;
    enum err e = place_open(&at, path, true);

    snprintf(temporary, sizeof(temporary), "%s.tmp", path);
    if (e == E_OK) {
        (void)remove(temporary); /* one that is there would pass on its mode */
        e = os_dir_replace_file(at.dir, at.name, bytes);
    }
    place_close(&at);
    umask(before);
    if (e != E_OK)
        report_set(report, "cannot write %s: %s", path, fault_text(e));
    return e;
}
