replay_logs_deps = [replay_files_dep, engine_dep, zstd_dep]
replay_logs_lib = static_library('replay_logs', 'evidence.c', 'line.c', 'mask.c', 'ranking.c', 'spool.c', dependencies: replay_logs_deps)
replay_logs_dep = declare_dependency(link_with: replay_logs_lib, dependencies: replay_logs_deps)
