event_lib = static_library('event', 'columns.c', 'event.c', 'json.c', 'name_list.c', 'names.c', 'text.c', include_directories: include_dir)
event_dep = declare_dependency(link_with: event_lib, dependencies: [change_dep, base_dep])
