base_lib = static_library('base',
  'base64.c', 'buffer.c', 'child.c', 'device_name.c', 'disk.c', 'duration.c', 'edit_distance.c', 'error.c',
  'exit_note.c', 'expression_text.c', 'failure.c', 'fd_limit.c', 'file_text.c', 'flag_name.c', 'guid.c', 'handle.c', 'incident_cause.c',
  'json_write.c', 'log.c', 'map.c', 'own_fd.c', 'part_warnings.c', 'proc.c', 'process_end.c',
  'program_output.c', 'quota.c', 'quote.c', 'safe_path.c', 'secret_name.c',
  'rfc3339.c', 'secret_value.c', 'shell_words.c', 'signals.c',
  'silence.c', 'text.c', 'time_property.c',
  include_directories: include_dir)
base_dep = declare_dependency(link_with: base_lib, include_directories: include_dir,
  dependencies: [threads_dep, dl_dep, rt_dep])

# Apart from the others, because the library does not need jansson.
json_text_source = files('json_text.c')
type_secrets_source = files('type_secrets.c')

# Apart from the others, because the library and the command line also build with musl.
device_claim_source = files('device_claim.c')

# Apart from the others, because the library does not need systemd.
worker_lib = static_library('worker', 'worker.c', include_directories: include_dir, dependencies: systemd_dep)
worker_dep = declare_dependency(link_with: worker_lib, dependencies: [base_dep, systemd_dep])

configure_file(input: 'paths.h.in', output: 'paths.h', configuration: {'pkglibexecdir': pkglibexecdir, 'pkgdatadir': pkgdatadir,
  'ocf_dir': prefix / 'lib/ocf/resource.d', 'kerberos_module_dir': kerberos_module_dir})

release_source = vcs_tag(input: 'release.c.in', output: 'release.c', command: [meson.project_source_root() / 'tools/commit'],
  fallback: 'unknown')
