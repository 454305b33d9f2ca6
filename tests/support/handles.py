# SPDX-License-Identifier: MIT
"""Counts the cluster handles of a program, with count_handles.c."""

import os
import tempfile

from harness import BUILD


class Handles:
    """The program must have the environment `env`."""

    def __init__(self, test):
        self.file = tempfile.NamedTemporaryFile()
        test.addCleanup(self.file.close)
        preloaded = f"{BUILD}/tests/support/count-handles.so " + os.environ.get("LD_PRELOAD", "")
        self.env = {**os.environ, "TEST_HANDLES": self.file.name, "LD_PRELOAD": preloaded}

    def count(self):
        """Returns how many it has opened, and how many of them are still open."""
        self.file.seek(0)
        signs = self.file.read()
        return signs.count(b"+"), signs.count(b"+") - signs.count(b"-")
