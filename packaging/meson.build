units = ['clusportd.service', 'clusportd.socket', 'clusport-hook@.service', 'clusport-notify@.service',
  'clusport-serve.service']
if builds['clusport-remote']
  units += ['clusport-remote.service', 'clusport-remote.socket', 'clusport-remote-mapper.socket']
  install_data('clusport-remote.sysusers', rename: 'clusport-remote.conf', install_dir: prefix / 'lib/sysusers.d')
endif

generatordir = prefix / 'lib/systemd/system-generators'
install_data('clusport-generator', install_dir: generatordir, install_mode: 'rwxr-xr-x')

foreach unit : units
  configure_file(input: unit + '.in', output: unit,
    configuration: {'bindir': prefix / get_option('bindir'), 'sbindir': prefix / get_option('sbindir'),
      'generatordir': generatordir},
    install: true, install_dir: prefix / 'lib/systemd/system')
endforeach

install_data('clusport.sysusers', rename: 'clusport.conf', install_dir: prefix / 'lib/sysusers.d')

install_data('check-removal', install_dir: pkgdatadir, install_mode: 'rwxr-xr-x')

meson.add_install_script('after-install', skip_if_destdir: true)
