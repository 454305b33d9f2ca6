frozen_clock_dep = declare_dependency(sources: files('frozen_clock.c'),
  link_args: '-Wl,--wrap=sd_event_now,--wrap=sd_event_add_time,--wrap=sd_event_add_time_relative,'
    + '--wrap=sd_event_source_set_time,--wrap=sd_event_source_set_time_relative')
log_record_dep = declare_dependency(sources: files('log_record.c'), link_args: '-Wl,--wrap=log_write')

foreach name, more : {
  'child': [no_memory_dep],
  'error_line': [],
  'ocf': [],
  'runner': [frozen_clock_dep, log_record_dep, no_memory_dep, declare_dependency(link_args: '-Wl,--wrap=clock_gettime')],
  'scratch': [log_record_dep, declare_dependency(link_args: '-Wl,--wrap=disk_writes_in_place')],
  'search': [],
  'systemd': [frozen_clock_dep, log_record_dep, declare_dependency(sources: 'systemd_fixture.c')],
  'texts': [log_record_dep, no_memory_dep],
  'vain_start': [frozen_clock_dep, log_record_dep],
  'watch': [],
  'watch_steps': [frozen_clock_dep, no_memory_dep,
    declare_dependency(link_args: '-Wl,--wrap=worker_submit,--wrap=process_search_run')],
}
  test('agent-' + name,
    executable('test_agent_' + name, 'test_' + name + '.c', 'fixture.c',
      dependencies: [agent_dep, model_dep, support_dep, cmocka_dep, more]),
    suite: 'unit', timeout: 120)
endforeach
# These test shell scripts.
foreach name : ['application', 'shipped']
  test('agent-' + name,
    executable('test_agent_' + name, 'test_' + name + '.c', 'fixture.c', 'shipped.c',
      dependencies: [agent_dep, model_dep, support_dep, cmocka_dep]),
    depends: shipped_agents, suite: 'plain', timeout: 120)
endforeach

test('agent-generic_service', find_program('test_generic_service'), suite: 'plain')
test('agent-real_services', files('test_real_services.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd], suite: 'plain', timeout: 180)
foreach name : ['application_life', 'application_log']
  test('agent-' + name, files('test_' + name + '.py'), args: meson.project_build_root(),
    depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 300)
endforeach
test('agent-container', files('test_container.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)
test('agent-reasons', files('test_reasons.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)
test('agent-exit_codes', files('test_exit_codes.py'), args: meson.project_build_root(),
  depends: shipped_agents, suite: 'plain', timeout: 60)
test('agent-watching', files('test_watching.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)
test('agent-outages', files('test_outages.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 120)
