# tests/cluster runs it on a Pacemaker cluster.
test('conformance', files('test_conformance.py'), args: [meson.project_build_root(), 'embedded'],
  depends: [clusport, clusportd], suite: 'plain', timeout: 180)
