#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Uses the parts of the service that depend most on the kernel and on libraries: agents, the watch of processes, the feed,
hooks and backups. The caller takes the newer things away. test_service.py BUILD"""

import os
import signal

from commands import CommandTest
from files import read
from harness import main, until


class Basics(CommandTest):
    def test_killed_application_is_restarted(self):
        pids = os.path.join(self.service.folder, "pids")
        os.mkfifo(pids)
        self.resource("app", "Generic Application", f"CommandLine=sh -c 'echo $$ >{pids}; exec sleep 600'")
        with open(os.open(pids, os.O_RDWR), encoding="ascii") as started:
            self.done("resource", "online", "app", "--wait")
            first = int(started.readline())
            os.kill(first, signal.SIGKILL)
            second = int(started.readline())
        self.assertNotEqual(second, first)
        self.done("resource", "offline", "app", "--wait")
        self.assertFalse(os.path.exists(f"/proc/{second}/cwd"))

    def test_agent_tells_the_signal_that_the_kernel_has_forgotten(self):
        pid_file = os.path.join(self.service.folder, "pid")
        self.resource("job", "Generic Application", f"CommandLine=sh -c 'echo $$ >{pid_file}; exec sleep 600'")
        self.done("resource", "online", "job", "--wait")
        pid = int(until(lambda: os.path.exists(pid_file) and read(pid_file)))
        until(lambda: f"process {pid}" in self.do("resource show job"), "the watch")
        self.service.process.send_signal(signal.SIGSTOP)
        try:
            os.kill(pid, signal.SIGKILL)
            until(lambda: not os.path.exists(f"/proc/{pid}"), "its parent to collect it")
        finally:
            self.service.process.send_signal(signal.SIGCONT)
        until(lambda: "signal 9" in self.do(f"why {self.group}"), lambda: self.do(f"why {self.group}"))
        self.assertRegex(self.do(f"why {self.group}"), rf"process {pid} is gone(?! \((killed|exited))")
        self.done("resource", "offline", "job", "--wait")

    def test_hook_gets_an_event(self):
        self.assertIn('"group.added"', self.do("watch --since 0 --filter group.added --count 1 --exec cat"))

    def test_backup(self):
        backup = os.path.join(self.service.folder, "backup")
        os.mkdir(backup, 0o700)
        self.done("backup", backup)
        with open(f"{backup}/clusport.db", "rb") as file:
            self.assertIn(self.group.encode(), file.read())


if __name__ == "__main__":
    main()
