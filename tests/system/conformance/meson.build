# tests/cluster runs it on a Pacemaker cluster.
test('conformance', files('test_conformance.py'), args: [meson.project_build_root(), 'embedded'],
  depends: [clusport, clusportd], suite: 'plain', timeout: 180)

test('conformance-random_requests', files('test_random_requests.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, shipped_agents],
  env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib'}, suite: ['plain', 'long'], timeout: 300)
