change_lib = static_library('change',
  'change.c', 'former.c', 'kinds.c', 'names.c', 'object_table.c', 'parameters.c', 'plain_value.c', 'property_list.c', 'property_table.c',
  'property_convert.c', 'registry_batch.c', 'selection.c', 'snapshot_filter.c',
  include_directories: include_dir)
change_dep = declare_dependency(link_with: change_lib, include_directories: include_dir,
  dependencies: base_dep)
# It needs jansson, which the library does not link.
effects_source = files('effects.c')
# It depends on the width of a WCHAR, so each user compiles it.
translate_source = files('control_translate.c')
