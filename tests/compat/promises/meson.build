# These tests check what later releases must keep: README.md.
formats = executable('formats', 'formats.c', dependencies: [replication_dep, model_dep, journal_dep, feed_dep, port_dep, sqlite_dep])
test('promises-data', files('test_data.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, lone_group, shipped_agents], suite: 'plain', timeout: 240)
test('promises-interface', files('interface'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, formats, resutils_lib, shipped_agents], suite: 'plain', timeout: 120, priority: 1)
