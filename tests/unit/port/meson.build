foreach name : ['port', 'port_flags', 'port_queue', 'port_quorum', 'port_reader', 'port_registrations', 'port_table']
  test(name.replace('_', '-'), executable('test_' + name, 'test_' + name + '.c', 'history.c', dependencies: [port_dep, support_dep]),
    suite: name == 'port_queue' ? ['unit', 'long'] : 'unit', timeout: 60)
endforeach
test('port-selection',
  executable('test_port_selection', 'test_port_selection.c', 'history.c', dependencies: [port_dep, support_dep, no_memory_dep]),
  suite: ['unit', 'long'], timeout: 60)
