#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A process hangs on a real node. The other nodes take over, or say that their states are stale."""

import json

from harness import LIMIT, until
from nodes import CLUSPORT, Nodes, main


class ThreeNodes(Nodes):
    lab_options = "--untidy", "--timing", "fast"

    def roles(self):
        """Returns the leader and another node, when all nodes vote."""
        def find_leader():
            views = [self.status(node)["journals"] for node in self.nodes]
            return all([n["state"] for n in view["nodes"]] == ["voter"] * len(self.nodes) for view in views) and views[0]["leader"]
        leader = self.node_of(until(find_leader, "a leader and the votes of all nodes"))
        return leader, self.others(leader)[0]

    def hang(self, node, *programs):
        pids = [self.inside(node, "pgrep", "-ox", program).strip() for program in programs]
        self.inside(node, "kill", "-STOP", *pids)
        self.addCleanup(self.inside, node, "kill", "-CONT", *pids, check=False)
        return pids

    def see_stop(self, node, name):
        self.inside(node, "crm_resource", "--resource", name, "--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped")
        until(lambda: self.state(node, "resource", name) == "Offline", f"{name} offline on {node}")

    def see_stale_until_woken(self, name, reason, *programs):
        self.dummy(name)
        leader, other = self.roles()
        pids = self.hang(leader, *programs)
        until(lambda: self.status(other)["stale"], "stale states")
        self.assertIn(f"{self.name_of(leader)} leads, but {reason}", self.status(other)["journals"]["away"])
        self.inside(leader, "kill", "-CONT", *pids)
        until(lambda: not any(self.status(node)["stale"] for node in self.nodes), "current states")
        self.see_stop(other, name)

    def test_adapter_of_leader(self):
        name = self.dummy("adapter")
        leader, other = self.roles()
        pid, = self.hang(leader, "clusport-pacema")
        self.see_stop(other, name)
        self.assertEqual(self.inside(leader, "ps", "-o", "pid=", "-p", pid, check=False), "")

    def test_service_of_leader(self):
        name = self.dummy("leader")
        leader, other = self.roles()
        self.hang(leader, "clusportd")
        self.see_stop(other, name)

    def test_service_of_follower(self):
        name = self.dummy("follower")
        leader, other = self.roles()
        self.hang(other, "clusportd")
        self.see_stop(leader, name)
        until(lambda: not self.inside(other, "pgrep", "-x", "clusportd", check=False), "the end of the hung service")

    def test_service_and_adapter_of_leader(self):
        self.see_stale_until_woken("both", "does not answer", "clusportd", "clusport-pacema")

    def test_pacemaker_of_leader(self):
        """pacemakerd hangs too, because it would restart the other daemon."""
        self.see_stale_until_woken("based", "gets no news from its Pacemaker", "pacemakerd", "pacemaker-based")

    def set_token(self, ms):
        """knet keeps its short timeouts, so that it soon misses a node, and soon has it back."""
        for node in self.nodes:
            for key, value in (("interface.0.knet_ping_interval", 250), ("interface.0.knet_ping_timeout", 1000), ("token", ms)):
                self.inside(node, "corosync-cmapctl", "-s", f"totem.{key}", "u32", str(value))

    def test_corosync_within_its_token(self):
        leader, other = self.roles()
        self.set_token(40000)
        self.addCleanup(self.set_token, 1000)
        pid, = self.hang(other, "corosync")
        request = self.spawn([leader], CLUSPORT, "group", "create", "patient")
        until(lambda: self.status(leader).get("corosync_wait", {}).get("node") == self.name_of(other), "the silent node's name")
        status = self.status(leader)
        self.assertEqual((status["quorate"], status["stale"], status["corosync_wait"]["overdue"]), (True, True, False))
        self.assertGreaterEqual(status["timing"]["token_ms"], 40000)
        self.assertIsNone(self.state(leader, "group", "patient"))
        self.assertIn("Corosync is waiting", self.refused(leader, "check"))
        self.assertIsNone(json.loads(self.clusport(leader, "history", "--format", "json"))["gaps"][-1]["ended"])
        self.assertIn("Corosync is waiting", self.attempt(leader, "node", "list").stderr)
        self.clusport(leader, "wait", "--for", "state=up", "node", self.name_of(other), "--timeout", "1s", codes=(124,))
        # That node cannot ask its Corosync for the new token.
        until(lambda: self.status(other).get("corosync_wait", {}).get("overdue"), "an overdue membership")
        self.assertFalse(self.status(other)["quorate"])
        self.inside(other, "kill", "-CONT", pid)
        self.assertEqual(request.wait(LIMIT), 0)
        until(lambda: not any(self.status(node)["stale"] for node in self.nodes), "current states")


class TwoNodes(ThreeNodes):
    nodes = ["node1", "node2"]


if __name__ == "__main__":
    main()
