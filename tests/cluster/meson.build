# Real Pacemaker nodes. `make check-cluster` has the long tests too. These wait longer than all other tests, so the first set
# starts first. The second one starts last, because its tests run Pacemaker's scheduler and need a share of the CPUs.
if has_adapter and has_corosync
  first = {'cluster': 'Cluster', 'hangs': 'TwoNodes.test_service_of_leader', 'harmless': 'Short',
    'one_history': 'TwoNodes.test_node_is_fenced',
    'requests': 'Requests', 'watch': 'Watch.test_own_groups_are_recovered_and_others_reported'}
  last = {'check': 'ThreeNodes.test_old_failure_and_forgotten_ban', 'preview': 'Previews', 'why': 'Short', 'on_call': 'Short',
    'once': 'Faults', 'site': 'Site'}
  foreach name, tests : first + last
    test('cluster' + (name == 'cluster' ? '' : '-' + name.replace('_', '-')), files('test_' + name + '.py'),
      args: [meson.project_build_root(), tests],
      depends: [clusport, clusportd, pacemaker_adapter, corosync_module, journal_dump, disk_example], suite: 'plain',
      timeout: 300, priority: name in first ? 2 : -1)
  endforeach
endif

if has_corosync
  # Real Corosync nodes, without Pacemaker.
  group_member = executable('group_member', 'group_member.c', dependencies: replication_dep)
  test('replication-group', files('test_corosync_group.py'), args: [corosync_module, group_member], suite: 'plain',
    timeout: 120)
endif
