# Real processes and Debian's clients. They need a dlogd, so they exist once it does.

if 'main' in module_deps
  # Debian's Python has Debian's client packages; another one first in PATH has not.
  system_python = find_program('/usr/bin/python3')
  foreach name, seconds : {'start': 120, 'settings': 120, 'abuse': 240, 'bytes': 600, 'compact': 240,
                            'disk': 300, 'exactly_once': 300, 'txn_failover': 300, 'txn_errors': 120,
                            'groups': 300, 'consumer_groups': 300, 'rights': 120, 'rights_apis': 300, 'login': 300,
                            'console': 600, 'console_api': 300,
                            'group_chaos': 300, 'group_cluster': 240, 'group_abuse': 240,
                            'records': 120, 'configs': 120, 'metrics': 240, 'watch': 240, 'logs': 120, 'grpc': 300,
                            'grpc_abuse': 240, 'grpc_cluster': 300,
                            'tls': 240, 'service': 240, 'deploy': 240, 'prometheus': 240,
                            'memory': 240, 'small_files': 300,
                            'move': 300, 'golden': 120, 'replicas': 240}
    test('system ' + name, system_python, args: [files('test_' + name + '.py'), dlogd],
      protocol: 'tap', suite: 'system', timeout: seconds)
  endforeach
  # What a machine can do to a process, by LD_PRELOAD.
  trouble = shared_module('trouble', 'trouble.c', name_prefix: '')
  foreach name : ['hang', 'clock']
    test('system ' + name, system_python,
      args: [files('test_' + name + '.py'), dlogd, '--trouble', trouble],
      protocol: 'tap', suite: 'system', timeout: 300)
  endforeach
  test('system exactly_once cluster', system_python,
    args: [files('test_exactly_once.py'), dlogd, '--nodes', '3', '--kills', '6'],
    protocol: 'tap', suite: 'system', timeout: 300)
  if 'cli' in module_deps and not has_tsan
    test('system cli', system_python, args: [files('test_cli.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    test('system status', system_python,
      args: [files('test_status.py'), dlogd, '--dlog', dlog, '--trouble', trouble],
      protocol: 'tap', suite: 'system', timeout: 300)
    test('system operate', system_python, args: [files('test_operate.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    foreach name : ['people', 'secure_roll']
      test('system ' + name, system_python, args: [files('test_' + name + '.py'), dlogd, '--dlog', dlog],
        protocol: 'tap', suite: 'system', timeout: 400)
    endforeach
    test('system backup', system_python, args: [files('test_backup.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    test('system consume dir', system_python, args: [files('test_consume_dir.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    test('system verify', system_python, args: [files('test_verify.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    test('system faults', system_python, args: [files('test_faults.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 300)
    test('system cluster', system_python,
      args: [files('test_cluster.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 300)
    # The same code as one that knows fewer features; an older build is tried by hand.
    dlogd_previous = executable('dlogd-previous', '../../src/main/dlogd.c', 'previous.c',
      include_directories: src_include, dependencies: module_deps['main'])
    test('system upgrade', system_python,
      args: [files('test_upgrade.py'), dlogd, '--previous', dlogd_previous, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 300)
    test('system quorum', system_python,
      args: [files('test_quorum.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    test('system adopt', system_python, args: [files('test_adopt.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
    test('system log tools', system_python,
      args: [files('test_log_tools.py'), dlogd, '--dlog', dlog],
      protocol: 'tap', suite: 'system', timeout: 240)
  endif
  test('system clients', system_python,
    args: [files('../compat/run.py'), 'debian', '--dlogd', dlogd],
    protocol: 'tap', suite: 'system', timeout: 300)
endif

if is_variable('libdlog')
  test('system embed', python, protocol: 'tap', suite: 'system', timeout: 300,
    args: [files('test_embed.py'), meson.project_build_root(), meson.project_source_root()])
  test('system packages', python, protocol: 'tap', suite: 'system', timeout: 900,
    args: [files('test_packages.py'), meson.project_build_root(), meson.project_source_root()])
endif
