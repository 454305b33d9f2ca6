test('programs', files('test_programs.py'), args: meson.project_build_root(),
  depends: [clusapi_lib, resutils_lib, wmain_lib, clusport, clusportd, shipped_agents], suite: 'plain', timeout: 180)
