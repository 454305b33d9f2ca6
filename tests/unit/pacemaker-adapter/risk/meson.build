print_forecast = executable('print_forecast', 'print_forecast.c',
  objects: pacemaker_adapter.extract_objects('io/scheduler.c'), dependencies: translation_dep)
test('pacemaker-risks', files('test_risks.py'), args: [meson.project_build_root()], depends: print_forecast,
  suite: 'plain', timeout: 300)
test('pacemaker-replica_risks', files('test_replica_risks.py'), args: [meson.project_build_root()], depends: print_forecast,
  suite: 'plain', timeout: 300)
test('pacemaker-risk_facts', executable('test_pacemaker_risk_facts', 'test_facts.c', dependencies: [translation_dep, cmocka_dep]),
  suite: 'unit', timeout: 60)
test('pacemaker-fence_query',
  executable('test_pacemaker_fence_query', 'test_fence_query.c',
    objects: pacemaker_adapter.extract_objects('watch/fence_query.c'), dependencies: [translation_dep, cmocka_dep]),
  suite: 'unit', timeout: 60)
