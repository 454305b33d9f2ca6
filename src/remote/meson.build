remote_needs = [change_dep, kerberos_dep, worker_dep, dependency('krb5')]
remote_lib = static_library('remote',
  'acceptor.c', 'admission.c', 'association.c', 'connection.c', 'connection_state.c', 'contexts.c', 'followers.c', 'listener.c',
  'log_limit.c', 'login.c', 'mapper.c', 'relay.c', 'remote.c', 'shared_call.c', 'spnego.c', 'stream.c', 'unauthenticated.c',
  dependencies: remote_needs)
remote_dep = declare_dependency(link_with: remote_lib, dependencies: remote_needs)

clusport_remote = executable('clusport-remote', 'main.c', 'options.c', release_source,
  c_args: '-DVERSION="@0@"'.format(meson.project_version()), dependencies: remote_dep,
  install: true, install_dir: get_option('sbindir'))
