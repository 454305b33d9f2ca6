# What a CIB says of nodes and resources: libxml2 only.
cib_state_lib = static_library('cib_state', 'cib_config.c', 'cib_history.c', 'cib_state.c',
  'cib_recovery.c', 'cib_rule.c', 'cib_update.c', 'cib_value.c', 'cib_view.c', 'cib_xml.c', 'monitors.c',
  include_directories: include_dir, dependencies: xml_dep)
cib_state_dep = declare_dependency(link_with: cib_state_lib,
  include_directories: [include_dir, include_directories('..')], dependencies: xml_dep)

# The program needs the libraries of Pacemaker and Corosync. Without them all else is built.
adapter_deps = [cib_state_dep, base_dep, change_dep, jansson_dep]
has_adapter = true
foreach name : ['glib-2.0', 'pacemaker-cib', 'pacemaker-fencing', 'pacemaker-lrmd', 'libquorum', 'libcmap', 'libcfg', 'uuid']
  dep = dependency(name, required: false)
  has_adapter = has_adapter and dep.found()
  adapter_deps += dep
endforeach

if has_adapter
  # These parts do no I/O with a cluster, so tests use them too.
  translation_lib = static_library('pacemaker_translation', 'author.c', 'cib_edit.c', 'cleanup.c', 'forecast.c', 'obstacle.c', 'plan.c',
    'obstacle_advice.c', 'obstacle_config.c', 'obstacle_location.c', 'obstacle_text.c', 'obstacle_tie.c', 'report_instance.c',
    'plan_config.c', 'plan_move.c', 'plan_node.c', 'plan_order.c', 'plan_policy.c', 'plan_run.c', 'properties.c', 'report.c',
    'edit_option.c', 'plan_operation.c', 'plan_pause.c', 'plan_value.c', 'stored_text.c', 'upkeep.c',
    'report_config.c', 'report_objects.c', 'report_resource.c', 'report_text.c', dependencies: adapter_deps)
  translation_dep = declare_dependency(link_with: translation_lib, dependencies: adapter_deps)
  report_dep = declare_dependency(dependencies: [translation_dep, engine_dep]) # for reports that go on into a model
  pacemaker_adapter = executable('clusport-pacemaker', 'corosync.c', 'executor.c', 'fencer.c', 'link.c', 'loss.c', 'main.c',
    'output.c', 'proof.c', 'recovery.c', 'request.c', 'running.c', dependencies: translation_dep, install: true, install_dir: pkglibexecdir)
endif
