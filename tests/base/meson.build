foreach name : ['text', 'map', 'handle', 'misc', 'quota', 'quote', 'trust', 'words', 'worker']
  test('base-' + name,
    executable('test_base_' + name, 'test_' + name + '.c', dependencies: [support_dep, worker_dep]),
    suite: name == 'handle' ? ['unit', 'threads', 'long'] : ['unit'], timeout: 60)
endforeach

no_memory_args = []
foreach function : ['malloc', 'calloc', 'realloc', 'reallocarray', 'strdup', 'strndup', 'vasprintf']
  no_memory_args += '-Wl,--wrap=' + function
endforeach
no_memory_dep = declare_dependency(sources: files('no_memory.c'), link_args: no_memory_args)
test('base-no_memory', executable('test_base_no_memory', 'test_no_memory.c', '../../src/windows/wide.c',
    dependencies: [no_memory_dep, port_dep, journal_dep, support_dep]),
  suite: 'unit', timeout: 60)
