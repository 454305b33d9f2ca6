# Against a real service, by a program of either width.
foreach width : [['', clusapi_dep, resutils_dep], ['-w16', clusapi_w16_dep, resutils_w16_dep]]
  foreach name, source : {'resutils': 'test_resutils.c', 'resutils-formats': 'test_formats.c'}
    test(name + width[0],
      executable('test_' + name + width[0], source, '../lib/support.c', cluster_source,
        c_args: '-UCLUSAPI_NO_WCHAR_CHECK',
        include_directories: tests_include,
        dependencies: [width[1], width[2], support_dep, cmocka_dep]),
      suite: width[0] == '' ? ['system'] : ['w16'], timeout: 60)
  endforeach
endforeach
