#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""A program that knows several nodes continues on the next one, also when that one is behind; and it continues when the
cluster has another history. Two services on copies of one state folder are two nodes with the same history."""

import ctypes
import json
import os
import shutil
import signal
import sqlite3
import subprocess
import sys
import unittest

from commands import CLUSPORT, CLUSPORTD, LIMIT, SOURCE, Service, run
from helpers import until

INVALID_HANDLE = ctypes.c_void_p(-1)
GROUP_ADDED, RECONNECT = 0x4000, 0x80000
WAIT_TIMEOUT = 258


class Nodes(unittest.TestCase):
    def setUp(self):
        self.first = self.node()
        self.first.start()
        self.first.end(signal.SIGTERM)
        self.second = self.node()
        shutil.copytree(self.first.state, self.second.state)
        for node in (self.first, self.second):
            self.begin(node)
        self.both = f"{self.first.socket}:{self.second.socket}"

    def node(self):
        node = Service()
        self.addCleanup(node.remove)
        self.addCleanup(lambda: node.process.poll() is None and node.end(signal.SIGKILL))
        return node

    @staticmethod
    def begin(node):
        os.environ["CLUSPORT_SOCKET"] = node.socket
        node.start()

    def done(self, node, *arguments):
        result = run("--socket", node.socket, *arguments)
        self.assertEqual(result.returncode, 0, f"{arguments}: {result.stdout}{result.stderr}")
        return result.stdout

    def status(self, node):
        return json.loads(self.done(node, "status", "--format", "json"))

    def make(self, node, *names):
        for name in names:
            self.done(node, "group", "create", name)
        return self.status(node)["revision"]

    def replace_history(self, node, change):
        node.end(signal.SIGKILL)
        change()
        self.begin(node)

    @staticmethod
    def rename_history(node):
        """Gives the same state a new history, by a damage from which all is recovered."""
        with sqlite3.connect(f"{node.state}/clusport.db") as journal:
            journal.execute("UPDATE meta SET value = value + 1 WHERE key = 'history'")
        journal.close()
        subprocess.run([CLUSPORTD, "--state", node.state, "--recover"], check=True, stdout=subprocess.DEVNULL)

    def watch(self, *arguments, socket=None):
        process = subprocess.Popen([CLUSPORT, "--socket", socket or self.both, "watch", "--format", "json", *arguments],
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        self.addCleanup(process.stderr.close)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def read_to(self, watch, revision):
        seen = []
        while not seen or seen[-1] < revision:
            event = json.loads(watch.stdout.readline())
            if "revision" in event:
                seen.append(event["revision"])
        return seen

    def forwarded(self, node):
        path = f"{node.folder}/forwarded"
        process = subprocess.Popen([os.path.join(SOURCE, "tests/support/forward"), path, node.socket],
                                   stdout=subprocess.PIPE, text=True)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.assertEqual(process.stdout.readline(), "ready\n")
        return path

    # ---- the next node is behind ----

    def test_the_next_node_is_behind(self):
        """Nothing is missed and nothing comes twice: from the feed, and through forwarded sockets."""
        remote = f"{self.forwarded(self.first)}:{self.forwarded(self.second)}"
        reached = self.make(self.first, "a", "b", "c")
        watches = [self.watch("--since", "0"), self.watch("--since", "0", socket=remote)]
        for watch in watches:
            self.assertEqual(self.read_to(watch, reached), list(range(1, reached + 1)))
        self.first.end(signal.SIGKILL)
        self.assertEqual(self.make(self.second, "a", "b", "c"), reached)
        last = self.make(self.second, "d")
        for watch in watches:
            self.assertEqual(self.read_to(watch, last), list(range(reached + 1, last + 1)))

    def assert_only_outages_end(self, watch):
        watch.kill()
        self.assertRegex(watch.stderr.read(), r"^(.*does not answer.*\n(.*is back.*\n)?)*$")

    def test_a_change_of_node_is_no_outage(self):
        def waits_at(node):
            return sum(port["waiting"] for port in json.loads(self.done(node, "ports", "--format", "json"))["ports"]) == 2

        watch = self.watch()
        until(lambda: waits_at(self.first))
        self.first.end(signal.SIGKILL)
        self.read_to(watch, self.make(self.second, "a"))
        until(lambda: waits_at(self.second))
        self.assert_only_outages_end(watch)

    def test_since_a_revision_that_lies_ahead(self):
        ahead = self.status(self.second)["revision"] + 1
        result = run("--socket", self.both, "watch", "--since", str(ahead), "--timeout", "0")
        self.assertEqual(result.returncode, 1)
        self.assertIn("is it another one?", result.stderr)

    def port(self, sockets, flags):
        """Returns two functions: one reads a port of the Windows API, the other the state of the group "old"."""
        os.environ["CLUSPORT_SOCKET"] = sockets
        lib = ctypes.CDLL(os.path.join(os.path.dirname(CLUSPORT), "../lib/libclusapi.so.0"))
        for name in ("OpenCluster", "CreateClusterNotifyPort", "OpenClusterGroup"):
            getattr(lib, name).restype = ctypes.c_void_p
        cluster = ctypes.c_void_p(lib.OpenCluster(None))
        group = ctypes.c_void_p(lib.OpenClusterGroup(cluster, ctypes.c_wchar_p("old")))
        port = ctypes.c_void_p(lib.CreateClusterNotifyPort(INVALID_HANDLE, cluster, flags, ctypes.c_size_t(0)))
        self.assertTrue(port.value)
        self.addCleanup(lib.CloseCluster, cluster)
        self.addCleanup(lib.CloseClusterNotifyPort, port)

        def next_event(milliseconds=LIMIT * 1000):
            key, flag, size = ctypes.c_size_t(), ctypes.c_uint32(), ctypes.c_uint32(64)
            name = ctypes.create_unicode_buffer(64)
            code = lib.GetClusterNotify(port, ctypes.byref(key), ctypes.byref(flag), name, ctypes.byref(size),
                                        ctypes.c_uint32(milliseconds))
            self.assertIn(code, (0, WAIT_TIMEOUT))
            return (flag.value, name.value) if code == 0 else None

        return next_event, lambda: lib.GetClusterGroupState(group, None, None)

    def test_version_1(self):
        next_event, _ = self.port(self.both, GROUP_ADDED)
        self.make(self.first, "a", "b")
        self.assertEqual([next_event(), next_event()], [(GROUP_ADDED, "a"), (GROUP_ADDED, "b")])
        self.first.end(signal.SIGKILL)
        self.make(self.second, "a", "b", "c")
        self.assertEqual(next_event(), (GROUP_ADDED, "c"))

    # ---- another history ----

    def test_a_new_history(self):
        """Ports report the new history and continue. Handles stay valid if their object exists."""
        since = str(self.make(self.first, "old"))
        next_event, group_state = self.port(self.first.socket, GROUP_ADDED | RECONNECT)
        watch = self.watch("--filter", "group.added", "--since", since, socket=self.first.socket)
        self.make(self.first, "before")
        self.assertEqual(json.loads(watch.stdout.readline())["name"], "before")
        self.assertEqual(next_event(), (GROUP_ADDED, "before"))
        self.replace_history(self.first, lambda: self.rename_history(self.first))
        self.assertEqual(next_event(), (RECONNECT, "testcluster"))
        self.assertEqual(group_state(), 1)
        event = json.loads(watch.stdout.readline())
        self.assertEqual(event["kind"], "port.lost")
        self.assertRegex(event["history"], r"^[0-9a-f]{16}$")
        self.make(self.first, "after")
        self.assertEqual(json.loads(watch.stdout.readline())["name"], "after")
        self.assertEqual(next_event(), (GROUP_ADDED, "after"))

        self.replace_history(self.first, lambda: shutil.rmtree(self.first.state))
        self.assertEqual(next_event(), (RECONNECT, "testcluster"))
        self.assertEqual(group_state(), -1)
        self.assert_only_outages_end(watch)

    def test_a_position_of_another_history(self):
        position = f"{self.first.folder}/position"
        self.make(self.first, "old")
        watch = ("--socket", self.first.socket, "watch", "--position", position, "--filter", "group.added",
                 "--format", "json", "--timeout", "30s", "--count", "1")
        result = run(*watch[:-2], "--timeout", "0")
        self.assertEqual(result.returncode, 124, result.stderr)
        self.replace_history(self.first, lambda: shutil.rmtree(self.first.state))
        event = json.loads(run(*watch).stdout)
        self.assertEqual(event["kind"], "port.lost")
        self.assertRegex(event["history"], r"^[0-9a-f]{16}$")
        self.replace_history(self.first, lambda: self.rename_history(self.first))  # at the same revision
        event = json.loads(run(*watch).stdout)
        self.assertEqual(event["kind"], "port.lost")
        with open(position, encoding="utf-8") as file:
            self.assertEqual(file.read().split()[1], event["history"])

        with open(position, "w", encoding="utf-8") as file:
            file.write("0                   \n")  # a file of 0.2.0
        self.assertEqual(json.loads(run(*watch).stdout)["name"], "Cluster Group")
        with open(position + "2", "w", encoding="utf-8") as file:
            file.write("0".ljust(21) + "0123456789abcdef\n")
        self.assertIn("the cluster's state was replaced; events continue in the history " + event["history"],
                      run(*watch[:3], "--position", position + "2", "--count", "1").stdout)
        with open(position, encoding="utf-8") as file:
            self.assertEqual(file.read().split()[1], event["history"])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
