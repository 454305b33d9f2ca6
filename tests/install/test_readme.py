#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The README's program, and the commands of docs/FIRST-STEPS.md that need no root, work as they are printed."""

import os
import subprocess
import tempfile
import unittest

from files import code_blocks, compile_example, read, shell
from harness import BUILD, LIMIT, SOURCE, main


class Readme(unittest.TestCase):
    def block(self, page, language, word):
        found = [block for block in code_blocks(page, language) if word in block]
        self.assertEqual(len(found), 1, word)
        return found[0]

    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="clusport-readme-"))
        self.program = compile_example(self.block("README.md", "c", "GetClusterNotify"), f"{self.folder}/program")

    def test_program_without_a_service(self):
        result = subprocess.run([self.program], capture_output=True, text=True, timeout=LIMIT, env={"CLUSPORT_SOCKET": "/nowhere"})
        self.assertEqual(result.returncode, 1)
        self.assertIn("does clusportd run?", result.stderr)

    def test_program_without_access(self):
        os.mkdir(closed := f"{self.folder}/closed", 0)
        as_user = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else []
        result = subprocess.run([*as_user, self.program], capture_output=True, text=True, timeout=LIMIT, env={"CLUSPORT_SOCKET": f"{closed}/socket"})
        self.assertIn("access denied", result.stderr)

    def run_without_root(self, lines):
        """Runs the lines on the private cluster of the first steps, with this build's programs. Returns their output."""
        start = self.block("docs/FIRST-STEPS.md", "sh", "clusportd --state")
        self.assertTrue(start.startswith("PATH=$PATH:/usr/sbin"))  # not in the PATH of an ordinary user
        start = start.replace("\nclusportd ", f"\nclusportd --types {SOURCE}/agents/types --networks '' "
                                              f"--ocf-path {BUILD}/agents:/usr/lib/ocf/resource.d ")
        return shell(f"cd {self.folder}; export HOME=$PWD PATH={BUILD}/src/cli:{BUILD}/src/service:$PATH\n"
                     f"trap 'kill $(jobs -p) || :; wait' EXIT\n{start}{lines}")

    def test_first_steps(self):
        create, fail, hook = (self.block("docs/FIRST-STEPS.md", "sh", word) for word in ("CommandLine", "resource fail", "--exec"))
        create = create.replace(" 8000", " 0")  # any free port
        said = self.run_without_root(f"{create}{hook.rstrip()} --count 1 &\nhook=$!\nuntil [ -s ~/seen ]; do :; done\n"
                                     f"{fail}wait $hook\nclusport group offline mine --wait\n")
        self.assertIn("app failed: ", said)
        self.assertIn("(incident 1)", said)

    def test_program_names_what_it_skips(self):
        self.run_without_root("./program 2>printed &\nuntil clusport ports | grep program >/dev/null; do :; done\nkill -STOP $!\n"
                              "clusport resource create gone --group 'Cluster Group' --type ocf:heartbeat:Dummy\n"
                              "clusport resource delete gone\nkill -CONT $!\nuntil grep -q type printed; do :; done\n")
        self.assertIn("skipped gone", read(f"{self.folder}/printed"))

    def test_program(self):
        """The program also prints names outside ASCII when no locale is set."""
        prepare = self.block("README.md", "sh", "cc program.c").splitlines()[-1]
        start, create, *output = (line.removeprefix("$ ") for line in self.block("README.md", "console", "./program &").splitlines())
        said = self.run_without_root(f"{prepare} >/dev/null\nLC_ALL=C >>printed {start}\n"
                                     "until clusport ports | grep program >/dev/null; do :; done\n"
                                     "clusport resource create other --group storage --type ocf:heartbeat:Dummy\n"
                                     f"{create} >>printed\n{create.replace('data', 'Büro')}\n"
                                     "until grep -q 'Disk: B' printed; do :; done\n")
        self.assertCountEqual(read(f"{self.folder}/printed").splitlines(), [*output, "new Physical Disk: Büro"], said)


if __name__ == "__main__":
    main()
