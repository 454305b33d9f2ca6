#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The commands of the guides for users of crm_mon and of Windows work, in the order of the page."""

import re

from commands import DUMMY, CliTest, run_shell
from files import read, write_script
from harness import SOURCE, main


def commands_of(page):
    """Returns the commands in `...` and in code blocks. "PAGE#HEADING" selects one section of the page."""
    name, _, heading = page.partition("#")
    text = read(f"{SOURCE}/docs/{name}")
    if heading:
        text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    command = r"((?:\w+=\S+ )*clusport [^`\n]+)"
    return re.findall(rf"(?m)(?<!`)`{command}`|^{command}$", text)


class Guides(CliTest):
    def setUp(self):
        self.service = self.new_service()
        self.service.start()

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
                result = run_shell("-c", command, cwd=self.service.folder)
                expected = 124 if "--timeout 0" in command else 0
                # On a busy machine a command reports what it waits for.
                errors = [line for line in result.stderr.splitlines() if "still waiting: " not in line]
                self.assertEqual((result.returncode, errors), (expected, []))

    def test_from_crm_mon(self):
        self.do("group create web", "group online web", f"resource create page --group web {DUMMY}", "resource online page --wait")
        write_script(f"{self.service.folder}/agent.sh", 'echo "$CRM_alert_rsc $CRM_alert_task" >> "$CRM_alert_recipient"')
        self.run_page("PACEMAKER.md#Coming from crm_mon", 9)
        self.assertIn("page start", read(f"{self.service.folder}/alerts.log"))

    def test_from_windows(self):
        self.run_page("WINDOWS-PROGRAMS.md#Scripts", 30)


if __name__ == "__main__":
    main()
