headers_include = meson.project_source_root() / 'include' / 'clusapi'

foreach width : [['32', []], ['16', ['-fshort-wchar']]]
  test('layout-w' + width[0],
    executable('test_layout_w' + width[0], 'test_layout.c', c_args: width[1],
      include_directories: include_dir),
    suite: 'headers', timeout: 30)
  test('layout-cpp-w' + width[0],
    executable('test_layout_cpp_w' + width[0], 'test_layout_cpp.cpp',
      cpp_args: width[1] + ['-DCLUSAPI_NO_WCHAR_CHECK'], include_directories: include_dir),
    suite: 'headers', timeout: 30)
endforeach

test('compile-headers', find_program('compile-headers'),
  args: meson.project_source_root(),
  suite: 'headers', timeout: 120)
test('compare-headers', find_program('compare-headers'),
  args: [headers_include, meson.get_compiler('c').cmd_array()],
  suite: 'headers', timeout: 60)
test('functions', find_program('check-functions'), args: [meson.project_source_root(), clusapi_lib, resutils_lib],
  suite: 'headers', timeout: 60)
# Sanitizers and clang change what the debug information says, not the interface.
has_comparable_abi = get_option('b_sanitize') == 'none' and cc.get_id() == 'gcc'
foreach name, library : {'abi': [clusapi_lib, 'libclusapi.abi'], 'abi-resutils': [resutils_lib, 'libresutils.abi']}
  if has_comparable_abi
    test(name, find_program('check-abi'), args: [library[0], files(library[1]), headers_include],
      suite: 'headers', timeout: 60)
  else
    test(name, find_program('sh'), args: ['-c', 'echo "skipped: the stored interface is that of GCC without sanitizers"; exit 77'],
      suite: 'headers')
  endif
endforeach
