door = executable('door', 'door.c', dependencies: clusapi_dep)
foreach name, case : {'doors': 'OneMachine', 'doors-kept_lists': 'KeptLists', 'doors-pacemaker': 'Pacemaker'}
  test(name, files('test_doors.py'), args: [meson.project_build_root(), case],
    env: {'LD_LIBRARY_PATH': meson.project_build_root() / 'src/lib'},
    depends: [clusport, clusportd, door, lone_group, shipped_agents], suite: 'plain', timeout: 120)
endforeach
