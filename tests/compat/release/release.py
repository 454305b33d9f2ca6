# SPDX-License-Identifier: MIT
"""A released version, built from the history into the user's cache. It stays there, so only the first run builds it."""

import fcntl
import os
import subprocess
import sys
import time

from harness import SOURCE, compilers
from version import Version

CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "clusport")


class Missing(Exception):
    """A released version cannot be had here. The message says why, and what to do."""


def read_released():
    """Returns the released commits, the newest first."""
    with open(os.path.join(SOURCE, "tests/compat/release/released"), encoding="utf-8") as file:
        return [line.strip() for line in file if line.strip() and not line.startswith("#")]


def git(*arguments, **options):
    # The owner of a clone may be another user than root, who runs this.
    return subprocess.run(["git", "-c", f"safe.directory={SOURCE}", "-C", SOURCE, *arguments], check=False, **options)


def check_history(commit):
    if git("rev-parse", "--git-dir", capture_output=True).returncode != 0:
        raise Missing("this folder is no git clone, and released versions are built from the history; use a clone")
    if git("cat-file", "-e", f"{commit}^{{commit}}", capture_output=True).returncode != 0:
        raise Missing(f"the released commit {commit[:7]} is not in this clone; 'git fetch --unshallow' fetches the whole history")


def run_logged(log, *command):
    """Runs a command that takes long. A terminal sees what it says, a file gets it otherwise."""
    if sys.stdout.isatty():
        result = subprocess.run(command, check=False)
    else:
        with open(log, "ab") as file:
            result = subprocess.run(command, stdout=file, stderr=file, check=False)
    if result.returncode != 0:
        if os.path.exists(log):
            with open(log, errors="replace", encoding="utf-8") as file:
                sys.stdout.write("".join(file.readlines()[-30:]))
        raise Missing(f"'{' '.join(command)}' failed, see above")


class Release(Version):
    def __init__(self, commit):
        self.commit, self.folder = commit, os.path.join(CACHE, f"release-{commit}")
        source = os.path.join(self.folder, "source")
        self.is_previous = commit == read_released()[0]  # Only its programs must still work.
        super().__init__(commit[:7], source, os.path.join(source, "build"))

    def prepare(self):
        """Builds it if that has not been done yet."""
        ready, log = os.path.join(self.folder, "ready"), os.path.join(self.folder, "log")
        os.makedirs(self.folder, exist_ok=True)
        with open(os.path.join(self.folder, "lock"), "w", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if os.path.exists(ready):
                return
            check_history(self.commit)
            print(f"Building the released version {self.name} in {self.folder}: minutes, but only once", flush=True)
            start = time.monotonic()
            os.makedirs(self.source, exist_ok=True)
            archive = git("archive", self.commit, stdout=subprocess.PIPE).stdout
            subprocess.run(["tar", "-x", "-C", self.source], input=archive, check=True)
            if not os.path.exists(os.path.join(self.build, "build.ninja")):
                run_logged(log, "env", *map("=".join, compilers().items()), "meson", "setup", "-Dprefix=/usr",
                           f"-Dtests={str(self.is_previous).lower()}", self.build, self.source)
            run_logged(log, "ninja", "-C", self.build)
            print(f"Built it in {time.monotonic() - start:.0f} s", flush=True)
            with open(ready, "w", encoding="utf-8"):
                pass
