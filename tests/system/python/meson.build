# Python loads the library, which a sanitizer does not allow: the plain build only.
foreach name, file : {'python': 'test_python.py', 'python-details': 'test_details.py', 'python-answers': 'test_answers.py',
                      'python-processes': 'test_processes.py', 'python-old_data': 'test_old_data.py',
                      'python-batches': 'test_batches.py', 'python-reconfigure': 'test_reconfigure.py'}
  test(name, files(file), args: meson.project_build_root(), depends: [clusapi_lib, clusport, clusportd, lone_group, shipped_agents],
    env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib'}, suite: 'plain', timeout: 180)
endforeach

# The checker of promises knows one history, and this test restores backups.
test('python-positions', files('test_positions.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group, shipped_agents],
  env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib', 'CLUSPORT_UNCHECKED': '1'}, suite: 'plain', timeout: 180)

# The checker of promises does not know state ports.
test('python-reconcile', files('test_reconcile.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, shipped_agents],
  env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib', 'CLUSPORT_UNCHECKED': '1'}, suite: 'plain', timeout: 180)

# This test has several clusters at once, each with a history of its own.
test('python-lab', files('test_lab.py'), args: meson.project_build_root(), depends: [clusapi_lib, clusport, clusportd, shipped_agents],
  env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib', 'CLUSPORT_UNCHECKED': '1'}, suite: 'plain', timeout: 180)

test('python-effects', files('test_effects.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, clusport, clusportd, engine_stage, lone_group, shipped_agents],
  env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib'}, suite: 'plain', timeout: 180)

test('python-listener_cost', files('test_listener_cost.py'), args: meson.project_build_root(), depends: [clusapi_lib, clusport, clusportd],
  env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib', 'CLUSPORT_UNCHECKED': '1'}, suite: 'plain', timeout: 180)

# The checker of promises leaves out the ports of readers, and knows one history.
foreach name, cases : {'python-turns': ['Python', 'Hooks'], 'python-turns-hung': ['HungHolders', 'SeveralNodes'],
                       'python-turns-frozen': ['FrozenService']}
  test(name, files('test_turns.py'), args: [meson.project_build_root(), cases],
    depends: [clusapi_lib, clusport, clusportd, journal_dump, net_group, shipped_agents],
    env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib', 'CLUSPORT_UNCHECKED': '1'}, suite: 'plain', timeout: 300)
endforeach
