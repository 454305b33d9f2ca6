# This takes a single source of the adapter, so that `make check` need not build its whole library.
test('replay-files',
  executable('test_replay_files', 'test_files.c', '../../../src/pacemaker-adapter/risk/votes.c',
    dependencies: [adapter_deps, archive_dep, cmocka_dep],
    objects: replay_files_lib.extract_all_objects(recursive: false)),
  suite: 'unit', timeout: 300)
test('replay-outlook', executable('test_replay_outlook', 'test_outlook.c', dependencies: [outlook_dep, cmocka_dep]),
  suite: 'unit', timeout: 300)
