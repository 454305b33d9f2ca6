# Every test runs under a recorder, and its history is checked: README.md. The recorder is never sanitized: it is
# loaded into programs of either kind.
recorder = shared_module('recorder', 'recorder.c', 'record_calls.c', 'record_service.c',
  include_directories: [clusapi_include, tests_include],
  dependencies: [sqlite_dep.partial_dependency(includes: true, compile_args: true)],
  override_options: ['b_sanitize=none', 'b_coverage=false'],
  link_args: ['-ldl', '-Wl,-z,lazy']) # Most programs lack SQLite, and hardening flags would bind its functions at the start.

add_test_setup('recorded', is_default: true, env: python_path,
  exe_wrapper: [find_program('run'), recorder.full_path()])

test_sample = executable('test_sample', 'test_sample.c', dependencies: api_test_deps[''])
test('history-checker', find_program('test_checker.py'), args: [recorder, test_sample], suite: 'plain', timeout: 120)
test('history-log', find_program('test_log.py'), suite: 'plain')
test('promises-page', find_program('check-promises'),
  args: [files('../../../docs/PROMISES.md'), meson.project_build_root(), '--validators'], suite: 'headers', timeout: 30)
test('security-page', find_program('check-promises'), args: [files('../../../docs/SECURITY.md'), meson.project_build_root()],
  suite: 'headers', timeout: 30)
