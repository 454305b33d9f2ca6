# SPDX-License-Identifier: MIT
"""One version of the product: its source and its build folder, and how programs run with it."""

import os
import subprocess

LIMIT = 120  # seconds for a command that does not wait


class Version:
    def __init__(self, name, source, build):
        self.name, self.source, self.build = name, source, build

    def environment(self):
        """For programs that are to load the library and the Python package of this version."""
        folders = os.path.join(self.build, "src/lib"), os.path.join(self.build, "src/resutils")
        return {**os.environ, "LD_LIBRARY_PATH": ":".join(folders), "PYTHONPATH": os.path.join(self.source, "python"),
                "PYTHONDONTWRITEBYTECODE": "1"}

    def path(self, part):
        return os.path.join(self.build, part)

    def run(self, *arguments, **options):
        """Runs the command line `clusport`."""
        return subprocess.run([self.path("src/cli/clusport"), *arguments], capture_output=True, text=True, timeout=LIMIT,
                              check=False, **options)
