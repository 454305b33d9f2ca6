agent_lib = static_library('agent',
  'address.c', 'by_hand.c', 'completeness.c', 'container.c', 'dead_start.c', 'default_reason.c', 'definition.c', 'environment.c', 'error_line.c',
  'metadata.c', 'ocf.c', 'orphan.c', 'output.c', 'prerequisite.c', 'process_find.c', 'process_table.c', 'runner.c', 'scratch.c',
  'source.c', 'start_note.c', 'systemd.c', 'unit_order.c', 'watch.c', 'watch_place.c', 'watch_process.c', 'watch_unit.c',
  include_directories: include_dir,
  dependencies: [jansson_dep, systemd_dep])
agent_dep = declare_dependency(link_with: agent_lib,
  dependencies: [base_dep, catalog_dep, worker_dep, change_dep, model_dep, systemd_dep, jansson_dep])
