test_sources = files('test_aborted.c', 'test_age.c', 'test_committed.c', 'test_compact.c', 'test_create.c', 'test_epochs.c', 'test_fail.c',
                     'test_files.c', 'test_full.c', 'test_guard.c', 'test_keys.c', 'test_log.c',
                     'test_memory.c', 'test_message.c', 'test_message_damage.c',
                     'test_message_scrub.c', 'test_model.c', 'test_others.c', 'test_recover.c',
                     'test_recover_fail.c', 'test_recover_rare.c', 'test_repair.c',
                     'test_replace.c', 'test_scrub.c', 'test_share.c', 'test_steps.c', 'test_synced.c',
                     'test_together.c', 'test_verify.c')
test_deps += declare_dependency(
  link_with: static_library('storage_rig', files('compact_model.c', 'rig.c'),
    include_directories: [src_include, include_directories('..', '../..')],
    dependencies: [module_deps['storage'], cmocka]),
  dependencies: [module_deps['os'], module_deps['record']])

# test_fail.c stands before every call that can fail, test_guard.c before the last.
foreach function : ['os_file_open', 'os_file_size', 'os_file_read', 'os_file_write', 'os_file_sync',
    'os_file_check_written', 'os_file_truncate', 'os_file_zero_fill', 'os_dir_open_in',
    'os_dir_sync', 'os_dir_sync_all', 'os_dir_list', 'os_dir_rename', 'os_dir_remove_file',
    'os_dir_file_size', 'os_dir_read_file', 'os_dir_replace_file', 'os_dir_usage']
  test_link_args += '-Wl,--wrap=' + function
endforeach

# test_memory.c stands before every allocation.
foreach function : ['mem_alloc', 'mem_alloc_zero', 'mem_realloc', 'mem_free']
  test_link_args += '-Wl,--wrap=' + function
endforeach

# test_synced.c counts how often a mark is on its way to the disk.
test_link_args += '-Wl,--wrap=os_file_write_soon'
