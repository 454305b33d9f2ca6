# One program per target. Built by tools/fuzz they are fuzzers; otherwise they run their seeds and
# fixed changes of them, as unit tests.
fuzz_fixture = files('model_fixture.c')
fuzz_targets = {
  'change': [event_dep, []],
  'batch': [journal_dep, []],
  'replication': [replication_dep, []],
  'copy': [replication_dep, []],
  'property_list': [change_dep, []],
  'registry_batch': [change_dep, []],
  'object_table': [change_dep, []],
  'selection': [change_dep, []],
  'pdu': [rpc_dep, []],
  'ndr': [rpc_dep, []],
  'model_command': [engine_dep, fuzz_fixture],
  'type': [engine_dep, fuzz_fixture],
  'objects': [engine_dep, fuzz_fixture],
  'follow': [engine_dep, fuzz_fixture],
  'snapshot_filter': [engine_dep, fuzz_fixture],
  'incident': [engine_dep, []],
  'node_record': [engine_dep, []],
  'port_table': [port_dep, []],
  'feed': [feed_dep, []],
  'server': [rpc_server_dep, []],
  'client': [rpc_dep, []],
  'addresses': [base_dep, files('../../src/lib/session/addresses.c')],
  'remote': [remote_dep, []],
  # With 16 bits a WCHAR is the wire's, and nothing is translated.
  'translate': [base_dep, files('../../src/change/control_translate.c', '../../src/windows/wide.c')],
  'cib': [cib_state_dep, []],
  'resutils': [[resutils_w16_dep, clusapi_w16_dep, base_dep], []],
  'descriptor': [base_dep, files('../../src/service/security_descriptor.c', '../../src/lib/descriptor_size.c')],
}
if is_variable('cli_lib')
  fuzz_targets += {'apply': [declare_dependency(link_with: cli_lib, dependencies: cli_dependencies), []]}
endif
if has_adapter
  fuzz_targets += {'report': [report_dep, []]}
endif
if builds['clusport-replay']
  fuzz_targets += {'replay_files': [replay_files_dep, []], 'replay_logs': [replay_logs_dep, []]}
endif
fuzzing = get_option('c_args').contains('-fsanitize=fuzzer-no-link')
seed_runner = fuzzing ? [] : static_library('run_seeds', 'run_seeds.c', include_directories: include_dir)

foreach name, needs : fuzz_targets
  target = executable('fuzz_' + name,
    ['fuzz_' + name + '.c', needs[1]], link_whole: seed_runner,
    include_directories: include_dir, dependencies: needs[0],
    link_args: fuzzing ? ['-fsanitize=fuzzer'] : [])
  if not fuzzing
    test('fuzz-' + name, target, args: meson.current_source_dir() / 'seeds' / name,
      suite: 'unit', timeout: 60)
  endif
endforeach

executable('make_seeds', 'make_seeds.c', fuzz_fixture, files('../../src/service/security_descriptor.c'), build_by_default: false,
  dependencies: [engine_dep, rpc_dep, port_dep, journal_dep, replication_dep])
