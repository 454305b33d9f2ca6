#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""A site whose node names are no host names, and the usual mistakes of its administrators."""

import json

from files import read
from harness import BUILD, LIMIT, until
from nodes import FOLDER, LAB, Nodes, main


class Site(Nodes):
    lab_options = ("--untidy",)
    has_newest_schema = True

    def assert_knows_itself(self, node):
        shown = json.loads(self.clusport(node, "node", "show", node, "--format", "json"))
        self.assertEqual(shown["name"], self.name_of(node))
        until(lambda: json.loads(self.attempt(node, "check", "--format", "json").stdout)["state"] == "current", "a current forecast")

    def test_each_node_knows_itself(self):
        for node in self.nodes:
            self.assert_knows_itself(node)
        for name in "node1", self.name_of("node1"):
            self.inside("node1", "clusport", "--cluster", name, "status")

    def test_the_service_starts_before_corosync(self):
        for daemon in "clusportd", "pacemakerd", "corosync":
            self.stop_daemon("node3", daemon)
        self.start_by_hand("clusport", "--engine", "pacemaker", "--adapter", f"{BUILD}/src/pacemaker-adapter/clusport-pacemaker",
                           "--corosync", f"{BUILD}/src/replication/clusport-corosync.so", "--node-name", "alias")
        self.make_whole()
        self.assert_knows_itself("node3")
        self.inside("node3", "clusport", "--cluster", "alias", "node", "show", "alias")
        self.stop_daemon("node3", "clusportd")

    def test_services_are_missing_while_corosync_has_quorum(self):
        for node in "node2", "node3":
            self.stop_daemon(node, "clusportd")
        advice = f"start clusportd on {self.name_of('node2')} and {self.name_of('node3')}"
        until(lambda: advice in self.clusport("node1", "status"), lambda: self.clusport("node1", "status"))
        self.assertIn("WITHOUT A CLUSPORT LEADER: groups may be down", self.clusport("node1", "status"))

    def start_by_hand(self, state, *options):
        """Starts a service on node3."""
        with open(f"{FOLDER}/node3/log/by-hand", "w", encoding="utf-8") as log:
            self.spawn(["node3"], *LAB, "node3", f"{BUILD}/src/service/clusportd", "--state", f"{FOLDER}/node3/{state}", "--types", "",
                       "--socket", f"{FOLDER}/node3/clusport.sock", *options, stderr=log)
        self.clusport("node3", "wait", "--for", "service", "--timeout", f"{LIMIT}s")

    def test_the_engine_is_forgotten(self):
        self.stop_daemon("node3", "clusportd")
        self.start_by_hand("other")
        self.assertIn("--engine pacemaker", read(f"{FOLDER}/node3/log/by-hand"))
        self.assertIn("--engine pacemaker", self.status("node3")["warning"])
        self.assertIn("--engine pacemaker", self.refused("node3", "check"))
        self.clusport("node3", "group", "create", "own")
        self.assertIn("warning: Pacemaker runs", self.clusport("node3", "check"))
        self.stop_daemon("node3", "clusportd")
        self.start_by_hand("other", "--engine", "embedded")
        self.assertEqual(self.status("node3")["warning"], "")
        self.stop_daemon("node3", "clusportd")


if __name__ == "__main__":
    main()
