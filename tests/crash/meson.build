# The crash-state checker: the log engine on a disk that records, in place of os/ and base/mem.c.

crash_lib = static_library('crash',
  'mem.c', 'os/dir.c', 'os/disk.c', 'os/file.c', 'os/os.c',
  include_directories: [src_include, include_directories('.')])
crash_sources = files('check.c', 'follow.c', 'model.c', 'settle.c', 'steps.c',
  'steps_compact.c', 'steps_move.c', 'trial.c', 'work.c')
crash_deps = []
crash_libs = []
foreach module : ['storage', 'segment', 'record', 'codec', 'base']
  crash_libs += module_libs[module]
  crash_deps += external.get(module, [])
endforeach

crash_states = executable('crash-states', crash_sources, 'crash.c',
  include_directories: [src_include, include_directories('.')],
  link_whole: crash_lib, link_with: crash_libs, dependencies: crash_deps)
test('crash states', crash_states, args: ['--seconds', '20', '--nested', '40'], suite: 'crash', timeout: 300)

# The same with bugs that it must find.
crash_wraps = []
foreach symbol : ['os_file_sync', 'os_dir_sync', 'os_file_truncate', 'os_dir_replace_file',
                  'log_sync_run', 'log_range_release', 'segment_scan_check',
                  'log_checkpoint_rewrite', 'log_save_epochs', 'log_write_snapshot', 'log_settle',
                  'log_synced_forget']
  crash_wraps += '-Wl,--wrap=' + symbol
endforeach
crash_canary = executable('crash-canary', crash_sources, 'canary.c',
  include_directories: [src_include, include_directories('.')], link_args: crash_wraps,
  link_whole: crash_lib, link_with: crash_libs, dependencies: crash_deps)
test('crash canaries', crash_canary, suite: 'crash', timeout: 300)
