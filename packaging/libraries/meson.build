# These files let .NET and CMake find the libraries.

# .NET tries this name for DllImport("clusapi.dll"), and its characters have 16 bits.
foreach name : ['clusapi', 'resutils']
  install_symlink('lib' + name + '.dll.so', pointing_to: 'lib' + name + '-w16.so.0', install_dir: get_option('libdir'))
endforeach

# Meson's module for CMake would make the build depend on CMake.
foreach name : ['clusapi-config.cmake', 'clusapi-config-version.cmake']
  configure_file(input: name + '.in', output: name, install_dir: get_option('libdir') / 'cmake/clusapi',
    configuration: {'VERSION': meson.project_version(), 'LIBDIR': prefix / get_option('libdir'),
                    'INCLUDEDIR': prefix / get_option('includedir')})
endforeach
