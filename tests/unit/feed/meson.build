foreach name : ['feed', 'wait', 'faulty', 'private']
  test(name == 'feed' ? name : 'feed-' + name,
    executable('test_' + name, 'test_' + name + '.c', 'fixture.c', dependencies: [feed_dep, support_dep]),
    suite: ['unit', 'threads'], timeout: 60)
endforeach
