#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""On a processor, a compiler or a kernel that ClusPort does not support, one message says so: test_refusals.py BUILD"""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest

from files import write_script
from harness import BUILD, CLUSPORT, LIMIT, SOURCE, compilers, main, need
from service import Service

OLD_LINUX = f"{BUILD}/tests/compat/portability/linux-5-14"
LACKS = "--without-seal", "--without-pidfd"


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)


class Processors(unittest.TestCase):
    def test_build(self):
        for name, value in ("__BYTE_ORDER__", "__ORDER_BIG_ENDIAN__"), ("__SIZEOF_POINTER__", 4):
            with self.subTest(name), tempfile.TemporaryDirectory(prefix="clusport-refusal-") as folder:
                result = run("env", f"CC={compilers()['CC']}", f"CFLAGS=-U{name} -D{name}={value}", "meson", "setup", folder, SOURCE)
                self.assertEqual(result.returncode, 1)
                self.assertRegex(result.stdout, "ERROR: .*needs a 64-bit little-endian system")

    def test_python_package(self):
        for difference in "sys.byteorder = 'big'", "sys.maxsize = 2 ** 31 - 1":
            result = run(sys.executable, "-c", f"import ctypes, sys; {difference}; import clusport")
            self.assertIn("ImportError: ClusPort needs a 64-bit Python on a little-endian system", result.stderr)


class Compilers(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="clusport-refusal-"))
        # Meson asks for the version, and tools/compiler reads the macro.
        self.old = write_script(f"{self.folder}/cc", '[ "$1" != --version ] || { echo "clang version 21.1.0" && exit; }\n'
                                f'exec {shutil.which("clang-22")} -w -U__clang_major__ -D__clang_major__=21 "$@"')

    def test_build(self):
        result = run("env", f"CC={self.old}", "meson", "setup", f"{self.folder}/build", SOURCE)
        self.assertEqual(result.returncode, 1)
        self.assertRegex(result.stdout, f'ERROR: .*needs GCC 16 or clang 22, but "{self.old}" is clang 21')

    def test_choice(self):
        def choose(*variables):
            result = run("env", "-i", f"PATH={self.folder}", *variables, f"{SOURCE}/tools/compiler")
            return result.returncode, result.stdout

        self.assertEqual(choose(), (1, "cc\n"))
        os.symlink(shutil.which("clang-22"), f"{self.folder}/clang-22")
        self.assertEqual(choose(), (0, "clang-22\n"))
        self.assertEqual(choose("CC=ccache other"), (0, "ccache other\n"))


class Kernels(unittest.TestCase):
    def test_service(self):
        with Service() as service:
            service.prefix = [OLD_LINUX, *LACKS]
            service.launch()
            self.assertEqual(service.process.wait(LIMIT), 1)
            self.assertIn("the kernel is too old", service.read_log())
            self.assertFalse(os.path.exists(service.journal))

    def test_service_without_agents(self):
        with Service() as service:
            service.prefix = [OLD_LINUX, "--without-pidfd"]
            service.start()
            self.assertEqual(service.run("group", "create", "web").returncode, 0)
            self.assertIn("the kernel is too old", service.read_log())

    def test_files_are_read_all_the_same(self):
        command = CLUSPORT, "history", "--from", f"{SOURCE}/examples/report/report.tar.bz2"
        old, new = run(OLD_LINUX, *LACKS, *command), run(*command)
        self.assertEqual((old.returncode, old.stdout, old.stderr), (0, new.stdout, new.stderr))


if __name__ == "__main__":
    need("crm_simulate", "clang-22")
    main()
