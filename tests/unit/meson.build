foreach part : ['base', 'change', 'model', 'journal', 'feed', 'port', 'event', 'rpc', 'agent', 'engine', 'incident', 'replication',
  'service', 'windows', 'lib', 'cli', 'notifier', 'remote', 'pacemaker-adapter']
  subdir(part)
endforeach
if builds['clusport-replay']
  subdir('replay')
endif
