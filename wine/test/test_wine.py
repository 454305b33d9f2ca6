#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Windows programs, compiled by mingw-w64 and run by Wine, use a real service: wine/test/test_wine.py BUILD. Needs no
display."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from commands import CommandTest
from files import read
from harness import BUILD, SOURCE, main
from windows_programs import FOLDER, ProgramCases, enter_network

WINE = pathlib.Path("/usr/lib/x86_64-linux-gnu/wine/x86_64-windows")
COMPILER = "x86_64-w64-mingw32-gcc"


def setUpModule():
    """A prefix in a second, with links, instead of the half minute of `wineboot`."""
    folder = pathlib.Path(tempfile.mkdtemp(prefix="clusport-wine-"))
    unittest.addModuleCleanup(subprocess.run, ["rm", "-r", folder], check=True)
    subprocess.run([pathlib.Path(SOURCE, "wine/build"), folder], check=True)
    system32 = folder / "prefix/drive_c/windows/system32"
    system32.mkdir(parents=True)
    (folder / "prefix/dosdevices").mkdir()
    (folder / "prefix/dosdevices/c:").symlink_to("../drive_c")
    (folder / "prefix/dosdevices/z:").symlink_to("/")
    (folder / "prefix/.update-timestamp").write_text("disable\n")
    for file in WINE.iterdir():
        (system32 / file.name).symlink_to(file)
    os.environ.update(WINEPREFIX=str(folder / "prefix"), WINEDEBUG="-all", LC_ALL="C.UTF-8",
                      LD_LIBRARY_PATH=os.path.join(BUILD, "src/lib"))
    subprocess.run(["wineserver", "--persistent"], check=True)  # or it ends 3 s after a program
    unittest.addModuleCleanup(subprocess.run, ["wineserver", "-k"], check=True)
    subprocess.run([shutil.copy(pathlib.Path(SOURCE, "wine/install"), folder)], check=True)


def build(source, folder, *flags):
    """With the flags that docs/WINDOWS-PROGRAMS.md has, and the import libraries of wine/build."""
    program = f"{folder}/{source.stem}.exe"
    subprocess.run([COMPILER, "-Wall", "-Wextra", "-Werror", "-DUNICODE", "-D_UNICODE", "-D__USE_MINGW_ANSI_STDIO=0",
                    *flags, source, "-o", program, f"-L{os.environ['WINEPREFIX']}/..", "-lclusapi", "-lresutils", "-loleaut32"], check=True)
    return program


class Programs(ProgramCases, unittest.TestCase):
    """Those of tests/compat/programs, each of which also compiles on Linux."""

    languages = ["exe"]

    @staticmethod
    def build(name, _, folder):
        source = pathlib.Path(FOLDER, name + ".c")
        wide = ["-municode"] if re.search(r"int (wmain|_tmain)", source.read_text()) else []
        return build(source, folder, f"-I{SOURCE}/include/clusapi", *wide)

    def start(self, *command, **environment):
        return super().start("wine", *command, LC_ALL="C.UTF-8", **environment)


class Windows(CommandTest):
    """Tests the events, threads and imports of programs."""

    def start(self, name, *arguments):
        """Starts a program under `timeout`, which so limits every read of its output."""
        program = build(pathlib.Path(SOURCE, f"wine/test/{name}.c"), self.service.folder)
        return subprocess.Popen(["timeout", "120", "wine", program, *arguments], text=True,
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def test_watch(self):
        program = self.start("watch")
        self.assertEqual(program.stdout.readline(), "watching\n")
        self.done("group", "create", "Prüfung")
        self.assertEqual(program.stdout.readline(), "added Prüfung\n")
        self.service.restart()
        self.done("resource", "create", "page", "--group", "Prüfung", "--type", "ocf:heartbeat:Dummy")
        self.done("group", "online", "Prüfung", "--wait")
        self.assertEqual(program.stdout.readline(), "state Prüfung\n")
        self.assertEqual(program.stdout.readline(), '    "page" is a "ocf:heartbeat:Dummy"\n')
        self.done("group", "delete", "Prüfung", "--recursive")
        self.assertIn("deleted Prüfung\n", iter(program.stdout.readline, ""))  # reads up to there
        said, _ = program.communicate("\n")  # it closes the port, on which another thread waits
        self.assertTrue(said.endswith("the loop ended with 6\n"), said)
        self.assertEqual(program.returncode, 0)

    def test_threads(self):
        program = self.start("threads")
        said, _ = program.communicate()
        self.assertEqual((said, program.returncode), ("0 failed\n", 0))

    def test_function_for_go(self):
        """Follows docs/WINDOWS-PROGRAMS.md, whose commands do nothing if Wine has the DLL."""
        section = read(f"{SOURCE}/docs/WINDOWS-PROGRAMS.md").split("## Programs in Go")[1]
        subprocess.run(["sh", "-ec", re.search(r"```sh\n(.*?)```", section, re.S)[1]], check=True)
        program = self.start("imports", "bcryptprimitives.dll")
        said, _ = program.communicate("ProcessPrng")
        self.assertEqual((said, program.returncode), ("", 0))

    def test_imports(self):
        for dll in "clusapi", "resutils":
            library = subprocess.check_output([COMPILER, f"-print-file-name=lib{dll}.a"], text=True).strip()
            names = re.findall(r" T (\w+)$", subprocess.check_output(["nm", library], text=True), re.M)
            program = self.start("imports", f"{dll}.dll")
            said, _ = program.communicate("\n".join(names))
            self.assertEqual((said, program.returncode), ("", 0))


if __name__ == "__main__":
    enter_network()
    main()
