foreach name : ['port', 'port_flags', 'port_quorum', 'port_reader', 'port_registrations']
  test(name.replace('_', '-'), executable('test_' + name, 'test_' + name + '.c', 'history.c',
    dependencies: [port_dep, cmocka_dep], include_directories: tests_include),
    suite: 'unit', timeout: 60)
endforeach
test('port-table',
  executable('test_port_table', 'test_port_table.c', dependencies: [port_dep, cmocka_dep]),
  suite: 'unit', timeout: 60)
test('port-queue',
  executable('test_port_queue', 'test_port_queue.c', 'history.c', dependencies: [port_dep, support_dep],
    include_directories: tests_include),
  suite: ['unit', 'long'], timeout: 60)
