replay_files_deps = [translation_dep, archive_dep]
replay_files_lib = static_library('replay_files',
  'corosync_conf.c',
  'file_stream.c',
  'files.c',
  'saved_text.c',
  dependencies: replay_files_deps)
replay_files_dep = declare_dependency(link_with: replay_files_lib, dependencies: replay_files_deps)
