pages = ['clusapi.7', 'clusport-clients.7', 'clusport-disk.7', 'clusport-failures.7',
  'clusport-notify.8', 'clusport-pacemaker.7', 'clusportd.8']
index = []
foreach command : command_pages
  pages += 'clusport-@0@.1'.format(command[0])
  index += ['.TP', '.BR clusport\\-@0@ (1)'.format(command[0]), command[1]]
endforeach
if builds['clusportd'] and builds['clusport']
  pages += 'clusport-lab.1'
endif
if builds['clusport-remote']
  pages += 'clusport-remote.8'
endif
main_page = configure_file(input: 'clusport.1.in', output: 'clusport.1', configuration: {'COMMAND_PAGES': '\n'.join(index)})
install_man(pages, main_page)
events_page = custom_target('clusport-events.7', input: '../../src/change/kinds.def', output: 'clusport-events.7',
  command: [files('events'), '@INPUT@', '@OUTPUT@'], install: true, install_dir: get_option('mandir') / 'man7')

foreach page : pages
  test('man-' + page, files('check-page'), args: files(page), suite: 'headers')
endforeach
test('man-clusport.1', files('check-page'), args: main_page, suite: 'headers')
test('man-clusport-events.7', files('check-page'), args: events_page, suite: 'headers')
