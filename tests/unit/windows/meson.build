windows_files = files(
  '../../../src/windows/handles.c', '../../../src/windows/wide.c', '../../../src/windows/console.c',
  '../../../src/windows/error.c', '../../../src/windows/format.c', '../../../src/windows/library.c', '../../../src/windows/memory.c',
  '../../../src/windows/text.c', '../../../src/windows/thread.c', '../../../src/windows/time.c', '../../../src/windows/wait.c')

# The calls of windows.h and the conversion of text, for either width of wchar_t.
foreach width : [['32', []], ['16', ['-fshort-wchar']]]
  test('windows-w' + width[0],
    executable('test_windows_w' + width[0], 'test_windows.c', windows_files,
      c_args: width[1], dependencies: [base_dep, cmocka_dep]),
    env: ['ASAN_OPTIONS=allocator_may_return_null=1', 'TSAN_OPTIONS=allocator_may_return_null=1'],
    suite: 'unit', timeout: 30)
endforeach

# The same calls at their limits, through the library.
foreach suffix, api : api_test_deps
  test('lib-win32' + suffix, executable('test_win32' + suffix, 'test_win32.c', dependencies: api),
    suite: suffix == '' ? 'unit' : 'w16', timeout: 120)
endforeach
