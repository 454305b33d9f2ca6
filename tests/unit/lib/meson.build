# The translations, for either width of wchar_t.
foreach width : [['32', []], ['16', ['-fshort-wchar']]]
  test('translate-w' + width[0],
    executable('test_translate_w' + width[0], 'test_translate.c',
      '../../../src/lib/control_translate.c', '../../../src/windows/wide.c',
      c_args: width[1] + ['-DCLUSAPI_NO_WCHAR_CHECK'],
      dependencies: [change_dep, base_dep, cmocka_dep]),
    suite: 'unit', timeout: 30)
endforeach

test('lib-addresses', executable('test_addresses', 'test_addresses.c', '../../../src/lib/addresses.c', '../../../src/lib/remote_cluster.c',
  '../../../src/windows/error.c', '../../../src/windows/memory.c', '../../../src/windows/wide.c', c_args: '-DCLUSAPI_NO_WCHAR_CHECK',
  link_args: ['-Wl,--wrap=getaddrinfo', '-Wl,--wrap=rpc_client_call', '-Wl,--wrap=slow_job_run'],
  include_directories: clusapi_include, dependencies: [rpc_dep, base_dep, frozen_clock_dep]), suite: 'unit', timeout: 30)

session_sources = []
foreach name : ['lib/addresses', 'lib/result', 'lib/session', 'lib/session_call', 'lib/session_connect', 'lib/session_copy',
                'lib/session_journal', 'lib/session_majority', 'lib/session_watch', 'windows/error',
                'windows/memory', 'windows/wide']
  session_sources += '../../../src/' + name + '.c'
endforeach
test('lib-session_steps', executable('test_session_steps', 'test_session_steps.c', 'scripted_nodes.c', session_sources,
  c_args: '-DCLUSAPI_NO_WCHAR_CHECK',
  link_args: ['-Wl,--wrap=clock_gettime', '-Wl,--wrap=poll', '-Wl,--wrap=pthread_cond_timedwait', '-Wl,--wrap=pthread_cond_wait',
              '-Wl,--wrap=session_majority_start'],
  include_directories: [clusapi_include, tests_include],
  dependencies: [feed_dep, change_dep, rpc_dep, base_dep, cmocka_dep, threads_dep]), suite: 'unit', timeout: 30)

test('lib-port_descriptor', executable('test_port_descriptor', 'test_port_descriptor.c', '../../../src/lib/notify_event.c',
  '../../../src/windows/handles.c', c_args: '-DCLUSAPI_NO_WCHAR_CHECK', include_directories: clusapi_include,
  dependencies: [feed_dep, change_dep, base_dep, cmocka_dep, threads_dep]), suite: 'unit', timeout: 30)
