dlog(1)

# NAME

dlog - the DistributedLog command line client

# SYNOPSIS

*dlog* _COMMAND_ [options] [arguments]

# DESCRIPTION

*dlog* administers topics, consumer groups, settings and the cluster, produces and
consumes records, measures, watches, and saves a broker's data. It speaks the Kafka
protocol: the broker may be *dlogd*(8) or Apache Kafka.

*dlog log* works without a broker, on the files of one: a log is the directory of
a partition, _DATA_/_TOPIC_-_PARTITION_, below what *log.dirs* of *dlogd*(8) says.

Options may stand before, between and behind arguments; *--* ends them. Results
go to standard output, everything else to standard error. With *--json* an error
is there, too, and also a line on standard output: an object with error.

On a terminal and in messages, control characters and invalid UTF-8 in names, keys, headers and values are written as
\\xHH. A pipe or a file gets the bytes of the records unchanged.

Long commands report their progress on standard error: on a terminal in one line, which ends as a summary. Commands
that work on files also report it without a terminal, in separate lines, less and less often.

For a name that does not exist, *dlog* suggests a similar one.

# OPTIONS OF ALL COMMANDS

*-b, --broker* _HOST:PORT_[,_HOST:PORT_...]
	Where to find the broker. Default: *DLOG_BROKER* from the environment, the
	default profile, or localhost:9092.

*-P, --profile* _NAME_
	Use this cluster and login; see *PROFILES*. An empty name is none.

*-X, --client-property* _NAME=VALUE_
	Set a property of librdkafka; may repeat. It wins over the profile, and over what *dlog* sets.
	Every command obeys *security.protocol*, *sasl.mechanism* (SCRAM-SHA-512, the default, SCRAM-SHA-256
	or PLAIN), *sasl.username*, *sasl.password*, and the *ssl.* properties that name a CA, a certificate or a key.
	Other logins, such as GSSAPI, work only in *produce*, *consume* and *bench*, which run on librdkafka.

*-v, --verbose*
	Say more on standard error: a summary, connection errors, librdkafka's log.

*-h, --help*
	Help for the command.

*--version*
	Print the version.

# COMMANDS

## dlog topic create NAME...

*-p, --partitions* _N_
	How many partitions. Default: what the broker is set to.

*-r, --replication* _N_
	Copies of each partition. Default: what the broker is set to.

*-s, --set* _NAME=VALUE_, *-c, --config* _NAME=VALUE_
	A setting of the topic; may repeat. Times and sizes may have a unit; see *TIMES AND SIZES*.

*--if-not-exists*
	A topic that exists is no error. It is left as it is.

*-j, --json*
	One JSON object for each.

## dlog topic list

*-j, --json*
	An array of objects with name, partitions and replication.

## dlog topic describe NAME...

Shows the partitions with leader, replicas, in-sync replicas, the offset of the
first record (start) and the one that the next record will get (end), and the
settings that differ from their default.

*-j, --json*
	An array of objects with name, partitions and settings. What is not known,
	such as the offsets of a partition without a leader, is null.

## dlog topic alter NAME

Changes settings of a topic while the broker runs; the options are those of *dlog config alter*.

*-j, --json*
	One JSON object for each.

## dlog topic add-partitions NAME

Gives a topic more partitions. Keys then go to other partitions than before; partitions cannot be
taken away again.

*-n, --count* _N_
	How many more. Default: 1.

*--dry-run*
	Only check.

*-j, --json*
	One JSON object for each.

## dlog topic adopt DIR...

A new topic of logs that a library or an Apache Kafka wrote. DIR is the directory of one log, an
Apache Kafka's is DATA/TOPIC-PARTITION; no process may have it open, and it is only read. The broker
has to run on this machine, and to be alone in its cluster. The log is copied to its data directory,
checked and recovered there; then the topic is created, with *retention.ms=-1* unless *--config* says
otherwise. Records and offsets stay the same. Leader epochs begin at 0, producers are forgotten, and
a transaction that was open is aborted by a marker behind the last record. Damage, old message
formats and a topic that exists are refused; a failure leaves the data directory as it was.

*-t, --topic* NAME
	The topic, which must not exist yet. Required.
*--partition* N
	Partition of the first DIR (default 0); the others follow it.
*-p, --partitions* N
	Of the topic; default: as many as the directories need.
*-c, --config* NAME=VALUE
	A setting of the topic; may repeat.
*--log-dir* PATH
	The broker's data directory; default: the first of its *log.dirs*.

*-j, --json*
	One JSON object for each.

## dlog topic delete NAME...

Deletes topics and all their records, without asking.

*-j, --json*
	One JSON object for each.

## dlog produce TOPIC

Each line of standard input or of a file becomes the value of a record, without
its newline. Empty lines become empty records. Ends when everything is
acknowledged; the exit code is 1 if a record was not, and a message tells how
many and why. An interrupt ends the input; what was read is still delivered. A
second one gives up.

*-k, --key* _K_
	The key of every record.

*-K, --key-separator* _S_
	The key is what stands before the first _S_ in a line, the value what stands
	behind it. A line without _S_ is a value without key.

*-H, --header* _NAME=VALUE_
	A header of every record; may repeat.

*-p, --partition* _N_
	Send all records there. Default: the partition of a key is murmur2 of it as in
	the Java client; records without key are spread.

*-f, --file* _FILE_
	Read lines from it.

*-j, --json*
	Lines are records as *dlog consume --json* prints them: key, value, headers and
	timestamp are the same again, and so is the partition, unless *--partition* says
	another one or the line has none. Offset and topic are ignored. The first
	invalid line ends the command; the records before it are sent.

*--raw*
	Keep every byte. Otherwise a text file of Windows is sent as text: UTF-16 as UTF-8,
	without byte-order mark, and without the CR of CR LF. It is taken for one when it has no
	control characters, and begins with a byte-order mark or has CR LF behind every line, as
	far as the first read (256 KiB of a file) shows. Standard error says so.

*-z, --compression* _TYPE_
	none, gzip, snappy, lz4 or zstd. Default: none.

*-a, --acks* _A_
	0, 1 or all. Default: all.

*--idempotent* _BOOL_
	Whether a retry can never make a duplicate. Needs *--acks all*, and is the
	default with it.

*-t, --timeout* _SECONDS_
	Give up on a record after. Default: 300.

## dlog consume TOPIC

Prints records of all partitions, each partition in order, without joining a
group. Without *--follow* it stops at what was the end when it began.

*-g, --group* _GROUP_
	As a member of this consumer group: it gets its share of the partitions, goes on
	where the group was, and commits what it printed. *--from* is then *start* or
	*end*, and for partitions of which the group has no offset.

*--dir* _DIR_
	Read the log in this directory from its files, while a program or a broker may be
	writing it. There is no _TOPIC_ then; or _DIR_ is a broker's data directory, and
	_TOPIC_ and *--partition* name the log. It prints durable records; of a replicating
	broker, those below the high watermark. Records of aborted transactions are
	included. *--group* names a position that is kept in the log's directory and that
	the broker knows nothing of.

*--written*
	With *--dir*: also records that a crash or another leader may still take back.

*-p, --partition* _N_
	Only this partition.

*-o, --from* _PLACE_
	Where to begin: *start* (default), *end*, an offset, *-*_COUNT_ for the last _COUNT_
	records of each partition, or a time for the first record that is not older. See
	*TIMES AND SIZES*. *earliest* and *latest* are other words for *start* and *end*.

*-u, --until* _PLACE_
	Where to stop, in front of that record. Default: *end*.

*-n, --count* _N_
	Stop after _N_ records.

*-f, --follow*
	Wait for new records at the end.

*-e, --exit-at-end*
	Stop at the end: the default without *--follow*.

*--format* _FORMAT_
	What to print of each record. Default: %v\\n.

[[ %t
:[ topic
|[ %p
:[ partition
|[ %o
:[ offset
|[ %d
:[ timestamp, milliseconds since 1970
|[ %D
:[ timestamp, readable, UTC
|[ %k %v
:[ key, value
|[ %K %V
:[ size of key, value; -1 for null
|[ %h
:[ headers as a=b,c=d
|[ %%
:[ a percent sign

	Also \\n, \\t, \\r, \\0, \\\\ and \\xHH.

*-j, --json*
	One JSON object a line with topic, partition, offset, timestamp, key, value and
	headers. Bytes that are not UTF-8 appear in base64 under key_base64 or
	value_base64 instead. Numbers have all their digits.

## dlog group list

The consumer groups with state (Empty, Stable, PreparingRebalance, ...), type (classic, or
consumer as in KIP-848) and protocol.

*-j, --json*
	An array of objects with group, state, type and protocol.

## dlog group describe GROUP...

Members, what each has, what is committed, where the partitions end, and how far behind the group
is: LAG is END less COMMITTED, or less the start of the log where nothing is committed.

*-w, --watch*
	Look again every second, until Ctrl-C, and draw how far behind the groups were in the last minute. Into a file
	or a pipe goes one output after the other, with *--json* one array a line.

*-j, --json*
	An array of objects, one a partition, with group, topic, partition, committed,
	end, lag, member, client and host; null is what is not known.

## dlog group reset-offsets GROUP

Sets the offsets where a group resumes. Shows what it would do, and does it with *--execute*. The group must
have no members. A group that does not exist is made.

*--to* _PLACE_
	*start*, *end*, an offset, *+*_N_ or *-*_N_ from where the group is, or a time; see
	*TIMES AND SIZES*. An offset outside of the log becomes the start or the end of the log. Required.

*-t, --topic* _TOPIC_[:_P_,_P_...]
	Which partitions; may repeat. Default: all of which the group has an offset.

*-x, --execute*
	Do it.

*-j, --json*
	An array of objects with topic, partition, committed, new, start and end.

## dlog group delete GROUP...

Deletes groups that have no members, with their offsets.

*-j, --json*
	One JSON object for each.

## dlog txn list

The transactional ids of producers, with the state of their latest transaction (Empty, Ongoing,
PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort), the producer id and the broker that
coordinates them.

*-s, --state* _STATE_
	Only those in this state; may repeat.

*--longer-than* _SECONDS_
	Only those whose transaction began longer ago.

*-j, --json*
	An array of objects with transactional_id, state, producer_id and coordinator.

## dlog txn describe ID...

The producer of a transactional id, when its transaction began, after how long it is aborted, and the
partitions that it has written to.

*-j, --json*
	An array of objects with transactional_id, state, producer_id, producer_epoch, began,
	timeout_ms, coordinator and partitions.

## dlog txn abort ID...

Aborts open transactions now, which consumers of committed records wait for. The producer is fenced: if
it still lives it gets an error and has to start anew. Without that a transaction is aborted after its
time-out.

*-j, --json*
	One JSON object for each.

## dlog config describe topic|broker|group|client-metrics [NAME]

Settings and who set them: topic, group or client-metrics (its own), broker (this one, while it runs), cluster (all
brokers, while they run), start (file, environment or *--set* of *dlogd*) or default. *broker* without
a number shows what is set for all brokers.

*-a, --all*
	Also those that are at their default.

*-d, --doc*
	Say what each is for.

*-j, --json*
	An array of objects with name, value, source and, with *--doc*, documentation.

## dlog config alter topic|broker|group|client-metrics [NAME]

Changes settings while the broker runs. *broker* without a number changes all brokers. All of it is
done, or nothing.

*client-metrics* is a subscription to metrics that clients have of themselves (KIP-714), of any name; they go
to the log of the broker as events *client_metrics*:

	dlog config alter client-metrics slow --set metrics=org.apache.kafka.producer --set interval.ms=10000

*-s, --set* _NAME=VALUE_
	Set; may repeat. Times and sizes may have a unit; see *TIMES AND SIZES*.

*--append* _NAME=VALUE_, *--remove* _NAME=VALUE_
	Add to a list, or take out of it; may repeat.

*-u, --unset* _NAME_
	Back to the default; may repeat.

*-n, --dry-run*
	Only check.

*-j, --json*
	One JSON object for each.

## dlog secure [NODE...]

Makes all that a secure cluster needs, in one directory: a CA, a certificate and a settings file for each node, and the
first administrator with a new password. It saves a profile for that user, and prints how to start the nodes and the
lines for clients in Java, Python, Go and Node. It changes no node.

_NODE_ is [_ID_=]_HOST_[:_PORT_], as clients reach it. The default is one node, localhost:9092. A node uses _PORT_ to
_PORT_+3, and _PORT_+552 for HTTP. If the directory has a cluster already, the nodes are added to it; without _NODE_ the
lines for clients are printed again. Only *--renew* replaces a key.

*-d, --dir* _DIR_
	Where to write. Default: dlog-secure.

*--running*
	Take the nodes from the open cluster at *--broker*, and write the settings for three rolling restarts.

*--renew*
	Make a new key and certificate for each node, with the same CA.

*--admin* _NAME_
	The first user, a super user. Default: admin.

*--save* _NAME_
	The profile for that user. Default: secure.

*--alias* _HOST_
	Another name or address for the certificates of this run; may repeat.

*--days* _N_
	How long the certificates of nodes are valid. Default: 825.

*--install-dir* _DIR_
	Where nodes find their certificates. Default: /etc/dlog; if all nodes are on loopback, where they are written.

*-j, --json*
	One JSON object for each node, and one for the profile.

## dlog user add NAME

Adds a user who logs in with SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN. On a terminal *dlog* asks twice for the password,
without echo; otherwise the password is the first line of standard input. A new user has no rights.

*-g, --generate*
	Make up a password and print it.

*-j, --json*
	One JSON object; with *--generate* it has the password.

## dlog user list

*-j, --json*
	An array of objects with name, and with scram_sha_256 and scram_sha_512: whether the user has a password for it.

## dlog user password USER

Changes the password; the options are those of *dlog user add*. If the profile in use holds the password of this user,
it gets the new one. Connections that are logged in stay.

## dlog user remove USER...

Removes users, but not the one that *dlog* is logged in as. Their connections stay, and so do their rights, until
*dlog acl remove* _USER_ *--all*.

## dlog acl add USER...

Adds access control entries and prints them: one for each user, operation, resource and host. _USER_ is a login, the name
in a certificate, or '\*' for everyone. The roles are those of kafka-acls.sh.

*--producer*
	Write, describe and create on the topics; write and describe on the transactional ids.

*--consumer*
	Read and describe on the topics; read on the groups.

*--admin*
	Everything, on the cluster and on all topics, groups and transactional ids.

*-o, --operation* _NAME_[,_NAME_...]
	all, read, write, create, delete, alter, describe, describe-configs, alter-configs, cluster-action,
	idempotent-write or two-phase-commit; may repeat.

*-t, --topic* _NAME_, *-g, --group* _NAME_, *--transactional-id* _ID_, *--cluster*
	The resources; each may repeat. The name '\*' is all of that kind.

*-p, --prefix*
	All resources whose names begin with the names given.

*--host* _ADDRESS_
	Only from this address, or a range such as 10.0.0.0/8; may repeat. Default: from everywhere.

*--deny*
	Forbid it. An entry that denies wins over all that allow.

*-j, --json*
	An array of objects with principal, permission, operation, resource, name, pattern and host.

## dlog acl list [USER...]

Lists all entries. With users, or with the options for resources, it lists the entries that apply to them, also by '\*' or
by a prefix.

## dlog acl remove USER...

Removes the entries that *dlog acl add* makes of the same options, and prints them. It fails if there is none.

*--all*
	Remove every entry that names these users.

## dlog profile add NAME

Saves *--broker*, a login and every *-X* under a name, after it has tried them. The first profile becomes the default.

*-u, --user* _NAME_
	Log in as this user, with SASL_SSL unless *-X security.protocol* says otherwise. The password comes from
	*DLOG_PASSWORD*, the terminal or standard input.

*--ca* _FILE_
	The CA that signed the certificates of the brokers. Default: those that the system trusts.

*--no-check*
	Save it without connecting.

## dlog profile list

*-j, --json*
	An array of objects with name, default, broker, protocol and user.

## dlog profile use PROFILE

Makes it the default.

## dlog profile remove PROFILE

Forgets it.

## dlog cluster status

Says at a glance what is wrong and what to do about it: no controller and which voters are away, voters
that do not follow the metadata, brokers that are fenced or cannot be reached under the address that they
tell clients, partitions without a leader or under-replicated, disks that fill, hang or have failed, clocks
that are off. All is well only when no client is refused for a reason that is not its own: it also names
partitions that refuse acks=all, wait to be led, are damaged, or where transactions cannot end. It also
lists what unclean elections cost, as far as the brokers know since they started. The exit code is 0 when
all is well, else 1.

*-j, --json*
	One object of numbers, with well.

## dlog cluster brokers

*-j, --json*
	An array of objects with id, host, port, rack, state and role.

## dlog cluster quorum

Who writes the metadata, and how far behind the others are.

*-j, --json*
	An array of objects with id, role, end, lag, ms_ago (since it last asked for more) and epoch.

## dlog cluster add-voter ID HOST:PORT

Makes a node that joined the cluster a voter of the metadata quorum; its controller listens at HOST:PORT.

## dlog cluster remove-voter ID

Takes a node out of the metadata quorum: before it is removed permanently, or when its disk was lost.

## dlog cluster elect [TOPIC:PARTITION...]

Makes the preferred replicas leaders again; without arguments those of all partitions.

*--unclean*
	Also a replica that lacks acknowledged records: this loses data.

*-j, --json*
	An array of objects with topic, partition and result.

## dlog cluster reassign [TOPIC:PARTITION=BROKER,...]...

Moves partitions to other brokers, the first of which becomes the preferred leader. Without arguments:
what is being moved.

*--cancel*
	Stop moving TOPIC:PARTITION.

*-j, --json*
	An array of objects with topic, partition, replicas, adding and removing.

## dlog cluster spread [TOPIC...]

Spreads the replicas over the brokers anew, after one came or before one leaves: each broker gets about as
many, and those of a partition are in as many racks as there are. As little is moved as that takes. Without
topics: all of them, also those of groups and transactions. Waits until all is copied; an interrupt ends
only the waiting.

*-r, --replication* _N_
	Replicas of each partition. Default: as many as it has.

*--without* _ID_
	None on this broker, because it goes; may repeat.

*-n, --dry-run*
	Only show what would change.

*--no-wait*
	Do not wait until all is copied.

*-j, --json*
	One object with partitions and changed; with --dry-run an array with topic, partition, from and to.

## dlog cluster replace-disk ID

Gives a node an empty disk. Refuses when it has the last replica in sync of a partition, or when the other
voters are no majority; else says how to start the node with its empty disk, waits for that, makes it a
voter again if it was one, and waits until its replicas are in sync. It may be ended and run again at any
time, also after the disk was replaced.

*-n, --dry-run*
	Only say whether the node may go.

*-j, --json*
	One object with node and done.

## dlog cluster unregister ID

Forgets a broker that was stopped and will not come back. Refuses while it runs or has replicas.

*-j, --json*
	One object with broker and done.

## dlog cluster verify

Reads every partition from each broker that has a replica, up to the high watermark, and compares
them. Of a compacted topic, which each broker cleans for itself, the records that are still everywhere
are compared. Exit codes: 0 all equal, 1 some replica could not be read, 3 some differ or are damaged.

*-t, --topic* _NAME_
	Only this one.

*-j, --json*
	An array of objects with topic, partition, replicas, from, to, digest and result.

## dlog feature list

The features of the cluster: the level in use (0: off), and the least and most that the broker knows.

*-j, --json*
	An array of objects with feature, level, least and most.

## dlog feature upgrade [NAME=LEVEL...]

Lets the brokers use what older versions do not understand; without names, all that there is. First
upgrade every broker, and wait until nobody wants to go back.

*-n, --dry-run*
	Only ask whether it would be done.

*-j, --json*
	One JSON object for each.

## dlog feature downgrade NAME=LEVEL...

Stops using features, where nothing is lost by that; level 0 turns one off. Options as for *upgrade*.

## dlog probe

The canary of a rollout. Writes known records one after the other, reads each back, and at the end all
of them again. It goes on through restarts and failovers. Exit codes: 0 all came back, 1 some were
refused or late, 3 an acknowledged record is lost.

*-t, --topic* _NAME_
	Topic to write to; made if it is not there. Default: dlog-probe.

*-n, --count* _N_
	Records to write; 0: until an interrupt. Default: 10.

*-i, --interval* _MS_
	Time between two. Default: 100.

*-m, --metrics* _FILE_
	Keep the numbers there, as dlog_probe_..., for Prometheus' textfile collector.

*-j, --json*
	One object with acknowledged, failed, late, lost and times in microseconds.

## dlog bench produce TOPIC

Writes records through librdkafka. The latency is from handing a record to the client to its
acknowledgement; at full speed most of it is waiting in the client's own queue.

*-n, --records* _N_, *-s, --size* _BYTES_, *-r, --rate* _N_
	How many (default 1000000), of which size (100), how many a second (as fast as
	it goes).

*-a, --acks* _A_, *-z, --compression* _TYPE_, *-j, --json*
	As in *dlog produce*; one object of numbers.

## dlog bench consume TOPIC

Reads a topic from its beginning as fast as it goes, to its end or *--records* of it. *--json*: one
object.

## dlog bench latency TOPIC

Sends records at a *--rate* (default 1000 a second) for so many *--seconds* (default 10), of *--size* bytes, and times
each until it is read. *--json*: one object.

## dlog backup create DEST

Copies the data directories of one broker while it runs, or when it is stopped: records, metadata, groups
with their offsets, transactions, who the node is. Run it on the machine of the broker, as a user that may
read its data. _DEST_ must be empty or not there. The copy of a log that grows meanwhile is as after a crash
at that moment: a broker that opens it recovers it by itself. _DEST_/manifest has size and CRC-32C of each file.

*-d, --data* _DIR_
	A data directory, as in *log.dirs* of *dlogd*; may repeat, in that order. Default:
	dlog-data.

*-j, --json*
	One object with files, bytes and damaged.

## dlog backup verify DEST

Checks every file of a backup against its size and checksum; exit code 3 if one is not right. *dlog log
verify* _DEST_/0 looks into the logs. *--json* as above.

## dlog backup restore DEST

Puts a backup into data directories that are empty or not there, verifying it. Then start *dlogd* on them.
It is the same node of the same cluster: never run both. *--data* and *--json* as above.

## dlog completion bash|zsh|fish

Prints a script that lets a shell complete *dlog*, such as *source <(dlog completion bash)*. It asks *dlog
completion topics*, *groups*, *users* and *profiles* for names, which wait two seconds at most for a broker.

## dlog log verify DIR...

Reads logs from their files and says what is wrong with them: every batch, every
index entry, every producer snapshot. A data directory stands for all logs in
it. Nothing is changed or locked, and a broker may have them open. Reads go to
the disk, not to what memory holds of the files.

[[ damage
:[ bytes that are no right batches
|[ lost
:[ offsets whose bytes are gone
|[ torn
:[ a tail that was perhaps never synced: the next start cuts it off and keeps a
   copy
|[ unreadable
:[ the disk refuses to read it

Exit code 3 if anything was wrong, else 1 if a log could not be read; the others
are read all the same. A wrong index or snapshot costs no records: the broker
rebuilds it.

*-j, --json*
	One object a line for each log, with log, right, start_offset, end_offset,
	segments, batches, bytes, ranges (kind, file, pos, end, offset, offset_end,
	why) and files (file, entry, why). Ends are exclusive.

*--cached*
	Do not drop what memory holds of the files before reading. Faster; says less
	about the disk.

## dlog log dump DIR

Prints the batches of a log, one a line. What is wrong is a line of its own;
exit code 3 says that there was some. Nothing is changed or locked.

*-o, --offset* _N_
	Begin with the batch that holds offset _N_.

*-n, --count* _N_
	Stop after _N_ batches, or after _N_ records with *--records*.

*-r, --records*
	The records, too.

*-j, --json*
	One object a line; with *--records* it holds an array of records like those of
	*dlog consume --json*.

In a log of messages each line is a message. A message does not hold its offset:
its place says it.

## dlog log export DIR

Prints the records of a log as lines of JSON, from its files, which are neither
changed nor locked. A line has offset, timestamp (milliseconds since 1970, -1:
none), key, value and headers, an array of objects with name and value. Bytes
that are not UTF-8 are in base64 as key_base64, value_base64 and so on; null is
null. Records that are damaged are left out: standard error says which, and the
exit code is 3. Markers of transactions are no records; records of a transaction
that was aborted are exported like others.

*-o, --offset* _N_
	Begin with the first record at or after offset _N_.

*-n, --count* _N_
	Stop after _N_ records.

*-j, --json*
	Changes nothing: the output is JSON anyway.

## dlog log import DIR

Appends records to a log, one for each line of JSON on standard input, as *dlog
log export* and *dlog consume --json* print them. _DIR_ is created if it does not
exist. No broker may have its parent directory, the data directory, open.
Timestamps stay; a line without one gets the time of now. Offsets are those that
come next: offset, topic and partition in a line count for nothing. Any other
member that is not one of a record is an error.

A line that is wrong ends the import, and so does an interrupt. The error has its
number, and says how many records before it are in the log, durably.

*--format* _FORMAT_
	Of a log that is created: *batch* (the default), which a broker serves, or
	*message*, which has neither headers nor null values. A log that exists must
	be in this format.

*-z, --compression* _CODEC_
	none, gzip, snappy, lz4 or zstd. Default: none.

*-j, --json*
	One JSON object that says what was done.

## dlog log convert SOURCE TARGET

Makes a log in batches, which a broker serves, of a log in messages: *dlog topic
adopt* takes it from there. Offsets, timestamps and keys stay; values are
decompressed, and compressed again as batches. The source is not changed; no
process should be writing to it. The target must not exist, and no broker may
have the data directory it is to be in open. It is written as
_TARGET_.converting and gets its name when it is whole and durable. A failure
removes it; what a kill leaves, the next try removes.

A log of batches is converted only if it has batches that some clients cannot
read, such as LZ4 with linked blocks. Those are compressed again with their codec,
and all others are copied. Producers, transactions, leader epochs and the topic id
stay, so the target can replace the source while its broker is stopped.

Damage in the source ends it with exit code 3, and there is no target.

*-z, --compression* _CODEC_
	none, gzip, snappy, lz4 or zstd. Default: none.

*--skip-damage*
	Leave out what is damaged. What follows keeps its offsets, so offsets have a
	gap as in a compacted log. A message holds no offset: after damage it goes on
	where an index or the end of the segment says which message is there. Exit
	code 3 if anything was left out.

*-j, --json*
	An object with log, start_offset, end_offset (exclusive), records and
	skipped_offsets.

## dlog log repair DIR --from DIR

Takes the damaged ranges of a log from another copy of it, on another disk or
from a backup. The whole log is verified first; what is wrong is marked and never
served; batches of the copy go into their place if everything about them fits:
checksum, offsets, leader epochs, size. The copy is not changed. No broker may
have the log open.

An interrupted repair leaves the damage marked: start it again. Exit code 3 if
some damage is left.

If the first segment's file is gone, its offsets cannot be brought back into this
log: *dlog log verify* tells them as lost, but a start takes the log to begin
with the first file there is. Use the other copy as the log instead.

*-f, --from* _DIR_
	The other copy.

*-j, --json*
	One object a line for each range, with offset, offset_end (exclusive),
	repaired and error (null, or why it is left).

# PROFILES

A profile says where a cluster is and how to log in. A command uses the first of these:

. the profile that *--profile* or *DLOG_PROFILE* names;
. with *--broker* or *DLOG_BROKER*, the profile that has these addresses, or else none: no password goes to another cluster;
. the default profile.

All profiles are in _~/.config/dlog/profiles_ (below *XDG_CONFIG_HOME*, if that is set), with the mode 0600. Its lines are
_NAME_._PROPERTY_=_VALUE_, with the properties of librdkafka, and default=_NAME_. Passwords stand there as they are.

# TIMES AND SIZES

A moment is

[[ 14:00
:[ the last time that clocks here showed it
|[ yesterday 14:00, today 14:00
:[ local time; the day alone is its midnight
|[ 2026-12-19, 2026-12-19 14:00, 2026-12-19T14:00:30
:[ local time
|[ 2026-12-19T14:00:00+01:00, 2026-12-19 13:00 UTC
:[ any zone: what *date -Is* prints
|[ -90s, -10m, -2h, -7d, 2 hours ago
:[ that long ago
|[ @1766149200, @1766149200123
:[ seconds or milliseconds since 1970

Local time is that of *TZ*, else of the machine. When clocks skip an hour, a time in it is the moment of the
change; when an hour comes twice, the first is meant. On a terminal, or with *--verbose*, *dlog* says which
time it understood.

Every form may follow an @. There a date without a zone is in UTC unless a blank follows it:
@2026-12-19 and @2026-12-19T14:00.

A setting that is a time or a size, and an option that takes _SECONDS_, _MS_ or _BYTES_, is a plain number or has a
unit behind it: ms, s, m (minutes), h, d, w; B, KiB, MiB, GiB, TiB of 1024 or kB, MB, GB, TB of 1000. The broker gets
the plain number: retention.ms=7d is sent as 604800000. 1M and 512M are refused, because they could mean two things.

# EXIT CODES

*0* done, *1* failed, *2* usage, *3* found damage (*dlog log*, *dlog backup*,
*dlog cluster verify*) or a loss (*dlog probe*).

# ENVIRONMENT

*DLOG_BROKER*
	The broker, when neither *--broker* nor a profile is named.

*DLOG_PROFILE*
	The profile, when *--profile* is not given.

*DLOG_PASSWORD*
	The password of the login. It wins over that of the profile.

*NO_COLOR*
	If set, no colour on a terminal either.

# EXAMPLES

```
dlog topic create orders --partitions 6 --set retention.ms=7d
echo hello | dlog produce orders --key greeting
dlog consume orders --from 'yesterday 14:00' --until 'yesterday 15:00'
dlog consume orders --from -10m --follow --format '%D %k %v\\n'
dlog consume orders --json | jq .value
dlog consume orders --group billing
dlog group reset-offsets billing --to -2h
dlog config alter topic orders --set retention.ms=7d
dlog probe --count 0 --interval 1s --metrics /var/lib/node_exporter/dlog.prom
dlog backup create /backup/monday --data /var/lib/dlog
dlog log verify dlog-data
dlog log export dlog-data/orders-0 | dlog log import copy/orders-0 -z zstd
dlog log convert events/log converted/events-0 -z zstd
dlog log dump --records --offset 1000 --count 1 dlog-data/orders-0
```

# SEE ALSO

*dlogd*(8), *kcat*(1)
