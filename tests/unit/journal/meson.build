journal_test_needs = {
  'damage': support_dep,
  'faults': [no_memory_dep, declare_dependency(link_args: '-Wl,--wrap=sqlite3_step,--wrap=sqlite3_exec,--wrap=sqlite3_prepare_v2,'
    + '--wrap=sqlite3_prepare_v3,--wrap=fsync,--wrap=fdatasync,--wrap=syncfs,--wrap=rename')],
  'files': [checked_locks_dep, declare_dependency(link_args: '-Wl,--wrap=nanosleep')],
}
journal_helpers = static_library('journal_helpers', 'fixture.c', 'check.c', 'dump.c', dependencies: [journal_dep, cmocka_dep])
foreach name : ['batch', 'copy', 'damage', 'entries', 'faults', 'files', 'free_space', 'journal', 'parts', 'refused', 'trouble']
  test('journal-' + name,
    executable('test_journal_' + name, 'test_' + name + '.c', link_whole: journal_helpers,
      dependencies: [journal_dep, cmocka_dep, journal_test_needs.get(name, checked_locks_dep)]),
    suite: name == 'damage' ? ['unit', 'long'] : 'unit', timeout: 120)
endforeach
# For tests that compare the journals of several nodes.
journal_dump = executable('journal_dump', 'journal_dump.c', 'dump.c', dependencies: journal_dep)
