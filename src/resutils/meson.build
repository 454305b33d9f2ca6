# The utilities of resapi.h, on nothing but clusapi.h: they can also be compiled for Wine.
resutils_sources = files('list.c', 'resources.c', 'tables.c', 'values.c', 'worker.c')
if meson.is_subproject() # It becomes a part of the programs that use it, so that it need not be installed.
  resutils_lib = static_library('resutils', resutils_sources, include_directories: include_dir, build_by_default: false)
  meson.override_dependency('resutils', declare_dependency(link_with: resutils_lib, dependencies: dependency('clusapi')))
  subdir_done()
endif

resutils_symbols = files('libresutils.sym')
resutils_link_args = '-Wl,--version-script=' + meson.current_source_dir() / 'libresutils.sym'

resutils_lib = shared_library('resutils', resutils_sources, c_args: public_debug_args, include_directories: include_dir,
  link_with: clusapi_lib, link_args: resutils_link_args, link_depends: resutils_symbols,
  version: meson.project_version(), soversion: '0', install: true, install_rpath: own_rpath)
resutils_dep = declare_dependency(link_with: resutils_lib)

resutils_w16_lib = shared_library('resutils-w16', resutils_sources, c_args: '-fshort-wchar',
  include_directories: include_dir, link_with: clusapi_w16_lib, link_args: resutils_link_args,
  link_depends: resutils_symbols, version: meson.project_version(), soversion: '0', install: true, install_rpath: own_rpath)
resutils_w16_dep = declare_dependency(link_with: resutils_w16_lib)

pkgconfig.generate(resutils_lib, name: 'resutils', subdirs: 'clusapi', requires: 'clusapi',
  description: 'The utilities of the Windows Failover Cluster API')
pkgconfig.generate(resutils_w16_lib, name: 'resutils-w16', subdirs: 'clusapi', requires: 'clusapi-w16',
  description: 'The utilities of the Windows Failover Cluster API, for 16-bit wchar_t')
