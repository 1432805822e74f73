test_sources = files('test_first.c', 'test_password.c', 'test_scram.c')
