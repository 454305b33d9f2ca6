# Against a real service, by a program of either width.
foreach suffix, library : {'': resutils_dep, '-w16': resutils_w16_dep}
  foreach name, source : {'resutils': 'test_resutils.c', 'resutils-formats': 'test_formats.c'}
    test(name + suffix, executable('test_' + name + suffix, source, dependencies: [api_test_deps[suffix], library]),
      suite: suffix == '' ? 'system' : 'w16', timeout: 60)
  endforeach
endforeach
