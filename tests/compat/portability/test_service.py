#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Uses the parts of the service that depend most on the kernel and on libraries: agents, the watch of processes, the feed,
hooks and backups. The caller takes the newer things away. test_service.py BUILD"""

import os
import signal
import subprocess
import sys
import unittest

from commands import CLUSPORT, LIMIT, CommandTest


class Basics(CommandTest):
    def test_killed_application_is_restarted(self):
        pids = os.path.join(self.service.folder, "pids")
        os.mkfifo(pids)
        self.done("resource", "create", "app", "--group", self.group, "--type", "Generic Application",
                  f"CommandLine=sh -c 'echo $$ >{pids}; exec sleep 600'")
        self.resources.append("app")
        with open(os.open(pids, os.O_RDWR), encoding="ascii") as started:
            self.done("resource", "online", "app", "--wait")
            first = int(started.readline())
            os.kill(first, signal.SIGKILL)
            second = int(started.readline())
        self.assertNotEqual(second, first)
        self.done("resource", "offline", "app", "--wait")
        self.assertFalse(os.path.exists(f"/proc/{second}/cwd"))

    def test_hook_gets_an_event(self):
        hook = subprocess.run([CLUSPORT, "watch", "--since", "0", "--filter", "group.added", "--count", "1", "--exec", "cat"],
                              capture_output=True, text=True, timeout=LIMIT, check=True)
        self.assertIn('"group.added"', hook.stdout)

    def test_backup(self):
        backup = os.path.join(self.service.folder, "backup")
        os.mkdir(backup, 0o700)
        self.done("backup", backup)
        with open(f"{backup}/clusport.db", "rb") as file:
            self.assertIn(self.group.encode(), file.read())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
