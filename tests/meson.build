# README.md describes the directories and the suites.
tests_include = include_directories('.')
# Optimizing the tests' own code would take longer than running it.
cmocka_dep = declare_dependency(dependencies: dependency('cmocka'), include_directories: tests_include,
  compile_args: ['-O0', '-DCMOCKA_DISABLE_DEPRECATION_WARNINGS']) # cmocka 1 lacks the replacements
python_path = environment({'PYTHONPATH': meson.current_source_dir() / 'support' + ':' + meson.project_source_root() / 'python'})
python_path.set('TZ', 'UTC') # The service's sentences have local times.
meson.add_devenv(python_path)

foreach part : ['support', 'unit', 'system', 'support/history', 'cluster', 'compat', 'install', 'long/model-checking', 'fuzz']
  subdir(part)
endforeach

test('layers', files('../tools/check-includes'), suite: 'headers')

# release/ is a project of its own.
test('release-verdict', files('release/test_verdict.py'), args: meson.project_build_root(),
  env: ['CLUSPORT_UNCHECKED=1'], suite: 'plain', timeout: 480)
