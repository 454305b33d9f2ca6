# The codec and the client go into a library that others load: no event loop, no libsystemd.
rpc_lib = static_library('rpc',
  'arena.c', 'client.c', 'client_connection.c', 'client_login.c', 'client_multiplex.c', 'client_trust.c',
  'interfaces.c', 'ndr.c', 'ndr_types.c', 'pdu.c', 'result.c', 'slow_job.c', 'transport.c',
  'transport_tcp.c', 'transport_unix.c',
  include_directories: include_dir, dependencies: base_dep)
rpc_dep = declare_dependency(link_with: rpc_lib, include_directories: include_dir,
  dependencies: base_dep)

rpc_server_lib = static_library('rpc-server',
  'server.c', 'server_account.c', 'server_association.c', 'server_call.c', 'server_connection.c',
  'server_dispose.c', 'server_poll.c', 'verification_trailer.c',
  include_directories: include_dir, dependencies: [base_dep, systemd_dep])
rpc_server_dep = declare_dependency(link_with: rpc_server_lib, include_directories: include_dir,
  dependencies: [rpc_dep, systemd_dep])
