foreach name : ['record', 'kinds', 'property_list', 'registry_batch']
  test('change-' + name,
    executable('test_change_' + name, 'test_' + name + '.c',
      dependencies: [change_dep, cmocka_dep]),
    suite: 'unit', timeout: 60)
endforeach
test('change-selection',
  executable('test_change_selection', 'test_selection.c', dependencies: [change_dep, support_dep, no_memory_dep]),
  suite: ['unit', 'long'], timeout: 60)
