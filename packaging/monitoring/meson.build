install_data('clusport.rules.yml', 'clusport-dashboard.json', 'alertmanager.yml', install_dir: pkgdatadir / 'monitoring')

if get_option('tests')
  promtool = find_program('promtool', required: false, disabler: true) # `make check` does without it
  test('monitoring-rules-syntax', promtool, args: ['check', 'rules', files('clusport.rules.yml')], suite: 'headers')
  test('monitoring-rules', promtool, args: ['test', 'rules', files('clusport.test.yml')], suite: 'headers', timeout: 120)
endif
