foreach part : ['base', 'change', 'model', 'journal', 'feed', 'port', 'rpc', 'agent', 'engine', 'incident', 'replication',
  'service', 'windows', 'lib', 'cli', 'notifier', 'remote', 'pacemaker-adapter']
  subdir(part)
endforeach
if builds['clusport-replay']
  subdir('replay')
endif
