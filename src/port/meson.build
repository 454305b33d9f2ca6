port_lib = static_library('port',
  'delivery.c', 'filter.c', 'port.c', 'port_table.c', 'reader.c', 'selected.c', 'trace.c', 'turn.c',
  include_directories: include_dir)
port_dep = declare_dependency(link_with: port_lib, dependencies: [feed_dep, change_dep, base_dep])
