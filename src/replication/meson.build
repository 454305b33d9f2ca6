replication_sources = files('admission.c', 'election.c', 'message.c', 'releases.c', 'renumbering.c',
  'replica.c', 'voters.c', 'corosync/backlog.c', 'corosync/calls.c', 'corosync/catch_up.c',
  'corosync/channel.c', 'corosync/copy.c', 'corosync/corosync.c', 'corosync/disk.c', 'corosync/explain.c',
  'corosync/group.c', 'corosync/heartbeat.c', 'corosync/jobs.c', 'corosync/leader.c', 'corosync/marks.c',
  'corosync/membership.c', 'corosync/recovery.c',
  'corosync/requests.c', 'corosync/waiting.c', 'local/local.c')
replication_needs = [zstd_dep, base_dep, worker_dep, change_dep, model_dep, journal_dep, jansson_dep, dl_dep]
replication_args = ['-DVERSION="@0@"'.format(meson.project_version())]
replication_lib = static_library('replication', replication_sources, c_args: replication_args,
  include_directories: include_dir, dependencies: replication_needs)
replication_dep = declare_dependency(link_with: replication_lib, dependencies: replication_needs)

# clusportd loads this module to connect the services of a cluster. Without Corosync's libraries all else is built.
cpg_dep = dependency('libcpg', required: false)
cmap_dep = dependency('libcmap', required: false)
has_corosync = (builds['clusport-pacemaker'] or has_tests) and cpg_dep.found() and cmap_dep.found()
if has_corosync
  corosync_module = shared_module('clusport-corosync', 'corosync/group_cpg.c', name_prefix: '',
    include_directories: include_dir, dependencies: [cpg_dep, cmap_dep],
    install: true, install_dir: pkglibexecdir)
endif
