# The simulator, and programs that link it in place of os/, net/ and base/mem.c.
#
# It goes in whole and first, so the archives of src/ resolve os_, net_ and mem_ to it and their own
# members of that name stay out; one that came in all the same would be a symbol defined twice, and
# the test "sim seam" looks for the system calls that only the real ones make.

sim_include = [src_include, include_directories('.')]

sim_lib = static_library('sim',
  'mem/mem.c',
  'net/conn.c', 'net/link.c', 'net/listener.c', 'net/loop.c',
  'os/dir.c', 'os/disk.c', 'os/file.c', 'os/os.c', 'os/settle.c', 'os/thread.c',
  'thread.c', 'world.c',
  include_directories: sim_include)

sim_programs = {'sim-selftest': [['selftest.c', 'selftest_disk.c', 'selftest_net.c'], ['base']]}
if 'storage' in module_libs
  sim_storage_modules = ['storage', 'segment', 'record', 'codec', 'base']
  sim_programs += {
    'sim-storage': [['sim_storage.c'], sim_storage_modules],
    'sim-compact': [['sim_compact.c'], sim_storage_modules],
    'sim-compact-canary': [['sim_compact.c', 'canary_compact.c'], sim_storage_modules],
  }
endif
sim_broker_modules = ['base', 'config', 'codec', 'tls', 'sasl', 'record', 'wire', 'meta', 'segment', 'storage', 'trace',
                      'http', 'replica', 'quorum', 'controller', 'broker', 'admin', 'main']
sim_canary_args = []
sim_cluster_canary_args = []
sim_compact_canary_args = []
foreach symbol : ['os_file_sync', 'os_dir_sync', 'log_root_open', 'log_compact_begin',
                  'log_compact_run', 'log_compact_finish']
  sim_compact_canary_args += '-Wl,--wrap=' + symbol
endforeach

if 'main' in module_libs
  sim_broker_world = ['client.c', 'client_ask.c', 'client_consumer.c', 'client_member.c',
                      'client_member_classic.c', 'client_member_consumer.c', 'client_member_copy.c',
                      'client_producer.c', 'client_txn.c', 'client_txn_reader.c', 'sim_broker_check.c',
                      'sim_broker_world.c', 'sim_group_check.c', 'sim_txn_check.c']
  sim_broker_version = vcs_tag(command: ['git', 'describe', '--always', '--dirty=+'],
    fallback: 'unknown', input: 'sim_broker_version.h.in', output: 'sim_broker_version.h')
  sim_cluster = ['client.c', 'client_ask.c', 'client_consumer.c', 'client_producer.c', 'client_txn.c',
                 'client_txn_reader.c', 'operator.c', 'sim_broker.c', 'sim_broker_check.c',
                 'sim_cluster_faults.c', 'sim_cluster_world.c', 'sim_group_check.c', 'sim_txn_check.c',
                 'sim_file_reader.c', sim_broker_version]
  sim_programs += {
    'sim-broker': [[sim_broker_world, 'sim_broker.c', sim_broker_version], sim_broker_modules],
    'sim-canary': [[sim_broker_world, 'canary.c'], sim_broker_modules],
    'sim-cluster': [sim_cluster, sim_broker_modules],
    'sim-cluster-canary': [[sim_cluster, 'canary_cluster.c'], sim_broker_modules],
  }
  foreach symbol : ['partition_apply', 'replica_hang_look', 'os_earliest_ms', 'log_last_epoch', 'log_synced_offset', 'isr_moved',
                    'isr_fetched', 'survey_decide', 'producer_refusals_is_behind', 'txn_marked', 'txns_deadline_ms',
                    'txns_loaded', 'log_first_unstable_offset', 'os_latest_ms', 'quorum_copy_read',
                    'controller_edition_is_old', 'log_root_replicate']
    sim_cluster_canary_args += '-Wl,--wrap=' + symbol
  endforeach
  foreach symbol : ['os_file_sync', 'os_dir_sync', 'os_dir_replace_file', 'log_synced_offset',
                    'log_sync_run', 'partition_read', 'segment_scan_check', 'producer_decode',
                    'producer_decode_window', 'producer_check_batch', 'fetch_session_tell', 'log_break',
                    'log_aborted', 'log_first_unstable_offset', 'txns_loaded', 'gate_must_ask',
                    'group_member_heard', 'consumer_member_heard', 'consumer_reconcile', 'group_commit',
                    'groups_apply']
    sim_canary_args += '-Wl,--wrap=' + symbol
  endforeach
endif

sim_executables = {}
foreach name, parts : sim_programs
  libs = []
  deps = []
  headers = []
  foreach module : parts[1]
    libs += module_libs[module]
    deps += external.get(module, [])
  endforeach
  sim_executables += {name: executable(name, parts[0],
    include_directories: [sim_include, include_directories('../unit')],
    link_args: {'sim-canary': sim_canary_args,
                'sim-cluster-canary': sim_cluster_canary_args,
                'sim-compact-canary': sim_compact_canary_args}.get(name, []),
    link_whole: sim_lib, link_with: libs, dependencies: [deps, cmocka])}
  test('sim seam ' + name, python, suite: ['sim', 'seam'],
    args: [files('seam.py'), sim_executables[name].full_path()], depends: sim_executables[name])
endforeach

test('sim selftest', sim_executables['sim-selftest'], protocol: 'tap', suite: 'sim', timeout: 120)
if 'storage' in module_libs
  test('sim storage', sim_executables['sim-storage'], args: ['--twice', '1', '300'], suite: 'sim',
    timeout: 300)
  test('sim compact', sim_executables['sim-compact'], args: ['1', '150'], suite: 'sim',
    timeout: 300)
  # a torn first batch of a segment was taken for one of an old Kafka, as offsets had gaps
  test('sim compact regress', sim_executables['sim-compact'], args: ['714'], suite: 'sim')
  foreach canary : ['cleaned-unsynced', 'swap-unordered', 'tombstones-early']
    test('sim compact canary ' + canary, sim_executables['sim-compact-canary'], suite: 'sim',
      args: ['1', '2000'], env: ['DLOG_TEST_CANARY=' + canary], should_fail: true, timeout: 300)
  endforeach
  test('sim storage regress', sim_executables['sim-storage'], suite: 'sim',
    args: ['--file', files('regress/storage.txt')])
endif
if 'main' in module_libs
  test('sim broker', sim_executables['sim-broker'], args: ['--twice', '1', '150'], suite: 'sim',
    timeout: 300)
  test('sim broker transactions', sim_executables['sim-broker'], args: ['--txns', '--twice', '1', '100'],
    suite: 'sim', timeout: 300)
  test('sim broker groups', sim_executables['sim-broker'], args: ['--groups', '--twice', '1', '40'],
    suite: 'sim', timeout: 300)
  test('sim broker regress', sim_executables['sim-broker'], suite: 'sim', timeout: 300,
    args: ['--file', files('regress/broker.txt')])
  test('sim cluster', sim_executables['sim-cluster'], args: ['--twice', '1', '60'], suite: 'sim',
    timeout: 300)
  test('sim cluster transactions', sim_executables['sim-cluster'], args: ['--txns', '--twice', '1', '25'],
    suite: 'sim', timeout: 300)
  test('sim cluster cuts', sim_executables['sim-cluster'], args: ['--cuts', '--twice', '1', '60'],
    suite: 'sim', timeout: 300)
  test('sim cluster files', sim_executables['sim-cluster'], args: ['--files', '1', '20'], suite: 'sim',
    timeout: 300)
  test('sim cluster regress', sim_executables['sim-cluster'], suite: 'sim', timeout: 300,
    args: ['--file', files('regress/cluster.txt')])
  foreach canary, args : {'truncate-by-watermark': [], 'count-unsynced': [], 'window-forgotten': [],
                          'commit-alone': [], 'ask-any': [], 'hang-unseen': [], 'clock-believed': [],
                          'clock-refuses': [], 'first-leads': [], 'old-disk-believed': [], 'copies-unused': ['--cuts'],
                          'refusals-forgotten': ['--cuts'], 'markers-forgotten': ['--txns'],
                          'markers-dropped': ['--txns'], 'synced-is-committed': ['--files'], 'undecided-served': ['--txns']}
    test('sim cluster canary ' + canary, sim_executables['sim-cluster-canary'], suite: 'sim',
      args: [args, '--jobs', '1', '--failures', '1', '1', '3000'], env: ['DLOG_TEST_CANARY=' + canary],
      should_fail: true, timeout: 600)
  endforeach
  test('sim canaries', sim_executables['sim-canary'], suite: 'sim', timeout: 600)
endif

# The raft machines need nothing of the simulator's: they are pure.
if 'raft' in module_libs
  sim_raft_sources = files('raft/chaos.c', 'raft/check.c', 'raft/net.c', 'raft/node.c', 'raft/room.c',
    'raft/run.c', 'raft/world.c')
  sim_raft = executable('sim-raft', sim_raft_sources, 'raft/sim_raft.c',
    include_directories: src_include, dependencies: module_deps['raft'])
  test('sim raft', sim_raft, args: ['--twice', '1', '2000'], suite: 'sim', timeout: 300)
  sim_raft_canary_args = []
  foreach symbol : ['raft_step', 'raft_on_vote', 'raft_replica_agrees', 'raft_commit',
                    'raft_log_append', 'raft_log_truncate', 'raft_log_match', 'raft_on_change',
                    'raft_is_active', 'raft_peers_majority', 'raft_log_voters_before',
                    'raft_recall_permits']
    sim_raft_canary_args += '-Wl,--wrap=' + symbol
  endforeach
  sim_raft_canary = executable('sim-raft-canary', sim_raft_sources, 'raft/canary.c',
    include_directories: src_include, dependencies: module_deps['raft'],
    link_args: sim_raft_canary_args)
  test('sim raft canaries', sim_raft_canary, suite: 'sim', timeout: 600)
endif
