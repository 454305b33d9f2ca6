pages = ['clusapi.7', 'clusport.1', 'clusport-clients.7', 'clusport-disk.7', 'clusport-errors.7',
  'clusport-events.7', 'clusport-failures.7', 'clusport-notify.8', 'clusport-pacemaker.7', 'clusportd.8']
foreach command : command_pages
  pages += 'clusport-@0@.1'.format(command)
endforeach
if builds['clusportd'] and builds['clusport']
  pages += 'clusport-lab.1'
endif
if builds['clusport-remote']
  pages += 'clusport-remote.8'
endif

foreach page : pages
  roff = custom_target(page, input: page + '.md', output: page, command: [files('to-roff'), '@INPUT@', '@OUTPUT@'],
    depend_files: 'to-roff', install: true, install_dir: get_option('mandir') / 'man' + page.split('.')[1])
  test('man-' + page, files('check-page'), args: roff, suite: 'headers')
endforeach
test('man-reference', files('reference'), args: '--check', suite: 'headers')
