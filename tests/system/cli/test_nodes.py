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

from commands import CliTest, run
from files import read, write
from harness import BUILD, CLUSPORTD, LIMIT, main, until
from replicated import Cluster

INVALID_HANDLE = ctypes.c_void_p(-1)
GROUP_ADDED, RECONNECT = 0x4000, 0x80000
ALL_VALUES = 0x40 | 0x80
INVALID_DATA, WAIT_TIMEOUT = 13, 258


class Nodes(CliTest):
    def setUp(self):
        self.first = self.new_service()
        self.first.start()
        self.first.end(signal.SIGTERM)
        self.second = self.new_service()
        shutil.copytree(self.first.state, self.second.state)
        for node in (self.first, self.second):
            node.start()
        self.both = f"{self.first.socket}:{self.second.socket}"

    def make(self, node, *names):
        """Creates groups, and returns the node's revision."""
        for name in names:
            node.run("group", "create", name, check=True)
        return self.json("--socket", node.socket, "status")["revision"]

    def replace_history(self, node, change):
        node.end(signal.SIGKILL)
        change()
        node.start()

    @staticmethod
    def rename_history(node):
        """Gives the same state a new history, by a damage from which all is recovered."""
        with sqlite3.connect(node.journal) as journal:
            journal.execute("UPDATE meta SET value = value + 1 WHERE key = 'history'")
        journal.close()
        subprocess.run([CLUSPORTD, "--state", node.state, "--recover"], check=True, stdout=subprocess.DEVNULL)

    def watch(self, *arguments, socket=None):
        return self.spawn("--socket", socket or self.both, "watch", "--format", "json", "--timeout", f"{LIMIT}s", *arguments)

    def forwarded(self, node):
        self.forward(f"{node.folder}/forwarded", node)
        return f"{node.folder}/forwarded"

    # ---- the next node is behind ----

    def test_the_next_node_is_behind(self):
        """Nothing is missed and nothing comes twice: from the feed, and through forwarded sockets."""
        with Cluster() as cluster:
            first, second, third = cluster.nodes
            cluster.start_all()
            cluster.network.cut([0, 0, 1])
            cluster.network.tell()
            third.await_away()
            until(lambda: first.set_value("a"))
            local = f"{first.socket}:{third.socket}"
            remote = f"{self.forwarded(first)}:{self.forwarded(third)}"
            next_event, _ = self.port(local, ALL_VALUES | RECONNECT)
            watches = [self.watch("--since", "0", socket=each) for each in (local, remote)]
            self.assertTrue(first.set_value("b"))
            self.assertEqual(next_event()[1], "Test")
            reached = self.revision_at(first)
            for watch in watches:
                self.assert_delivers(watch, 1, reached)

            first.kill()
            self.assertEqual(next_event()[0], RECONNECT)
            watches.append(self.watch("--since", str(reached), socket=third.socket))
            cluster.network.merge()
            until(lambda: second.set_value("c"))
            # The node can answer again, which is another RECONNECT.
            events = {name: flag for flag, name in (next_event(), next_event())}
            self.assertEqual(set(events), {"Test", "prod"})
            self.assertEqual(events["prod"], RECONNECT)
            last = self.revision_at(second)
            for watch in watches:
                self.assert_delivers(watch, reached + 1, last)
            self.assertIsNone(next_event(0))

    @staticmethod
    def revision_at(node):
        return json.loads(node.run("status", "--format", "json").stdout)["revision"]

    def assert_delivers(self, watch, first, last):
        while first <= last:
            event = json.loads(watch.stdout.readline())
            self.assertNotEqual(event["kind"], "port.lost")
            if not event["kind"].startswith("port."):
                self.assertEqual(event["revision"], first)
                first += 1

    def test_the_whole_cluster_is_behind(self):
        """The second service leads, so it is the first one after a rollback."""
        remote = f"{self.forwarded(self.first)}:{self.forwarded(self.second)}"
        since = str(self.make(self.first, "a", "b"))
        watches = [self.watch("--filter", "group.added", "--since", since, socket=each)
                   for each in (self.both, remote)]
        self.make(self.first, "c")
        for watch in watches:
            self.assertEqual(json.loads(watch.stdout.readline())["name"], "c")
        self.first.end(signal.SIGKILL)
        for watch in watches:
            self.assertEqual(json.loads(watch.stdout.readline())["kind"], "port.lost")
        self.make(self.second, "d")
        for watch in watches:
            self.assertEqual(json.loads(watch.stdout.readline())["name"], "d")

    def assert_only_outages_end(self, watch):
        watch.kill()
        self.assertRegex(watch.stderr.read(), r"^(.*does not answer.*\n(.*is back.*\n)?)*$")

    def test_a_change_of_node_is_no_outage(self):
        def waits_at(node):
            return sum(port["waiting"] for port in self.json("--socket", node.socket, "ports")["ports"]) == 2

        watch = self.watch()
        until(lambda: waits_at(self.first))
        self.first.end(signal.SIGKILL)
        self.read_revisions(watch, self.make(self.second, "a"))
        until(lambda: waits_at(self.second))
        self.assert_only_outages_end(watch)

    def test_since_a_revision_that_lies_ahead(self):
        ahead = self.make(self.second) + 1
        self.assertIn("is it another one?", self.refused(1, "--socket", self.both, "watch", "--since", str(ahead), "--timeout", "0"))

    def port(self, sockets, flags):
        """Returns two functions: one reads a port of the Windows API, the other the state of the group "old"."""
        os.environ["CLUSPORT_SOCKET"] = sockets
        lib = ctypes.CDLL(f"{BUILD}/src/lib/libclusapi.so.0")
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
            if code == INVALID_DATA:
                return "loss"
            self.assertIn(code, (0, WAIT_TIMEOUT))
            return (flag.value, name.value) if code == 0 else None

        return next_event, lambda: lib.GetClusterGroupState(group, None, None)

    def test_a_cluster_has_used_the_revisions_again(self):
        next_event, _ = self.port(self.both, GROUP_ADDED)
        self.make(self.first, "a", "b")
        self.assertEqual([next_event(), next_event()], [(GROUP_ADDED, "a"), (GROUP_ADDED, "b")])
        self.make(self.second, "x", "y", "z")
        self.first.end(signal.SIGKILL)
        self.assertEqual(next_event(), "loss")
        for name in "x", "y", "z":
            self.assertEqual(next_event(), (GROUP_ADDED, name))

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
        self.assertEqual(read(position).split()[1], event["history"])

        with open(position, "w", encoding="utf-8") as file:
            file.write("0                   \n")  # a file of 0.2.0
        self.assertEqual(json.loads(run(*watch).stdout)["name"], "Cluster Group")
        write(position + "2", "0".ljust(21) + "0123456789abcdef\n")
        self.assertIn("the cluster's state was replaced; events continue in the history " + event["history"],
                      run(*watch[:3], "--position", position + "2", "--count", "1").stdout)
        self.assertEqual(read(position).split()[1], event["history"])


if __name__ == "__main__":
    main()
