print_fencings = executable('print_fencings', 'print_fencings.c',
  objects: pacemaker_adapter.extract_objects('io/scheduler.c'), dependencies: translation_dep)
test('pacemaker-timeline', executable('test_pacemaker_timeline', 'test_timeline.c', dependencies: [translation_dep, cmocka_dep]),
  suite: 'unit', timeout: 60)
if dependency('libquorum').version().version_compare('>=3.1')
  cause_stage = executable('stage', '../libraries.c', '../libraries_corosync.c',
    objects: pacemaker_adapter.extract_all_objects(recursive: false), dependencies: translation_dep)
  test('pacemaker-causes', play, args: [play_args, meson.current_source_dir() / 'scenarios'], depends: cause_stage,
    suite: 'plain', timeout: 300)
endif
