# SPDX-License-Identifier: MIT
"""Namespaces of a test's own, which most containers do not allow."""

import os
import signal
import subprocess
import sys

from harness import SKIPPED

ENTERED = "CLUSPORT_TEST_NAMESPACES"


def why_no_namespaces(*options):
    """Returns what unshare says when it fails with these options, or an empty text."""
    return subprocess.run(["unshare", *options, "true"], capture_output=True, text=True).stderr.strip()


def need_namespaces(*options):
    """Skips the test if these namespaces are not allowed."""
    if reason := why_no_namespaces(*options):
        print(f"skipped: this test needs namespaces of its own: {reason}")
        sys.exit(SKIPPED)


def enter_namespaces(*options):
    """Starts this program over in the new namespaces, and returns there. Skips the test if they are not allowed."""
    if ENTERED in os.environ:
        # The child of `unshare --fork` 2.36 ignores SIGTERM, and so would each process of the test.
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        return
    need_namespaces(*options)
    os.environ[ENTERED] = "1"
    os.execvp("unshare", ["unshare", *options, sys.executable, *sys.argv])
