foreach part : ['base', 'change', 'model', 'journal', 'feed', 'port', 'rpc', 'agent', 'engine', 'incident', 'replication',
  'service', 'windows', 'lib', 'cli', 'notify', 'remote', 'pacemaker-adapter']
  subdir(part)
endforeach
if builds['clusport-replay']
  subdir('replay')
endif
