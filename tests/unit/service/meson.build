stage_args = []
foreach function : ['main', 'sd_event_loop', 'sd_notify', 'execv', 'time', 'strerror', 'gethostname', 'geteuid',
                    'getgrnam', 'guid_make', 'log_write', 'shutdown_ask', 'shutdown_await_pacemaker',
                    'shutdown_hold', 'rpc_server_create', 'worker_submit', 'worker_abandon', 'ndr_encode',
                    'rpc_arena_alloc', 'rpc_arena_text', 'timed_read_await',
                    'account_groups', 'agent_control', 'feed_writer_create', 'journal_read', 'journal_reader_create', 'link',
                    'model_end', 'model_hide_in_changes', 'rename', 'rpc_server_listen', 'sd_event_add_exit',
                    'sd_event_add_signal', 'sd_event_add_time_relative', 'sd_listen_fds', 'worker_create']
  stage_args += '-Wl,--wrap=' + function
endforeach
service_stage = executable('stage', 'stage/calls.c', 'stage/failures.c', 'stage/stage.c',
  'stage/stand_ins.c', 'stage/texts.c',
  objects: clusportd.extract_all_objects(recursive: false), c_args: service_args, link_args: stage_args,
  include_directories: [include_dir, tests_include], dependencies: [service_needs, sqlite_dep, support_dep, no_memory_dep, frozen_system_clock_dep])
foreach name : ['objects', 'controls', 'registry', 'ports', 'pipeline', 'start', 'history', 'failures']
  test('service-scenarios-' + name, play, args: [play_args, files('scenarios' / name + '.txt')], depends: service_stage,
    suite: 'unit', timeout: 120)
endforeach

# Each of these tests is linked with only a few files of the service.
foreach name, it : {
  'access': {'files': ['access.c'], 'wraps': ['geteuid']},
  'account_groups': {'files': ['account_groups.c'], 'wraps': ['getpwnam_r', 'getgrouplist'], 'needs': no_memory_dep},
  'devices': {'files': ['node/disk.c', 'node/disk_probe.c', 'node/disk_signature.c',
    'node/hardware.c', 'node/mount_table.c', 'node/timed_read.c'], 'needs': [blkid_dep, mount_dep, model_dep, no_memory_dep]},
  'shutdown': {'files': ['shutdown.c'], 'wraps': ['sd_bus_open_system', 'sd_notify'], 'needs': frozen_clock_dep},
}
  wraps = []
  foreach function : it.get('wraps', [])
    wraps += '-Wl,--wrap=' + function
  endforeach
  test('service-' + name,
    executable('test_' + name, 'test_' + name + '.c', objects: clusportd.extract_objects(it['files']), link_args: wraps,
      dependencies: [base_dep, cmocka_dep, it.get('needs', [])]),
    suite: 'unit', timeout: 30)
endforeach
