foreach part : ['agent', 'service', 'lib', 'resutils', 'notify', 'durable', 'badinput', 'attack', 'replication',
  'stress', 'cli', 'python', 'conformance', 'doors', 'remote', 'faults']
  subdir(part)
endforeach
