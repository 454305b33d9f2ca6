# Bad input to every public function, by programs of either width, linked as any other is.
badinput_observer = executable('badinput_observer', 'observer.c', dependencies: clusapi_dep)
foreach suffix, api : api_test_deps
  foreach name : ['table', 'registry', 'events', 'lists']
    program = executable('test_badinput_' + name + suffix, 'test_' + name + '.c', 'fixture.c', dependencies: api)
    library_tests += {'badinput-' + name + suffix: program}
    test('badinput-' + name + suffix, program,
      depends: badinput_observer, suite: [suffix == '' ? 'system' : 'w16'] + (name == 'lists' ? ['long'] : []), timeout: 240,
      priority: name == 'table' ? 1 : 0)
  endforeach
endforeach

# The same on the wire, where a client can say whatever it likes.
foreach name, suites : {'calls': ['system'], 'access': ['system'], 'limits': ['plain', 'long']}
  test('badinput-wire-' + name,
    executable('test_badinput_wire_' + name, 'test_wire_@0@.c'.format(name), dependencies: service_client_dep),
    suite: suites, timeout: 240)
endforeach
