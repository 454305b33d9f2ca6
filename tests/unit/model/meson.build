model_fixture_needs = [model_dep, support_dep, cmocka_dep]
model_fixture = declare_dependency(dependencies: model_fixture_needs,
  link_with: static_library('model_fixture', 'fixture.c', 'follower.c', dependencies: model_fixture_needs))

foreach name : ['command', 'damaged_rows', 'follow', 'json_text', 'large_keys', 'limits', 'no_memory', 'objects', 'properties',
  'readers', 'registry', 'reports', 'requests', 'secrets', 'type_format', 'types']
  test('model-' + name,
    executable('test_model_' + name, 'test_' + name + '.c', dependencies: [model_fixture, name == 'no_memory' ? no_memory_dep : []]),
    suite: 'unit', timeout: 120)
endforeach

test('model-turns',
  executable('test_model_turns', 'test_turns.c', objects: clusportd.extract_objects('reservations.c'),
    dependencies: [model_fixture, port_dep]),
  suite: ['unit', 'long'], timeout: 120)
