# The table of commands yields their source files, and the names of those that have a manual page.
command_sources = []
command_pages = []
foreach line : import('fs').read('../commands.def').split('\n')
  if line.startswith('COMMAND(')
    name = line.split('(')[1].split(',')[0]
    description = line.split('"')[1]
    if name != 'serve' # ../serve has two versions of it
      command_sources += files(name + '.c')
    endif
    if description != ''
      command_pages += name
    endif
  endif
endforeach
