module_sources = files('diagnosis.c', 'quorum.c', 'troubles.c')
