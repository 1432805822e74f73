module_sources = files('client.c', 'login.c', 'lookup.c', 'path.c')
