test_sources = files('test_readers.c', 'test_dir.c', 'test_file.c', 'test_memory.c', 'test_os.c', 'test_sync.c', 'test_sync_all.c',
  'test_thread.c')

# test_sync_all.c says which file system it is and hides files; the names are those of glibc.
foreach function : ['fstatfs64', 'os_proc_read', 'fdatasync', 'syncfs', 'preadv64v2']
  test_link_args += '-Wl,--wrap=' + function
endforeach
