service_sources = files('access.c', 'account_groups.c', 'backup.c', 'batch.c', 'control_node.c', 'descriptor.c', 'disk.c', 'disk_signature.c',
  'explain.c', 'explain_limit.c', 'hardware.c', 'journal_reader.c', 'key_view.c', 'listen.c', 'load.c', 'main.c', 'node_work.c', 'old_library.c',
  'ops_cluster.c', 'ops_control.c', 'ops_enum_ex.c', 'ops_group.c', 'ops_group_set.c', 'ops_journal.c',
  'ops_network.c', 'ops_node.c',
  'ops_notify.c', 'ops_private.c', 'ops_reader.c', 'ops_registry.c', 'ops_remote.c', 'ops_resource.c', 'ops_resource_type.c',
  'options.c', 'own_request.c', 'pipeline.c', 'pipeline_follow.c', 'pipeline_quorum.c', 'recover.c', 'request.c', 'rpc_port.c',
  'running.c', 'set_aside.c', 'shutdown.c', 'state_folder.c', 'status.c')
service_args = ['-DVERSION="@0@"'.format(meson.project_version())]
service_needs = [base_dep, worker_dep, change_dep, model_dep, journal_dep, feed_dep, port_dep,
  rpc_server_dep, agent_dep, engine_dep, systemd_dep, jansson_dep, threads_dep]
service_sources += release_source
clusportd = executable('clusportd', service_sources, c_args: service_args, include_directories: include_dir,
  dependencies: [replication_dep, service_needs], install: true, install_dir: get_option('sbindir'))
