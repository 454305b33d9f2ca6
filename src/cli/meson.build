cli_sources = files('actor.c', 'alert.c', 'complain.c', 'suggest.c', 'options.c', 'quantity.c', 'times.c', 'text.c', 'output.c', 'names.c', 'enums.c', 'event.c', 'known_names.c', 'properties.c', 'property_scope.c',
  'connection.c', 'host.c', 'status.c', 'status_summary.c', 'watch.c', 'outages.c', 'stored.c', 'hook.c', 'position.c', 'wait.c', 'object.c', 'object_verbs.c', 'group.c', 'look_alike.c', 'resource.c', 'export.c', 'export_values.c', 'node.c', 'network.c', 'cluster.c', 'registry.c',
  'overtaken.c', 'ports.c', 'reasons.c', 'recover.c', 'backup.c', 'disk_users.c', 'drain.c', 'type.c', 'top.c', 'metrics.c', 'version.c')
cli_sources += files(microhttpd_dep.found() ? 'serve.c' : 'serve_left_out.c')
cli_page = custom_target('page.h', input: 'page.html', output: 'page.h',
  command: [files('embed-page'), '@INPUT@', '@OUTPUT@'])

cli_dependencies = [clusapi_dep, base_dep, jansson_dep, microhttpd_dep, unistring_dep, threads_dep]
cli_arguments = ['-DVERSION="@0@"'.format(meson.project_version()), '-Wno-unused-parameter'] # all commands have one form

# Apart from main.c, so that tests can call it.
cli_lib = static_library('cli', cli_sources, cli_page, release_source, c_args: cli_arguments, dependencies: cli_dependencies)
clusport = executable('clusport', 'main.c', c_args: cli_arguments, link_with: cli_lib, dependencies: cli_dependencies,
  install: true, install_rpath: own_rpath)

install_data('clusport.bash', rename: 'clusport',
  install_dir: get_option('datadir') / 'bash-completion/completions')
