#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Programs as they are written for Windows, one for each chapter of the manual: compiled as C and as C++ by the build line
that docs/WINDOWS-PROGRAMS.md has, and run against a real service. test_programs.py BUILD"""

import os
import shutil
import signal
import subprocess
import sys
import unittest

from commands import run
from files import code_blocks, shell, write
from harness import BUILD, LIMIT, main
from windows_programs import FOLDER, ProgramCases, enter_network

FLAGS = ["-Wall", "-Wextra", "-Werror", "-O2", "-D_FORTIFY_SOURCE=2"]
COMPILERS = {"c": ["gcc"], "c++": ["g++", "-x", "c++"]}


class Programs(ProgramCases, unittest.TestCase):
    languages = COMPILERS

    @staticmethod
    def build(name, language, folder):
        """meson's *-uninstalled.pc stand for the installed ones."""
        flags = shell(f"PKG_CONFIG_PATH={BUILD}/meson-uninstalled pkg-config --cflags --libs resutils").split()
        program = f"{folder}/{name}-{language}"
        subprocess.run([*COMPILERS[language], *FLAGS, f"{FOLDER}/{name}.c", "-x", "none", "-o", program, *flags], check=True)
        return program

    def watch(self, program, stop):
        """It says when it waits, and then each event of a group; `stop` ends it."""
        with program:
            said = [program.stdout.readline()]
            for command in "create", "delete":
                run("group", command, "Böhm", check=True)
                said.append(program.stdout.readline())
            stop(program)
            said += program.stdout.readlines()
            self.assertEqual(program.wait(LIMIT), 0)
        self.assertEqual("".join(said), "waiting\n17 added: Böhm\n17 deleted: Böhm\n2 events\n")

    def test_notification(self):
        for language in COMPILERS:
            with self.subTest(language=language):
                self.watch(self.start(self.built["notification", language].result()),
                           lambda program: program.send_signal(signal.SIGINT))

    def test_python(self):
        self.watch(self.start(sys.executable, f"{FOLDER}/watch.py"), lambda program: None)

    def test_csharp(self):
        """Uses the documented configuration, with the library whose WCHARs .NET has and with the other one."""
        if not shutil.which("mcs") or not shutil.which("mono"):
            self.skipTest("mono is not installed: tools/setup")
        documented = code_blocks("docs/WINDOWS-PROGRAMS.md", "xml")[0]
        for width, flags, configuration in (16, [], documented), (32, ["-define:WCHAR32"], documented.replace("-w16", "")):
            folder = f"{self.service.folder}/mono{width}"
            os.mkdir(folder)
            subprocess.run(["mcs", *flags, f"-out:{folder}/watch.exe", f"{FOLDER}/watch.cs"], check=True)
            write(f"{folder}/watch.exe.config", configuration)
            with self.subTest(width=width):
                self.watch(self.start("mono", f"{folder}/watch.exe", LC_ALL="C.UTF-8"), lambda program: None)


if __name__ == "__main__":
    enter_network()
    main()
