test_sources = files(
  'test_address.c',
  'test_base64.c',
  'test_bytes.c',
  'test_crc32c.c',
  'test_fail.c',
  'test_hash.c',
  'test_heap.c',
  'test_hist.c',
  'test_list.c',
  'test_map.c',
  'test_parse.c',
  'test_quantity.c',
  'test_reader.c',
  'test_report.c',
  'test_rng.c',
  'test_sort.c',
  'test_uuid.c',
  'test_vec.c',
)

# It makes the n-th allocation fail.
test_helpers = files('../../lib/fail.c')
test_link_args = ['-Wl,--wrap=mem_alloc', '-Wl,--wrap=mem_alloc_zero', '-Wl,--wrap=mem_realloc',
                  '-Wl,--wrap=mem_free']
