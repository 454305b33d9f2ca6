#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Checks the agent for systemd units, with a stand-in for systemctl that keeps the unit's state in a file."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

AGENT = Path(__file__).resolve().parents[3] / "agents/clusport/generic-service"
OK, GENERIC, UNIMPLEMENTED, INSTALLED, CONFIGURED, NOT_RUNNING = 0, 1, 3, 5, 6, 7
SYSTEMCTL = """#!/bin/bash
case $1 in
show) [ "${@: -1}" = web ] && echo loaded || echo not-found ;;
start) [ -z "$BROKEN" ] && echo active >state ;;
stop) [ -z "$BROKEN" ] && echo inactive >state ;;
is-active) cat state 2>/dev/null || echo inactive ;;
esac
"""


class GenericService(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(prefix="clusport-agent-")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / "systemctl").write_text(SYSTEMCTL)
        (self.folder / "systemctl").chmod(0o755)

    def expect(self, code, operation, reason="", unit="web", **variables):
        variables.update(PATH=f"{self.folder}:{os.environ['PATH']}", OCF_RESKEY_unit=unit)
        result = subprocess.run([AGENT, operation], cwd=self.folder, env=variables, capture_output=True, text=True, check=False)
        self.assertEqual(result.returncode, code, result.stderr)
        self.assertIn(reason, result.stderr)

    def test_start_and_stop(self):
        self.expect(NOT_RUNNING, "monitor")
        self.expect(OK, "start")
        self.expect(OK, "monitor")
        self.expect(OK, "stop")
        self.expect(NOT_RUNNING, "monitor")
        self.expect(UNIMPLEMENTED, "promote")

    def test_states(self):
        for state, code, reason in (("activating", OK, ""), ("reloading", OK, ""), ("failed", NOT_RUNNING, ""),
                                    ("Failed to connect to bus", GENERIC, "does not say")):
            with self.subTest(state):
                (self.folder / "state").write_text(state + "\n")
                self.expect(code, "monitor", reason)

    def test_failed_jobs(self):
        self.expect(GENERIC, "start", "could not start web", BROKEN="yes")
        self.expect(OK, "stop", BROKEN="yes")
        self.expect(OK, "start")
        self.expect(GENERIC, "stop", "could not stop web", BROKEN="yes")

    def test_running_unit_without_its_file(self):
        self.expect(OK, "start")
        self.expect(OK, "stop", unit="removed")
        self.expect(NOT_RUNNING, "monitor", unit="removed")

    def test_pattern_stops_no_unit(self):
        self.expect(OK, "start")
        self.expect(CONFIGURED, "start", "not the name of a unit", unit="w*")
        self.expect(NOT_RUNNING, "monitor", unit="w*")
        self.expect(OK, "stop", unit="w*")
        self.expect(OK, "monitor")

    def test_missing_unit(self):
        self.expect(INSTALLED, "start", "no unit nothing", unit="nothing")
        self.expect(OK, "stop", unit="nothing")
        self.expect(CONFIGURED, "start", "no unit is set", unit="")
        self.expect(NOT_RUNNING, "monitor", unit="")


if __name__ == "__main__":
    unittest.main(verbosity=2)
