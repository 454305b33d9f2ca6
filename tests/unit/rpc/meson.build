echo_server = files('echo_server.c', 'raw_client.c')
strict = [no_memory_dep, checked_locks_dep]

foreach name, t : {
  'account': {},
  'client': {'needs': strict},
  'descriptors': {'sources': echo_server, 'suite': 'threads'},
  'forms': {'needs': strict},
  'login': {'needs': strict, 'link': ['-Wl,--wrap=dlopen', '-Wl,--export-dynamic']},
  'multiplexer': {'suite': 'threads'},
  'ndr': {},
  'rpc': {'sources': echo_server, 'suite': 'threads'},
  'server': {'sources': 'raw_client.c', 'needs': strict},
  'slow_link': {'needs': frozen_system_clock_dep},
  'transports': {'needs': strict},
  'wire': {'sources': echo_server, 'suite': 'threads'},
}
  test(name == 'rpc' ? name : 'rpc-' + name,
    executable('test_' + name, 'test_' + name + '.c', t.get('sources', []), link_args: t.get('link', []),
      dependencies: [rpc_server_dep, support_dep, t.get('needs', [])]),
    suite: ['unit', t.get('suite', [])], timeout: 60)
endforeach
