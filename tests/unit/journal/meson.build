foreach name : ['batch', 'copy', 'entries', 'files', 'journal', 'parts', 'refused', 'free_space', 'trouble']
  test('journal-' + name,
    executable('test_journal_' + name, 'test_' + name + '.c', 'fixture.c', 'check.c', 'dump.c',
      link_args: name == 'files' ? '-Wl,--wrap=nanosleep' : [],
      dependencies: [journal_dep, sqlite_dep, checked_locks_dep, cmocka_dep]),
    suite: 'unit', timeout: 120)
endforeach
test('journal-damage',
  executable('test_journal_damage', 'test_damage.c', 'fixture.c', dependencies: [journal_dep, support_dep]),
  suite: ['unit', 'long'], timeout: 120)
journal_faults_args = []
foreach function : ['sqlite3_step', 'sqlite3_exec', 'sqlite3_prepare_v2', 'sqlite3_prepare_v3', 'fsync', 'fdatasync', 'syncfs', 'rename']
  journal_faults_args += '-Wl,--wrap=' + function
endforeach
test('journal-faults',
  executable('test_journal_faults', 'test_faults.c', 'fixture.c', 'check.c', 'dump.c', link_args: journal_faults_args,
    dependencies: [journal_dep, sqlite_dep, no_memory_dep, cmocka_dep]),
  suite: 'unit', timeout: 120)
executable('measure_copy', 'measure_copy.c', 'fixture.c', dependencies: [journal_dep, cmocka_dep])
# For tests that compare the journals of several nodes.
journal_dump = executable('journal_dump', 'journal_dump.c', 'dump.c', dependencies: [journal_dep, sqlite_dep])
