foreach name : ['text', 'map', 'handle', 'misc', 'proc', 'quota', 'quote', 'safe_path', 'shell_words', 'worker']
  test('base-' + name,
    executable('test_base_' + name, 'test_' + name + '.c', dependencies: [support_dep, worker_dep]),
    suite: name == 'handle' ? ['unit', 'threads', 'long'] : ['unit'], timeout: 60)
endforeach

test('base-no_memory', executable('test_base_no_memory', 'test_no_memory.c', '../../../src/windows/wide.c',
    dependencies: [no_memory_dep, port_dep, journal_dep, support_dep]),
  suite: 'unit', timeout: 60)
