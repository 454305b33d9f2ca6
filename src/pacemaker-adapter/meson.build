# What a CIB says of nodes and resources: libxml2 only.
cib_state_lib = static_library('cib_state',
  'cib/config.c',
  'cib/copies.c',
  'cib/failures.c',
  'cib/history.c',
  'cib/inert.c',
  'cib/monitors.c',
  'cib/option.c',
  'cib/recovery.c',
  'cib/rule.c',
  'cib/state.c',
  'cib/update.c',
  'cib/value.c',
  'cib/view.c',
  'cib/xml.c',
  include_directories: include_dir, dependencies: xml_dep)
cib_state_dep = declare_dependency(link_with: cib_state_lib,
  include_directories: include_dir, dependencies: xml_dep)

# The program needs the libraries of Pacemaker and Corosync. Without them all else is built.
adapter_deps = [cib_state_dep, base_dep, catalog_dep, change_dep, jansson_dep]
has_adapter = true
foreach name : ['glib-2.0', 'pacemaker-cib', 'pacemaker-fencing', 'pacemaker-lrmd', 'libquorum', 'libvotequorum', 'libcmap', 'libcfg', 'uuid']
  dep = dependency(name, required: false)
  has_adapter = has_adapter and dep.found()
  adapter_deps += dep
endforeach

if has_adapter
  subdir('cause')
  subdir('risk')
  # These parts do no I/O with a cluster, so tests use them too.
  translation_lib = static_library('pacemaker_translation',
    'author.c',
    'busy.c',
    'cib/apply.c',
    'cib/edit.c',
    'cib/edit_option.c',
    'cib/footprint.c',
    'clock.c',
    'obstacle/advice.c',
    'obstacle/config.c',
    'obstacle/location.c',
    'obstacle/obstacle.c',
    'obstacle/text.c',
    'obstacle/tie.c',
    'plan/cleanup.c',
    'plan/commands.c',
    'plan/config.c',
    'plan/copies.c',
    'plan/intent.c',
    'plan/joining.c',
    'plan/maintenance.c',
    'plan/move.c',
    'plan/nested_disks.c',
    'plan/node.c',
    'plan/operation.c',
    'plan/order.c',
    'plan/new_group.c',
    'plan/parking.c',
    'plan/pause.c',
    'plan/plan.c',
    'plan/policy.c',
    'plan/replicas.c',
    'plan/run.c',
    'plan/value.c',
    'preview/actions.c',
    'preview/placement.c',
    'preview/rehearsal.c',
    'properties.c',
    'report/config.c',
    'report/fail_counts.c',
    'report/history.c',
    'report/instance.c',
    'report/objects.c',
    'report/remote_nodes.c',
    'report/report.c',
    'report/resource.c',
    'report/text.c',
    'report/timing.c',
    'report/unreported.c',
    'scheduler/simulated_cib.c',
    'scheduler/transition.c',
    'snapshot.c',
    'stored_text.c',
    cause_sources, risk_sources,
    dependencies: adapter_deps)
  translation_dep = declare_dependency(link_with: translation_lib, dependencies: adapter_deps)
  report_dep = declare_dependency(dependencies: [translation_dep, engine_dep]) # for reports that go on into a model
  pacemaker_adapter = executable('clusport-pacemaker',
    'cib_connection.c',
    'corosync.c',
    'corosync_text.c',
    'executor.c',
    'fencer.c',
    'fencing_proof.c',
    'heartbeat.c',
    'idle_watch.c',
    'joiner.c',
    'loss.c',
    'main.c',
    'output.c',
    'preview.c',
    'recovery.c',
    'request.c',
    'request_runner.c',
    'running.c',
    'scheduler/run.c',
    'step.c',
    'upkeep.c',
    cause_io_sources, risk_io_sources,
    dependencies: translation_dep, install: true, install_dir: pkglibexecdir)
endif
