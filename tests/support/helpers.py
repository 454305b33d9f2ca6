# SPDX-License-Identifier: MIT
"""Helpers that several tests of the command line share."""

import json
import os
import pwd
import subprocess
import tempfile
import time

from commands import BUILD, CLUSPORT, LIMIT, run

USER = pwd.getpwuid(os.getuid()).pw_name


def until(condition):
    """Returns the condition's first true result."""
    end = time.monotonic() + LIMIT
    while not (result := condition()):
        if time.monotonic() > end:
            raise TimeoutError("the condition did not become true")
        time.sleep(0.01)
    return result


def spawn(test, *arguments, **options):
    """Starts clusport, and ends it with the test."""
    process = subprocess.Popen([CLUSPORT, *arguments], **{"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, **options})
    test.addCleanup(process.__exit__, None, None, None)
    test.addCleanup(process.kill)
    return process


def await_port(process):
    """Returns when the process has a notification port."""
    until(lambda: any(port["pid"] == process.pid for port in json.loads(run("ports", "--format", "json").stdout)["ports"]))


class Handles:
    """Counts the cluster handles of a program that has the environment `env`."""

    def __init__(self, test):
        self.file = test.enterContext(tempfile.NamedTemporaryFile())
        preloaded = os.path.abspath(f"{BUILD}/tests/support/count-handles.so") + " " + os.environ.get("LD_PRELOAD", "")
        self.env = {**os.environ, "TEST_HANDLES": self.file.name, "LD_PRELOAD": preloaded}

    def count(self):
        """Returns how many it has opened, and how many of them are still open."""
        self.file.seek(0)
        signs = self.file.read()
        return signs.count(b"+"), signs.count(b"+") - signs.count(b"-")


def outcome(*arguments, **options):
    """Returns the exit code, the output and the errors of a command."""
    result = run(*arguments, **options)
    return result.returncode, result.stdout, result.stderr
