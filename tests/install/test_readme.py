#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The README's program and the cluster without root of docs/FIRST-STEPS.md work as they are printed."""

import subprocess
import tempfile
import unittest

from files import code_blocks, compile_example, shell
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

    def test_cluster_without_root(self):
        """With this build's programs and a folder of the test's own; jobs end with the shell."""
        lines = self.block("docs/FIRST-STEPS.md", "sh", "clusportd --state")
        self.assertTrue(lines.startswith("PATH=$PATH:/usr/sbin"))  # not in the PATH of an ordinary user
        lines = lines.replace("\nclusportd ", f"\nclusportd --types {SOURCE}/agents/types --networks '' ")
        hook = self.block("docs/FIRST-STEPS.md", "sh", "--exec").rstrip()
        lines += (f"{hook} --count 1 &\nhook=$!\nuntil [ -s ~/seen ]; do :; done\n"
                  "clusport resource fail page\nwait $hook\n"
                  # The example in C, with no language set.
                  "LC_ALL=C ~/program >~/printed &\nuntil clusport ports | grep -q program; do :; done\n"
                  "clusport resource create Büro --group web --type ocf:heartbeat:Dummy\nclusport resource online Büro\n"
                  "until grep -q 'Büro changed its state (key 7)' ~/printed; do :; done\n")
        said = shell(f"export HOME={self.folder} PATH={BUILD}/src/cli:{BUILD}/src/service:$PATH\n"
                     f"trap 'kill $(jobs -p) || :; wait' EXIT\n{lines}")
        self.assertIn("\npage online\n", said)
        self.assertIn("\npage failed: ", said)


if __name__ == "__main__":
    main()
