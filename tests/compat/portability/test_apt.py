#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""tools/setup and the Debian packages ask for the names that Ubuntu has. The real apt and dpkg read lists that the test writes."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest

from files import read, write, write_script
from harness import SOURCE, main, skip

AGENTS = ["resource-agents-base", "resource-agents-extra"]
DEBIAN = ["resource-agents", "dbus-daemon", "dbus"]
UBUNTU_22 = ["resource-agents", *AGENTS, "dbus"]
UBUNTU_24 = [*AGENTS, "dbus-daemon", "dbus"]
OTHERS = set(re.findall(r"[a-z][a-z0-9.+-]+", read(f"{SOURCE}/tools/setup"))) - {*DEBIAN, *AGENTS}


def records(names, fields):
    return "".join(f"Package: {name}\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: none\n{fields}\n\n" for name in names)


class Names(unittest.TestCase):
    def run_on(self, offered, installed, *command):
        """Runs a command as if without root, so that it installs nothing."""
        with tempfile.TemporaryDirectory(prefix="clusport-apt-") as folder:
            write_script(f"{folder}/id", "echo 1000")
            write(f"{folder}/status", records([*OTHERS, *installed], "Status: install ok installed"))
            # apt also knows a name that another package only mentions.
            write(f"{folder}/Packages", records(offered, "Filename: none\nSize: 1\nReplaces: resource-agents"))
            write(f"{folder}/apt.conf", f'Dir "{folder}"; Dir::State::status "{folder}/status"; Dir::Cache "{folder}";\n'
                                        f'APT::Sources::With {{ "{folder}/Packages"; }};\n')
            return subprocess.run(command, capture_output=True, text=True, env={
                "PATH": f"{folder}:{os.environ['PATH']}", "APT_CONFIG": f"{folder}/apt.conf", "DPKG_ADMINDIR": folder})

    def test_setup_names_what_apt_offers(self):
        for offered, installed, missing in ((DEBIAN, [], ["resource-agents", "dbus-daemon"]),
                                            ([], [], ["resource-agents", "dbus-daemon"]),
                                            (UBUNTU_22, [], ["resource-agents", "dbus"]),
                                            (UBUNTU_24, [], [*AGENTS, "dbus-daemon"]),
                                            (UBUNTU_24, ["resource-agents-base", "dbus-daemon"], AGENTS)):
            with self.subTest(offered=offered, installed=installed):
                result = self.run_on(offered, installed, f"{SOURCE}/tools/setup", "check")
                self.assertIn(f"These packages are missing: {' '.join(missing)}\n", result.stderr)
                self.assertEqual(result.returncode, 1)

    def test_setup_is_content_afterwards(self):
        for installed in DEBIAN, UBUNTU_22, UBUNTU_24:
            result = self.run_on([], installed, f"{SOURCE}/tools/setup", "check")
            self.assertEqual(result.returncode, 0, result.stderr)

    def test_package_gets_all_agents(self):
        depends = re.findall(r"resource-agents[^,\n]*", read(f"{SOURCE}/packaging/debian/control"))
        for offered, expected in (DEBIAN, ["resource-agents"]), (UBUNTU_24, AGENTS):
            result = self.run_on(offered, [], "apt-get", "--simulate", "satisfy", *depends)
            self.assertEqual(sorted(re.findall(r"^Inst (\S+)", result.stdout, re.M)), expected, result.stderr)

    def test_library_breaks_what_it_no_longer_serves(self):
        oldest = re.search(r'RELEASE_OLDEST "(.*)"', read(f"{SOURCE}/src/base/release.h"))[1]
        self.assertIn(f"\nBreaks: python3-clusport (<< {oldest})\n", read(f"{SOURCE}/packaging/debian/control"))
        self.assertRegex(read(f"{SOURCE}/packaging/rpm/clusport.spec"), rf"\nConflicts: +%{{python_name}}-clusport < {oldest}\n")


if __name__ == "__main__":
    if not shutil.which("apt-get"):
        skip("this system has no apt")
    main()
