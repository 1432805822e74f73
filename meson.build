project('distributedlog', 'c',
  version: '0.1.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: ['c_std=gnu11', 'warning_level=3', 'werror=true', 'buildtype=debugoptimized',
                    'b_lundef=false'])

# One static library per folder of src/. What src/LAYERS grants a module is what it links.
# As a subproject this is libdlog alone: no programs and no tests, nor what only they need.

library_modules = ['base', 'codec', 'record', 'os', 'segment', 'storage', 'embed']
is_whole = not meson.is_subproject()

fs = import('fs')
cc = meson.get_compiler('c')
python = import('python').find_installation('python3')

add_project_arguments(cc.get_supported_arguments(
  '-D_GNU_SOURCE', '-DDLOG_VERSION="' + meson.project_version() + '"', '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wpointer-arith',
  '-Wcast-qual', '-Wwrite-strings', '-Wundef', '-Wvla', '-Wno-missing-field-initializers',
  '-Wno-unused-parameter', '-fno-common', '-fno-strict-aliasing',
  '-Wa,-mbranches-within-32B-boundaries'), # Skylake servers are slow with others (Intel's erratum SKX102)
  language: 'c')

src_include = include_directories('src', 'include')
threads = dependency('threads')
external = {
  'base': [dependency('libisal')],
  'codec': [dependency('libisal'), dependency('zlib'), dependency('liblz4'), dependency('libzstd'),
            cc.find_library('snappy')],
  'os': [threads],
}
if is_whole
  external += {
    'regex': [dependency('libpcre2-8')],
    'tls': [dependency('openssl', version: '>=3.0')],
    'grpc': [dependency('libnghttp2')],
    'cli': [dependency('rdkafka'), dependency('jansson')],
  }
endif

module_deps = {}   # name: dependency with its archive, headers and everything below
module_libs = {}
module_names = []
foreach line : fs.read('src/LAYERS').strip().split('\n')
  fields = line.split('#')[0].strip().split(':')
  name = fields[0].strip()
  if name == '' or not fs.exists('src' / name / 'meson.build')
    continue
  elif not is_whole and name not in library_modules
    continue
  endif
  module_sources = []
  module_headers = []   # generated ones
  subdir('src' / name)
  below = []
  foreach other : fields[3].strip().split()
    if other in module_deps
      below += module_deps[other]
    endif
  endforeach
  lib = static_library('dlog_' + name, module_sources, module_headers,
    include_directories: src_include,
    dependencies: [below, external.get(name, [])],
    pic: true, override_options: is_whole ? [] : ['werror=false'])
  module_libs += {name: lib}
  module_deps += {name: declare_dependency(link_with: lib, sources: module_headers,
    include_directories: src_include, dependencies: [below, external.get(name, [])])}
  module_names += name
endforeach

# libdlog: the modules below embed as one library that shows only what include/dlog.h declares.
# An instrument's own symbols would show, too, so an instrumented build of our own has none.

if not is_whole or (get_option('b_sanitize') == 'none' and not get_option('b_coverage'))
  embed_libs = []
  embed_deps = []
  foreach name : library_modules
    embed_libs += module_libs[name]
    embed_deps += external.get(name, [])
  endforeach
  embed_map = meson.current_source_dir() / 'src/embed/dlog.map'
  libdlog = shared_library('dlog', link_whole: embed_libs, dependencies: embed_deps,
    link_args: '-Wl,--version-script=' + embed_map, link_depends: embed_map,
    version: '0.' + meson.project_version().split('.')[1] + '.' + meson.project_version().split('.')[2],
    soversion: '0', install: true)
  libdlog_static = custom_target('libdlog.a', input: embed_libs, output: 'libdlog.a',
    command: [files('tools/static_lib.sh'), '@OUTPUT@', 'dlog_', '@INPUT@'],
    build_by_default: true, install: true, install_dir: get_option('libdir'))
  install_subdir('include', install_dir: get_option('includedir'), strip_directory: true,
    exclude_files: 'README.md')

  # How others find it: pkg-config, CMake, and dependency('dlog') of a project above this one.
  to_prefix = '../..'   # from LIBDIR/cmake/dlog
  foreach folder : get_option('libdir').split('/')
    to_prefix = to_prefix / '..'
  endforeach
  places = {'PREFIX': get_option('prefix'), 'INCLUDEDIR': get_option('includedir'),
            'LIBDIR': get_option('libdir'), 'TO_PREFIX': to_prefix, 'VERSION': meson.project_version(),
            'LIBS_PRIVATE': '-lisal -lz -llz4 -lzstd -lsnappy -lstdc++ -pthread'}
  foreach template, folder : {'src/embed/dlog.pc.in': 'pkgconfig',
      'deploy/cmake/dlogConfig.cmake.in': 'cmake/dlog',
      'deploy/cmake/dlogConfigVersion.cmake.in': 'cmake/dlog'}
    configure_file(input: template, output: '@BASENAME@', configuration: places,
      install_dir: get_option('libdir') / folder)
  endforeach
  is_static = get_option('default_library') == 'static'
  meson.override_dependency('dlog', declare_dependency(include_directories: 'include',
    link_with: is_static ? libdlog_static : libdlog, dependencies: is_static ? embed_deps : threads))
endif

if not is_whole
  subdir_done()
endif

# Shape.

foreach name, lib : module_libs
  test('tidy ' + name, python,
    args: [files('tools/tidy.py'), meson.current_source_dir() / 'src', '--lib-only',
           '--lib', name + '=' + lib.full_path()],
    depends: lib, suite: 'tidy')
endforeach

test('tidy sources', python, args: [files('tools/tidy.py'), meson.current_source_dir() / 'src'],
  suite: 'tidy')

test('events are documented', python, suite: 'tidy',
  args: [files('tools/events.py'), meson.current_source_dir() / 'src', files('docs/logs.md')])

if is_variable('libdlog')
  test('embed symbols', python, suite: 'unit', depends: [libdlog, libdlog_static],
    args: [files('tests/unit/embed/symbols.py', 'include/dlog.h'), libdlog.full_path(),
           libdlog_static.full_path()])
endif

# Programs.

if 'main' in module_deps
  dlogd = executable('dlogd', files('src/main/dlogd.c'), include_directories: src_include,
    dependencies: module_deps['main'], install: true)
endif
if 'cli' in module_deps
  dlog = executable('dlog', files('src/cli/dlog.c'), include_directories: src_include,
    dependencies: module_deps['cli'], install: true)
endif

# Unit tests: one binary per module, with the module's archive whole.

cmocka = dependency('cmocka')
# ThreadSanitizer crashes on threads made by C11's thrd_create, which is what librdkafka uses.
has_tsan = get_option('b_sanitize').contains('thread')
if has_tsan
  warning('the tests of dlog are left out: ThreadSanitizer cannot run librdkafka')
endif
foreach name : module_names
  if not fs.exists('tests/unit' / name / 'meson.build') or (has_tsan and name == 'cli')
    continue
  endif
  test_sources = []
  test_helpers = [] # sources without tests of their own
  test_deps = []   # more modules that these tests may use
  test_link_args = []
  subdir('tests/unit' / name)
  stems = []
  foreach source : test_sources
    stems += fs.stem(source)
  endforeach
  test_main = custom_target('unit-' + name + '-main.c', output: 'unit-' + name + '-main.c',
    command: [python, files('tools/test_main.py'), '@OUTPUT@', name, stems])
  unit = executable('unit-' + name, test_sources, test_helpers, test_main,
    include_directories: [src_include, include_directories('tests', 'tests/unit')],
    link_whole: module_libs[name],
    dependencies: [module_deps[name], test_deps, cmocka], link_args: test_link_args)
  test('unit ' + name, unit, protocol: 'tap', suite: 'unit', timeout: 900,
    env: ['DLOG_TEST_SOURCE=' + meson.current_source_dir()], workdir: meson.current_build_dir())
endforeach

foreach folder : ['tests/sim', 'tests/crash', 'tests/fuzz', 'tests/script', 'tests/system', 'tests/power',
    'bench', 'examples', 'docs/man']
  if fs.exists(folder / 'meson.build')
    subdir(folder)
  endif
endforeach
