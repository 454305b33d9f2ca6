foreach part : ['agent', 'service', 'lib', 'resutils', 'notify', 'durable', 'badinput', 'attack', 'replication',
  'stress', 'cli', 'python', 'conformance', 'remote', 'faults']
  subdir(part)
endforeach
