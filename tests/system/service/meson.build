foreach name : ['disk_full', 'disks', 'group_sets', 'life', 'objects', 'registry', 'state_folder']
  test('service-' + name,
    executable('test_service_' + name, 'test_' + name + '.c', dependencies: [service_client_dep, sqlite_dep]),
    suite: 'system', timeout: 120)
endforeach

foreach name : ['answers', 'follow', 'notify', 'remote_users']
  test('service-' + name,
    executable('test_service_' + name, 'test_' + name + '.c', '../../support/wire_peer.c', '../../support/wire_stub.c',
      include_directories: tests_include, dependencies: service_client_dep),
    suite: 'system', timeout: 120)
endforeach

test('service-machine', files('test_machine.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd], suite: 'plain', timeout: 120)
test('service-sandbox', files('test_sandbox.py'), args: meson.project_build_root(), suite: 'plain')
