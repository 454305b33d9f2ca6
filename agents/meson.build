attend_sources = files('attend/check.c', 'attend/lines.c', 'attend/log.c', 'attend/main.c', 'attend/processes.c',
  'attend/shell_line.c')
# The same layout in the build tree, provider/agent, so that --ocf-path can name it.
subdir('clusport')
