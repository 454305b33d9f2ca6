#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The guides' commands for one machine work in the order of their page, and have the printed output."""

import os
import re
import shutil
import unittest

import guides
from commands import DUMMY, CliTest, run_shell
from files import read, write, write_script
from harness import BUILD, SOURCE, main

SBIN = "/usr/sbin:/usr/local/sbin"


def commands_of(page):
    """Returns the commands in `...` and in code blocks. "PAGE#HEADING" selects one section of the page."""
    name, _, heading = page.partition("#")
    text = read(f"{SOURCE}/docs/{name}")
    if heading:
        text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    command = r"((?:\w+=\S+ )*clusport [^`\n]+)"
    return re.findall(rf"(?m)(?<!`)`{command}`|^{command}$", text)


def on_any_port(text):
    return text.replace("127.0.0.1 8080", "127.0.0.1 0")


def side_of(diff, sign):
    """Returns the lines before ("-") or after ("+") a change."""
    return "".join(line[1:] for line in diff.splitlines(keepends=True) if line[0] in (" ", sign))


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

    def run_script(self, script):
        return run_shell("-c", script, cwd=self.service.folder)

    def test_git(self):
        os.mkdir(f"{self.service.folder}/cluster")
        (_, text), = guides.blocks_in("GIT.md", "Write a file", "sh")
        path = write(f"{self.service.folder}/cluster/shop.sh", on_any_port(text))
        self.addCleanup(self.do, "group offline shop --wait")
        for title in ("Read the plan, and apply it", "Change a setting", "Add labels", "Keep secrets out of git", "Rename a resource",
                      "Delete a resource or a group"):
            for language, block in guides.blocks_in("GIT.md", title, "diff|console"):
                if language == "console":
                    guides.follow_console(block, self.run_script)
                else:
                    self.assertEqual(text.count(side_of(block, "-")), 1, block)
                    text = text.replace(side_of(block, "-"), side_of(block, "+"))
                    write(path, on_any_port(text))

        # The jobs run on the node itself, without ssh.
        review, deploy = (re.sub(r"--host \S+ ", "", job) for _, job in guides.blocks_in("GIT.md", "Apply from CI", "sh"))
        self.do("group create shop-old")
        for job, said in (review, "delete group 'shop-old'"), (f"SHOP_ENV=DB_PASSWORD=swordfish\n{deploy}", "applied"):
            result = self.run_script(f"set -e\n{job}")
            self.assertEqual(result.returncode, 0, result.stderr)
            self.assertIn(said, result.stdout)
        write(path, text.replace("# end", ""))
        self.assertNotEqual(self.run_script(review).returncode, 0)

    def test_troubleshooting(self):
        # With this delay, the resource is still Failed when the status is read.
        self.do("group create shop", "resource create page --group shop --type 'Generic Application' 'CommandLine=python3 /srv/missing.py'",
                "resource set page RestartDelay=120s", "group online shop", "wait --for state=failed resource page")
        self.addCleanup(self.do, "group offline shop --wait")
        for title in "A resource fails", "A request is refused", "The service does not answer", "A listener gets nothing":
            guides.follow("TROUBLESHOOTING.md", title, self.run_script)

    @unittest.skipUnless(os.path.exists(f"{BUILD}/src/replay/clusport-replay") and shutil.which("crm_simulate", path=SBIN),
                         "clusport-replay or Pacemaker's tools are missing")
    def test_reports(self):
        # The history checker knows only services that the tests start.
        guides.follow("REPORTS.md", "Read the result",
                      lambda script: run_shell("-c", f"export CLUSPORT_UNCHECKED=1 TZ=UTC; {script}", cwd=SOURCE))

    def test_from_windows(self):
        self.run_page("WINDOWS-PROGRAMS.md#Scripts", 30)


if __name__ == "__main__":
    main()
