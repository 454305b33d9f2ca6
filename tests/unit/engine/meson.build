foreach name : ['embedded', 'following', 'links', 'local_watch', 'pacemaker']
  test('engine-' + name,
    executable('test_engine_' + name, 'test_' + name + '.c', 'engine_fixture.c',
      link_args: name == 'following' ? '-Wl,--wrap=adapter_send' : [],
      dependencies: [engine_dep, support_dep, cmocka_dep, name == 'links' ? log_record_dep : []]),
    suite: 'unit', timeout: 60)
endforeach

foreach name, more : {'failover': [[], ['unit']], 'failover_starts': [[], ['unit']],
  'histories': ['oracle.c', ['unit', 'long']]}
  test('engine-' + name,
    executable('test_engine_' + name, 'test_' + name + '.c', 'failover_fixture.c', more[0],
      dependencies: [engine_dep, model_fixture]),
    suite: more[1], timeout: 120)
endforeach

engine_stage = executable('stage', 'stage.c',
  link_args: '-Wl,--wrap=sd_id128_get_boot,--wrap=links_start,--wrap=agent_runner_create,'
    + '--wrap=agent_runner_destroy,--wrap=agent_runner_shut_down,--wrap=agent_overtake,--wrap=agent_describe_watch,--wrap=agent_start',
  dependencies: [engine_dep, support_dep, frozen_clock_dep, log_record_dep, no_memory_dep])
test('engine-scenarios', play, args: [play_args, meson.current_source_dir() / 'scenarios'], depends: engine_stage,
  suite: 'unit', timeout: 120)

test('engine-mirror',
  executable('test_engine_mirror', 'test_mirror.c', dependencies: [engine_dep, model_fixture, jansson_dep]),
  suite: 'unit')
test('engine-commands',
  executable('test_engine_commands', 'test_commands.c', dependencies: [engine_dep, model_fixture, jansson_dep, no_memory_dep]),
  suite: 'unit')
test('engine-adapter',
  executable('test_engine_adapter', 'test_adapter.c', 'engine_fixture.c', link_args: '-Wl,--wrap=sd_event_source_set_time_relative',
    dependencies: [engine_dep, support_dep, cmocka_dep, no_memory_dep]),
  suite: 'unit', timeout: 60)
