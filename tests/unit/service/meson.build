test('service-old_library',
  executable('test_old_library', 'test_old_library.c', '../../../src/service/old_library.c', include_directories: include_dir,
    dependencies: [base_dep, cmocka_dep]),
  suite: 'unit', timeout: 30)

stage_args = []
foreach function : ['main', 'sd_event_loop', 'sd_notify', 'execv', 'clock_gettime', 'time', 'strerror', 'gethostname', 'geteuid',
                    'getgrnam', 'guid_make', 'log_write', 'shutdown_ask',
                    'shutdown_hold', 'rpc_server_create', 'worker_submit', 'worker_abandon', 'ndr_encode',
                    'rpc_arena_alloc', 'rpc_arena_text',
                    'account_groups', 'agent_control', 'feed_writer_create', 'journal_read', 'journal_reader_create', 'link',
                    'model_end', 'model_hide_in_changes', 'rename', 'rpc_server_listen', 'sd_event_add_exit',
                    'sd_event_add_signal', 'sd_event_add_time_relative', 'sd_listen_fds', 'worker_create']
  stage_args += '-Wl,--wrap=' + function
endforeach
service_stage = executable('stage', 'stage/calls.c', 'stage/failures.c', 'stage/stage.c',
  'stage/stand_ins.c', 'stage/texts.c',
  objects: clusportd.extract_all_objects(recursive: false), c_args: service_args, link_args: stage_args,
  include_directories: [include_dir, tests_include], dependencies: [service_needs, sqlite_dep, no_memory_dep])
foreach name : ['objects', 'controls', 'registry', 'ports', 'pipeline', 'start', 'history', 'failures']
  test('service-scenarios-' + name, play, args: [play_args, files('scenarios' / name + '.txt')], depends: service_stage,
    suite: 'unit', timeout: 120)
endforeach

test('service-devices',
  executable('test_devices', 'test_devices.c',
    objects: clusportd.extract_objects('node/disk.c', 'node/disk_signature.c', 'node/hardware.c'),
    include_directories: [include_dir, tests_include], dependencies: [change_dep, base_dep, no_memory_dep, cmocka_dep]),
  suite: 'unit', timeout: 30)

test('service-account_groups',
  executable('test_account_groups', 'test_account_groups.c', objects: clusportd.extract_objects('account_groups.c'),
    link_args: ['-Wl,--wrap=getpwnam_r', '-Wl,--wrap=getgrouplist'],
    include_directories: [include_dir, tests_include], dependencies: [no_memory_dep, cmocka_dep]),
  suite: 'unit', timeout: 30)

test('service-access',
  executable('test_access', 'test_access.c', objects: clusportd.extract_objects('access.c'),
    link_args: '-Wl,--wrap=geteuid', include_directories: include_dir, dependencies: [base_dep, cmocka_dep]),
  suite: 'unit', timeout: 30)

test('service-shutdown',
  executable('test_shutdown', 'test_shutdown.c', objects: clusportd.extract_objects('shutdown.c'),
    link_args: ['-Wl,--wrap=sd_bus_open_system', '-Wl,--wrap=sd_notify', '-Wl,--wrap=sd_event_source_set_time_relative'],
    include_directories: include_dir, dependencies: [base_dep, systemd_dep, cmocka_dep]),
  suite: 'unit', timeout: 30)
