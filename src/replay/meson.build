subdir('files')
subdir('logs')
outlook_lib = static_library('replay_outlook', 'masks.c', 'outlook.c',
  objects: pacemaker_adapter.extract_objects('io/scheduler.c'), dependencies: [translation_dep, replay_files_dep])
outlook_dep = declare_dependency(link_with: outlook_lib, dependencies: [translation_dep, replay_files_dep])
replay_lib = static_library('replay',
  'clocks.c',
  'exit_reasons.c',
  'failures.c',
  'fencings.c',
  'inputs.c',
  'opening.c',
  'patch.c',
  'player.c',
  'recording.c',
  'replay.c',
  'restart.c', 'results.c',
  'scrutiny.c',
  'secrets.c',
  'sequence.c',
  'source.c',
  'step.c',
  'workers.c',
  'zone.c',
  objects: pacemaker_adapter.extract_objects('watch/cause_watch.c'),
  dependencies: [outlook_dep, engine_dep, journal_dep, zstd_dep])
replay_dep = declare_dependency(link_with: replay_lib, dependencies: [outlook_dep, engine_dep, journal_dep, zstd_dep])
clusport_replay = executable('clusport-replay', 'main.c', 'own_logs.c',
  dependencies: [replay_logs_dep, replay_dep], install: true, install_dir: pkglibexecdir)
