# What local users can do to a service: each test runs as one who may not connect, and as one who may read.
attacker = executable('attacker', 'attacker.c', dependencies: service_client_dep)
foreach name, suites : {'secrets': ['system'], 'fairness': ['system', 'long'], 'files': ['system', 'long']}
  test('attack-' + name,
    executable('test_attack_' + name, 'test_@0@.c'.format(name), 'attack.c', dependencies: service_client_dep),
    depends: [attacker, clusportd], suite: suites, timeout: 120)
endforeach
