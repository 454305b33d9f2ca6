#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs as they are written for Windows, one for each chapter of the manual: compiled as C and as C++ by the build line
that docs/WINDOWS-PROGRAMS.md has, and run against a real service. test_programs.py BUILD"""

import concurrent.futures
import os
import re
import shutil
import signal
import subprocess
import sys
import unittest

from commands import BUILD, LIMIT, SOURCE, Service, run
from namespaces import enter_namespaces

FOLDER = os.path.join(SOURCE, "tests/compat/programs")
PROGRAMS = sorted(name[:-2] for name in os.listdir(FOLDER) if name.endswith(".c"))
FLAGS = ["-Wall", "-Wextra", "-Werror", "-O2", "-D_FORTIFY_SOURCE=2"]
COMPILERS = {"c": ["gcc"], "c++": ["g++", "-x", "c++"]}


def enter_network():
    """The virtual server gets an address, in a network of the test's own."""
    enter_namespaces("--net", *([] if os.geteuid() == 0 else ["--map-root-user"]))
    for command in ("link set lo up", "link add lan type veth peer name other", "address add 192.0.2.1/24 dev lan", "link set lan up", "link set other up"):
        subprocess.run(["ip", *command.split()], check=True)


def build(name, language, folder):
    """meson's *-uninstalled.pc stand for the installed ones."""
    environment = {**os.environ, "PKG_CONFIG_PATH": f"{BUILD}/meson-uninstalled"}
    flags = subprocess.run(["pkg-config", "--cflags", "--libs", "resutils"], env=environment, check=True,
                           capture_output=True, text=True).stdout.split()
    program = f"{folder}/{name}-{language}"
    subprocess.run([*COMPILERS[language], *FLAGS, f"{FOLDER}/{name}.c", "-x", "none", "-o", program, *flags], check=True)
    return program


class Programs(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.service = Service()
        cls.service.start()
        pool = concurrent.futures.ThreadPoolExecutor(os.cpu_count())
        cls.built = {key: pool.submit(build, *key, cls.service.folder)
                     for key in ((name, language) for name in PROGRAMS for language in COMPILERS)}
        pool.shutdown(wait=False)
        for command in ("group create web", "resource create page --group web --type ocf:heartbeat:Dummy"):
            assert run(*command.split()).returncode == 0

    @classmethod
    def tearDownClass(cls):
        concurrent.futures.wait(cls.built.values())
        cls.service.end(signal.SIGTERM)
        cls.service.remove()

    def start(self, *command, **environment):
        folders = ":".join(f"{BUILD}/src/{library}" for library in ("lib", "resutils"))
        return subprocess.Popen(command, stdout=subprocess.PIPE, encoding="utf-8",
                                env={**os.environ, "LD_LIBRARY_PATH": folders, "LC_ALL": "C", **environment})

    def check(self, name, expected, *arguments):
        for language in COMPILERS:
            with self.subTest(language=language), \
                    self.start(self.built[name, language].result(), *arguments) as program:
                self.assertEqual(program.communicate(timeout=LIMIT)[0], expected)
                self.assertEqual(program.returncode, 0)

    def watch(self, program, stop):
        """It says when it waits, and then each event of a group; `stop` ends it."""
        with program:
            said = [program.stdout.readline()]
            for command in "create", "delete":
                assert run("group", command, "Böhm").returncode == 0
                said.append(program.stdout.readline())
            stop(program)
            said += program.stdout.readlines()
            self.assertEqual(program.wait(LIMIT), 0)
        self.assertEqual("".join(said), "waiting\n17 added: Böhm\n17 deleted: Böhm\n2 events\n")

    def test_enumeration(self):
        self.check("enumeration", "node node1\nresource page\ngroup Cluster Group\ngroup web\n    page        |\n",
                   "testcluster")

    def test_properties(self):
        for language in COMPILERS:
            with self.start(self.built["properties", language].result(), "page") as program:
                said = program.communicate(timeout=LIMIT)[0]
                self.assertEqual(program.returncode, 0, said)
            for line in "RestartDelay = 500", 'Description = "the page, 2"', "found: the page, 2, 2":
                self.assertIn(line + "\n", said)

    def test_defaults(self):
        self.check("defaults", "set: 0, 700\nempty: 0, 500\n")

    def test_notification(self):
        for language in COMPILERS:
            with self.subTest(language=language):
                self.watch(self.start(self.built["notification", language].result()),
                           lambda program: program.send_signal(signal.SIGINT))

    def test_groups(self):
        self.check("groups", "online on node1\nnot empty\noffline on node1\ndeleted: yes\n")

    def test_resources(self):
        self.check("resources", "data     online\nserver   online\ndepends on data: 1, can it the other way: 0\n")

    def test_registry(self):
        self.check("registry", "created: 1\n100 %s\nPort: type 4, 4 units\nHosts: type 7, 12 units\n"
                               "Title: type 1, 7 units\nport 0x1f90\n")

    def test_virtual_server(self):
        self.check("virtual_server", "192.0.2.80, 255.255.255.0: online\n")

    def test_python(self):
        self.watch(self.start(sys.executable, f"{FOLDER}/watch.py"), lambda program: None)

    def test_csharp(self):
        """Uses the documented configuration, with the library whose WCHARs .NET has and with the other one."""
        if not shutil.which("mcs") or not shutil.which("mono"):
            self.skipTest("mono is not installed: tools/setup")
        with open(f"{SOURCE}/docs/WINDOWS-PROGRAMS.md", encoding="utf-8") as file:
            documented = re.search(r"```xml\n(.*?)```", file.read(), re.S)[1]
        for width, flags, configuration in (16, [], documented), (32, ["-define:WCHAR32"], documented.replace("-w16", "")):
            folder = f"{self.service.folder}/mono{width}"
            os.mkdir(folder)
            subprocess.run(["mcs", *flags, f"-out:{folder}/watch.exe", f"{FOLDER}/watch.cs"], check=True)
            with open(f"{folder}/watch.exe.config", "w", encoding="utf-8") as file:
                file.write(configuration)
            with self.subTest(width=width):
                self.watch(self.start("mono", f"{folder}/watch.exe", LC_ALL="C.UTF-8"), lambda program: None)


if __name__ == "__main__":
    enter_network()
    unittest.main(argv=sys.argv[:1], verbosity=2)
