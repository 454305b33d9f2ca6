# Each test compiles the files of src/ that it checks, and replaces the rest of the library.
windows_basics = ['windows/error', 'windows/memory', 'windows/wide']
translation = {'sources': ['test_translate.c'], 'product': ['change/control_translate', 'windows/wide']}

foreach name, t : {
  'lib-addresses': {'product': windows_basics + ['lib/session/addresses', 'lib/session/remote_cluster'], 'needs': [rpc_dep, frozen_clock_dep],
                    'wrap': ['getaddrinfo', 'rpc_client_call', 'slow_job_run']},
  'lib-notify_name': {'product': windows_basics + ['lib/notify/name']},
  'lib-port_descriptor': {'product': ['lib/notify/event', 'windows/handles'], 'needs': feed_dep},
  'lib-schedule': {'product': ['lib/notify/schedule']},
  'lib-session_steps': {'product': windows_basics + ['lib/session/addresses', 'lib/session/session', 'lib/session/call',
                          'lib/session/connect', 'lib/session/copy', 'lib/session/journal', 'lib/session/majority',
                          'lib/session/report', 'lib/session/watch'],
                        'flags': '-DVERSION="@0@"'.format(meson.project_version()),
                        'sources': ['test_session_steps.c', 'scripted_nodes.c'], 'needs': [feed_dep, rpc_dep, frozen_clock_dep],
                        'wrap': ['poll', 'pthread_cond_timedwait', 'pthread_cond_wait', 'session_majority_start']},
  'translate-w16': translation + {'flags': '-fshort-wchar'},
  'translate-w32': translation,
}
  program = 'test_' + name.replace('lib-', '').underscorify()
  sources = t.get('sources', [program + '.c'])
  foreach file : t['product']
    sources += '../../../src/' + file + '.c'
  endforeach
  wraps = []
  foreach function : t.get('wrap', [])
    wraps += '-Wl,--wrap=' + function
  endforeach
  test(name, executable(program, sources, c_args: ['-DCLUSAPI_NO_WCHAR_CHECK', t.get('flags', [])], link_args: wraps,
    include_directories: clusapi_include, dependencies: [t.get('needs', []), change_dep, support_dep, threads_dep]),
    suite: 'unit', timeout: 30)
endforeach
