test('model-checking', files('check-port'), suite: ['plain', 'long'], timeout: 600)
test('replication-model', files('check-replica'), suite: ['plain', 'long'], timeout: 600)
