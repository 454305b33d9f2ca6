# The injector is preloaded, never linked: it stands in front of libc's and SQLite's own functions.
fault_args = get_option('b_sanitize') == 'none' ? [] : ['-DFAULTS_WITHOUT_MEMORY']
faults_injector = shared_library('faults-injector', 'injector.c',
  c_args: fault_args + ['-Wno-missing-prototypes', '-fno-builtin', '-O1', '-U_FILE_OFFSET_BITS'],
  include_directories: tests_include,
  dependencies: sqlite_dep.partial_dependency(compile_args: true, includes: true),
  override_options: ['b_sanitize=none'])
faults_driver_lib = static_library('faults-driver', 'driver.c', c_args: fault_args,
  dependencies: support_dep)

test('faults-client',
  executable('test_faults_client', 'test_client.c', 'truth.c',
    link_with: faults_driver_lib, dependencies: [clusapi_dep, support_dep, threads_dep]),
  depends: faults_injector, suite: ['plain', 'long'], timeout: 180)
test('faults-service',
  executable('test_faults_service', 'test_service.c', 'truth.c',
    link_with: faults_driver_lib, dependencies: [clusapi_dep, rpc_dep, support_dep, threads_dep]),
  depends: [faults_injector, clusportd], suite: ['plain', 'long'], timeout: 300)
foreach name, module : {'parse': model_dep, 'cib': cib_state_dep, 'follow': model_dep}
  test('faults-' + name,
    executable('test_faults_' + name, 'test_' + name + '.c',
      link_with: faults_driver_lib, dependencies: [module, support_dep, threads_dep],
      c_args: '-DCIB_FILE="' + meson.project_source_root() / 'tests/fuzz/seeds/cib/bundle.xml' + '"'),
    depends: faults_injector, suite: 'plain', timeout: 60)
endforeach
