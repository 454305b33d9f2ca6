foreach name : ['followers', 'parts']
  test('remote-' + name, executable('test_remote_' + name, 'test_' + name + '.c', dependencies: [remote_dep, cmocka_dep]), suite: 'unit')
endforeach
