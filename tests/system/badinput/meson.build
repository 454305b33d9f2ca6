# Bad input to every public function, by programs of either width, linked as any other is.
badinput_observer = executable('badinput_observer', 'observer.c', dependencies: clusapi_dep)
foreach width : [['', clusapi_dep], ['-w16', clusapi_w16_dep]]
  foreach name : ['table', 'registry', 'events', 'lists']
    program = executable('test_badinput_@0@@1@'.format(name, width[0]), 'test_@0@.c'.format(name), 'fixture.c', cluster_source,
      c_args: '-UCLUSAPI_NO_WCHAR_CHECK',
      include_directories: [tests_include, include_dir],
      dependencies: [width[1], support_dep, cmocka_dep, threads_dep])
    library_tests += {'badinput-' + name + width[0]: program}
    test('badinput-' + name + width[0], program,
      depends: badinput_observer, suite: [width[0] == '' ? 'system' : 'w16'] + (name == 'lists' ? ['long'] : []), timeout: 240)
  endforeach
endforeach

# The same on the wire, where a client can say whatever it likes.
foreach name, suites : {'calls': ['system'], 'access': ['system'], 'limits': ['plain', 'long']}
  test('badinput-wire-' + name,
    executable('test_badinput_wire_' + name, 'test_wire_@0@.c'.format(name), '../../support/wire_peer.c', '../../support/wire_stub.c',
      include_directories: tests_include, dependencies: service_client_dep),
    suite: suites, timeout: 240)
endforeach
