module_sources = files(
  'client.c',
  'first.c',
  'mechanism.c',
  'password.c',
  'scram.c',
  'server.c',
)
