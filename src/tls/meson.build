module_sources = files(
  'context.c',
  'guard.c',
  'hash.c',
  'issue.c',
  'name.c',
  'pem.c',
  'rules.c',
  'session.c',
  'store.c',
  'watch.c',
)
