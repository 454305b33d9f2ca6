#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The commands of docs/from-*.md work, in the order of the page."""

import os
import re
import subprocess
import sys
import unittest

from commands import CLUSPORT, LIMIT, SOURCE, Service, run


def commands_of(page):
    """Returns the commands in `...` and in code blocks."""
    with open(os.path.join(SOURCE, "docs", page), encoding="utf-8") as file:
        text = file.read()
    command = r"((?:\w+=\S+ )*clusport [^`\n]+)"
    return re.findall(rf"(?m)(?<!`)`{command}`|^{command}$", text)


class Guides(unittest.TestCase):
    def setUp(self):
        self.service = Service()
        self.addCleanup(self.service.remove)
        self.service.start()
        self.addCleanup(self.service.end, 15)

    def run_page(self, page, least):
        commands = [a or b for a, b in commands_of(page)]
        commands = [c for c in commands if c not in ("clusport watch --exec", "clusport watch --pipe",
                                                     "clusport node evict node1")]  # it is the only one
        self.assertGreaterEqual(len(commands), least)
        for command in commands:
            command = command.replace("clusport top", "clusport top -1")  # the test has no terminal
            if "watch" in command and "--timeout" not in command:  # it ends after events that fit
                command = command.replace("clusport watch", "clusport watch --since 0 --count 2")
            with self.subTest(command):
                result = subprocess.run(["sh", "-c", command], capture_output=True, text=True, timeout=LIMIT,
                                        cwd=self.service.folder,
                                        env=dict(os.environ, PATH=f"{os.path.dirname(CLUSPORT)}:{os.environ['PATH']}"))
                expected = 124 if "--timeout 0" in command else 0
                # On a busy machine a command reports what it waits for.
                errors = [line for line in result.stderr.splitlines() if "still waiting: " not in line]
                self.assertEqual((result.returncode, errors), (expected, []))

    def test_from_crm_mon(self):
        for command in (["group", "create", "web"], ["group", "online", "web"],
                        ["resource", "create", "page", "--group", "web", "--type", "ocf:heartbeat:Dummy"],
                        ["resource", "online", "page", "--wait"]):
            self.assertEqual(run(*command).returncode, 0, command)
        agent, log = (os.path.join(self.service.folder, name) for name in ("agent.sh", "alerts.log"))
        with open(agent, "w", encoding="utf-8") as file:
            file.write('#!/bin/sh\necho "$CRM_alert_rsc $CRM_alert_task" >> "$CRM_alert_recipient"\n')
        os.chmod(agent, 0o755)
        self.run_page("from-crm_mon.md", 9)
        with open(log, encoding="utf-8") as file:
            self.assertIn("page start", file.read())

    def test_from_windows(self):
        self.run_page("from-windows.md", 30)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
