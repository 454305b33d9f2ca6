# SPDX-License-Identifier: MIT
"""The basis of every Python test: paths, the time limit, waiting and skipping. A test runs as `test_NAME.py BUILD [TEST...]`."""

import os
import shutil
import sys
import time
import unittest

SOURCE = os.path.dirname(os.path.dirname(os.path.dirname(os.path.realpath(__file__))))
BUILD = os.path.abspath(sys.argv[1] if len(sys.argv) > 1 else f"{SOURCE}/build")
CLUSPORT = f"{BUILD}/src/cli/clusport"
CLUSPORTD = f"{BUILD}/src/service/clusportd"
LIMIT = 60  # seconds; it tells a hang from a slow machine
SKIPPED = 77  # meson's exit code for a skipped test


def until(condition, what="the condition", limit=LIMIT):
    """Returns the condition's first true result, or raises TimeoutError. `what` is a string for that error, or a function that
    returns one."""
    began = time.monotonic()
    while not (result := condition()):
        waited = time.monotonic() - began
        if waited > limit:
            raise TimeoutError(f"waited {limit} s in vain for {what() if callable(what) else what}")
        time.sleep(min(0.01 + waited / 20, 0.1))  # Many conditions start a program, so a long wait asks less often.
    return result


def skip(reason):
    """Skips the whole test program."""
    print(f"skipped: {reason}")
    sys.exit(SKIPPED)


def need(*programs):
    """Skips the whole test program unless all of these programs are installed."""
    for program in programs:
        if not shutil.which(program):
            skip(f"this test needs {program}; tools/setup installs it")


def main():
    """Runs the tests that the command line names after the build directory, or all."""
    unittest.main(argv=sys.argv[:1] + sys.argv[2:], verbosity=2)
