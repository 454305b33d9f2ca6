test('remote-parts', executable('test_remote_parts', 'test_parts.c', dependencies: [remote_dep, cmocka_dep]), suite: 'unit')
test('remote-followers', executable('test_remote_followers', 'test_followers.c', dependencies: [remote_dep, cmocka_dep]), suite: 'unit')
