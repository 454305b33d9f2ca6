model_lib = static_library('model', effects_source, json_text_source, type_secrets_source,
  'activation.c', 'changes.c', 'cluster.c', 'colocation.c', 'command.c', 'copy.c', 'dependency.c', 'disk.c',
  'disk_wait.c', 'drain.c', 'path_disks.c', 'possible.c',
  'expression.c', 'follow.c', 'forecast.c', 'group.c', 'group_set.c', 'health.c', 'list.c',
  'load.c', 'loss.c', 'masked_value.c', 'model.c', 'network.c', 'note.c', 'object_key.c',
  'object_parts.c', 'progress.c', 'properties.c', 'property_effects.c', 'property_ranges.c',
  'reader.c', 'reconfiguration.c', 'record.c', 'registry.c', 'registry_batch.c', 'registry_part.c',
  'resource.c', 'resource_type.c', 'schema.c', 'secret.c', 'select.c', 'set_properties.c',
  'shown_state.c', 'snapshot.c', 'snapshot_values.c', 'starts.c', 'store.c', 'type_format.c',
  include_directories: include_dir, dependencies: [change_dep, jansson_dep])
model_dep = declare_dependency(link_with: model_lib, include_directories: include_dir,
  dependencies: [change_dep, jansson_dep])
