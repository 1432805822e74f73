# One line per target: fuzz_<name>.c with LLVMFuzzerTestOneInput, and what it links beside base.
# Each is always built as replay_<name>, which runs given files (or, without any, a fixed walk of
# pseudo-random inputs) as an ordinary test, and as fuzz_<name> when the compiler has libFuzzer.
fuzz_targets = []
fuzz_inputs = {'backup': '300', 'group': '3000', 'index': '3000', 'kafka_env': '1000', 'log': '300', 'properties': '1000',
               'request': '100'}   # pseudo-random ones, where 20,000 take long
if 'wire' in module_deps and is_variable('wire_messages')
  fuzz_targets += {'name': 'wire', 'deps': [module_deps['wire'], wire_messages]}
endif
if 'proto' in module_deps
  fuzz_targets += {'name': 'proto', 'deps': [module_deps['proto']]}
endif
if 'grpc' in module_deps
  fuzz_targets += {'name': 'grpc', 'deps': [module_deps['grpc']],
    'sources': files('../lib/played_net.c')}
endif
if 'http' in module_deps
  fuzz_targets += {'name': 'http', 'deps': [module_deps['http']]}
endif
if 'record' in module_deps
  fuzz_targets += {'name': 'codec', 'deps': [module_deps['codec']]}
  fuzz_targets += {'name': 'snappy', 'deps': [module_deps['codec']]}
  fuzz_targets += {'name': 'message', 'deps': [module_deps['record']]}
  fuzz_targets += {'name': 'record', 'deps': [module_deps['record']]}
endif
if 'regex' in module_deps
  fuzz_targets += {'name': 'regex', 'deps': [module_deps['regex']]}
endif
foreach name : ['kafka_env', 'listener', 'properties']
  if 'config' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['config']]}
  endif
endforeach
foreach name : ['pem', 'rules']
  if 'tls' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['tls']]}
  endif
endforeach
if 'sasl' in module_deps
  fuzz_targets += {'name': 'login', 'deps': [module_deps['sasl']]}
endif
if 'console' in module_deps
  fuzz_targets += {'name': 'console', 'deps': [module_deps['console']]}
endif
foreach name : ['image', 'subscription']
  if 'meta' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['meta']]}
  endif
endforeach
foreach name : ['raft', 'voters']
  if 'raft' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['raft']]}
  endif
endforeach
if 'group' in module_deps
  fuzz_targets += {'name': 'group', 'deps': [module_deps['group']], 'sources': files('../lib/topics.c')}
endif
if 'txn' in module_deps
  fuzz_targets += {'name': 'txn', 'deps': [module_deps['txn']]}
endif
foreach name : ['checkpoint', 'epoch', 'index', 'log', 'producer', 'readers']
  if 'storage' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['storage']]}
  endif
endforeach
if 'client' in module_deps
  fuzz_targets += {'name': 'client', 'deps': [module_deps['client']],
    'sources': files('../lib/played_net.c')}
endif
foreach name : ['identity', 'snapshot', 'state']
  if 'quorum' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['quorum']]}
  endif
endforeach

if 'broker' in module_deps
  fuzz_targets += {'name': 'telemetry', 'deps': [module_deps['broker']]}
endif
if is_variable('sim_broker_version')   # a simulation, as those of tests/sim
  fuzz_broker_libs = []
  fuzz_broker_deps = []
  foreach module : sim_broker_modules
    fuzz_broker_libs += module_libs[module]
    fuzz_broker_deps += external.get(module, [])
  endforeach
  fuzz_targets += {'name': 'request', 'sources': files('drawn.c'),
    'deps': [declare_dependency(link_whole: sim_lib, link_with: fuzz_broker_libs,
                                include_directories: sim_include, dependencies: fuzz_broker_deps),
             wire_messages]}
endif
foreach name : ['backup', 'line', 'pairs', 'text', 'time']
  if 'cli' in module_deps
    fuzz_targets += {'name': name, 'deps': [module_deps['cli']]}
  endif
endforeach

has_fuzzer = cc.get_id() == 'clang' and cc.links('''
  #include <stddef.h>
  #include <stdint.h>
  int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) { return 0; }''',
  args: '-fsanitize=fuzzer', name: 'libFuzzer')
foreach target : fuzz_targets
  name = target['name']
  source = [files('fuzz_' + name + '.c'), target.get('sources', [])]
  replay = executable('replay_' + name, source, files('replay.c'),
    include_directories: [src_include, include_directories('..')],
    dependencies: [module_deps['base'], target['deps']])
  corpus = meson.current_source_dir() / 'corpus' / name
  test('fuzz ' + name, replay, suite: 'fuzz', timeout: 120,
    args: ['-n', fuzz_inputs.get(name, '20000')] + (fs.is_dir(corpus) ? [corpus] : []))
  if has_fuzzer
    executable('fuzz_' + name, source, c_args: '-fsanitize=fuzzer', link_args: '-fsanitize=fuzzer',
      include_directories: [src_include, include_directories('..')],
    dependencies: [module_deps['base'], target['deps']])
  endif
endforeach
