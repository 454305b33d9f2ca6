cli_sources = files('actor.c', 'commands/watch_alert.c', 'diagnostics.c', 'suggest.c', 'options.c', 'quantity.c', 'times.c', 'text.c', 'output.c', 'names.c', 'enums.c', 'event.c', 'known_names.c', 'properties.c', 'property_scope.c',
  'connection.c', 'host.c', 'commands/status.c', 'commands/status_summary.c', 'commands/watch.c', 'outages.c', 'commands/watch_stored_events.c', 'commands/watch_hook.c', 'commands/watch_position.c', 'commands/wait.c', 'object.c', 'object_verbs.c', 'commands/group.c', 'look_alike.c', 'commands/resource.c', 'commands/export.c', 'commands/export_values.c', 'commands/node.c', 'commands/network.c', 'commands/cluster.c', 'commands/registry.c',
  'overtaken.c', 'commands/ports.c', 'reasons.c', 'commands/recover.c', 'commands/backup.c', 'disk_users.c', 'commands/node_drain.c', 'commands/type.c', 'commands/top.c', 'serve/metrics.c', 'commands/version.c')
cli_sources += files(microhttpd_dep.found() ? 'serve/serve.c' : 'serve/serve_left_out.c')
cli_page = custom_target('page.h', input: 'serve/page.html', output: 'page.h',
  command: [files('serve/embed-page'), '@INPUT@', '@OUTPUT@'])

cli_dependencies = [clusapi_dep, base_dep, jansson_dep, microhttpd_dep, unistring_dep, threads_dep]
cli_arguments = ['-DVERSION="@0@"'.format(meson.project_version()), '-Wno-unused-parameter'] # all commands have one form

# Apart from main.c, so that tests can call it.
cli_lib = static_library('cli', cli_sources, cli_page, release_source, c_args: cli_arguments, dependencies: cli_dependencies)
clusport = executable('clusport', 'main.c', c_args: cli_arguments, link_with: cli_lib, dependencies: cli_dependencies,
  install: true, install_rpath: own_rpath)

install_data('clusport.bash', rename: 'clusport',
  install_dir: get_option('datadir') / 'bash-completion/completions')
