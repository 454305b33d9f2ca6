foreach name : ['files', 'outlook']
  test('replay-' + name, executable('test_replay_' + name, 'test_' + name + '.c', dependencies: [outlook_dep, cmocka_dep]),
    suite: 'unit', timeout: 300)
endforeach
