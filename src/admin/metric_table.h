#pragma once

/*
 * Every metric, in the order of /metrics and of docs/metrics.md, which is made from here:
 * X(ID, name, type, labels, help). A metric whose labels are "" is one number.
 */

/* clang-format off */
#define METRIC_TABLE(G, X) \
G("The node") \
X(BUILD_INFO, "dlog_build_info", GAUGE, "version,node_id,cluster_id", \
  "Always 1; the labels name the version, the node and the cluster.") \
X(READY, "dlog_ready", GAUGE, "", "1 when the broker serves clients, as /readyz.") \
X(START_SECONDS, "dlog_start_seconds", GAUGE, "", \
  "Time from opening the data to being ready, including recovery; absent until then.") \
X(PROCESS_START, "process_start_time_seconds", GAUGE, "", \
  "Start time of the process, in seconds since 1970.") \
X(PROCESS_CPU, "process_cpu_seconds_total", COUNTER, "", \
  "User and system CPU time of the process.") \
X(PROCESS_RESIDENT, "process_resident_memory_bytes", GAUGE, "", "Resident memory of the process.") \
X(PROCESS_FDS, "process_open_fds", GAUGE, "", "Open file descriptors.") \
X(PROCESS_MAX_FDS, "process_max_fds", GAUGE, "", "Limit of open file descriptors.") \
X(HEAP, "dlog_heap_bytes", GAUGE, "", "Memory that the allocator has handed out.") \
X(MEMORY, "dlog_memory_bytes", GAUGE, "owner", \
  "Memory by owner: receive (bytes of incomplete requests), request (requests in progress), " \
  "answer (responses that clients have not taken yet), scratch (decompression).") \
X(LOOP_BUSY, "dlog_loop_busy_seconds_total", COUNTER, "loop", \
  "Time that an event loop spent working; its rate is the utilization of the thread.") \
X(CLOCK_SKEW, "dlog_clock_skew_seconds", GAUGE, "", \
  "How far the wall clock is ahead of the other nodes' clocks (negative: behind). On a single " \
  "node: ahead of the time expected from its own past.") \
G("Requests") \
X(REQUESTS, "dlog_requests_total", COUNTER, "api", "Requests answered.") \
X(REQUEST_ERRORS, "dlog_request_errors_total", COUNTER, "api,error", \
  "Requests with an error in the response; the label is the first error.") \
X(REQUEST_SECONDS, "dlog_request_duration_seconds", HISTOGRAM, "api", \
  "Time from reading a request to its response; a fetch includes its long poll.") \
X(REQUESTS_UNDER_WAY, "dlog_requests_under_way", GAUGE, "", \
  "Requests without a response yet, including long polls.") \
X(CONNECTIONS, "dlog_connections", GAUGE, "", "Open connections, including those of other nodes.") \
X(CONNECTIONS_OPENED, "dlog_connections_opened_total", COUNTER, "", \
  "Connections accepted since the start.") \
X(CONNECTIONS_REFUSED, "dlog_connections_refused_total", COUNTER, "", \
  "Connections refused because of max.connections, max.connections.per.ip, a quota, a shutdown, " \
  "or a lack of memory.") \
X(CONNECTIONS_DROPPED, "dlog_connections_dropped_total", COUNTER, "", \
  "Connections closed by the broker: invalid request, unsupported API, failed produce with " \
  "acks=0.") \
X(CONNECTIONS_SLOW, "dlog_connections_slow_total", COUNTER, "", \
  "Dropped connections that sent a request too slowly while others waited for memory.") \
X(LOGINS, "dlog_logins_total", COUNTER, "", \
  "Logins with a password that succeeded, on all doors.") \
X(LOGINS_FAILED, "dlog_logins_failed_total", COUNTER, "", \
  "Logins that failed, and clients that sent a request without the login that they need.") \
X(ACCESS_DENIED, "dlog_access_denied_total", COUNTER, "", \
  "Operations that were refused because the user lacks the right.") \
X(FETCH_SESSIONS, "dlog_fetch_sessions", GAUGE, "", "Incremental fetch sessions (KIP-227).") \
X(PRODUCED_BYTES, "dlog_produced_bytes_total", COUNTER, "", \
  "Bytes of record batches accepted from producers.") \
X(FETCHED_BYTES, "dlog_fetched_bytes_total", COUNTER, "", \
  "Bytes of record batches sent to consumers.") \
X(THROTTLED, "dlog_producer_throttle_seconds_total", COUNTER, "", \
  "Delay imposed on producers because a disk is almost full.") \
X(QUOTA, "dlog_quota_throttle_seconds_total", COUNTER, "", \
  "Time that the broker did not read from clients because of their quotas.") \
X(TLS_EXPIRES, "dlog_tls_certificate_expires_in_seconds", GAUGE, "listener", \
  "What is left until the certificate of a listener with TLS expires; below 0: it has.") \
X(TLS_HANDSHAKES, "dlog_tls_handshakes_total", COUNTER, "listener", \
  "Connections with TLS that came about, to other nodes too.") \
X(TLS_FAILURES, "dlog_tls_handshake_failures_total", COUNTER, "listener", \
  "Those that did not; the event handshake_failed says why.") \
G("Topics") \
X(TOPIC_PRODUCED_RECORDS, "dlog_topic_produced_records_total", COUNTER, "topic", \
  "Records accepted from clients.") \
X(TOPIC_PRODUCED_BYTES, "dlog_topic_produced_bytes_total", COUNTER, "topic", \
  "Bytes of record batches accepted from clients.") \
X(TOPIC_PRODUCE_FAILURES, "dlog_topic_produce_failures_total", COUNTER, "topic", \
  "Record batches of clients refused.") \
X(TOPIC_FETCHED_BYTES, "dlog_topic_fetched_bytes_total", COUNTER, "topic", \
  "Bytes of record batches sent.") \
X(TOPIC_PARTITIONS, "dlog_topic_partitions", GAUGE, "topic", "Partitions of the topic.") \
X(TOPIC_LOG_BYTES, "dlog_topic_log_size_bytes", GAUGE, "topic", \
  "Size of the topic's logs on this node.") \
X(NAMES_LEFT_OUT, "dlog_metrics_names_left_out", GAUGE, "", \
  "Topics, and pairs of group and topic, without metrics of their own because of " \
  "metrics.names.max.") \
G("Partitions and the cluster") \
X(PARTITIONS, "dlog_partitions", GAUGE, "state", \
  "Partitions on this node: open, waiting (to be opened or recovered), offline (the log cannot " \
  "be opened).") \
X(PARTITIONS_LEADING, "dlog_partitions_leading", GAUGE, "", "Partitions that this node leads.") \
X(UNDER_REPLICATED, "dlog_under_replicated_partitions", GAUGE, "", \
  "Partitions led here with fewer in-sync replicas than replicas.") \
X(UNDER_MIN_ISR, "dlog_under_min_isr_partitions", GAUGE, "", \
  "Partitions led here with fewer in-sync replicas than min.insync.replicas: acks=all is " \
  "refused.") \
X(NOT_LEADING, "dlog_partitions_waiting_to_lead", GAUGE, "", \
  "Partitions that this node was elected to lead but does not serve yet: it asks other replicas " \
  "for records that it may lack, or cannot reach them. Clients retry.") \
X(PARTITIONS_DAMAGED, "dlog_partitions_damaged", GAUGE, "", \
  "Partitions led here with damaged records; reading those records returns an error.") \
X(ISR_SHRINKS, "dlog_isr_shrinks_total", COUNTER, "", \
  "ISR changes that removed a replica, of partitions led here.") \
X(ISR_EXPANDS, "dlog_isr_expands_total", COUNTER, "", \
  "ISR changes that added a replica, of partitions led here.") \
X(REPLICATION_LAG, "dlog_replication_lag_records", GAUGE, "follower", \
  "Records that a follower lacks in all partitions led here, as of its last fetch.") \
X(REPLICATION_LAG_MAX, "dlog_replication_lag_max_records", GAUGE, "follower", \
  "The largest lag of a follower in one partition led here.") \
X(LOG_BYTES, "dlog_log_size_bytes", GAUGE, "", "Size of all logs on this node.") \
X(CLUSTER_TOPICS, "dlog_cluster_topics", GAUGE, "", \
  "Topics of the cluster, as this node knows the metadata.") \
X(CLUSTER_PARTITIONS, "dlog_cluster_partitions", GAUGE, "", \
  "Partitions of all topics of the cluster.") \
X(CLUSTER_LEADERLESS, "dlog_cluster_partitions_without_leader", GAUGE, "", \
  "Partitions of the cluster without a leader: clients can neither write nor read them.") \
X(CLUSTER_BROKERS, "dlog_cluster_brokers", GAUGE, "", "Registered brokers.") \
X(CLUSTER_FENCED, "dlog_cluster_brokers_fenced", GAUGE, "", \
  "Registered brokers that are fenced: down, cut off, or not ready yet.") \
X(METADATA_OFFSET, "dlog_metadata_offset", GAUGE, "", \
  "Last offset of the metadata log that this node has applied.") \
G("Controllers") \
X(CONTROLLER_ACTIVE, "dlog_controller_active", GAUGE, "", "1 on the active controller.") \
X(CONTROLLER_WAITING, "dlog_controller_changes_waiting", GAUGE, "", \
  "Metadata changes decided by this controller that a majority has not written yet.") \
X(RAFT_LEADER, "dlog_raft_leader_id", GAUGE, "", \
  "Id of the node that leads the metadata log, as this node knows; -1: none.") \
X(RAFT_EPOCH, "dlog_raft_epoch", GAUGE, "", \
  "Leader epoch of the metadata log; each election begins a new one.") \
X(RAFT_VOTERS, "dlog_raft_voters", GAUGE, "", "Voters of the metadata log.") \
X(RAFT_HIGH_WATERMARK, "dlog_raft_high_watermark", GAUGE, "", \
  "High watermark of the metadata log; -1: not known yet.") \
X(RAFT_END, "dlog_raft_log_end_offset", GAUGE, "", \
  "End offset of this node's copy of the metadata log.") \
X(RAFT_LAG, "dlog_raft_lag_records", GAUGE, "follower", \
  "Records of the metadata log that a follower lacks; only on its leader.") \
X(CONTROLLER_REQUESTS, "dlog_controller_requests_total", COUNTER, "api", \
  "Requests of other nodes answered by this node's controller.") \
X(CONTROLLER_ERRORS, "dlog_controller_request_errors_total", COUNTER, "api,error", \
  "Requests to this node's controller with an error in the response.") \
X(CONTROLLER_SECONDS, "dlog_controller_request_duration_seconds", HISTOGRAM, "api", \
  "As dlog_request_duration_seconds, for requests to this node's controller.") \
G("Disk") \
X(SYNC_SECONDS, "dlog_sync_duration_seconds", HISTOGRAM, "", "Duration of fdatasync of one log.") \
X(SYNCED_APPENDS, "dlog_synced_appends_total", COUNTER, "", \
  "Appends made durable by syncs. Divided by the number of syncs: appends per group commit.") \
X(SYNC_FAILURES, "dlog_sync_failures_total", COUNTER, "", \
  "Failed syncs; the directory takes no more writes.") \
X(DISK_SIZE, "dlog_disk_size_bytes", GAUGE, "directory", \
  "Size of the file system of a data directory, without the blocks reserved for root.") \
X(DISK_FREE, "dlog_disk_free_bytes", GAUGE, "directory", \
  "Free space of that file system for the broker.") \
X(DISK_LEVEL, "dlog_disk_level", GAUGE, "directory", \
  "0: ok; 1: disk.warn.percent is reached; 2: disk.throttle.percent, producers are slowed down; " \
  "3: disk.reserve.bytes, produce requests are refused.") \
X(DISK_HANGING, "dlog_disk_hanging", GAUGE, "directory", \
  "1 while no sync or write finishes there (disk.hang.ms): this node leads no partition.") \
X(DISK_FAILED, "dlog_disk_failed", GAUGE, "directory", \
  "1 after a failed write or sync: the broker writes nothing there until it restarts.") \
X(RETENTION_BYTES, "dlog_retention_deleted_bytes_total", COUNTER, "", \
  "Bytes of segments deleted by retention.") \
X(COMPACTIONS, "dlog_compactions_total", COUNTER, "", "Logs compacted or recompressed.") \
X(COMPACTION_FAILURES, "dlog_compaction_failures_total", COUNTER, "", "Failed compactions.") \
X(COMPACTION_BEFORE, "dlog_compaction_read_bytes_total", COUNTER, "", \
  "Size of the segments that compactions replaced.") \
X(COMPACTION_AFTER, "dlog_compaction_written_bytes_total", COUNTER, "", \
  "Size of the segments that compactions wrote.") \
X(COMPACTION_SECONDS, "dlog_compaction_seconds_total", COUNTER, "", \
  "Duration of compactions, including pauses.") \
X(COLD_READS, "dlog_cold_reads_total", COUNTER, "", \
  "Partitions in fetches whose records had to be read from a disk first.") \
G("Damage and recovery") \
X(CRC_ERRORS, "dlog_crc_errors_total", COUNTER, "", \
  "Batches refused because of a wrong checksum or an invalid structure.") \
X(DAMAGED_READS, "dlog_damaged_reads_total", COUNTER, "", \
  "Fetches of a damaged range; they get an error, never damaged records.") \
X(DAMAGED_RANGES, "dlog_damaged_ranges_total", COUNTER, "", \
  "Damaged ranges found by the scrubber.") \
X(REPAIRED_RANGES, "dlog_repaired_ranges_total", COUNTER, "", \
  "Damaged ranges repaired from another replica.") \
X(UNCLEAN_ELECTIONS, "dlog_unclean_elections_total", COUNTER, "", \
  "Unclean elections of this node: it leads a partition though it may lack committed records.") \
X(LOST_RECORDS, "dlog_lost_records_total", COUNTER, "", \
  "Records that this node removed because an unclean leader lacks them; the event records_lost " \
  "names them.") \
X(SCRUBBED_BYTES, "dlog_scrubbed_bytes_total", COUNTER, "", \
  "Bytes of segments read by the scrubber to find damage.") \
X(LOGS_OPENED, "dlog_logs_opened_total", COUNTER, "outcome", \
  "Logs opened: clean (nothing to do), scanned (after a crash, found intact), torn (an " \
  "incomplete write was cut off), damaged, failed.") \
X(RECOVERED_BYTES, "dlog_recovery_scanned_bytes_total", COUNTER, "", "Bytes read by recovery.") \
X(TORN_BYTES, "dlog_recovery_torn_bytes_total", COUNTER, "", \
  "Bytes of incomplete writes that recovery cut off and saved in a separate file.") \
X(REBUILT_INDEXES, "dlog_recovery_rebuilt_indexes_total", COUNTER, "", \
  "Indexes rebuilt by recovery.") \
G("Groups") \
X(GROUPS, "dlog_groups", GAUGE, "state", \
  "Groups coordinated by this node: empty, stable, rebalancing.") \
X(GROUP_LAG, "dlog_group_lag_records", GAUGE, "group,topic", \
  "Records between the committed offsets and the high watermarks, in partitions led here.") \
X(GROUP_LAG_MAX, "dlog_group_lag_max_records", GAUGE, "group,topic", \
  "The largest such lag in one partition.") \
G("Transactions") \
X(COORDINATORS_STUCK, "dlog_coordinators_stuck", GAUGE, "", \
  "Partitions of __consumer_offsets and __transaction_state led here whose log cannot be read " \
  "or written: their groups or transactional ids get no response.") \
X(TXNS, "dlog_transactions", GAUGE, "state", \
  "Transactional ids coordinated by this node, by the state of their last transaction: ongoing, " \
  "ending (markers are being written), ended.") \
X(TXNS_ENDING_LATE, "dlog_transactions_ending_late", GAUGE, "", \
  "Transactions coordinated by this node that were decided more than 5 seconds ago and still " \
  "lack a marker in some partition: read_committed consumers wait there.") \
X(LATE_TXNS, "dlog_partitions_with_late_transactions", GAUGE, "", \
  "Partitions led here where read_committed consumers wait for a transaction that its " \
  "coordinator should have ended long ago (KIP-664).")
/* clang-format on */
