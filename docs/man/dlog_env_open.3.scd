dlog_env_open(3)

# NAME

dlog_env_open, dlog_env_close, dlog_list, dlog_delete, dlog_delete_many, dlog_open,
dlog_open_dir, dlog_close, dlog_set_options, dlog_options_init,
dlog_env_options_init - open and close logs of libdlog

# SYNOPSIS

*#include <dlog.h>*

int *dlog_env_open*(const char \*_path_, const struct dlog_env_options \*_options_,
	struct dlog_env \*\*_env_out_);

int *dlog_env_close*(struct dlog_env \*_env_);

int *dlog_list*(struct dlog_env \*_env_, bool (\*_each_)(void \*, const char \*),
	void \*_ctx_);

int *dlog_delete*(struct dlog_env \*_env_, const char \*_name_);

int *dlog_delete_many*(struct dlog_env \*_env_, const char \*const \*_names_,
	size_t _count_, int \*_errs_);

int *dlog_open*(struct dlog_env \*_env_, const char \*_name_,
	const struct dlog_options \*_options_, struct dlog \*\*_log_out_);

int *dlog_open_dir*(const char \*_dir_, const struct dlog_options \*_options_,
	struct dlog \*\*_log_out_);

int *dlog_close*(struct dlog \*_log_);

int *dlog_set_options*(struct dlog \*_log_, const struct dlog_options \*_options_);

void *dlog_options_init*(struct dlog_options \*_options_, size_t _size_);

void *dlog_env_options_init*(struct dlog_env_options \*_options_, size_t _size_);

# DESCRIPTION

*dlog_env_open* opens a directory as a root of logs, takes its lock and starts
the flusher thread. *dlog_env_close* ends that; it refuses while a log is open.

*dlog_open* opens or creates a log of an environment. *dlog_open_dir* is for a
program with a single log: the directory is the log, with an environment of its
own.

*dlog_close* makes everything durable, ends appends that wait in other threads,
calls the callbacks that are due, and frees the log. Its readers return
DLOG_E_CLOSED from then on, and must still be closed.

*dlog_list* calls _each_ with the name of each log until it returns false.
*dlog_delete* deletes a log that is not open; it does not come back after a crash.
*dlog_delete_many* does that to many, which share their syncs. A log that cannot be
deleted, such as one that is open, does not keep the others; _errs_ gets a code for
each, or is NULL. A crash in the middle leaves each log whole or not at all: call
it again.

*dlog_set_options* changes the options of an open log but _create_ and _format_.

# OPTIONS

Options may be NULL: all defaults. Otherwise set them by the init function first,
with the size of the structure, and change what you like:

	struct dlog_options options;++
char why[512];++
dlog_options_init(&options, sizeof(options));++
options.durability = DLOG_DURABILITY_INTERVAL;++
options.report = why;++
options.report_size = sizeof(why);

_report_ gets a sentence that says what went wrong and where when opening fails.

# RETENTION

_retention_bytes_ and _retention_ms_ each limit a log by themselves: segments then take a
sixteenth of the limit. A record whose timestamp is not in milliseconds since 1970 ages
from its arrival. With _keep_unread_bytes_, retention keeps what a named reader has not
committed, until the log has that size or the disk is full. _pack_bytes_ is the size to
which a slow writer's small batches are merged later; 0 turns that off.

# ERRORS

DLOG_E_BUSY when another process or handle has it open; DLOG_E_NOT_FOUND and
DLOG_E_EXISTS as _create_ says; DLOG_E_INVAL for an option or name that cannot be;
DLOG_E_UNSUPPORTED for another format or version; DLOG_E_CORRUPT when it is not a
log. *dlog_close* returns what kept the last records from being durable.

# SEE ALSO

*dlog*(3), *dlog_append*(3), *dlog_reader_open*(3), *dlog_stats*(3)
