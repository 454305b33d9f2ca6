test('replication-replica',
  executable('test_replica', 'test_replica.c', '../../support/rounds.c',
    include_directories: tests_include, dependencies: replication_dep),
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
      include_directories: tests_include, dependencies: [replication_dep, cmocka_dep, more]),
    suite: 'unit')
endforeach
test('replication-jobs',
  executable('test_replication_jobs', 'test_jobs.c',
    objects: replication_lib.extract_objects('corosync/jobs.c', 'corosync/membership.c'), dependencies: [replication_needs, cmocka_dep]),
  suite: 'unit')
test('replication-copy',
  executable('test_replication_copy', 'test_copy.c', '../journal/fixture.c',
    include_directories: tests_include, dependencies: [replication_dep, journal_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
test('replication-local',
  executable('test_replication_local', 'test_local.c', '../journal/fixture.c',
    link_args: '-Wl,--wrap=journal_commit,--wrap=journal_test_disk,--wrap=journal_room',
    include_directories: tests_include, dependencies: [replication_dep, journal_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
test('replication-nodes',
  executable('test_replication_nodes', 'test_nodes.c', 'nodes.c', '../journal/fixture.c',
    link_args: '-Wl,--wrap=journal_write,--wrap=journal_copy_import,--wrap=journal_test_disk,--wrap=journal_room,'
      + '--wrap=journal_batch_encode,--wrap=journal_batch_decode,--wrap=journal_load_protocol,--wrap=journal_read_tail,'
      + '--wrap=sd_event_source_set_time_relative,--wrap=sd_event_now',
    include_directories: tests_include, dependencies: [replication_dep, journal_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
if has_corosync
  test('replication-cpg',
    executable('test_replication_cpg', 'test_cpg.c', '../../../src/replication/corosync/group_cpg.c',
      dependencies: [replication_dep, cmocka_dep, cpg_dep.partial_dependency(compile_args: true)]),
    suite: 'unit')
endif
