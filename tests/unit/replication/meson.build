simulation = static_library('simulation', 'simulation.c', 'rules.c', '../../support/rounds.c',
  include_directories: tests_include, dependencies: replication_dep)
foreach name : ['replica', 'half']
  test('replication-' + name,
    executable('test_' + name, 'test_' + name + '.c', link_with: simulation,
      include_directories: tests_include, dependencies: replication_dep),
    suite: ['unit', 'long'], timeout: 300)
endforeach

journal_fixture = '../journal/fixture.c'
simulated_nodes = {'sources': ['nodes.c', 'nodes_assert.c', journal_fixture], 'needs': frozen_clock_dep,
  'wrap': ['journal_write', 'journal_copy_import', 'journal_test_disk', 'journal_room', 'journal_make_room',
    'journal_batch_encode', 'journal_batch_decode', 'journal_load_protocol', 'journal_read_tail',
    'worker_create']}
replication_tests = {
  'admission': {},
  'channel': {},
  'copy': {'sources': journal_fixture},
  'explain': {'wrap': ['replica_get_info', 'journal_last_revision', 'channel_self', 'channel_reaches_corosync', 'corosync_begin_history']},
  'follower': {'sources': 'steps.c', 'needs': no_memory_dep},
  'leaving': simulated_nodes,
  'local': {'sources': journal_fixture, 'wrap': ['journal_commit', 'journal_test_disk', 'journal_room']},
  'nodes': simulated_nodes,
  'questions': {'needs': [frozen_clock_dep, no_memory_dep]},
  'requests': {'sources': journal_fixture, 'needs': no_memory_dep, 'wrap': ['journal_write']},
  'steps': {'sources': 'steps.c'},
}
if has_corosync
  replication_tests += {'cpg': {'sources': '../../../src/replication/corosync/group_cpg.c',
    'needs': cpg_dep.partial_dependency(compile_args: true)}}
endif
foreach name, more : replication_tests
  wraps = []
  foreach function : more.get('wrap', [])
    wraps += '-Wl,--wrap=' + function
  endforeach
  test('replication-' + name,
    executable('test_replication_' + name, 'test_' + name + '.c', more.get('sources', []), link_args: wraps,
      dependencies: [replication_dep, journal_dep, cmocka_dep, more.get('needs', [])]),
    suite: 'unit', timeout: 120)
endforeach
