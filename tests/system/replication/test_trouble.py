#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Trouble in a certain order, with real services as in test_faults.py: test_trouble.py BUILD."""

import itertools
import os
import re
import resource
import select
import shutil
import signal
import subprocess
import sys
import time

from test_faults import BUILD, DIES_WITH_TEST, ENVIRONMENT, Broken, Case, run
from test_first_start import clusport, wait_for


def limit_files(node, size):
    resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


class BrokenDisk(Case):
    """The leader cannot write: it leaves once, says why, and comes back when it can."""
    writes = 0

    def write(self, node):
        self.writes += 1
        return clusport(node, "registry", "set", "Test", "value", str(self.writes)).returncode == 0

    def run(self):
        first, second, third = self.nodes
        third.start()
        wait_for("it waits", lambda: third.journals())
        first.start()
        second.start()
        self.wait_until_well()
        limit_files(third, os.path.getsize(third.log) + 4096)  # its log can still grow

        def says_why():
            status = clusport(third, "status")
            return self.write(first) and "disk of this node" in status.stdout + status.stderr
        wait_for("it says that it cannot write", says_why)
        end = time.monotonic() + 3  # it tries its disk each second
        while time.monotonic() < end:
            if not self.write(second):
                raise Broken("the others do not continue")
        with open(third.log) as log:
            interrupted = log.read().count("replication_interrupted")
        if interrupted != 1:
            raise Broken(f"it has interrupted the others {interrupted} times")
        limit_files(third, resource.RLIM_INFINITY)
        self.wait_until_well()
        self.compare_journals()
        return self.writes


class HookAfterPowerCut(Case):
    """A hook that a node held before a power cut is free, even if no node led when it came back."""
    def watch(self, node):
        return subprocess.Popen([*DIES_WITH_TEST, os.path.join(BUILD, "src/cli/clusport"), "watch", "--once-per-cluster",
                                 "hook", "--exec", "cat"], stdout=subprocess.PIPE, bufsize=0, env={**ENVIRONMENT, "CLUSPORT_SOCKET": node.socket})

    def saw(self, watcher, node, value):
        """It begins with the first change after its own beginning, so there are some."""
        count = itertools.count()

        def sees():
            clusport(node, "registry", "set", "Test", value, str(next(count)))
            while select.select([watcher.stdout], [], [], 0)[0]:
                line = watcher.stdout.readline()
                if not line:
                    raise Broken("the watcher has ended")
                if value.encode() in line:
                    return True
            return False
        wait_for(f"the watcher sees '{value}'", sees)

    def run(self):
        first, second, third = self.nodes
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        before = self.watch(first)
        self.saw(before, first, "before")
        for node in self.nodes:
            node.kill()
        before.kill()
        before.communicate()
        first.start()
        wait_for("it waits", lambda: "node2 and node3" in (first.journals() or {"away": ""})["away"])
        second.start()
        third.start()
        self.wait_until_well()
        after = self.watch(second)
        self.saw(after, second, "after")
        after.kill()
        after.communicate()
        return 2


class LostJournals(Case):
    """Two of three disks are replaced: each node says where the administrator can continue, and nothing is lost."""
    def see_one_behind(self):
        leader = self.nodes[0].journals()["leader"]
        slow, other = (node for node in self.nodes if f"node{node.number}" != leader)
        slow.signal(signal.SIGSTOP)
        clusport(other, "registry", "set", "Test", "value", "missed")
        wait_for("status says that it lacks something", lambda: re.search(
            rf"node{slow.number} +voter +[1-9]", clusport(other, "status").stdout))
        slow.signal(signal.SIGCONT)

    def see_what_is_lost(self):
        first, second, _ = self.nodes
        wait_for("what is lost is said", lambda: "node2's former journal and node3's former journal" in
                 (first.journals() or {"away": ""})["away"])
        wait_for("the others name the first", lambda: "journal of node1" in (second.journals() or {"away": ""})["away"])

    def run(self):
        first, second, third = self.nodes
        for node in self.nodes:
            node.start()
        self.wait_until_well()
        self.see_one_behind()
        clusport(first, "registry", "set", "Test", "value", "kept")
        for node in second, third:
            node.kill()
            shutil.rmtree(node.state)
            if node is second:
                wait_for("status says that it is absent", lambda: re.search("node2 +absent", clusport(first, "status").stdout))
        for node in second, third:
            node.start()
        self.see_what_is_lost()
        first.kill()  # the two are a majority, and begin nothing without it
        wait_for("the others wait for it", lambda: "waits for node1" in (second.journals() or {"away": ""})["away"])
        first.start()
        self.see_what_is_lost()
        refused = clusport(second, "recover", "--yes")
        if refused.returncode == 0 or "node1" not in refused.stderr:
            raise Broken(f"an empty journal takes the place of the last one: {refused}")
        if clusport(first, "recover", "--yes").returncode != 0:
            raise Broken("the last journal does not continue")
        self.wait_until_well()
        if "kept" not in clusport(third, "registry", "get", "Test", "value").stdout:
            raise Broken("the last journal is lost")
        self.compare_journals()
        return 1


if __name__ == "__main__":
    sys.exit(0 if run(BrokenDisk(1, False, count=3)) and run(HookAfterPowerCut(2, False, count=3)) and
             run(LostJournals(3, False, count=3)) else 1)
