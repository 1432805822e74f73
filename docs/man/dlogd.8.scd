dlogd(8)

# NAME

dlogd - the DistributedLog broker

# SYNOPSIS

*dlogd* [*--kafka-env*] [_FILE.properties_] [*--set* _name=value_]...++
*dlogd* *--check* _FILE.properties_ [*--set* _name=value_]...

# DESCRIPTION

*dlogd* keeps topics on disk and serves them over the Kafka protocol. It needs no
configuration: without any it listens on port 9092 of the loopback addresses and
keeps its data in _$STATE_DIRECTORY_, or in _./dlog-data_.

Settings come from the file, then from the environment (*DLOG_LOG_RETENTION_MS*
is log.retention.ms), then from *--set*; the last one wins. Names are Kafka's
where the meaning is Kafka's. A name that nobody knows is an error.

SIGHUP makes it read its settings again: those that are dynamic change at once, the
others are named in its log. *trace.file* is opened anew.

SIGTERM and SIGINT stop it in order: requests under way are answered and
everything is synced. After a crash it recovers by itself at the next start.

# OPTIONS

*--set* _name=value_
	One setting; may repeat.

*--check* _FILE.properties_
	Start nothing: say line by line what the file will do, in force, ignored, obsolete, a promise
	that is not kept, or wrong. Kafka's own files are taken, too.

*--kafka-env*
	As the first argument: behave as Kafka's container images do. Read *KAFKA_NAME*, *KAFKA_CFG_NAME*
	and *CLUSTER_ID* before *DLOG_NAME*; only warn of an unknown name, unless it sounds like a
	protection; listen on every address; serve no gRPC unless asked to; print Kafka's ready lines.

*--settings*
	Print all settings with their defaults.

*--help*
	Print the usage.

*--version*
	Print the version.

# SETTINGS USED MOST

*listeners*
	Where Kafka clients connect, such as PLAINTEXT://127.0.0.1:9092.

*advertised.listeners*
	What clients are told to connect to, where that is another address: behind NAT, in a container.

*log.dirs*
	Where the data is.

*http.listeners*
	Where /metrics and /healthz are served; empty is off.

*log.durability*
	always (default: acknowledged is synced to disk), interval, or os.

*shards*
	Threads that serve clients.

# EXIT CODES

*0* stopped as asked, *1* failed, *2* usage or a setting that is not valid, also with *--check*.

# ENVIRONMENT

*DLOG_NAME*
	The setting NAME, in capitals and with underscores for its dots.

*NOTIFY_SOCKET*
	Where a service manager is told READY=1 and STOPPING=1.

*STATE_DIRECTORY*
	The data folder, when log.dirs is not set; systemd sets it.

# FILES

_/etc/dlog/dlogd.properties_
	Settings of the service that the Debian package installs. Its data is in _/var/lib/dlog_.

# EXAMPLES

```
dlogd
dlogd --set log.dirs=/srv/dlog --set listeners=PLAINTEXT://127.0.0.1:9092
DLOG_LOG_RETENTION_MS=86400000 dlogd site.properties
```

# SEE ALSO

*dlog*(1)
