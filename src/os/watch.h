#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

/*
 * Watch: sleep until a file of a directory changes (inotify), or until another thread says so.
 * The process that changes the file does nothing for it.
 *
 * Thread: one at a time; os_watch_wake() from any. For embed/ only, and not simulated.
 */
struct os_watch;

/* It watches nothing yet. E_NOMEM, E_TOO_MANY_FILES */
NODISCARD enum err os_watch_open(struct os_watch **watch_out);
void os_watch_close(struct os_watch *watch); /* NULL is fine */

/* False: the system refuses, mostly for fs.inotify.max_user_instances. Then only wakes count. */
bool os_watch_dir(struct os_watch *watch, const char *path);

/*
 * Return when something changed or a wake came since the last return, after `timeout_ms`, or for
 * no reason.
 */
void os_watch_wait(struct os_watch *watch, int timeout_ms);
void os_watch_wake(struct os_watch *watch);
