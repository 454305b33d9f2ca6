#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""On a processor or a kernel that ClusPort does not support, one message says so: test_refusals.py BUILD"""

import os
import subprocess
import sys
import tempfile
import unittest

from harness import BUILD, CLUSPORT, LIMIT, SOURCE, main, need
from service import Service

OLD_LINUX = f"{BUILD}/tests/compat/portability/linux-5-14"
LACKS = "--without-seal", "--without-pidfd"


def run(*command):
    return subprocess.run(command, capture_output=True, text=True, timeout=LIMIT)


class Processors(unittest.TestCase):
    def test_build(self):
        for name, value in ("__BYTE_ORDER__", "__ORDER_BIG_ENDIAN__"), ("__SIZEOF_POINTER__", 4):
            with self.subTest(name), tempfile.TemporaryDirectory(prefix="clusport-refusal-") as folder:
                result = run("env", f"CFLAGS=-U{name} -D{name}={value}", "meson", "setup", folder, SOURCE)
                self.assertEqual(result.returncode, 1)
                self.assertRegex(result.stdout, "ERROR: .*needs a 64-bit little-endian system")

    def test_python_package(self):
        for difference in "sys.byteorder = 'big'", "sys.maxsize = 2 ** 31 - 1":
            result = run(sys.executable, "-c", f"import ctypes, sys; {difference}; import clusport")
            self.assertIn("ImportError: ClusPort needs a 64-bit Python on a little-endian system", result.stderr)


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
    need("crm_simulate")
    main()
