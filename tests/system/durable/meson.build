# What programs were notified of outlives a crash of the service and of its machine.
disk_watch = shared_module('disk_watch', 'disk_watch.c', dependencies: threads_dep)
durable_lib = static_library('durable', 'audit.c', 'disk.c', 'load.c', '../../unit/journal/check.c',
  c_args: '-DDISK_WATCH="@0@"'.format(disk_watch.full_path()),
  dependencies: [clusapi_dep.partial_dependency(includes: true, compile_args: true), journal_dep,
                 base_dep, jansson_dep, sqlite_dep, support_dep])
durable_dep = declare_dependency(link_with: durable_lib,
  dependencies: [clusapi_dep, journal_dep, base_dep, jansson_dep, support_dep, threads_dep])

foreach name : ['kills', 'power_cuts', 'refusals']
  program = executable('test_durable_' + name, 'test_' + name + '.c', dependencies: durable_dep)
  test('durable-' + name.replace('_', '-'), program,
    depends: disk_watch, suite: ['plain', 'long'], timeout: 300)
  if name == 'power_cuts'
    test('durable-lying-disk', program, args: 'lying', depends: disk_watch, suite: 'plain', timeout: 60)
  endif
endforeach
