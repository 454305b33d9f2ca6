cause_sources = files(
  'answer.c',
  'comparison.c',
  'conclusion.c',
  'dependency.c',
  'disturbance.c',
  'edit.c',
  'evidence.c',
  'failure.c',
  'finding.c',
  'inquiry.c',
  'operations.c',
  'outage.c',
  'own_request.c',
  'scope.c',
  'search.c',
  'timeline.c',
  'replay.c')
cause_watch_source = files('../cause_watch.c')
cause_io_sources = cause_watch_source
