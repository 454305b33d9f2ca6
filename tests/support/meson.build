support_lib = static_library('support', 'service.c', 'rounds.c', 'threads.c', 'local_files.c',
  c_args: ['-DBUILD_ROOT="@0@"'.format(meson.project_build_root()),
           '-DSOURCE_ROOT="@0@"'.format(meson.project_source_root())],
  include_directories: [include_dir, tests_include])
support_dep = declare_dependency(link_with: support_lib, dependencies: [base_dep, cmocka_dep],
  include_directories: tests_include)
# Tests of the public API, by the suffix of their name for each width of WCHAR. Most of them ignore cmocka's state.
api_test_deps = {}
foreach suffix, library : {'': clusapi_dep, '-w16': clusapi_w16_dep}
  common = declare_dependency(compile_args: ['-UCLUSAPI_NO_WCHAR_CHECK', '-Wno-unused-parameter'],
    dependencies: [library, support_dep, threads_dep])
  helpers = static_library('api-support' + suffix, 'cluster.c', 'events.c', dependencies: common)
  api_test_deps += {suffix: declare_dependency(link_with: helpers, dependencies: common)}
endforeach
# This replaces Corosync for a single service with the Pacemaker engine.
lone_group = shared_module('lone-group', 'lone_group.c', name_prefix: '', include_directories: include_dir,
  dependencies: base_dep)
# This replaces Corosync for several services, in a network that the test disturbs.
net_group = shared_module('net-group', 'net_group.c', name_prefix: '', include_directories: include_dir,
  dependencies: base_dep)
# The test programs of the library, by name. tests/system/remote runs them again through TCP.
library_tests = {}

# A test takes from this archive only what its wrapped calls need.
wrappers_lib = static_library('wrappers', 'checked_locks.c', 'frozen_clock.c', 'frozen_timers.c', 'log_record.c', 'no_memory.c',
  include_directories: include_dir, dependencies: [cmocka_dep, systemd_dep])

no_memory_args = []
foreach function : ['malloc', 'calloc', 'realloc', 'reallocarray', 'strdup', 'strndup', 'vasprintf', '__vasprintf_chk']
  no_memory_args += '-Wl,--wrap=' + function
endforeach
no_memory_dep = declare_dependency(link_with: wrappers_lib, link_args: no_memory_args)

checked_locks_dep = declare_dependency(link_with: wrappers_lib,
  link_args: ['-Wl,--wrap=pthread_mutex_lock', '-Wl,--wrap=pthread_mutex_unlock'])

frozen_system_clock_dep = declare_dependency(link_with: wrappers_lib, link_args: '-Wl,--wrap=clock_gettime')
frozen_clock_dep = declare_dependency(link_with: wrappers_lib,
  dependencies: [frozen_system_clock_dep, systemd_dep, cmocka_dep],
  link_args: '-Wl,--wrap=sd_event_now,--wrap=sd_event_add_time,'
    + '--wrap=sd_event_add_time_relative,--wrap=sd_event_source_set_time,--wrap=sd_event_source_set_time_relative')
log_record_dep = declare_dependency(link_with: wrappers_lib, link_args: '-Wl,--wrap=log_write')

service_client_lib = static_library('service-client', 'service_client.c', 'wire_peer.c', 'wire_stub.c',
  dependencies: [rpc_dep, change_dep, support_dep, cmocka_dep])
service_client_dep = declare_dependency(link_with: service_client_lib, compile_args: '-Wno-unused-parameter',
  dependencies: [rpc_dep, feed_dep, port_dep, change_dep, base_dep, support_dep, threads_dep])

# This plays scenarios. A test names their files after these arguments, and depends on their stage.
play = files('play')
play_args = ['--no-build', meson.project_build_root()]

count_handles = shared_module('count-handles', 'count_handles.c', name_prefix: '', dependencies: dl_dep,
  override_options: ['b_sanitize=none'])

test('support-harness', files('test_harness.py'), args: meson.project_build_root(), suite: 'plain')
