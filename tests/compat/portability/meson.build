# Older kernels and libraries. The scripts musl and processors take minutes, and have targets in the Makefile.

# The same cases run with the functions of this system and with their substitutes.
foreach name, arguments : {
  'system': [],
  'substitutes': ['-DLACKS_ADDCLOSEFROM', '-I' + meson.project_source_root() / 'src/base/missing'],
}
  test('portability-' + name,
    executable('test_functions_' + name, 'test_functions.c', '../../../src/base/child.c', '../../../src/base/signals.c',
      c_args: arguments, include_directories: include_dir, dependencies: [cmocka_dep, threads_dep]),
    suite: 'unit')
endforeach

test('portability-symbols', files('test_symbols.py'), args: meson.project_build_root(), suite: 'headers',
  depends: [clusport, clusportd, shipped_agents, resutils_lib])

old_linux = executable('linux-5-14', 'linux_5_14.c')
test('portability-kernel', old_linux,
  args: [files('test_service.py'), meson.project_build_root()],
  depends: [clusport, clusportd, shipped_agents], suite: 'plain', timeout: 60)
if builds['clusport-replay']
  test('portability-refusals', files('test_refusals.py'), args: meson.project_build_root(), env: ['CLUSPORT_UNCHECKED=1'],
    depends: [old_linux, clusport, clusportd, clusport_replay, clusport_replayd], suite: 'plain', timeout: 120)
endif

test('portability-apt', files('test_apt.py'), args: meson.project_build_root(), suite: 'plain')
test('portability-parts', files('test_parts.py'), args: meson.project_build_root(), suite: 'plain', timeout: 120)
