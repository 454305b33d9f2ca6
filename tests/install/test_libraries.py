#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""CMake and .NET find the libraries of a complete build that is installed below DESTDIR. $VERSION is the project's."""

import os
import tempfile
import unittest

from files import code_blocks, shell, write
from harness import BUILD, LIMIT, main, version_of

PROGRAM = """#include <windows.h>
#include <clusapi.h>
#include <resapi.h>
int wmain(void)
{
    LPWSTR text = ResUtilDupString(L"bytes");
    wprintf(L"%d %s\\n", (int)sizeof(WCHAR), text);
    LocalFree(text);
    return 0;
}
"""
NARROW = """find_package(ClusAPI REQUIRED)
add_executable(narrow program.c)
target_link_libraries(narrow clusapi::resutils-w16)
"""
needs_cmake = unittest.skipIf(version_of("cmake") < (4, 4), "this case needs CMake 4.4, which Debian lacks")


class Libraries(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        os.environ.pop("LD_PRELOAD", None)  # Nothing here has events to record.
        os.environ.pop("LD_LIBRARY_PATH", None)  # Meson points it to the libraries of the build.
        cls.root = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="clusport-libraries-"))
        shell(f"meson install -C {BUILD} --no-rebuild --quiet --destdir {cls.root}")
        cls.libdir = shell(f"find {cls.root} -name libclusapi.so.0 -printf %h")
        cls.prefix = shell(f"find {cls.root} -name include -printf %h")

    def configure(self, project, option):
        """Returns the folder of the build, and what CMake has said."""
        folder = tempfile.mkdtemp(dir=self.root)
        write(f"{folder}/CMakeLists.txt", project)
        write(f"{folder}/program.c", PROGRAM)
        return folder, shell(f"cmake -G Ninja -S {folder} -B {folder} {option}", LIMIT * 2)

    @needs_cmake
    def test_documented_project(self):
        folder, _ = self.configure(code_blocks("docs/WINDOWS-PROGRAMS.md", "cmake")[0] + NARROW, f"-DCMAKE_PREFIX_PATH={self.prefix}")
        shell(f"cmake --build {folder}")
        self.assertEqual(shell(f"{folder}/program; {folder}/narrow"), "4 bytes\n2 bytes\n")

    @needs_cmake
    def test_versions(self):
        ours = os.environ["VERSION"]
        cases = {"0.2": 1, f"{ours} EXACT": 1, f"0.2...{ours}": 1, "999": 0, "0.2 EXACT": 0, f"0.2...<{ours}": 0, "0.2...1.0": 0}
        project = "cmake_minimum_required(VERSION 4.4)\nproject(versions NONE)\n"
        for wanted in cases:
            project += f'find_package(clusapi {wanted} QUIET NO_DEFAULT_PATH PATHS {self.libdir}/cmake)\n' \
                       f'message(STATUS "{wanted}: ${{clusapi_FOUND}}")\n'
        _, said = self.configure(project, "")
        for wanted, is_found in cases.items():
            self.assertIn(f"-- {wanted}: {is_found}\n", said)

    def test_names_that_dotnet_tries(self):
        for name in "libclusapi", "libresutils":
            self.assertTrue(os.path.samefile(f"{self.libdir}/{name}.dll.so", f"{self.libdir}/{name}-w16.so.0"))


if __name__ == "__main__":
    main()
