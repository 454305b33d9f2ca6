subdir('files')
outlook_lib = static_library('replay_outlook', 'outlook.c',
  objects: pacemaker_adapter.extract_objects('scheduler/run.c'), dependencies: [translation_dep, replay_files_dep])
outlook_dep = declare_dependency(link_with: outlook_lib, dependencies: [translation_dep, replay_files_dep])
