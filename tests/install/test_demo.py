#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The demo does what it says and leaves nothing behind."""

import os
import re
import subprocess
import tempfile
import unittest

from files import shell
from harness import BUILD, LIMIT, SOURCE, main

SHOWN = ["GROUP_ADDED.*storage", "the port was closed by another thread", "RESOURCE_STATE.*app", "the watcher ended with exit code 0",
         "Why: +app ", "nothing stays behind"]


class Demo(unittest.TestCase):
    def assert_nothing_is_left(self, folder):
        in_use = shell("losetup --noheadings --output BACK-FILE || :; cat /proc/mounts; pgrep --list-full .")
        self.assertEqual([line for line in in_use.splitlines() if f"{folder}/" in line] + os.listdir(folder), [])

    def test_demo(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())  # Another demo may run on this machine.
        has_disks = subprocess.run("losetup --find && unshare --mount true", shell=True, capture_output=True).returncode == 0
        os.environ["TMPDIR"] = folder
        said = shell(f"{SOURCE}/tools/demo {BUILD} 2>&1", 2 * LIMIT)
        for pattern in SHOWN + (["RESOURCE_ADDED.*data", "Physical Disk", "MiB used"] if has_disks else ["No disk here"]):
            self.assertRegex(said, pattern)
        self.assert_nothing_is_left(folder)

        # The command that the demo proposes at its end works as printed.
        typed = subprocess.run(["bash", "-c", re.search(r"(?m)^.*/lab run$", said)[0]], input="clusport group create mine", text=True,
                               stdout=subprocess.PIPE, env={**os.environ, "SHELL": "sh"}, timeout=LIMIT, check=True)
        self.assertEqual(typed.stdout, "mine created\n")


if __name__ == "__main__":
    main()
