copy = [find_program('cp'), '--remove-destination', '@INPUT@', '@OUTPUT@'] # fs.copyfile() needs Meson 0.64
# Agents find it beside them. Tools that list agents leave out names with a dot.
shipped_agents = [executable('.attend', attend_sources, dependencies: base_dep, install: true,
  install_dir: prefix / 'lib/ocf/resource.d/clusport')]
shipped_agents += custom_target('agent-owned', input: '.owned', output: '.owned', command: copy, install: true,
  install_dir: prefix / 'lib/ocf/resource.d/clusport')
shipped_agents += executable('physical-disk', disk_sources,
  dependencies: [base_dep, rpc_dep, mount_dep, blkid_dep], install: true,
  install_dir: prefix / 'lib/ocf/resource.d/clusport')
foreach agent : ['file-share', 'generic-application', 'generic-script', 'generic-service', 'group', 'ip-address',
  'network-name']
  shipped_agents += custom_target('agent-' + agent, input: agent, output: agent, command: copy, install: true,
    install_dir: prefix / 'lib/ocf/resource.d/clusport', install_mode: 'rwxr-xr-x')
endforeach
alias_target('shipped_agents', shipped_agents)
