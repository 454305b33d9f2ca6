foreach name : ['alert', 'times', 'values']
  test('cli-' + name,
    executable('test_cli_' + name, 'test_' + name + '.c', link_with: cli_lib, dependencies: [cli_dependencies, cmocka_dep]),
    suite: 'unit')
endforeach

test('cli-waiting',
  executable('test_cli_waiting', 'test_waiting.c', link_with: cli_lib, dependencies: [cli_dependencies, cmocka_dep],
    link_args: '-Wl,--wrap=cli_note,--wrap=cli_fail,--wrap=print_done,--wrap=deadline_after,--wrap=deadline_left,--wrap=cluster_status,'
      + '--wrap=ClusportCreatePort,--wrap=CloseClusterNotifyPort,--wrap=ClusportGetNotification,--wrap=Sleep,'
      + '--wrap=ClusportGetRevision,--wrap=ClusportGetPosition,--wrap=ClusportClaimReader,--wrap=ClusportSaveReader'),
  suite: 'unit')
