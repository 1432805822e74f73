# Programs only; bench/run.py runs them against dlogd (make bench).
executable('speed_of_light', 'speed_of_light.c', 'stream.c', include_directories: src_include,
  dependencies: [module_deps['base'], external['tls']])
executable('storm', 'storm.c', 'stream.c', dependencies: external['tls'])
executable('file_sync', 'file_sync.c')
if 'record' in module_deps
  executable('load', 'load.c', 'load_frames.c', 'stream.c', include_directories: src_include,
    dependencies: [module_deps['base'], module_deps['record'], external['tls']])
endif
if 'storage' in module_deps
  executable('many_logs', 'many_logs.c', include_directories: src_include,
    dependencies: [module_deps['base'], module_deps['os'], module_deps['record'],
      module_deps['storage']])
endif
if 'meta' in module_deps
  executable('decide', 'decide.c', 'alone.c', include_directories: src_include,
    dependencies: [module_deps['base'], module_deps['meta'], module_deps['wire']])
  executable('meta', 'meta.c', 'alone.c', include_directories: src_include,
    dependencies: [module_deps['base'], module_deps['meta'], module_deps['wire']])
endif
if 'group' in module_deps
  executable('groups', 'groups.c', 'alone.c', '../tests/lib/topics.c',
    include_directories: [src_include, include_directories('../tests')],
    dependencies: [module_deps['base'], module_deps['group'], module_deps['wire']])
endif
if 'txn' in module_deps and 'storage' in module_deps
  executable('txns', 'txns.c', 'alone.c', include_directories: src_include,
    dependencies: [module_deps['base'], module_deps['storage'], module_deps['txn'], module_deps['wire']])
endif
if 'net' in module_deps
  executable('net_light', 'net_light.c', include_directories: src_include,
    dependencies: [module_deps['base'], module_deps['os'], module_deps['net']])
endif
if 'grpc' in module_deps
  executable('grpc', 'grpc.c', include_directories: src_include,
    dependencies: [module_deps['base'], external['grpc']])
endif
protoc_c = find_program('protoc-c', required: false)
protobuf_c = dependency('libprotobuf-c', required: false)
if 'proto' in module_deps and protoc_c.found() and protobuf_c.found()
  peer_code = custom_target('proto peer', input: 'proto_peer.proto',
    output: ['proto_peer.pb-c.c', 'proto_peer.pb-c.h'],
    command: [protoc_c, '-I@CURRENT_SOURCE_DIR@', '--c_out=@OUTDIR@', '@INPUT@'])
  # What protoc-c writes is not ours to warn about.
  peer_library = static_library('proto_peer', peer_code, dependencies: protobuf_c, c_args: '-w')
  executable('proto', 'proto.c', peer_code[1], include_directories: src_include, c_args: '-Wno-cast-qual',
    link_with: peer_library, dependencies: [module_deps['proto'], protobuf_c])
endif
if 'main' in module_deps # its own objects come before those of the archives
  executable('dlogd-unmetered', '../src/main/dlogd.c', 'unmetered.c',
    include_directories: src_include, dependencies: module_deps['main'])
endif
if 'cli' in module_deps # it brings librdkafka
  foreach name : ['rdkafka_produce', 'rdkafka_group', 'rdkafka_txn']
    executable(name, name + '.c', 'rdkafka_common.c', dependencies: external['cli'])
  endforeach
endif
if 'embed' in module_deps # libdlog beside what is installed of other stores
  peers = []
  peer_args = []
  peer_sources = ['peer_raw.c']
  foreach name, library : {'rocksdb': 'rocksdb', 'lmdb': 'lmdb', 'sqlite': 'sqlite3', 'redis': 'hiredis'}
    peer = dependency(library, required: false)
    if peer.found()
      peers += peer
      peer_sources += 'peer_' + name + '.c'
    endif
    peer_args += '-DHAS_' + name.to_upper() + '=' + (peer.found() ? '1' : '0')
  endforeach
  executable('storage', 'storage.c', 'storage_follow.c', 'storage_logs.c', 'storage_peers.c', peer_sources,
    include_directories: src_include, c_args: peer_args,
    dependencies: [module_deps['embed'], peers, threads])
endif
