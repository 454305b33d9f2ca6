#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The Meson project of docs/INSTALL.md gets the library from ClusPort's source. $VERSION is the project's."""

import os
import subprocess
import tempfile
import unittest

from files import code_blocks, shell, write
from harness import SOURCE, compilers, main

UTILITIES = """#include <windows.h>
#include <clusapi.h>
#include <resapi.h>
int wmain(void) { return ResUtilDupString(L"text") == NULL; }
"""


class Subproject(unittest.TestCase):
    def test_subproject(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="clusport-subproject-"))
        os.mkdir(f"{folder}/subprojects")
        os.symlink(SOURCE, f"{folder}/subprojects/clusport")  # This replaces the clone that Meson would make.
        write(f"{folder}/subprojects/clusport.wrap", code_blocks("docs/INSTALL.md", "ini")[0])
        write(f"{folder}/program.c", code_blocks("README.md", "c")[0])
        write(f"{folder}/utilities.c", UTILITIES)
        write(f"{folder}/meson.build", code_blocks("docs/INSTALL.md", "meson")[0] +
              "test('utilities', executable('utilities', 'utilities.c', dependencies: dependency('resutils')))\n")
        # Meson must not take a library that is installed on this machine.
        for command in ("setup --wrap-mode=forcefallback --prefix=/usr --libdir=lib build", "test -C build",
                        f"install -C build --quiet --destdir={folder}/installed"):
            subprocess.run(["meson", *command.split()], cwd=folder, env={**os.environ, **compilers()}, check=True)
        usr = f"{folder}/installed/usr"
        self.assertEqual(sorted(shell(f"find {usr} ! -type d -printf '%P '").split()),
                         ["bin/program", "lib/libclusapi.so", "lib/libclusapi.so.0", f"lib/libclusapi.so.{os.environ['VERSION']}"])
        self.assertIn("does clusportd run?", shell(f"LD_LIBRARY_PATH={usr}/lib CLUSPORT_SOCKET=/nowhere {usr}/bin/program 2>&1 || :"))


if __name__ == "__main__":
    main()
