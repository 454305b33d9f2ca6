test('install-prefixes', files('test_prefixes.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd], suite: 'plain', timeout: 180,
  priority: 2) # This test takes long and mostly uses the CPU, so it starts early.
test('install-subproject', files('test_subproject.py'), args: meson.project_build_root(), env: {'VERSION': meson.project_version()},
  suite: 'plain', timeout: 120)
test('install-libraries', files('test_libraries.py'), args: meson.project_build_root(),
  env: {'VERSION': meson.project_version(), 'CC': ' '.join(example_cc)},
  depends: [resutils_lib, resutils_w16_lib, wmain_lib, wmain_w16_lib], suite: 'plain', timeout: 120)
test('install-lab', files('test_lab.py'), args: [meson.project_build_root(), 'Embedded', 'Nodes'],
  depends: [clusport, clusportd], suite: 'plain', timeout: 400)
test('install-pip', files('test_pip.py'), args: meson.project_build_root(), env: {'VERSION': meson.project_version()},
  depends: clusapi_lib, suite: 'plain', timeout: 120)

test('demo', files('test_demo.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, watch_example], suite: 'plain', timeout: 120, priority: 1)

test('links', files('test_links.py'), args: meson.project_build_root(), suite: 'plain')

test('readme', files('test_readme.py'),
  args: meson.project_build_root(), env: {'CC': ' '.join(example_cc)},
  depends: [clusport, clusportd, clusapi_lib, shipped_agents], suite: 'plain', timeout: 120)

test('readme-for_real', files('test_for_real.py'), args: meson.project_build_root(),
  depends: [clusport, clusportd, clusapi_lib], suite: 'plain', timeout: 120)
