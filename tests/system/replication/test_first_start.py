#!/usr/bin/python3
# SPDX-License-Identifier: MIT
"""The first start of a cluster, node by node: test_first_start.py BUILD. One of three waits and says for whom; two begin
the history; the third gets it. A single node continues after `clusport recover`. A cluster that is
set up anew keeps its history."""

import os
import socket

from harness import LIMIT, main, until
from replicated import ClusterTest


class FirstStart(ClusterTest):
    def test_node_by_node(self):
        first, second, third = self.nodes
        first.start()
        first.await_away("node2 and node3")
        refused = first.run("registry", "set", "Test", "value", "data")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("node2 and node3", refused.stderr)
        second.start()
        until(lambda: first.set_value("data"))
        self.start_all()
        self.assertIn("data", third.get_value())
        self.compare_journals()

    def test_alone(self):
        first, _, third = self.nodes
        first.start()
        first.await_away()
        told = first.run("recover")
        self.assertIn("--yes", told.stdout + told.stderr)
        self.assertTrue(first.away())
        self.assertEqual(first.run("recover", "--yes").returncode, 0)
        until(lambda: first.set_value("alone"))
        self.start_all()
        self.assertIn("alone", third.get_value())

    def test_systemd_waits_for_the_copy(self):
        first, second, third = self.nodes
        first.start()
        second.start()
        until(lambda: first.set_value("data"))
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind(f"{third.folder}/systemd")
            self.addCleanup(os.unlink, systemd.getsockname())
            systemd.settimeout(LIMIT)
            third.variables["NOTIFY_SOCKET"] = systemd.getsockname()
            third.start()
            # On a busy machine the node may be ready first, to say that it knows no leader.
            message = systemd.recv(4096)
            with open(third.log.name, encoding="utf-8") as log:
                if "quorum_lost" not in log.read():
                    self.assertIn(b"EXTEND_TIMEOUT_USEC=", message)
            third.kill()

    def renumber(self, order):
        """Gives each node the journal of the node with that number, or none for 0."""
        self.start_all()
        until(lambda: self.nodes[0].set_value("kept"))
        self.compare_journals()
        for node in self.nodes:
            node.stop()
            os.rename(node.state, f"{self.folder}/state{node.number}")
        for node, number in zip(self.nodes, order):
            if number:
                os.rename(f"{self.folder}/state{number}", node.state)
        self.start_all()
        for node in self.nodes:
            self.assertIn("kept", node.get_value())
        until(lambda: self.nodes[0].set_value("more"))
        self.compare_journals()

    def test_other_node_ids(self):
        self.renumber([2, 3, 1])

    def test_other_node_ids_and_a_new_disk(self):
        self.renumber([0, 1, 3])


if __name__ == "__main__":
    main()
