foreach name : ['record', 'kinds', 'property_list', 'registry_batch']
  test('change-' + name,
    executable('test_change_' + name, 'test_' + name + '.c',
      dependencies: [change_dep, cmocka_dep]),
    suite: 'unit', timeout: 60)
endforeach
