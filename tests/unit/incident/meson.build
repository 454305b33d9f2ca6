incident_stage = executable('stage', 'stage.c', 'history.c',
  link_args: '-Wl,--wrap=sd_id128_get_boot,--wrap=adapter_create,--wrap=adapter_destroy,--wrap=adapter_send,--wrap=own_record_create',
  dependencies: [engine_dep, support_dep, frozen_clock_dep])
test('incident-scenarios', play, args: [play_args, meson.current_source_dir() / 'scenarios'], depends: incident_stage,
  suite: 'unit', timeout: 120)

test('incident-account', executable('test_account', 'test_account.c', dependencies: [incident_dep, support_dep]), suite: 'unit')
test('incident-note', executable('test_note', 'test_note.c', dependencies: [incident_dep, support_dep]), suite: 'unit')
