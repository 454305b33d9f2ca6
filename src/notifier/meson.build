# The modules are private, so they do not depend on the version of Python. Their path is relative, so that a staged tree works too.
notifier_modules = '.'
foreach part : get_option('bindir').split('/')
  notifier_modules = notifier_modules / '..'
endforeach
configure_file(input: 'clusport-notify', output: 'clusport-notify',
  configuration: {'modules': notifier_modules / get_option('datadir') / 'clusport/notify'},
  install: true, install_dir: get_option('bindir'), install_mode: 'rwxr-xr-x')
install_subdir('clusport_notify', install_dir: pkgdatadir / 'notify', exclude_directories: ['__pycache__'])
