attend_sources = files('attend/check.c', 'attend/lines.c', 'attend/log.c', 'attend/main.c', 'attend/processes.c',
  'attend/limit_output.c', 'attend/shell_line.c', '../src/agent/error_line.c', '../src/agent/output.c')
disk_sources = files('disk/block.c', 'disk/lookup.c', 'disk/main.c', 'disk/monitor.c',
  'disk/mounts.c', 'disk/note.c', 'disk/parameters.c', 'disk/start.c', 'disk/stop.c',
  'disk/unmount.c', 'disk/users.c', 'disk/util.c', 'disk/containers.c',
  'disk/beneath.c', 'disk/container_name.c', 'disk/last_owner.c') + device_claim_source
# The same layout in the build tree, provider/agent, so that --ocf-path can name it.
subdir('clusport')

install_data('types/file-share.json', 'types/generic-application.json', 'types/generic-script.json',
  'types/generic-service.json', 'types/ip-address.json', 'types/network-name.json', 'types/physical-disk.json',
  install_dir: pkgdatadir / 'types')
