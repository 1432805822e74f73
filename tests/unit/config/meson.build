test_sources = files('test_login.c', 'test_config.c', 'test_encoding.c', 'test_explain.c', 'test_fail.c',
                     'test_listener.c', 'test_properties.c', 'test_reference.c', 'test_topic.c',
                     'test_unit.c', 'test_kafka_env.c')

# It makes the n-th allocation fail.
test_helpers = files('../../lib/fail.c')
test_link_args = ['-Wl,--wrap=mem_alloc', '-Wl,--wrap=mem_alloc_zero', '-Wl,--wrap=mem_realloc',
                  '-Wl,--wrap=mem_free']
