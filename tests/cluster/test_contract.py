#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""The API's contract where Pacemaker makes it hard to keep: test_contract.py BUILD [TEST...].

Pacemaker may begin late or never, chooses nodes, and fails over. cluster-engines has the rest."""

import json
import os
import subprocess
import sys
import unittest.mock

from callers import call, library
from gated import AGENT, Gate, install_agent
from harness import BUILD, CLUSPORT, LIMIT, SOURCE, until
from nodes import Nodes, lab, main, primitive
from twins import IO_PENDING, read_state, wait_while_pending


class Contract(Nodes):
    may_throttle = False
    has_newest_schema = True

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        install_agent()

    def setUp(self):
        super().setUp()
        with unittest.mock.patch.dict(os.environ, self.environment("node2", "node3")):
            self.cluster = call("OpenCluster", None)
        self.addCleanup(library.CloseCluster, self.cluster)

    def group(self, name, *members):
        """Returns a new group and its members, each of which depends on the one before."""
        group = call("CreateClusterGroup", self.cluster, name)
        self.addCleanup(call, "DestroyClusterGroup", group)
        resources = [call("CreateClusterResource", group, each, AGENT, 0) for each in members]
        for provider, dependent in zip(resources, resources[1:]):
            call("AddClusterResourceDependency", dependent, provider)
        return group, *resources

    def start(self, group, node=None):
        """Returns the node on which the group runs."""
        call("OnlineClusterGroup", group, node and call("OpenClusterNode", self.cluster, node))
        self.assertEqual(wait_while_pending("Group", group), "Online")
        return read_state("Group", group)[1]

    def incidents(self, group):
        return json.loads(self.clusport("node2", "history", group, "--format", "json"))["incidents"]

    def test_pending_while_pacemaker_is_busy(self):
        (running, server), (stopped, _), (other, _) = (
            self.group(name, f"{name}-app") for name in ("running", "stopped", "other"))
        self.start(running)
        with Gate("other-app", "start") as gate:
            call("OnlineClusterGroup", other, None)
            gate.await_arrivals()
            self.assertEqual(library.OfflineClusterResource(server), IO_PENDING)
            self.assertEqual(library.OnlineClusterGroup(stopped, None), IO_PENDING)
            self.assertEqual(read_state("Resource", server)[0], "OfflinePending")
            self.assertEqual(read_state("Group", stopped)[0], "Pending")
            leader = self.status("node2")["journals"]["leader"]
            self.stop_daemon(leader, "clusportd")
            lab("start", leader, check=True)
            self.clusport("node2", "registry", "create", "new leader")
            self.assertEqual(self.incidents("running"), [])
            self.clusport("node2", "group", "online", "running", "--wait")
            self.assertEqual(read_state("Group", stopped)[0], "Pending")
        self.assertEqual(wait_while_pending("Group", stopped), "Online")
        self.assertEqual(self.states("node2", "resource/running-app")[-3:],
                         ["Online", "OfflinePending", "Online"])
        self.assertEqual(self.states("node2", "resource/stopped-app"), ["OnlinePending", "Online"])
        self.assertEqual(self.incidents("running"), [], "it has never stopped")

    def test_start_that_never_happens(self):
        group, _ = self.group("ticketed", "holder")
        self.configure("constraints", '<rsc_ticket id="needs-site" rsc="holder" ticket="site"/>')
        with Gate("slow", "start") as gate:
            call("OnlineClusterGroup", self.group("unrelated", "slow")[0], None)
            gate.await_arrivals()
            self.assertEqual(library.OnlineClusterGroup(group, None), IO_PENDING)
            self.assertEqual(wait_while_pending("Group", group), "Offline")
        self.assertEqual(self.states("node2", "resource/holder"), ["OnlinePending", "Offline"])
        self.assertIn("ticket", self.show("holder", "node2")["detail"])

    def test_stop_that_never_happens(self):
        """Pacemaker's graph gets stuck. With `front` unmanaged, the next one would not."""
        self.create(f'<group id="base">{primitive("store", AGENT)}</group>', "group")
        self.create(f'<group id="shop">{primitive("front", AGENT)}{primitive("back", AGENT)}</group>',
                    "group")
        self.configure("constraints", '<rsc_order id="base-first" first="base" then="shop"/>')
        self.addCleanup(self.inside, "node1", "cibadmin", "--delete", "--xml-text",
                        '<rsc_order id="base-first"/>')
        self.wait(["node2"], "state=online", "group", "shop")
        group = call("OpenClusterGroup", self.cluster, "base")
        for member in "back", "front":
            manage = "node1", "crm_resource", "--resource", member, "--meta", "-p", "is-managed", "-v"
            self.settle()
            self.inside(*manage, "false")
            self.assertEqual(library.OfflineClusterGroup(group), IO_PENDING)
            self.assertEqual(wait_while_pending("Group", group), "Online")
            self.assertIn(f"{member} should stop first", self.show("store", "node2")["detail"])
            self.start(group)
            self.inside(*manage, "true")

    def test_clone(self):
        self.create(f'<clone id="copies">{primitive("copy", AGENT)}</clone>', "clone")
        self.settle()
        self.wait(["node2"], "state=online", "group", "copies")
        clone = call("OpenClusterGroup", self.cluster, "copies")
        call("OfflineClusterGroup", clone)
        self.assertEqual(wait_while_pending("Group", clone), "Offline")
        self.start(clone)

    def test_new_groups_spread_when_they_start(self):
        groups = [self.group(f"new{k}", f"app{k}")[0] for k in range(3)]
        self.assertEqual({read_state("Group", each)[1] for each in groups}, {"node2"})
        self.assertGreater(len({self.start(each) for each in groups}), 1)

    def test_new_group_starts_where_it_is_told(self):
        for k, node in enumerate(["node2", "node2", "node3"]):
            self.assertEqual(self.start(self.group(f"told{k}", f"app{k}")[0], node), node)

    def test_new_group_avoids_a_paused_node(self):
        self.clusport("node2", "node", "pause", "node2")
        self.addCleanup(self.clusport, "node2", "node", "resume", "node2")
        group, _ = self.group("elsewhere", "guest")
        self.assertNotEqual(read_state("Group", group)[1], "node2")
        self.assertNotEqual(self.start(group), "node2")

    def test_running_disk_joins_a_new_group(self):
        for node in "node2", "node3":
            storage, disk = self.group(f"storage-{node}", f"disk-{node}")
            self.start(storage, node)
            group, app = self.group(f"app-{node}", f"server-{node}")
            call("ChangeClusterResourceGroup", disk, group)
            call("AddClusterResourceDependency", app, disk)
            self.assertEqual(self.start(group), node)
            self.settle()
            self.assertNotIn("Offline", self.states("node2", f"resource/disk-{node}"))
            self.assertEqual(self.incidents(f"app-{node}"), [])

    def waiters(self, group):
        """Starts the group by the command and by Python, and returns the two that wait for it."""
        script = f"import clusport; clusport.Cluster().groups[{group!r}].online(wait=True)"
        python = {**self.environment("node2"), "PYTHONPATH": f"{SOURCE}/python",
                  "LD_LIBRARY_PATH": f"{BUILD}/src/lib"}
        return [self.spawn(["node2"], CLUSPORT, "group", "online", group, "--wait",
                           stderr=subprocess.PIPE),
                self.spawn(["node2"], sys.executable, "-c", script, env=python,
                           stderr=subprocess.PIPE)]

    def test_wait_ends_when_nothing_restarts_the_group(self):
        group, *_ = self.group("broken", "sound", "faulty")
        self.clusport("node2", "resource", "set", "faulty", "--common", "RestartAction=0")
        with Gate("faulty", "fails"):
            for each, code in zip(self.waiters("broken"), (3, 1)):
                self.assertIn("faulty", each.communicate(timeout=LIMIT)[1])
                self.assertEqual(each.returncode, code)
            self.assertEqual(wait_while_pending("Group", group), "Failed")
            self.clusport("node2", "wait", "--for", "Online", "group", "broken", "--timeout", "1s",
                          codes=(124,))

    def test_wait_outlasts_a_slow_failover(self):
        group, *_ = self.group("mover", "heavy", "picky")
        call("MoveClusterGroup", group, call("OpenClusterNode", self.cluster, "node1"))
        with Gate("picky", "fails-on-node1"):
            with Gate("heavy", "stop") as gate:
                waiter = self.spawn(["node2"], CLUSPORT, "group", "online", "mover", "--wait")
                gate.await_arrivals()
                until(lambda: read_state("Group", group)[0] == "Failed")
                # Three seconds of silence mean that Pacemaker has given up, unless it is at work.
                with self.assertRaises(subprocess.TimeoutExpired):
                    waiter.wait(5)
            self.assertEqual(waiter.wait(LIMIT), 0)


if __name__ == "__main__":
    main()
