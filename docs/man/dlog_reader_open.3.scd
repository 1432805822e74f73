dlog_reader_open(3)

# NAME

dlog_reader_open, dlog_reader_open_at_time, dlog_reader_open_dir, dlog_reader_next,
dlog_reader_next_batch, dlog_reader_previous, dlog_reader_seek, dlog_reader_seek_time,
dlog_reader_seek_last, dlog_reader_offset, dlog_reader_range, dlog_reader_commit,
dlog_reader_wake, dlog_reader_close, dlog_reader_options_init, dlog_position_list,
dlog_position_delete - read a log of libdlog

# SYNOPSIS

*#include <dlog.h>*

int *dlog_reader_open*(struct dlog \*_log_, int64_t _from_,
	const struct dlog_reader_options \*_options_,
	struct dlog_reader \*\*_reader_out_);

int *dlog_reader_open_at_time*(struct dlog \*_log_, int64_t _timestamp_ms_,
	const struct dlog_reader_options \*_options_,
	struct dlog_reader \*\*_reader_out_);

int *dlog_reader_open_dir*(const char \*_dir_, int64_t _from_,
	const struct dlog_reader_options \*_options_,
	struct dlog_reader \*\*_reader_out_);

int *dlog_reader_next*(struct dlog_reader \*_reader_, int64_t _timeout_ms_,
	struct dlog_record \*_record_out_);

int *dlog_reader_next_batch*(struct dlog_reader \*_reader_, int64_t _timeout_ms_,
	struct dlog_record \*_records_out_, size_t _count_max_, size_t \*_count_out_);

int *dlog_reader_seek*(struct dlog_reader \*_reader_, int64_t _offset_);

int *dlog_reader_seek_time*(struct dlog_reader \*_reader_, int64_t _timestamp_ms_);

int *dlog_reader_seek_last*(struct dlog_reader \*_reader_, int64_t _count_);

int *dlog_reader_previous*(struct dlog_reader \*_reader_,
	struct dlog_record \*_record_out_);

int *dlog_reader_range*(struct dlog_reader \*_reader_, int64_t \*_start_out_,
	int64_t \*_end_out_);

int *dlog_reader_commit*(struct dlog_reader \*_reader_, int64_t _offset_,
	unsigned _flags_);

int *dlog_position_list*(const char \*_dir_, dlog_position_fn \*_each_, void \*_ctx_);

int *dlog_position_delete*(const char \*_dir_, const char \*_name_);

int64_t *dlog_reader_offset*(const struct dlog_reader \*_reader_);

void *dlog_reader_wake*(struct dlog_reader \*_reader_);

void *dlog_reader_close*(struct dlog_reader \*_reader_);

void *dlog_reader_options_init*(struct dlog_reader_options \*_options_,
	size_t _size_);

# DESCRIPTION

A reader begins at an offset, at DLOG_FROM_START or DLOG_FROM_END, or at the first
record that is not older than a time. *dlog_reader_next* gives the next record,
whose bytes are valid until the next call with this reader. At the end it waits:
_timeout_ms_ 0 does not, -1 does for ever.

*dlog_reader_next_batch* gives up to _count_max_ records at once, those that are there
and at least one. It takes less time for each, most of all where every call costs
something, as from another language.

With _durable_only_ in the options it gives no record that a crash could take
back.

*dlog_reader_seek* goes to another offset. What a reader found there it keeps, up to
_cache_bytes_ (64 MiB), so that single records are read at random without a system
call; 0 keeps nothing.

*dlog_reader_seek_time* goes to a time, and *dlog_reader_seek_last* to the last _count_
records. *dlog_reader_previous* gives the record before the reader and moves to it, so
it reads a log backwards. *dlog_reader_range* gives the start of the log and the end of
what the reader may give now.

*dlog_reader_wake* makes a waiting call, or else the next one, return
DLOG_E_WOKEN; it may be called from any thread.

# OTHER PROCESSES

*dlog_reader_open_dir* reads the log in a directory that another process, or *dlogd*(8),
may be writing. It needs no environment and takes no lock. It follows the log through
new segments, retention, compaction, and the writer's crash and restart.

It gives durable records; of a *dlogd* that replicates, those below the high watermark.
With _sees_written_ in the options it gives every record that is written.

# NAMED READERS

A reader with a _name_ in its options begins at the position that this name committed
last, and at _from_ only the first time. One reader of a name may be open at a time.

*dlog_reader_commit* stores that all records below _offset_, or DLOG_HERE, are done. That
survives *kill -9*. It survives a loss of power only with the flag DLOG_COMMIT_SYNC;
without it an earlier position may be back, and records come twice.

*dlog_position_list* calls _each_ with the name and position of every named reader of a
log. *dlog_position_delete* forgets one, so that retention no longer waits for it: see
_keep_unread_bytes_ in *dlog_env_open*(3).

# ERRORS

DLOG_E_END when nothing came in time; DLOG_E_OUT_OF_RANGE when the record was
trimmed or dropped by retention; DLOG_E_CORRUPT when it is damaged: the reader
stays, *dlog_verify*(3) says how far, *dlog_reader_seek* passes over it;
DLOG_E_CLOSED when the log was closed; DLOG_E_BUSY when a reader of that name is open.

Of a reader of a directory also DLOG_E_NOT_FOUND when the log was deleted or moved,
and DLOG_E_TAKEN_BACK when a broker has cut off records that the reader gave.

# SEE ALSO

*dlog*(3), *dlog_append*(3), *dlog_stats*(3)
