foreach name : ['alert', 'incidents', 'problems', 'times', 'values']
  test('cli-' + name,
    executable('test_cli_' + name, 'test_' + name + '.c', link_with: cli_lib, dependencies: [cli_dependencies, cmocka_dep],
      c_args: '-DDURATIONS_FILE="' + meson.current_source_dir() / 'durations.txt"'),
    suite: 'unit')
endforeach

test('cli-waiting',
  executable('test_cli_waiting', 'test_waiting.c', c_args: '-Wno-unused-parameter', link_with: cli_lib,
    dependencies: [cli_dependencies, frozen_clock_dep],
    link_args: '-Wl,--wrap=cluster_status,--wrap=ClusportCreatePort,--wrap=ClusportGetNotification'),
  suite: 'unit')
