agent_fixture = static_library('agent_fixture', 'fixture.c', dependencies: [agent_dep, model_dep, support_dep, cmocka_dep])
foreach name, more : {
  'child': [no_memory_dep],
  'dead_start': [frozen_clock_dep, log_record_dep],
  'default_reason': [],
  'error_line': [],
  'ocf': [],
  'prerequisite': [],
  'runner': [frozen_clock_dep, log_record_dep, no_memory_dep],
  'scratch': [log_record_dep, declare_dependency(link_args: '-Wl,--wrap=disk_writes_in_place')],
  'search': [no_memory_dep,
    declare_dependency(link_args: '-Wl,--wrap=proc_read_stat,--wrap=opendir')],
  'systemd': [frozen_clock_dep, log_record_dep, declare_dependency(sources: 'systemd_fixture.c')],
  'texts': [log_record_dep, no_memory_dep],
  'unit_course': [],
  'watch': [],
  'watch_steps': [frozen_clock_dep, no_memory_dep,
    declare_dependency(link_args: '-Wl,--wrap=worker_submit,--wrap=process_search_alone,'
      + '--wrap=process_search_together')],
}
  test('agent-' + name,
    executable('test_agent_' + name, 'test_' + name + '.c', link_whole: agent_fixture,
      dependencies: [agent_dep, model_dep, support_dep, cmocka_dep, more]),
    suite: 'unit', timeout: 120)
endforeach
# These test shell scripts.
foreach name : ['application', 'shipped']
  test('agent-' + name,
    executable('test_agent_' + name, 'test_' + name + '.c', 'shipped.c', link_whole: agent_fixture,
      dependencies: [agent_dep, model_dep, support_dep, cmocka_dep]),
    depends: shipped_agents, suite: 'plain', timeout: 120)
endforeach

test('agent-generic_service', files('test_generic_service.py'), suite: 'plain')
test('agent-exit_codes', files('test_exit_codes.py'), args: meson.project_build_root(),
  depends: shipped_agents, suite: 'plain', timeout: 60)
test('agent-stops', files('test_stops.py'), args: meson.project_build_root(),
  depends: shipped_agents, suite: 'plain', timeout: 180)
