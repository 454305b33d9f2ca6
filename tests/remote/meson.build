# clusport-remote, with a KDC of the test's own. The sanitizers run the suite 'system' again.
foreach name, suites : {
  'calls': ['system'],
  'impacket': ['plain'],
  'limits': ['system', 'long'],
  'samba': ['plain'],
  'setup': ['system'],
  'units': ['plain'],
}
  test('remote-' + name, files('test_' + name + '.py'), args: meson.project_build_root(),
    depends: [clusport, clusportd, clusport_remote, kerberos_module, shipped_agents], suite: suites, timeout: 120)
endforeach

test('remote-parts', executable('test_remote_parts', 'test_parts.c', dependencies: [remote_dep, cmocka_dep]), suite: 'unit')
test('remote-followers', executable('test_remote_followers', 'test_followers.c', dependencies: [remote_dep, cmocka_dep]), suite: 'unit')
