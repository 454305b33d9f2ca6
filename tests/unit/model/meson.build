model_fixture = declare_dependency(sources: ['fixture.c', 'follower.c'], include_directories: tests_include,
  dependencies: [model_dep, support_dep, cmocka_dep])

foreach name : ['command', 'follow', 'objects', 'readers', 'records', 'secrets', 'limits', 'json_text', 'large_keys', 'properties',
  'type_format', 'reports', 'requests', 'registry', 'damaged_rows', 'types']
  test('model-' + name,
    executable('test_model_' + name, 'test_' + name + '.c', dependencies: model_fixture,
      c_args: '-DTYPES_DIR="' + meson.project_source_root() / 'agents/types' + '"'),
    suite: 'unit', timeout: 120)
endforeach
test('model-no_memory', executable('test_model_no_memory', 'test_no_memory.c', dependencies: [model_fixture, no_memory_dep]),
  suite: 'unit', timeout: 120)
