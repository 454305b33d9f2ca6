# ../judge/tapes.py explains both. The lab finds the service by its name, so that stays.
taping_clusportd = executable('clusportd', 'taping.c', objects: clusportd.extract_all_objects(recursive: false),
  include_directories: [include_dir, include_directories('../..')], dependencies: [replication_dep, service_needs],
  link_args: '-Wl,--wrap=engine_pacemaker_create,--wrap=adapter_create,--wrap=adapter_send,--wrap=own_record_create')
tape_player = executable('player', 'player.c', objects: clusportd.extract_objects('batch.c', 'load.c'),
  dependencies: [service_needs, support_dep, frozen_clock_dep],
  link_args: '-Wl,--wrap=adapter_create,--wrap=adapter_destroy,--wrap=adapter_send,--wrap=own_record_create,'
    + '--wrap=local_watch_handle,--wrap=scratch_boot_name')
