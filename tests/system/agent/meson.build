test('agent-real_services', files('test_real_services.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd], suite: 'plain', timeout: 180)
foreach name : ['application_life', 'application_log']
  test('agent-' + name, files('test_' + name + '.py'), args: meson.project_build_root(),
    depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 300)
endforeach
test('agent-container', files('test_container.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)
foreach name : ['disk_groups', 'disk_online', 'disk_rivals', 'disk_start', 'disk_stop']
  test('agent-' + name, files('test_' + name + '.py'), args: meson.project_build_root(),
    depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 180)
endforeach
test('agent-reasons', files('test_reasons.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)

test('agent-watching', files('test_watching.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)
test('agent-outages', files('test_outages.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 120)
foreach name : ['shared_units', 'upgrades']
  test('agent-' + name, files('test_' + name + '.py'), args: meson.project_build_root(),
    depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 600)
endforeach
