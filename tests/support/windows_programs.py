# SPDX-License-Identifier: MIT
"""Runs the programs in tests/compat/programs, which are written for Windows, against a real service. The same cases hold on Linux
and under Wine."""

import concurrent.futures
import os
import subprocess

from commands import DUMMY, run
from harness import BUILD, LIMIT, SOURCE
from namespaces import enter_namespaces
from service import Service

FOLDER = f"{SOURCE}/tests/compat/programs"
PROGRAMS = sorted(name[:-2] for name in os.listdir(FOLDER) if name.endswith(".c"))


def enter_network():
    """The virtual server gets an address, in a network of the test's own."""
    enter_namespaces("--net", *([] if os.geteuid() == 0 else ["--map-root-user"]))
    for command in ("link set lo up", "link add lan type veth peer name other", "address add 192.0.2.1/24 dev lan", "link set lan up", "link set other up"):
        subprocess.run(["ip", *command.split()], check=True)


class ProgramCases:
    """A subclass of unittest.TestCase adds `languages` and build(name, language, folder), which returns a program."""

    @classmethod
    def setUpClass(cls):
        cls.service = Service()
        cls.addClassCleanup(cls.service.close)
        cls.service.start()
        pool = concurrent.futures.ThreadPoolExecutor(os.cpu_count())
        cls.addClassCleanup(pool.shutdown)
        cls.built = {(name, language): pool.submit(cls.build, name, language, cls.service.folder)
                     for name in PROGRAMS for language in cls.languages}
        for command in "group create web", f"resource create page --group web {DUMMY}":
            run(*command.split(), check=True)

    def start(self, *command, **environment):
        folders = ":".join(f"{BUILD}/src/{library}" for library in ("lib", "resutils"))
        return subprocess.Popen(command, stdout=subprocess.PIPE, encoding="utf-8",
                                env={**os.environ, "LD_LIBRARY_PATH": folders, "LC_ALL": "C", **environment})

    def check(self, name, expected, *arguments):
        for language in self.languages:
            with self.subTest(language=language), \
                    self.start(self.built[name, language].result(), *arguments) as program:
                self.assertEqual(program.communicate(timeout=LIMIT)[0], expected)
                self.assertEqual(program.returncode, 0)

    def test_enumeration(self):
        self.check("enumeration", "node node1\nresource page\ngroup Cluster Group\ngroup web\n    page        |\n",
                   "testcluster")

    def test_properties(self):
        for language in self.languages:
            with self.start(self.built["properties", language].result(), "page") as program:
                said = program.communicate(timeout=LIMIT)[0]
                self.assertEqual(program.returncode, 0, said)
            for line in "RestartDelay = 500", 'Description = "the page, 2"', "found: the page, 2, 2":
                self.assertIn(line + "\n", said)

    def test_defaults(self):
        self.check("defaults", "set: 0, 700\nempty: 0, 500\n")

    def test_groups(self):
        self.check("groups", "online on node1\nnot empty\noffline on node1\ndeleted: yes\n")

    def test_resources(self):
        self.check("resources", "data     online\nserver   online\ndepends on data: 1, can it the other way: 0\n")

    def test_registry(self):
        self.check("registry", "created: 1\n100 %s\nPort: type 4, 4 units\nHosts: type 7, 12 units\n"
                               "Title: type 1, 7 units\nport 0x1f90\n")

    def test_virtual_server(self):
        self.check("virtual_server", "192.0.2.80, 255.255.255.0: online\n")
