# Stress tests: changes, readers and kills at random.
stress = executable('stress', 'main.c', 'program.c', 'changer.c', 'reader.c', 'objects.c', 'pause.c',
  dependencies: [clusapi_dep, support_dep, threads_dep])
wire_library = shared_library('stress-wire-library', 'wire_library.c',
  include_directories: [clusapi_include, tests_include], dependencies: rpc_dep)
stress_wire = executable('stress-wire', 'wire.c', 'program.c', 'objects.c', 'pause.c', link_with: wire_library,
  include_directories: clusapi_include, dependencies: [base_dep, support_dep, threads_dep])

test('stress', stress, suite: ['system', 'threads', 'long'], timeout: 180, depends: [clusport, stress_wire], priority: 1)

stress_slow = executable('stress-slow', 'slow.c', 'program.c',
  dependencies: [clusapi_dep, support_dep, threads_dep])
test('stress-slow', stress_slow, suite: 'plain', timeout: 180, depends: clusport)
