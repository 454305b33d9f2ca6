test('replication-calls', files('test_calls.py'), args: meson.project_build_root(),
  depends: [attacker, clusportd, clusport, clusapi_lib, net_group], suite: 'plain', timeout: 120)
# A service of a later version, for the test of upgrades: it knows a newer format of entries.
replication_next = static_library('replication-next', replication_sources,
  c_args: [replication_args, '-DREPLICATION_FORMAT=2'], include_directories: include_dir,
  dependencies: replication_needs)
clusportd_next = executable('clusportd', objects: clusportd.extract_all_objects(recursive: false), link_with: replication_next,
  dependencies: service_needs)
stepped_clock = shared_module('stepped-clock', 'stepped_clock.c', name_prefix: '', dependencies: dl_dep)
# Python loads the library, which a sanitizer does not allow: the plain build only.
test('replication-faults', files('test_faults.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group, stepped_clock], suite: ['plain', 'long'], timeout: 300)
test('replication-first-start', files('test_first_start.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group], suite: 'plain', timeout: 300)
test('replication-leaders', files('test_leaders.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group], suite: 'plain', timeout: 300)
test('replication-trouble', files('test_trouble.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group], suite: 'plain', timeout: 300)
# The checker of promises would object to the journals that these two tests destroy.
test('replication-damage', files('test_damage.py'), args: meson.project_build_root(), env: ['CLUSPORT_UNCHECKED=1'],
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group], suite: 'plain', timeout: 300)
test('replication-newcomers', files('test_newcomers.py'), args: meson.project_build_root(),
  env: ['CLUSPORT_UNCHECKED=1'], suite: 'plain', timeout: 300,
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group])
test('replication-upgrade', files('test_upgrade.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, clusportd_next, journal_dump, net_group], suite: 'plain', timeout: 300)
test('replication-incidents', files('test_incidents.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group], suite: 'plain', timeout: 300)
test('replication-survey', files('test_survey.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, net_group, stepped_clock], suite: 'plain', timeout: 120)
test('replication-disk-owners', files('test_disk_owners.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, lone_group, net_group], suite: 'plain', timeout: 300)
