#!/usr/bin/env python3
# SPDX-License-Identifier: MIT
"""Nodes leave the cluster for good, through the real pcs: test_eviction.py BUILD."""

from harness import until
from nodes import NODES, Nodes, lab, main


class Eviction(Nodes):
    nodes = [*NODES, "node4"]

    def refuse(self, node, victim, reason):
        self.assertIn(reason, self.refused(node, "node", "evict", victim))

    def evict(self, node, victim, warning=""):
        """Each remaining node reports the eviction once, and the evicted node's journal loses its vote."""
        result = self.attempt(node, "node", "evict", victim)
        self.assertEqual((result.returncode, bool(result.stderr)), (0, bool(warning)), result.stderr)
        self.assertIn(warning, result.stderr)
        self.nodes = self.others(victim)
        for other in self.nodes:
            self.first(other, "node/" + victim, "node.deleted")
            self.assertEqual(len(self.events(other, "node/" + victim, "node.deleted")), 1)
            self.assertEqual([i["name"] for i in self.status(other)["interfaces"]], [n + " - link 0" for n in self.nodes])
        journals = self.status(node)["journals"]["nodes"]
        self.assertEqual({j["name"]: j["state"] for j in journals}, dict.fromkeys(self.nodes, "voter"))

    def stop_service(self, node, observer):
        """Waits for the election that follows. It would cancel the preview of an eviction."""
        def has_left():
            status = self.status(observer)
            states = {each["name"]: each["state"] for each in status["journals"]["nodes"]}
            return states[node] == "absent" and not status["stale"]
        self.inside(node, "pkill", "-TERM", "-x", "clusportd")
        until(has_left, f"the service of {node} to leave")

    def test_nodes_leave_for_good(self):
        lab("pcs", check=True)
        leader = self.status("node1")["journals"]["leader"]
        first, second, third = self.others(leader)
        self.refuse(first, leader, "its clusportd still runs")
        self.stop_service(first, leader)
        self.evict(leader, first)

        lab("kill", second, check=True)
        self.first(leader, "node/" + second, "fenced by")
        self.refuse(leader, third, f"first start clusportd on {second}")
        self.evict(leader, second, "pcs cluster destroy")

        self.refuse(leader, third, f"'systemctl disable --now clusportd' on {third}")
        self.stop_service(third, leader)
        self.evict(leader, third)
        self.refuse(leader, leader, "only one node")


if __name__ == "__main__":
    main()
