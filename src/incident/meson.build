incident_lib = static_library('incident',
  'archive.c', 'begin.c', 'blur.c', 'bounds.c', 'cause.c', 'departure.c', 'fencing.c', 'ledger.c', 'observe.c',
  'operation.c', 'outcome.c', 'past.c', 'power_loss.c', 'record.c', 'request.c', 'setback.c', 'spans.c', 'steps.c', 'tracker.c',
  include_directories: include_dir, dependencies: model_dep)
incident_dep = declare_dependency(link_with: incident_lib, dependencies: [model_dep, base_dep])
