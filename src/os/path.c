#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#include "os/dir.h"
#include "os/errno.h"

_Static_assert(OS_PATH_SIZE >= PATH_MAX, "realpath(3) writes up to PATH_MAX bytes");

enum err os_path_resolve(const char *path, char path_out[OS_PATH_SIZE])
{
    return realpath(path, path_out) == NULL ? os_err_from_errno(errno) : E_OK;
}
