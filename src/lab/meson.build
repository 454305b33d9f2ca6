lab_dir = pkglibexecdir / 'lab'
install_data('adopt', 'clusport-lab', 'configuration.sh', 'embedded.sh', 'fence_lab', 'inside.sh',
  'logs.sh', 'loss.sh', 'nodes.sh', 'physical-disk', 'supervise', 'systemctl',
  install_dir: lab_dir, install_mode: 'rwxr-xr-x')
configure_file(input: 'installed.sh.in', output: 'installed.sh', install: true, install_dir: lab_dir, install_mode: 'rwxr-xr-x',
  configuration: {'prefix': prefix, 'own': pkglibexecdir, 'data': pkgdatadir, 'bin': prefix / get_option('bindir'),
    'sbin': prefix / get_option('sbindir')})
# The link is relative, so that a staged tree works too.
to_prefix = []
foreach part : get_option('bindir').split('/')
  to_prefix += '..'
endforeach
install_symlink('clusport-lab', install_dir: get_option('bindir'),
  pointing_to: '/'.join(to_prefix) / get_option('libexecdir') / 'clusport/lab/clusport-lab')
