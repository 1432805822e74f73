test_sources = files('test_append.c', 'test_back.c', 'test_care.c', 'test_follow.c', 'test_named.c',
  'test_close.c', 'test_disk.c', 'test_fail.c',
  'test_limits.c', 'test_many.c', 'test_message.c', 'test_options.c', 'test_reader.c')
test_deps += declare_dependency(
  link_with: static_library('embed_rig', files('rig.c'),
    include_directories: [src_include, include_directories('..', '../..')],
    dependencies: [module_deps['embed'], cmocka]),
  dependencies: [module_deps['os'], module_deps['storage']])

# test_fail.c stands before what can fail, test_disk.c before the last.
foreach function : ['mem_alloc', 'mem_alloc_zero', 'mem_realloc', 'os_file_write', 'os_file_sync',
    'os_dir_open_in', 'os_dir_list', 'os_dir_rename', 'os_dir_remove_tree', 'os_dir_sync',
    'os_dir_usage']
  test_link_args += '-Wl,--wrap=' + function
endforeach

# A process of its own for test_close.c to kill.
executable('embed-killed', 'killed.c', include_directories: src_include,
  dependencies: module_deps['embed'])
