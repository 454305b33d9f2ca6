# Python loads the library, which a sanitizer does not allow: the plain build only.
foreach name, file : {'python': 'test_python.py', 'python-details': 'test_details.py', 'python-answers': 'test_answers.py'}
  test(name, files(file), args: meson.project_build_root(), depends: [clusapi_lib, clusport, clusportd, lone_group, shipped_agents],
    env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib'}, suite: 'plain', timeout: 180)
endforeach
