risk_sources = files(
  '../obstacle/design.c',
  '../obstacle/survey.c',
  'agents.c',
  'assess.c',
  'barred.c',
  'devices.c',
  'explain.c',
  'forecast_report.c',
  'groups.c',
  'majority.c',
  'old_data.c',
  'patches.c',
  'reason.c',
  'standby.c',
  'votes.c')
risk_io_sources = files('../corosync_votes.c', '../risk_watch.c', '../risk_worker.c')
