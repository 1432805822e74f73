module_sources = files(
  'dir.c',
  'errno.c',
  'file.c',
  'fork.c',
  'memory.c',
  'os.c',
  'path.c',
  'process.c',
  'sync.c',
  'sync_all.c',
  'thread.c',
  'usage.c',
)
