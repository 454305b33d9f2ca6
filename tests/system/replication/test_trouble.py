#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""Trouble in a certain order, in a cluster of real services."""

import itertools
import os
import re
import resource
import select
import shutil
import signal
import subprocess
import time

from harness import CLUSPORT, main, until
from replicated import ClusterTest
from service import DIES_WITH_TEST


def limit_files(node, size):
    resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


class Trouble(ClusterTest):
    def test_broken_disk(self):
        """The leader cannot write: it leaves once, says why, and comes back when it can."""
        first, second, third = self.nodes
        values = map(str, itertools.count())
        third.start()
        until(third.journals)
        self.start_all()
        limit_files(third, os.path.getsize(third.log.name) + 4096)  # its log can still grow

        def says_why():
            status = third.run("status")
            return first.set_value(next(values)) and "disk of this node" in status.stdout + status.stderr
        until(says_why)
        end = time.monotonic() + 3  # it tries its disk each second
        while time.monotonic() < end:
            self.assertTrue(second.set_value(next(values)))
        self.assertEqual(third.read_log().count("replication_interrupted"), 1)
        limit_files(third, resource.RLIM_INFINITY)
        self.wait_until_well()
        self.compare_journals()

    def start_hook(self, node, value):
        """Returns a hook that has seen a change of this value. It sees only changes after its start, so there are several."""
        hook = subprocess.Popen([*DIES_WITH_TEST, CLUSPORT, "watch", "--once-per-cluster", "hook", "--exec", "cat"],
                                stdout=subprocess.PIPE, bufsize=0, env=node.environment)
        count = itertools.count()

        def sees():
            node.run("registry", "set", "Test", value, str(next(count)))
            while select.select([hook.stdout], [], [], 0)[0]:
                line = hook.stdout.readline()
                self.assertTrue(line, "the hook has exited")
                if value.encode() in line:
                    return True
            return False
        until(sees)
        return hook

    def test_hook_after_a_power_cut(self):
        """A hook that a node held before a power cut is free, even if no node led when it came back."""
        first, second, _ = self.nodes
        self.start_all()
        with self.start_hook(first, "before") as hook:
            for node in self.nodes:
                node.kill()
            hook.kill()
        first.start()
        first.await_away("node2 and node3")
        self.start_all()
        with self.start_hook(second, "after") as hook:
            hook.kill()

    def see_one_behind(self):
        leader = self.nodes[0].journals()["leader"]
        slow, other = (node for node in self.nodes if node.name != leader)
        slow.process.send_signal(signal.SIGSTOP)
        other.set_value("missed")
        until(lambda: re.search(rf"{slow.name} +voter +[1-9]", other.run("status").stdout))
        slow.process.send_signal(signal.SIGCONT)

    def see_what_is_lost(self):
        self.nodes[0].await_away("node2's former journal and node3's former journal")
        self.nodes[1].await_away("journal of node1")

    def test_lost_journals(self):
        """Two of three disks are replaced: each node says where the administrator can continue, and nothing is lost."""
        first, second, third = self.nodes
        self.start_all()
        self.see_one_behind()
        first.set_value("kept")
        second.kill()
        until(lambda: re.search("node2 +absent", first.run("status").stdout))
        third.kill()
        for node in second, third:
            shutil.rmtree(node.state)
            node.start()
        self.see_what_is_lost()
        first.kill()  # the two are a majority, and begin nothing without it
        second.await_away("waits for node1")
        first.start()
        self.see_what_is_lost()
        refused = second.run("recover", "--yes")
        self.assertNotEqual(refused.returncode, 0, "an empty journal replaces the last one")
        self.assertIn("node1", refused.stderr)
        self.assertEqual(first.run("recover", "--yes").returncode, 0)
        self.wait_until_well()
        self.assertIn("kept", third.get_value())
        self.compare_journals()


if __name__ == "__main__":
    main()
