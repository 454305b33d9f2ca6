foreach name : ['answers', 'disk_full', 'disks', 'follow', 'group_sets', 'life', 'notify', 'objects', 'registry',
    'remote_users', 'state_folder']
  test('service-' + name,
    executable('test_service_' + name, 'test_' + name + '.c', dependencies: service_client_dep),
    suite: 'system', timeout: 120)
endforeach

test('service-machine', files('test_machine.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, lone_group], suite: 'plain', timeout: 240)
test('service-engine_order', files('test_engine_order.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, lone_group], suite: 'plain', timeout: 120)
test('service-sandbox', files('test_sandbox.py'), args: meson.project_build_root(), suite: 'plain')
test('service-sick_disks', files('test_sick_disks.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 240)
# The history checker takes all services at one socket for the same cluster.
test('service-forgotten_engine', files('test_forgotten_engine.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, lone_group], env: ['CLUSPORT_UNCHECKED=1'], suite: 'plain', timeout: 120)
test('service-requests', files('test_requests.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, lone_group], suite: 'plain', timeout: 120)
