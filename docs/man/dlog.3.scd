dlog(3)

# NAME

dlog - a durable log of records in your program

# SYNOPSIS

*#include <dlog.h>*

*cc* program.c $(*pkg-config* --cflags --libs dlog)

# DESCRIPTION

libdlog is the storage engine of *dlogd*(8) as a library. A program opens a
directory, appends records, each of which gets the next offset, and reads them
back in order, from an offset or a time. What was acknowledged as durable
survives *kill -9* and the loss of power; damage on the disk is found and
reported, never returned as data.

It is no server and no database. One process writes a log; other processes on the
machine may read it. C++ programs may include _dlog.hpp_ instead.

Words: a _record_ has a key, a value, a timestamp and headers. A _log_ is a
directory of segment files. An _environment_ is a directory of logs and what they
share: a lock file and one thread, the flusher. A _reader_ is a place in a log
that moves forward or back.

The functions are on these pages:

*dlog_env_open*(3)
	environments and logs: open, close, list, delete, options

*dlog_append*(3)
	append one record, many, or with a callback; flush and sync

*dlog_reader_open*(3)
	read from an offset, from a time, at the end, backwards; wait for more; read from
	another process; positions that last

*dlog_stats*(3)
	offsets and statistics; trim, compact, verify

# DURABILITY

A record is _appended_ when it has its offset and readers see it, _written_ when
the operating system has it, and _durable_ when it was synced to the disk.

[[ *durability*
:[ *dlog_append returns*
:[ *callback*
:[ *synced*
|  always (default)
:  durable
:  durable
:  as soon as somebody waits
|  interval
:  appended
:  durable
:  every flush_records or flush_ms
|  os
:  appended
:  written
:  by the system

Threads that wait share a sync. The end of the process loses what is appended
and not written.

# THREADS

All functions of an environment and a log may be called from any thread, until
the call that closes it begins. A reader belongs to one thread at a time; only
*dlog_reader_wake* may be called beside it. Callbacks of *dlog_append_async* run
on the flusher; they may call everything but *dlog_close* and *dlog_env_close*.
No callback may throw an exception. Nothing may be called from a signal handler. In a child after *fork*(2) every
function returns DLOG_E_FORKED.

# ERRORS

Functions return 0, which is DLOG_OK, or a positive code; *dlog_strerror*(_code_)
is a text. Outputs are written on success only.

[[ DLOG_E_NOMEM
:[ out of memory
|  DLOG_E_INVAL
:  an argument makes no sense
|  DLOG_E_NOT_FOUND
:  there is no such log or directory
|  DLOG_E_EXISTS
:  it exists, and was to be new
|  DLOG_E_BUSY
:  open already, here or in another process
|  DLOG_E_DENIED
:  the file system does not permit it
|  DLOG_E_IO
:  the disk failed
|  DLOG_E_NO_SPACE
:  the disk is full; free some and append again
|  DLOG_E_CORRUPT
:  damaged on disk
|  DLOG_E_UNSUPPORTED
:  a format or option of another version
|  DLOG_E_TOO_BIG
:  exceeds a limit
|  DLOG_E_OUT_OF_RANGE
:  the offset is not in the log
|  DLOG_E_END
:  the reader is at the end
|  DLOG_E_CLOSED
:  the log was closed
|  DLOG_E_BROKEN
:  refused after a failure of the disk: close, and open again
|  DLOG_E_AGAIN
:  too much is in flight
|  DLOG_E_TOO_MANY_FILES
:  no descriptor left
|  DLOG_E_FORKED
:  opened by the parent of this process
|  DLOG_E_WOKEN
:  *dlog_reader_wake* was called
|  DLOG_E_TAKEN_BACK
:  a broker cut off records that were read

# FILES

_dlog.h_ is the whole reference: every option with its unit and default, every
error of every function.

A root holds _.lock_ and a directory for each log, in Kafka's file formats.

# SEE ALSO

*dlogd*(8), *dlog*(1)
