engine_lib = static_library('engine',
  'fixed_parameter.c', 'property_guard.c', 'validator.c', 'pacemaker/awaited.c', 'pacemaker/parking.c', 'pacemaker/property_text.c', 'pacemaker/properties_show.c',
  'node_recorder.c', 'recorder.c', 'replayed.c', 'transaction.c', 'types.c', 'unused_state.c', 'watching.c', 'embedded/actions.c', 'embedded/answers.c', 'embedded/causes.c',
  'embedded/commands.c', 'embedded/destructions.c', 'embedded/embedded.c', 'embedded/failover.c', 'embedded/labels.c', 'embedded/link_filter.c', 'embedded/links.c', 'embedded/order.c',
  'embedded/nested_disks.c', 'embedded/preview.c', 'embedded/reprobe.c', 'embedded/restart.c',
  'pacemaker/adapter.c', 'pacemaker/causes.c', 'pacemaker/dispatch.c', 'pacemaker/local_watch.c', 'pacemaker/mirror.c', 'pacemaker/pacemaker.c',
  'pacemaker/pending.c', 'pacemaker/properties.c', 'pacemaker/reconfigure.c', 'pacemaker/recording.c', 'pacemaker/request.c',
  'preview_warning.c', 'timeout_change.c', 'pacemaker/timeouts.c',
  'pacemaker/daemons.c', 'pacemaker/mismatch.c', 'pacemaker/own_record.c', 'pacemaker/request_note.c', 'pacemaker/waits.c',
  include_directories: include_dir,
  dependencies: [systemd_dep, jansson_dep, mnl_dep])
engine_dep = declare_dependency(link_with: engine_lib,
  dependencies: [base_dep, change_dep, model_dep, agent_dep, incident_dep, systemd_dep, jansson_dep, mnl_dep])
