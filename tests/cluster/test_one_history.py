#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The nodes of a cluster have one history: test_one_history.py BUILD [TEST...]. Programs continue on any node, and lose no event
when their node fails."""

import ctypes
import json
import os
import re
import subprocess
import threading
from ctypes import byref, c_void_p
from unittest import mock

from files import read, write
from harness import BUILD, CLUSPORT, LIMIT, until
from nodes import FOLDER, LAB, NODES, Nodes, lab, main

# The checker of promises knows one cluster with one history. These tests have two clusters, and a history that the administrator
# gives up.
for variable in "LD_PRELOAD", "CLUSPORT_HISTORY":
    os.environ.pop(variable, None)


class Watcher:
    """A program that watches registry values from the test's begin on, at the first of these nodes that answers."""

    def __init__(self, test, *nodes):
        self.process = test.spawn(nodes, CLUSPORT, "watch", "--since", str(test.since), "--filter", "registry.value",
                                  "--timeout", f"{LIMIT}s", "--format", "json")
        self.events = []

    def read(self):
        line = self.process.stdout.readline()
        assert line, f"the watcher ended after {self.events[-1:]}"
        self.events.append(json.loads(line))
        return self.events[-1]

    def read_until(self, number):
        """All events so far, when there is one with this number or a higher one."""
        while not self.events or int(self.events[-1].get("new", 0)) < number:  # the port's own events have none
            self.read()
        return self.events


class Writer:
    """A program that writes 1, 2, 3, ... into the registry until it is told to end."""

    def __init__(self, test, *nodes):
        self.key, self.environment = test.key, test.environment(*nodes)
        self.ends = threading.Event()
        self.begun, self.answered = 0, []
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.thread.start()
        test.addCleanup(self.end)

    def write(self):
        while not self.ends.is_set():
            self.begun += 1
            result = subprocess.run([CLUSPORT, "registry", "set", self.key, "number", str(self.begun)], env=self.environment,
                                    capture_output=True, check=False, timeout=LIMIT)
            if result.returncode == 0:
                self.answered.append(self.begun)

    def end(self):
        self.ends.set()
        self.thread.join()


class History(Nodes):
    def setUp(self):
        super().setUp()
        self.key = self._testMethodName
        self.clusport("node1", "registry", "create", self.key)

    def put(self, node, number, **options):
        return self.clusport(node, "registry", "set", self.key, "number", str(number), **options)

    def get(self, node):
        return json.loads(self.clusport(node, "registry", "get", self.key, "number", "--format", "json"))["value"]

    def set_together(self, node, *names):
        """Makes empty values by one registry batch."""
        library = ctypes.CDLL(os.path.join(BUILD, "src/lib/libclusapi.so"))
        library.OpenCluster.restype = library.GetClusterKey.restype = c_void_p
        with mock.patch.dict(os.environ, self.environment(node)):
            cluster = c_void_p(library.OpenCluster(None))
        root, batch = c_void_p(library.GetClusterKey(cluster, 0)), c_void_p()
        self.assertEqual(library.ClusterRegCreateBatch(root, byref(batch)), 0)
        for command, name in [(2, self.key)] + [(1, name) for name in names]:  # CLUSREG_CREATE_KEY, CLUSREG_SET_VALUE
            self.assertEqual(library.ClusterRegBatchAddCommand(batch, command, name, 3, None, 0), 0)
        self.assertEqual(library.ClusterRegCloseBatch(batch, 1, None), 0)
        library.CloseCluster(cluster)

    def journal_status(self, node):
        return self.status(node)["journals"]

    def until(self, condition):
        until(condition, lambda: f"a change of {self.journal_status('node1')}")

    def wait_until_away(self, node, reason):
        """Waits until the node has no leader, and says why."""
        self.until(lambda: reason in self.journal_status(node)["away"])

    def wait_for_votes(self):
        """All nodes have everything, and count."""
        self.until(lambda: {journal["state"] for journal in self.journal_status("node1")["nodes"]} == {"voter"})

    def end_service(self, node, signal):
        self.inside(node, "pkill", "-" + signal, "-x", "clusportd")


class OneHistory(History):
    def test_same_event_same_revision(self):
        for number, node in enumerate(NODES, 1):
            self.put(node, number)
        seen = [Watcher(self, node).read_until(3) for node in NODES]
        self.assertEqual([event["new"] for event in seen[0]], ["1", "2", "3"])
        self.assertEqual((seen[1], seen[2]), (seen[0], seen[0]))
        self.assertEqual([self.get(node) for node in NODES], 3 * ["3"])

        # A program that has read up to a revision on one node continues after it on any other.
        for node in NODES:
            text = self.clusport(node, "watch", "--since", str(seen[0][0]["revision"]), "--filter", "registry.value",
                                 "--count", "2", "--format", "json")
            self.assertEqual([json.loads(line) for line in text.splitlines()], seen[0][1:])

        # Changes that were made as one are one everywhere, whichever node was asked.
        for node in NODES:
            self.set_together(node, node + " a", node + " b")
        for node in NODES:
            watcher = Watcher(self, node)
            made = [watcher.read()["transaction"] for _ in range(9)][3:]
            self.assertEqual((made[::2], len(set(made))), (made[1::2], 3))

    def test_watcher_goes_on_at_the_next_node(self):
        """Its node dies twice, while another program writes: nothing is missed, and nothing comes twice."""
        writer, watcher = Writer(self, *NODES), Watcher(self, *NODES)
        watcher.read_until(5)
        for how in "service", "node":
            with self.subTest(lost=how):
                lost = next(node for node in NODES if "registry.value" in self.clusport(node, "ports"))
                if how == "service":
                    self.end_service(lost, "KILL")
                else:
                    lab("kill", lost, check=True)
                watcher.read_until(writer.begun + 5)
                lab("start", lost, check=True)
        writer.end()
        seen = watcher.read_until(writer.answered[-1])
        numbers = [int(event["new"]) for event in seen]
        self.assertEqual(numbers, sorted(set(numbers)))
        self.assertLessEqual(set(writer.answered), set(numbers))
        for node in NODES:
            self.assertEqual(Watcher(self, node).read_until(numbers[-1]), seen)

    def test_node_that_was_off(self):
        """It gets the history of that time, and so do its programs."""
        watcher = Watcher(self, "node3")
        self.put("node1", 1)
        watcher.read_until(1)
        lab("kill", "node3", check=True)
        for number in range(2, 12):
            self.put("node2", number)
        lab("start", "node3", check=True)
        self.assertEqual([event["new"] for event in watcher.read_until(11)], [str(number) for number in range(1, 12)])
        self.assertEqual(self.get("node3"), "11")

    def test_backup(self):
        """A node restores a backup and continues alone with it; the others join it."""
        self.wait_for_votes()
        self.put("node1", 1)
        folder = os.path.join(FOLDER, "backup")
        os.makedirs(folder, mode=0o700)
        self.clusport("node2", "backup", folder)
        self.put("node1", 2)
        self.assertEqual(self.clusport("node2", "backup", "--restore", folder, codes=(1,)), "")
        self.clusport("node2", "backup", "--restore", "--force", folder)
        for node in self.others("node2"):
            self.wait_until_away(node, "another history")
            self.clusport(node, "recover", "--join", "--yes")
        self.wait_for_votes()
        self.assertEqual([self.get(node) for node in NODES], 3 * ["1"])
        self.put("node3", 3)
        Watcher(self, "node2").read_until(3)

    def test_answer_of_a_node_that_dies(self):
        """A confirmed change outlives the node that confirmed it, whichever node was the leader."""
        for number, node in enumerate(NODES, 1):
            self.put(node, number)
            lab("kill", node, check=True)
            for other in self.others(node):
                Watcher(self, other).read_until(number)
                self.assertEqual(self.get(other), str(number))
            lab("start", node, check=True)

    def test_once_per_cluster(self):
        """A program runs for each event on one node, and on another one when that node dies."""
        log = write(f"{FOLDER}/once")
        command = f'echo "$CLUSPORT_NEW $(hostname)" >>{log}'

        def lines():
            return [line.split() for line in read(log).splitlines()]
        for node in NODES:
            self.spawn([node], *LAB, node, "clusport", "watch", "--once-per-cluster", "log", "--since", str(self.since),
                       "--filter", "registry.value", "--exec", command, stdin=subprocess.DEVNULL, stdout=None)
        for number in range(1, 6):
            self.put("node1", number)
        until(lambda: len(lines()) >= 5)
        first, = {node for _, node in lines()}
        lab("kill", first, check=True)
        for number in range(6, 11):
            self.put(self.others(first)[0], number)
        until(lambda: lines()[-1][0] == "10")
        self.assertEqual(list(dict.fromkeys(number for number, _ in lines())), [str(n) for n in range(1, 11)])
        self.assertLessEqual(len(lines()), 11)  # the one that it was at may come again
        self.assertEqual(len({node for _, node in lines()}), 2)

    def test_two_of_three_are_gone(self):
        """The third node says what it waits for. The administrator lets it continue, and the others join it."""
        self.put("node1", 1)
        self.wait_for_votes()
        watcher = Watcher(self, "node1")
        lab("fencing", "fail", check=True)
        lab("kill", "node2", "node3", check=True)
        self.wait_until_away("node1", "waits for node2 and node3")
        self.assertRegex(self.clusport("node1", "status"), r"away: this node waits for(?s:.*)\nnode2 +absent")
        self.assertIn("waits for node2 and node3", self.refused("node1", "registry", "set", self.key, "number", "2"))
        self.assertEqual(self.get("node1"), "1")

        self.assertIn("continues alone", self.clusport("node1", "recover", codes=(1,)))
        self.assertIn("continues alone", self.clusport("node1", "recover", "--yes"))
        while watcher.read()["kind"] != "port.lost":  # the watcher is told of the new history, and continues in it
            pass
        self.put("node1", 3)
        watcher.read_until(3)
        self.wait_until_away("node1", "corosync-quorumtool -e")  # Pacemaker waits too
        self.wait_until_away("node1", "start the cluster on node2 and node3; if they are permanently lost")

        lab("fencing", "works", check=True)
        for node in "node2", "node3":
            with subprocess.Popen([*LAB, "start", node]) as start:
                self.clusport(node, "wait", "--for", "service", "--timeout", f"{LIMIT}s")
                self.wait_until_away(node, "another history")
                self.clusport(node, "recover", "--join", "--yes")
                self.assertEqual(start.wait(), 0)
        self.wait_for_votes()
        self.assertEqual([self.get(node) for node in NODES], 3 * ["3"])


class TwoNodes(History):
    """More than half of two is two, but fencing tells the survivor that it is alone."""

    nodes = ["node1", "node2"]

    def comes_back(self, number):
        lab("start", "node2", check=True)
        self.wait_for_votes()
        Watcher(self, "node2").read_until(number)

    def test_service_ends(self):
        self.wait_for_votes()
        self.end_service("node2", "TERM")
        self.put("node1", 1)
        self.comes_back(1)

    def test_node_is_fenced(self):
        self.wait_for_votes()
        lab("kill", "node2", check=True)
        self.put("node1", 1)
        self.assertRegex(self.clusport("node1", "status"), r"\nnode2 +absent")
        self.comes_back(1)

    def test_cluster_is_stopped_on_one_node(self):
        """Pacemaker does not fence that node, and ClusPort does not ask for it."""
        for daemons in ["pacemakerd"], ["pacemakerd", "corosync"]:
            self.wait_for_votes()
            for daemon in daemons:
                self.stop_daemon("node2", daemon)
            lab("kill", "node2", check=True)
            if "corosync" not in daemons:
                self.wait_until_away("node1", "waits for node2")
                self.inside("node1", "sh", "-c", re.search("'(stonith_admin [^']*)'", self.clusport("node1", "status"))[1])
                self.until(lambda: not self.journal_status("node1")["away"])
            self.put("node1", len(daemons))
            self.comes_back(len(daemons))

    def test_node_rejoins_during_its_fencing(self):
        self.wait_for_votes()
        self.end_service("node2", "TERM")
        self.put("node1", 1)
        with subprocess.Popen([*LAB, "node1", "stonith_admin", "--fence=node2", "--delay=30"]):
            history = "stonith_admin", "--history=node2", "--verbose", "--output-as=xml"
            self.until(lambda: 'status="pending"' in self.inside("node1", *history))
            self.comes_back(1)
        self.confirm_unproven_fencing()

    def test_fence_device_may_leave_a_node_running(self):
        """The event does not name the device, so one that is not even started spoils the proof."""
        self.wait_for_votes()
        meta = "<meta_attributes id='disks-m'><nvpair id='disks-r' name='target-role' value='Stopped'/></meta_attributes>"
        device = f"<primitive id='disks' class='stonith' type='fence_unknown'>{meta}</primitive>"
        self.inside("node1", "cibadmin", "--create", "--scope=resources", "--xml-text", device)
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text", "<primitive id='disks'/>")
        self.until(lambda: re.search("note: fence_unknown .*no events", self.attempt("node1", "check").stdout))
        lab("kill", "node2", check=True)
        self.confirm_unproven_fencing()

    def confirm_unproven_fencing(self):
        self.wait_until_away("node1", "Pacemaker has fenced node2, but it may still run")
        problem = json.loads(self.clusport("node1", "status", "--format", "json"))["problems"][0]
        self.assertEqual([each["kind"] for each in problem["conditions"]], ["fenced-peer"])
        self.assertEqual(problem["why"].count("may still run"), 1, problem)
        self.assertEqual(problem["advice"].count("stonith_admin"), 1, problem)
        self.inside("node1", "sh", "-c", re.search("'(stonith_admin [^']*)'", problem["advice"])[1])
        self.until(lambda: not self.journal_status("node1")["away"])
        self.put("node1", 2)
        self.comes_back(2)

    def test_fencing_fails(self):
        self.wait_for_votes()
        lab("fencing", "fail", check=True)
        lab("kill", "node2", check=True)
        self.wait_until_away("node1", "waits for node2")
        self.assertIn("stonith_admin --confirm", self.clusport("node1", "status"))
        lab("fencing", "works", check=True)
        self.until(lambda: not self.journal_status("node1")["away"])
        self.put("node1", 1)
        self.comes_back(1)


if __name__ == "__main__":
    main()
