#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""pip installs the Python package from a folder and from a git repository. $VERSION is the project's."""

import os
import shutil
import subprocess
import tempfile
import unittest

from harness import BUILD, SOURCE, main

VERSION = os.environ["VERSION"]
SHOW = "import clusport, importlib.metadata as m; print(clusport.__file__, m.version('clusport'))"


def run(*command, **environment):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=100, cwd="/",
                          env={"PATH": "/usr/bin:/bin", **environment})


class Pip(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="clusport-pip-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.clone = f"{self.folder}/clone"
        shutil.copytree(f"{SOURCE}/python", f"{self.clone}/python", symlinks=True,
                        ignore=shutil.ignore_patterns("__pycache__", "build", "*.egg-info"))
        shutil.copy(f"{SOURCE}/VERSION", self.clone)
        self.python = f"{self.folder}/venv/bin/python"
        self.succeed("/usr/bin/python3", "-m", "venv", "--system-site-packages", "--without-pip", f"{self.folder}/venv")

    def succeed(self, *command, **environment):
        result = run(*command, **environment)
        self.assertEqual(result.returncode, 0, result.stdout)
        return result.stdout

    def install(self, what):
        """Without isolation pip takes the machine's setuptools, and needs no network."""
        self.succeed(self.python, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--force-reinstall", what)
        packages, version = self.succeed(self.python, "-c", SHOW, LD_LIBRARY_PATH=f"{BUILD}/src/lib").split()
        self.assertTrue(packages.startswith(f"{self.folder}/venv/"), packages)
        self.assertEqual(version, VERSION)
        self.assertTrue(os.path.exists(f"{os.path.dirname(packages)}/py.typed"))

    def test_folder_and_repository(self):
        self.install(f"{self.clone}/python")
        git = ["git", "-C", self.clone, "-c", "user.name=test", "-c", "user.email=test@localhost"]
        for command in ["init", "--quiet"], ["add", "."], ["commit", "--quiet", "--message=all"]:
            self.succeed(*git, *command)
        self.install(f"git+file://{self.clone}#subdirectory=python")

    def test_import_says_what_is_missing(self):
        """There is no library, or one without the functions of this version."""
        old = f"{self.folder}/libclusapi.so.0"
        self.succeed("cc", "-shared", "-x", "c", "/dev/null", "-o", old)
        for folder, said in ("/nowhere", "cannot open shared object file"), (self.folder, "undefined symbol"):
            result = run("/usr/bin/python3", "-c", "import clusport", PYTHONPATH=f"{self.clone}/python", LD_LIBRARY_PATH=folder)
            self.assertRegex(result.stdout, rf"ImportError: .*{said}.* libclusapi0 .*, or `sudo make install`")


if __name__ == "__main__":
    main()
