test_sources = files('test_filter.c')
