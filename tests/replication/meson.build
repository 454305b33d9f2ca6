test('replication-replica',
  executable('test_replica', 'test_replica.c', '../support/rounds.c',
    include_directories: '..', dependencies: replication_dep),
  suite: ['unit', 'long'], timeout: 300)
foreach name, more : {
  'questions': [frozen_clock_dep, no_memory_dep],
  'channel': [],
  'explain': [declare_dependency(link_args: '-Wl,--wrap=replica_get_info,--wrap=journal_last_revision,'
    + '--wrap=channel_self,--wrap=corosync_begin_history')],
  'follower': [no_memory_dep, declare_dependency(sources: 'steps.c')],
  'requests': [no_memory_dep, declare_dependency(sources: '../journal/fixture.c', link_args: '-Wl,--wrap=journal_write')],
  'steps': [declare_dependency(sources: 'steps.c')],
}
  test('replication-' + name,
    executable('test_replication_' + name, 'test_' + name + '.c',
      include_directories: '..', dependencies: [replication_dep, cmocka_dep, more]),
    suite: 'unit')
endforeach
test('replication-jobs',
  executable('test_replication_jobs', 'test_jobs.c',
    objects: replication_lib.extract_objects('corosync/jobs.c', 'corosync/membership.c'), dependencies: [replication_needs, cmocka_dep]),
  suite: 'unit')
test('replication-copy',
  executable('test_replication_copy', 'test_copy.c', '../journal/fixture.c',
    include_directories: '..', dependencies: [replication_dep, journal_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
test('replication-local',
  executable('test_replication_local', 'test_local.c', '../journal/fixture.c',
    link_args: '-Wl,--wrap=journal_commit,--wrap=journal_test_disk,--wrap=journal_room',
    include_directories: '..', dependencies: [replication_dep, journal_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
test('replication-nodes',
  executable('test_replication_nodes', 'test_nodes.c', 'nodes.c', '../journal/fixture.c',
    link_args: '-Wl,--wrap=journal_write,--wrap=journal_copy_import,--wrap=journal_test_disk,--wrap=journal_room,'
      + '--wrap=journal_batch_encode,--wrap=journal_batch_decode,--wrap=journal_load_protocol,--wrap=journal_read_tail,'
      + '--wrap=sd_event_source_set_time_relative,--wrap=sd_event_now',
    include_directories: '..', dependencies: [replication_dep, journal_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
if has_corosync
  test('replication-cpg',
    executable('test_replication_cpg', 'test_cpg.c', '../../src/replication/corosync/group_cpg.c',
      dependencies: [replication_dep, cmocka_dep, cpg_dep.partial_dependency(compile_args: true)]),
    suite: 'unit')
  # Real Corosync nodes, without Pacemaker.
  group_member = executable('group_member', 'group_member.c', dependencies: replication_dep)
  test('replication-group', files('test_group.py'), args: [corosync_module, group_member], suite: 'plain',
    timeout: 120)
endif
test('replication-calls', files('test_calls.py'), args: meson.project_build_root(),
  depends: [attacker, clusportd, clusport, clusapi_lib, net_group], suite: 'plain', timeout: 120)
test('replication-model', files('test_model'), suite: ['plain', 'long'], timeout: 600)

# A service of a later version, for the test of upgrades: it knows a newer format of entries.
replication_next = static_library('replication-next', replication_sources,
  c_args: '-DREPLICATION_FORMAT=2', include_directories: include_dir, dependencies: replication_needs)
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
# The checker of promises would object to the journals that this test destroys.
test('replication-damage', files('test_damage.py'), args: meson.project_build_root(), env: ['CLUSPORT_UNCHECKED=1'],
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group], suite: 'plain', timeout: 300)
test('replication-upgrade', files('test_upgrade.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, clusportd_next, journal_dump, net_group], suite: 'plain', timeout: 300)
