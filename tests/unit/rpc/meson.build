test('rpc-ndr', executable('test_ndr', 'test_ndr.c', dependencies: [rpc_dep, cmocka_dep]),
  suite: 'unit', timeout: 60)

test('rpc-account', executable('test_account', 'test_account.c', dependencies: [rpc_server_dep, cmocka_dep]),
  suite: 'unit', timeout: 30)

test('rpc-login',
  executable('test_login', 'test_login.c', dependencies: [rpc_dep, no_memory_dep, checked_locks_dep, cmocka_dep],
    include_directories: tests_include, link_args: '-Wl,--wrap=dlopen', export_dynamic: true),
  suite: 'unit', timeout: 30)

foreach name : ['rpc', 'wire', 'descriptors']
  test(name == 'rpc' ? name : 'rpc-' + name,
    executable('test_' + name, 'test_' + name + '.c', 'echo_server.c', 'raw_client.c', '../../support/rounds.c',
      dependencies: [rpc_server_dep, cmocka_dep], include_directories: tests_include),
    suite: ['unit', 'threads'], timeout: 60)
endforeach

foreach name : ['client', 'forms', 'server', 'transports']
  test('rpc-' + name,
    executable('test_' + name, 'test_' + name + '.c', dependencies: [rpc_server_dep, no_memory_dep, checked_locks_dep, cmocka_dep],
      include_directories: tests_include),
    suite: 'unit', timeout: 30)
endforeach

test('rpc-multiplexer', executable('test_multiplexer', 'test_multiplexer.c', dependencies: [rpc_dep, cmocka_dep]),
  suite: ['unit', 'threads'], timeout: 60)
