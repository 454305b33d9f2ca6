journal_lib = static_library('journal', 'journal.c', 'archive.c', 'backup.c', 'batch.c', 'commit.c', 'entries.c', 'export.c',
  'import.c', 'lock_file.c', 'log_index.c', 'pack.c', 'read.c', 'free_space.c', 'gap.c', 'seal.c', 'cow_reserve.c', 'time_index.c',
  dependencies: [change_dep, sqlite_dep, xxhash_dep])
journal_dep = declare_dependency(link_with: journal_lib, dependencies: [change_dep, sqlite_dep, xxhash_dep])
