#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""On a system without apt, dnf and zypper, tools/setup lists what is missing, and Meson leaves out the parts that need it."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import unittest

from harness import SOURCE, compilers, main

PROGRAMS = [compilers()["CC"], *"as ld meson ninja pkg-config python3 bash jq dirname".split()]


class Parts(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="clusport-parts-")
        self.addCleanup(shutil.rmtree, self.folder)

    def environment_without(self, *libraries):
        """Returns an environment in which pkg-config finds every library of this machine but these."""
        places = subprocess.check_output(["pkg-config", "--variable=pc_path", "pkg-config"], text=True).strip().split(":")
        files = {name: f"{place}/{name}" for place in places if os.path.isdir(place) for name in os.listdir(place)}
        os.mkdir(f"{self.folder}/pkgconfig")
        for name, path in files.items():
            if name.removesuffix(".pc") not in libraries:
                os.symlink(path, f"{self.folder}/pkgconfig/{name}")
        return {**compilers(), "PATH": "/usr/local/bin:/usr/bin:/bin", "PKG_CONFIG_LIBDIR": f"{self.folder}/pkgconfig", "CMAKE": "false"}

    def run_setup(self, programs, environment):
        os.mkdir(f"{self.folder}/bin")
        for program in programs:
            os.symlink(shutil.which(program, path=environment["PATH"]), f"{self.folder}/bin/{program}")
        return subprocess.run([f"{SOURCE}/tools/setup", "program"], capture_output=True, text=True,
                              env={**environment, "PATH": f"{self.folder}/bin"})

    def configure(self, environment):
        """Returns the parts that are left out with their reasons, and the names of the files to install."""
        output = subprocess.check_output(["meson", "setup", f"{self.folder}/build", SOURCE], text=True, env=environment)
        with open(f"{self.folder}/build/meson-info/intro-installed.json", encoding="utf-8") as file:
            installed = {os.path.basename(path) for path in json.load(file).values()}
        return dict(re.findall(r"^ +(\S.*?) *: left out; it needs (.*)$", output, re.M)), installed

    def test_setup_lists_a_library_and_lets_the_build_continue(self):
        result = self.run_setup(PROGRAMS, self.environment_without("libmnl"))
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertTrue(result.stderr.endswith("are left out: libmnl\n"), result.stderr)

    def test_setup_fails_without_meson(self):
        result = self.run_setup(set(PROGRAMS) - {"meson"}, self.environment_without())
        self.assertEqual(result.returncode, 1)
        self.assertTrue(result.stderr.endswith("programs that the build needs: meson\n"), result.stderr)

    def test_setup_fails_without_a_new_compiler(self):
        result = self.run_setup(PROGRAMS[1:], {**self.environment_without(), "CC": ""})
        self.assertEqual(result.returncode, 1)
        self.assertIn("programs that the build needs: GCC 16 or clang 22\n", result.stderr)

    def test_command_line_without_the_service(self):
        left_out, installed = self.configure(self.environment_without("libsystemd", "libmicrohttpd"))
        self.assertEqual(left_out["clusportd"], "libsystemd 247")
        self.assertEqual(left_out["clusport serve"], "libmicrohttpd 0.9.53")
        self.assertLessEqual({"clusport", "clusapi.pc"}, installed)
        self.assertFalse({"clusportd", "clusportd.service", "clusport-pacemaker"} & installed)

    def test_service_without_pacemaker_and_kerberos(self):
        left_out, installed = self.configure(self.environment_without("pacemaker-cib", "krb5-gssapi"))
        self.assertEqual(set(left_out), {"clusport-pacemaker", "clusport-replay", "clusport-remote", "Kerberos module"})
        self.assertLessEqual({"clusport", "clusportd", "clusportd.service"}, installed)
        self.assertFalse([name for name in installed if name.endswith((".service", ".socket", ".so")) and re.search("remote|kerberos", name)])


if __name__ == "__main__":
    main()
