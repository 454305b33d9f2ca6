# Against a real service, by a program of either width, linked as any other is. 'threads' runs only in the plain
# build: AddressSanitizer does not know that a cancelled thread has left its functions.
foreach width : [['', clusapi_dep], ['-w16', clusapi_w16_dep]]
  foreach name, suites : {
    'arguments': ['system'],
    'cluster': ['system'],
    'controls': ['system'],
    'groupsets': ['system'],
    'handles': ['system', 'threads'],
    'items': ['system'],
    'notify': ['system'],
    'objects': ['system'],
    'registry': ['system'],
    'restart': ['system'],
    'sessions': ['system'],
    'threads': ['plain', 'long'],
    'win32': ['unit'],
  }
    program = executable('test_@0@@1@'.format(name, width[0]), 'test_@0@.c'.format(name), 'support.c', cluster_source,
      c_args: '-UCLUSAPI_NO_WCHAR_CHECK',
      include_directories: tests_include,
      dependencies: [width[1], support_dep, cmocka_dep, threads_dep])
    library_tests += {'lib-' + name + width[0]: program}
    test('lib-' + name + width[0], program, suite: width[0] == '' ? suites : ['w16'], timeout: 120,
      env: {'GLIBC_TUNABLES': 'glibc.malloc.tcache_count=0'}) # then mallinfo2() is exact
  endforeach
endforeach
