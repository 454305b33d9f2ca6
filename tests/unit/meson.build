foreach part : ['base', 'change', 'model', 'journal', 'feed', 'port', 'rpc', 'agent', 'engine', 'replication',
  'service', 'windows', 'lib', 'cli', 'remote', 'pacemaker-adapter']
  subdir(part)
endforeach
