incident_lib = static_library('incident',
  'account.c', 'archive.c', 'begin.c', 'belated.c', 'blind.c', 'bounds.c', 'cause.c', 'fencing.c', 'ledger.c', 'node_record.c',
  'observe.c', 'operation.c', 'outcome.c', 'past.c', 'record.c', 'request.c', 'setback.c', 'shutdown.c', 'spans.c', 'steps.c', 'tracker.c',
  'snapshot.c', 'unprobed.c', 'wait.c', 'witness.c',
  include_directories: include_dir, dependencies: model_dep)
incident_dep = declare_dependency(link_with: incident_lib, dependencies: [model_dep, base_dep])
